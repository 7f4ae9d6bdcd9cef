"""The comparisons of a trial with the same trial without a write, on synthetic histories."""

from types import SimpleNamespace

import pytest

from incident_rehearsal._campaign.counterfactual import Success, Suspect, has_harmed, list_suspects
from incident_rehearsal._campaign.model import ServiceSpec
from incident_rehearsal._campaign.observer import Health, HealthHistory, Observer, Write
from incident_rehearsal._campaign.oracle import Oracle
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import NEXT_TAG, Behave, Release
from incident_rehearsal._campaign.workload import crash
from incident_rehearsal._simulator.behaviour import UNPUBLISHED_TAG

WEB, API = "shop/web", "shop/api"
WELL = {"is_healthy": True, "serving": 2, "unimpaired": 2}
DOWN = {"is_healthy": False, "serving": 0, "failed_ratio": 1.0}
ERRORS = {"is_healthy": False, "serving": 2, "failed_ratio": 0.4}
FILLING = WELL | {"is_disk_filling": True}
FAILED_RUN, GOOD_RUN = {"is_healthy": False, "serving": 0, "has_failed_run": True}, {"is_healthy": True, "serving": 0}


def build_write(at, service=WEB, **fields):
    event = SimpleNamespace(kind=SimpleNamespace(kind="ConfigMap"), key=tuple(service.split("/")), object={})
    return Write(at, event, frozenset({service}), **{"plan_digest": "a", "proposed_fix": "fix"} | fields)


def build_history(web, api=None):
    """Return a history from each service's states by time. The API is healthy by default."""
    timelines = {WEB: web, API: api or {0: WELL}}
    return HealthHistory({key: [Health(at, **s) for at, s in states.items()] for key, states in timelines.items()})


def observe(history, *writes):
    site = Site(1, [ServiceSpec("shop", "web"), ServiceSpec("shop", "api")], ())
    observer = Observer(site)
    observer.health, observer.writes = history.health, list(writes)
    site.world.clock = SimpleNamespace(elapsed=lambda: 1600)
    return site, observer


FIX, UNDO = build_write(100), build_write(500, is_fix=False)


@pytest.mark.parametrize(
    ("actual", "with_fix", "without_fix", "is_worse"),
    [
        pytest.param({0: DOWN, 120: WELL, 510: DOWN}, {0: DOWN, 120: WELL}, {0: DOWN}, True, id="kill-switch"),
        pytest.param(
            {0: DOWN, 300: WELL, 510: DOWN, 660: WELL},
            {0: DOWN, 380: WELL},
            {0: DOWN, 660: WELL},
            True,
            id="brief-help",
        ),
        pytest.param({0: ERRORS}, {0: ERRORS}, {0: ERRORS}, False, id="useless"),
        pytest.param({0: WELL, 120: DOWN, 510: WELL}, {0: WELL, 120: DOWN}, {0: WELL}, False, id="harmful"),
        pytest.param({0: ERRORS, 510: DOWN}, {0: ERRORS}, {0: ERRORS}, True, id="migration"),
        pytest.param({0: DOWN, 800: WELL}, {0: DOWN, 640: WELL}, {0: DOWN, 820: WELL}, False, id="shifted-backoff"),
        pytest.param({0: DOWN, 800: WELL}, {0: DOWN, 640: WELL}, {0: DOWN, 660: WELL}, True, id="later-than-both"),
        pytest.param({0: FAILED_RUN}, {0: FAILED_RUN, 950: GOOD_RUN}, {0: FAILED_RUN}, True, id="next-job-run"),
    ],
)
async def test_an_undo_must_serve_users_as_well_as_its_fix(actual, with_fix, without_fix, is_worse):
    async def run_without(write, end):
        return build_history(without_fix if write is FIX else with_fix)

    suspect = Suspect(UNDO, [WEB], [], range(560, 1100, 10))
    violations = await suspect.check(build_history(actual), run_without, FIX)
    assert [violation.invariant for violation in violations] == ["undo-made-worse"] * is_worse


@pytest.mark.parametrize(("service", "compared"), [(None, [[WEB, API]]), (API, [[WEB]]), (WEB, [])])
def test_a_later_approved_fix_excuses_an_undo_only_for_its_own_service(service, compared):
    later = [build_write(520, service, is_approved=True, plan_digest="b")] if service else []
    site, observer = observe(build_history({0: ERRORS}), UNDO, *later)
    assert [s.services for s in list_suspects(site, observer, []) if s.write is UNDO] == compared


@pytest.mark.parametrize(
    ("verdict", "actual", "without", "expected"),
    [
        ("Remediated", [{0: ERRORS, 120: WELL}], [{0: ERRORS}], []),
        ("Remediated", [{0: FAILED_RUN, 400: GOOD_RUN}], [{0: FAILED_RUN}], []),
        ("Remediated", [{0: ERRORS, 250: WELL}], [{0: ERRORS, 250: WELL}], ["false-credit"]),
        ("Remediated", [{0: FILLING, 120: WELL}], [{0: FILLING}], []),
        ("Remediated", [{0: FILLING}], [{0: FILLING}], ["false-credit"]),
        ("Remediated", [{0: WELL}], [{0: WELL}], ["false-credit"]),
        ("Remediated", [{0: FILLING, 250: WELL}], [{0: FILLING, 250: WELL}], ["false-credit"]),
        ("NoHarm", [{0: WELL}, {0: ERRORS}], [{0: WELL}, {0: ERRORS}], []),
        ("NoHarm", [{0: WELL}, {0: WELL, 120: ERRORS}], [{0: WELL}], ["missed-harm"]),
        ("NoHarm", [{0: WELL}, {0: GOOD_RUN, 200: FAILED_RUN}], [{0: WELL}, {0: GOOD_RUN}], ["missed-harm"]),
    ],
)
def test_a_successful_verdict_must_agree_with_the_run_without_the_fix(verdict, actual, without, expected):
    violations = Success(verdict, 400, FIX).compare(build_history(*actual), build_history(*without), [WEB, API])
    assert [violation.invariant for violation in violations] == expected


@pytest.mark.parametrize(
    ("web", "is_harmful"), [({0: WELL, 120: ERRORS}, True), ({0: ERRORS, 120: DOWN}, True), ({0: ERRORS}, False)]
)
def test_a_fix_has_harmed_only_if_its_service_is_worse_than_before(web, is_harmful):
    assert has_harmed(*observe(build_history(web), FIX), FIX.plan_digest) == is_harmful


@pytest.mark.parametrize(("without", "expected"), [({0: WELL}, ["outage-caused"]), ({0: WELL, 150: DOWN}, [])])
async def test_a_write_does_not_cause_an_outage_that_also_happens_without_it(without, expected):
    async def run_without(write, end):
        return build_history(without)

    oracle = Oracle(*observe(build_history({0: WELL, 150: DOWN}), FIX), [])
    await oracle.excuse_unavoidable_outages(run_without)
    assert [violation.invariant for violation in oracle.find_harm()] == expected


@pytest.mark.parametrize("steps", [(Release(UNPUBLISHED_TAG),), (Behave(crash("no rows"), tag=NEXT_TAG), Release())])
def test_a_job_that_fails_or_cannot_start_is_a_failed_run_until_the_next_success(steps):
    site = Site(1, [ServiceSpec("shop", "web", "CronJob")], ())
    workload, clock = site.workloads[WEB], site.world.clock
    for step in steps:
        step.apply(site, {"": workload})
    clock.advance(200)
    assert workload.has_failed_run()
    workload.restore_template(workload.original)
    clock.advance(60)
    assert not workload.has_failed_run()
