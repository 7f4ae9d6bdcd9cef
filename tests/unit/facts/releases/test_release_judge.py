"""The judge attributes a degradation to a release only if nothing else explains it."""

import math
from dataclasses import replace

import numpy as np
import pytest

from bench.releases import FAULTS, Noise, simulate
from incident_commander._facts.changes.edits import Interval
from incident_commander._facts.releases.gather import _find_outage
from incident_commander._facts.releases.history import list_recorded_rollouts
from incident_commander._facts.releases.judge import judge_release
from incident_commander._facts.releases.release import Release, link_releases, list_releases
from incident_commander._facts.releases.traffic import Caller, Dependency, Traffic
from incident_commander._facts.releases.waiting import _check_started
from incident_commander.api import kinds
from incident_commander.api.meta import format_time
from tests.unit.facts.changes.test_change_timeline import Namespace, at

RELEASE = Release(workload={}, at=at(0), completed_at=at(5), replica_set="new")
TIMES = np.arange(-3600, 1800, 15)
FLAT = np.array([[0.0, 1.0], [60.0, 1.0]])


def during(start, end=math.inf):
    return (start <= TIMES) & (end > TIMES)


def counts(errors=0.0, slowdown=1.0, rate=5.0, scraped=True):
    requests = np.full(len(TIMES), 15.0) * rate * scraped
    return np.column_stack([requests * errors, requests, requests * 0.05 * slowdown, requests, requests > 0])


def traffic(**pods):
    return Traffic("test", at(-3600).timestamp(), 15, {name.replace("_", "-"): table for name, table in pods.items()})


def proxy(**levels):
    return traffic(**{"": counts(**levels)})


def judge(*sources, release=RELEASE, now=1800, dependencies=(), **more):
    return judge_release(release, sources, at(now), dependencies, **more)


FAILING = proxy(errors=0.2 * during(0))


@pytest.mark.parametrize(
    ("levels", "verdict", "reason"),
    [
        ({}, "Good", "NoRegression"),
        ({"errors": 0.2}, "Good", "NoRegression"),
        ({"errors": 0.005 * during(0), "slowdown": 1 + 0.5 * during(0), "rate": 5000}, "Good", "NoRegression"),
        ({"errors": 0.9 * during(0, 45)}, "Good", "NoRegression"),
        ({"slowdown": 1 + 9 * during(0) * np.exp(-abs(TIMES) / 60)}, "Good", "NoRegression"),
        ({"errors": 0.5 * (during(-900, -840) | during(0, 90))}, "Good", "NoRegression"),
        ({"errors": 0.05 + 0.2 * during(0)}, "Regressed", "ErrorsIncreased"),
        ({"slowdown": 1 + 2 * during(0)}, "Regressed", "LatencyIncreased"),
        ({"slowdown": 1 + during(0) * (2 + TIMES / 10)}, "Regressed", "LatencyIncreased"),
        ({"errors": 0.2 * during(-30)}, "NotJudged", "OldPodsDegraded"),
        ({"errors": 0.2 * during(180)}, "NotJudged", "Inconclusive"),
        ({"errors": during(-2000, -1000) + 0.2 * during(0)}, "NotJudged", "Inconclusive"),
        ({"rate": 100 - 99 * during(0)}, "NotJudged", "Inconclusive"),
        ({"errors": 0.9 * ~during(0), "slowdown": 1 + 4 * during(0)}, "NotJudged", "Inconclusive"),
        ({"errors": 0.2, "slowdown": 1 + 4 * during(0)}, "Regressed", "LatencyIncreased"),
        ({"errors": 0.9 * during(-900, -300), "slowdown": 1 + 4 * during(0)}, "Regressed", "LatencyIncreased"),
        ({"errors": 0.2 * during(0), "rate": 5 + 7 * during(0)}, "NotJudged", "Inconclusive"),
        ({"slowdown": 1 + 4 * during(0), "rate": 5 + 5 * during(0)}, "NotJudged", "Inconclusive"),
        ({"errors": 0.5 * during(0), "rate": 5 + 5 * during(0)}, "Regressed", "ErrorsIncreased"),  # retries
        ({"errors": 0.2 * during(0), "rate": 12 - 7 * during(-1800, 0)}, "Regressed", "ErrorsIncreased"),
        ({"slowdown": 1 + 3 * during(15, 60) + 2 * during(30, 45), "rate": 50}, "Good", "NoRegression"),
        ({"slowdown": 1 + 4 * (during(-1500, -1320) | during(0))}, "NotJudged", "Inconclusive"),
        ({"rate": 0.2}, "NotJudged", "LowTraffic"),
        ({"scraped": ~during(200)}, "NotJudged", "MissingData"),
        ({"scraped": during(0)}, "NotJudged", "NoBaseline"),
    ],
)
@pytest.mark.parametrize("by_pod", [False, True])
def test_verdict(levels, verdict, reason, by_pod):
    table, is_new = counts(**levels), during(0)[:, None]
    analysis = judge(traffic(old_a=table * ~is_new, new_a=table * is_new) if by_pod else proxy(**levels))
    assert (analysis.verdict, analysis.reason) == (verdict, reason)


@pytest.mark.parametrize("source", [FAILING, proxy(slowdown=1 + 4 * during(0))])
def test_large_regression_takes_a_minute_and_later_looks_agree(source):
    assert judge(source, now=59).verdict == "Pending"
    assert judge(source, now=60).verdict == "Regressed"
    assert judge(source, now=60) == judge(source)


@pytest.mark.parametrize(("old_errors", "reason"), [(0, "ErrorsIncreased"), (0.2, "OldPodsDegraded")])
def test_old_pods_are_the_control_even_after_they_are_gone(old_errors, reason):
    old = counts(old_errors * during(0), scraped=~during(90))
    assert judge(traffic(old_a=old, new_a=counts(0.2, scraped=during(0))), FAILING).reason == reason


@pytest.mark.parametrize("period", [30, 45])
def test_separate_bursts_do_not_add_up_to_a_regression(period):
    ratio = 0.045 * during(0, 180)
    assert judge(proxy(errors=ratio)).verdict == "Regressed"
    assert judge(proxy(errors=ratio * period / 15 * (TIMES % period == 15))).verdict != "Regressed"


def test_shutdown_errors_do_not_excuse_a_regression():
    old = counts(0.3 * during(0), scraped=~during(15))
    assert judge(traffic(old_a=old, new_a=counts(0.2, scraped=during(0)))).verdict == "Regressed"


def test_warm_ups_of_successive_pods_are_not_a_regression():
    new = {f"new_{t}": counts(slowdown=1 + t * during(t, t + 30), scraped=during(t)) for t in range(15, 150, 15)}
    assert judge(traffic(old_a=counts(scraped=~during(150)), **new)).verdict == "Good"


def test_min_ready_seconds_extends_the_warm_up():
    pods = traffic(old_a=counts(scraped=~during(0)), new_a=counts(slowdown=1 + 4 * during(0, 120), scraped=during(0)))
    assert judge(pods).verdict == "Regressed"
    assert judge(pods, release=replace(RELEASE, workload={"spec": {"minReadySeconds": 120}})).verdict == "Good"


@pytest.mark.parametrize(("slow", "verdict"), [(12 * during(0, 30), "Good"), (4 * during(0), "Regressed")])
def test_moving_average_of_a_warm_up_is_not_a_regression(slow, verdict):
    average = 1 + np.convolve(slow, 0.14 * 0.86 ** np.arange(100))[: len(TIMES)]
    assert judge(replace(proxy(slowdown=average), is_smoothed=True)).verdict == verdict


@pytest.mark.parametrize(
    ("dependency", "reason"),
    [
        (Dependency("db", [proxy(errors=0.3)]), "ErrorsIncreased"),
        (Dependency("db", [proxy(slowdown=1 + 4 * during(0))]), "DependencyDegraded"),
        (Dependency("db", outage=Interval(at(0), at(1800))), "DependencyDegraded"),
        (Dependency("db", outage=Interval(at(0), at(30))), "ErrorsIncreased"),
    ],
)
def test_dependency(dependency, reason):
    assert judge(FAILING, dependencies=[dependency]).reason == reason


@pytest.mark.parametrize(
    ("ready", "since", "until"), [("True", -60, None), ("True", 40, 40), ("False", 10, 90), ("False", -9000, None)]
)
def test_dependency_outage_comes_from_readiness(ready, since, until):
    pod = {"status": {"conditions": [{"type": "Ready", "status": ready, "lastTransitionTime": format_time(at(since))}]}}
    assert _find_outage({}, [pod], RELEASE, at(90)) == (until and (at(0), at(until)))


def test_incomplete_observation_never_passes():
    assert judge().reason == "NoMetrics"
    assert judge(replace(proxy(), has_errors=False)).reason == "MissingData"
    assert judge(proxy(), release=replace(RELEASE, completed_at=None)).reason == "RolloutIncomplete"
    assert judge(FAILING, release=replace(RELEASE, superseded_at=at(30))).reason == "Superseded"


def test_reverted_release_is_no_baseline():
    source = proxy(errors=0.2 * (during(-300, -60) | during(0)))
    assert judge(source, release=replace(RELEASE, excluded=(Interval(at(-300), at(-30)),))).decided_at == at(60)


def test_simulated_releases():
    noise = Noise([FLAT], [FLAT])
    assert not [seed for seed in range(100) if simulate(seed, noise).judge().verdict == "Regressed"]
    for fault in ("20 % errors", "5x latency"):
        assert sum(simulate(seed, noise, FAULTS[fault]).judge().verdict == "Regressed" for seed in range(30)) >= 27


@pytest.mark.parametrize(
    ("mounted", "expected"), [(True, [(at(0), False), (at(300), True)]), (False, [(at(300), True)])]
)
def test_configuration_is_released_when_pods_load_it(mounted, expected):
    shop = Namespace(mounted=mounted)
    shop.edit_config()
    assert (_check_started(shop.evidence, shop.deployments["web"]) is None) == mounted
    shop.roll_out("web", 300, "1", pods=[300])
    assert [(r.at, r.replaces_pods) for r in list_releases(shop.evidence, shop.deployments["web"])] == expected
    assert not list_releases(shop.evidence, shop.deployments["api"])


def test_aborted_rollout_ends_with_a_return_to_the_old_replica_set():
    replicas = {0: {"a": 2}, 100: {"a": 2, "b": 0}, 200: {"a": 2}, 300: {"c": 0}, 400: {"c": 2}}
    rollouts = list_recorded_rollouts({}, replicas)
    ends = [(r.replica_set, r.completed_at and r.completed_at.timestamp(), len(r.excluded)) for r in rollouts]
    assert ends == [("b", None, 0), ("a", 184, 0), ("c", 384, 1)]
    assert link_releases(rollouts)[0].superseded_at.timestamp() == 115


def test_retry_is_not_compared_with_its_own_first_attempt():
    shop = Namespace()
    shop.roll_out("web", 0, "2", pods=[600])
    history = {"deployment.kubernetes.io/revision-history": "1"}
    shop.objects[kinds.REPLICA_SET.resource][-1]["metadata"]["annotations"] |= history
    web = shop.deployments["web"]
    web["status"] = {"conditions": [{"type": "Progressing", "lastUpdateTime": format_time(at(620))}]}
    assert [(r.at, r.excluded) for r in list_releases(shop.evidence, web)] == [(at(600), ((at(0), at(570)),))]


def scrape_every_30_s(source):
    return replace(source, step=30, pods={pod: t.reshape(-1, 2, 5).sum(axis=1) for pod, t in source.pods.items()})


def probe(errors, **levels):
    return replace(scrape_every_30_s(proxy(errors=errors, rate=1 / 30, **levels)), is_probe=True)


@pytest.mark.parametrize(("errors", "seconds"), [(1, 60), (0.55, 90), (0.2, 120)])
@pytest.mark.parametrize("by_pod", [False, True])
def test_a_larger_effect_needs_fewer_scrapes(errors, seconds, by_pod):
    pods = traffic(old_a=counts(scraped=~during(0)), new_a=counts(errors, scraped=during(0)))
    analysis = judge(scrape_every_30_s(pods if by_pod else proxy(errors=errors * during(0))))
    assert (analysis.verdict, analysis.decided_at) == ("Regressed", at(seconds))


@pytest.mark.parametrize(
    ("failing", "completed"),
    [
        pytest.param(during(0, 45), 5, id="cold start"),
        pytest.param(during(0, 120), 110, id="downtime of the rollout"),
        pytest.param(during(-30), 5, id="began earlier"),
        pytest.param(during(120), 5, id="began later"),
        pytest.param(during(-900, -810) | during(0, 120), 5, id="recurring"),
    ],
)
def test_other_outages_are_no_regression(failing, completed):
    release, source = replace(RELEASE, completed_at=at(completed)), scrape_every_30_s(proxy(errors=failing))
    assert judge(source, release=release).verdict != "Regressed"
    assert judge(probe(failing), release=release).verdict != "Regressed"
    assert judge(release=release, callers=[Caller("web", [source])]).verdict != "Regressed"


def test_three_failed_probes_overrule_healthy_counters():
    analysis = judge(proxy(), probe(during(0), scraped=during(-600)))
    assert (analysis.verdict, analysis.decided_at) == ("Regressed", at(90))
    assert [judge(proxy(), probe(during(*p))).verdict for p in ((0, 60), (150,))] == ["Good", "NotJudged"]
    assert judge(probe(0)).verdict == "NotJudged"


def test_a_caller_shows_a_regression_unless_it_has_another_cause():
    caller = Caller("Deployment/web", [FAILING])
    down = replace(caller, traffic=[proxy(errors=during(0))])
    results = [judge(callers=[caller]), judge(proxy(), callers=[caller]), judge(proxy(), callers=[down])]
    assert [analysis.verdict for analysis in results] == ["Regressed", "NotJudged", "Regressed"]
    assert {analysis.caller for analysis in results} == {"Deployment/web"}
    assert not judge(FAILING, callers=[Caller("web", [proxy(errors=during(0))])]).caller
    for other in ({"changed_at": at(10).timestamp()}, {"dependencies": [Dependency("db", [FAILING])]}):
        assert judge(proxy(), callers=[replace(caller, **other)]).verdict == "Good"
    assert judge(callers=[Caller("web", [proxy()])]).reason == "NoMetrics"


@pytest.mark.parametrize(
    ("served", "rejected"),
    [
        pytest.param((10, 10), (0, 500), id="scanner"),
        pytest.param((1, 0), (9, 10), id="always rejects most"),
        pytest.param((10, 0), (2, 2), id="only a scanner remains"),
    ],
)
def test_client_errors_that_replace_no_successes_are_no_regression(served, rejected):
    table = np.where(during(0)[:, None], counts(0, rate=served[1]), counts(0, rate=served[0]))
    table[:, 4] = 1
    client_errors = list(15.0 * np.where(during(0), rejected[1], rejected[0]))
    assert judge(replace(traffic(**{"": table}), client_errors=client_errors)).verdict != "Regressed"


def test_client_errors_that_began_before_the_release_are_no_regression():
    table = np.where(during(-60)[:, None], counts(0, rate=0), counts(0, rate=10))
    table[:, 4] = 1
    assert judge(replace(traffic(**{"": table}), client_errors=list(150.0 * during(-60)))).verdict != "Regressed"


@pytest.mark.parametrize(("earlier", "is_found"), [(2, True), (4, False)])
def test_two_failed_probes_in_a_short_baseline_do_not_hide_a_lasting_outage(earlier, is_found):
    failed = during(0) | np.any([during(-120 * n - 30, -120 * n) for n in range(1, earlier + 1)], axis=0)
    release = replace(RELEASE, replica_set="", replaces_pods=False)
    analysis = judge(probe(failed, scraped=during(-600)), release=release, now=210)
    assert (analysis.verdict == "Regressed") is is_found


def test_a_callers_probe_confirms_client_errors_on_a_part_of_the_traffic():
    table = np.where(during(0)[:, None], counts(rate=8), counts(rate=10))
    own = replace(traffic(**{"": table}), client_errors=list(2 * 15 * during(0)))
    callers = [Caller("proxy", [probe(during(0))])]
    assert [finding.doubt for finding in judge(own).findings] == ["Intended"]
    assert judge(own, callers=callers).verdict == "Regressed"


@pytest.mark.parametrize(("served", "rejected"), [(10, 3), (10, 500), (9.5, 3)])
def test_a_scanner_is_no_finding(served, rejected):
    table = np.where(during(0)[:, None], counts(rate=served), counts(rate=10))
    assert not judge(replace(traffic(**{"": table}), client_errors=list(rejected * 15.0 * during(0)))).is_reportable


def test_a_flaw_rules_out_a_pass_but_not_a_regression():
    for analysis in (judge(flaw="a typo"), judge(proxy(), flaw="a typo")):
        assert (analysis.verdict, analysis.reason, analysis.message) == ("NotJudged", "UnreliableMetrics", "a typo")
    assert judge(FAILING, flaw="a typo").verdict == "Regressed"


@pytest.mark.parametrize(
    ("served", "errors", "verdict", "reason"),
    [
        pytest.param(2, 0, "NotJudged", "ClientErrorsIncreased", id="shift"),
        pytest.param(0, 0, "Regressed", "RequestsRejected", id="complete shift"),
        pytest.param(2, 0.25, "NotJudged", "ClientErrorsIncreased", id="chronic errors remain"),
        pytest.param(2, 1, "Regressed", "ErrorsIncreased", id="server errors too"),
        pytest.param(10, 0.05, "Good", "NoRegression", id="crawler"),
    ],
)
def test_client_errors(served, errors, verdict, reason):
    table = np.where(during(0)[:, None], counts(errors, rate=served), counts(0.05, rate=10))
    table[:, 4] = 1
    callers = [Caller("web", [proxy(errors=(1 - served / 10) * during(0))])]
    analysis = judge(replace(traffic(**{"": table}), client_errors=list(8 * 15 * during(0))), callers=callers)
    assert (analysis.verdict, analysis.reason) == (verdict, reason)
