"""Every change is judged on the services whose requests it can affect, once it has settled."""

from dataclasses import replace

import pytest

from bench import path_changes
from bench.releases import Noise
from incident_commander._facts.changes.edits import ChangeKind, Interval
from incident_commander._facts.changes.workload_changes import Change, list_all_changes
from incident_commander._facts.releases.paths import group_changes, list_path_changes
from incident_commander._facts.releases.traffic import Dependency
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from tests.unit.facts.changes.test_change_timeline import LONG_AGO, Namespace, at
from tests.unit.facts.releases.test_release_judge import FLAT, during, judge, proxy, scrape_every_30_s


def change(kind, start, end=None, **more):
    (edit,) = path_changes.build_change([kind], 0, 0).edits
    return Change((replace(edit, at=at(start), effective=(Interval(at(start), at(end or start)),), **more),))


def group(*changes):
    return group_changes({}, [(member, ["path"]) for member in changes])


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ([(ChangeKind.SERVICE, 0)], [(0, 70, None)]),
        ([(ChangeKind.SCALING, 0), (ChangeKind.SCALING, 60, 90)], [(0, 160, None)]),
        ([(ChangeKind.SERVICE, 0), (ChangeKind.ROUTE, 70)], [(0, 70, None), (70, 140, None)]),
        ([(ChangeKind.JOB, 0, 600)], [(0, 70, None)]),
        ([(ChangeKind.RELEASE, 0, 90)], []),
        ([(ChangeKind.RELEASE, 0, 90), (ChangeKind.ROUTE, 10)], [(0, 160, None)]),
        ([(ChangeKind.ROUTE, start) for start in range(0, 301, 60)], [(0, 310, 300), (300, 370, None)]),
    ],
)
def test_changes_in_close_succession_are_judged_together(changes, expected):
    dated = [(r.at, r.held_until, r.superseded_at) for r in group(*(change(*entry) for entry in changes))]
    assert dated == [(at(start), at(held), ended and at(ended)) for start, held, ended in expected]


def test_the_operators_own_rollout_is_an_ordinary_change():
    assert group(change(ChangeKind.RELEASE, 0, 20, author=FIELD_MANAGER_EXECUTOR))


@pytest.mark.parametrize("kind", [ChangeKind.SERVICE, ChangeKind.JOB])
@pytest.mark.parametrize(
    ("levels", "dependencies", "reason"),
    [
        ({"errors": during(0)}, [], "ErrorsIncreased"),
        ({"errors": during(0, 45)}, [], "NoRegression"),
        ({"errors": 0.2 * during(0)}, [], "ErrorsIncreased"),
        ({"errors": 0.02 + 0.2 * during(0)}, [], "Inconclusive"),
        ({"errors": 0.2 * during(-30)}, [], "Inconclusive"),
        ({"errors": during(0)}, [Dependency("db", outage=Interval(at(0), at(1800)))], "DependencyDegraded"),
        ({"slowdown": 1 + 4 * during(0), "rate": 5 + 5 * during(0)}, [], "Inconclusive"),
        ({"slowdown": 1 + 4 * (during(-1500, -1320) | during(0))}, [], "Inconclusive"),
    ],
)
def test_verdict(kind, levels, dependencies, reason):
    (release,) = group(change(kind, 0))
    assert judge(scrape_every_30_s(proxy(**levels)), release=release, dependencies=dependencies).reason == reason


def test_an_outage_is_reported_when_the_hold_ends_and_only_if_it_still_lasts():
    (release,), outage = group(change(ChangeKind.SCALING, 0)), proxy(errors=during(0, 90))
    assert judge(outage, release=release, now=69).verdict == "Pending"
    assert judge(outage, release=release).decided_at == at(70)
    (release,) = group(change(ChangeKind.SCALING, 0), change(ChangeKind.SCALING, 60, 90))
    assert judge(outage, release=release).verdict == "Good"


def list_judged(shop, changes):
    return [release.workload["metadata"]["name"] for release in list_path_changes(shop.evidence, changes)]


def test_a_rotated_secret_is_judged_when_its_reader_loads_it():
    shop = Namespace()
    shop.edit(kinds.SECRET, {"data": {"a": "1"}}, {"data": {"a": "2"}})
    shop.roll_out("web", 300, "1", pods=[300])
    (container,) = shop.deployments["web"]["spec"]["template"]["spec"]["containers"]
    container["envFrom"] = [{"secretRef": {"name": "web"}}]
    (release,) = list_path_changes(shop.evidence, list_all_changes(shop.evidence))
    assert (release.workload["metadata"]["name"], release.at, release.held_until) == ("web", at(300), at(390))


@pytest.mark.parametrize(
    ("container", "judged"),
    [
        ({"env": [{"name": "URL", "value": "http://api"}]}, ["api"]),
        ({"envFrom": [{"configMapRef": {"name": "web"}}]}, ["web"]),
        ({}, []),
    ],
)
def test_a_job_is_judged_on_the_workloads_that_it_shares_something_with(container, judged):
    shop = Namespace()
    job = shop.add(kinds.JOB, "migrate", LONG_AGO, {}, spec={"template": {"spec": {"containers": [container]}}})
    assert list_judged(shop, [change(ChangeKind.JOB, 0, object=build_target_ref(job), verb="created")]) == judged


def test_simulated_changes():
    noise = Noise([FLAT], [FLAT])
    harmless = (path_changes.simulate_harmless(seed, noise, 30)[1] for seed in range(12))
    assert not any(any(case.iter_regressions()) for case in harmless)
    assert sorted(path_changes.measure_delay(seed, noise, (1, 1), 30) for seed in range(9))[4] <= 90
