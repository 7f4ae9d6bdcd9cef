"""The size of a preventive change, and the reasons to make none."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from incident_commander._facts.collect.runway import mark_oom_kills
from incident_commander._facts.forecasting.result import Exhaustion, Prediction, Reason, Status
from incident_commander._facts.forecasting.runway import Runway, SeriesRunway
from incident_commander._fixes.planning.prevention import OBSTACLE, size_prevention
from incident_commander._fixes.verification.runway import check_runway
from incident_commander.api.incident import CheckResult


def build_volume(per_hour: float = 2, status: Status = Status.WARNING, **changes: Any) -> Runway:
    seconds = 3600 * 5 / per_hour
    prediction = Prediction(status, Reason.GROWTH, Exhaustion(seconds, seconds, seconds), per_hour / 3600)
    series = replace(SeriesRunway("data", prediction, current=95, limit=100, lowest=50), **changes)
    at = datetime.fromtimestamp(0, UTC)
    return Runway("volume", at, 21600, (series,), healthy=True, measures_target=True, claim_bytes=100)


@pytest.mark.parametrize(("per_hour", "percent"), [(1, "25"), (2, "50"), (4, "100"), (17, "100")])
def test_the_smallest_sufficient_expansion_is_chosen(per_hour: float, percent: str) -> None:
    assert size_prevention(build_volume(per_hour)) == {"suggestedPercent": percent}


@pytest.mark.parametrize(
    "runway",
    [
        build_volume(18),
        build_volume(status=Status.WATCH),
        build_volume(resized=True),
        build_volume(lowest=94),
        replace(build_volume(), claim_bytes=10),
        replace(build_volume(), healthy=False),
        replace(build_volume(), measures_target=False),
    ],
    ids=["runaway", "uncertain", "just-resized", "brief-growth", "shared", "unhealthy", "other-object"],
)
def test_a_volume_is_not_expanded(runway: Runway) -> None:
    assert list(size_prevention(runway)) == [OBSTACLE]


@pytest.mark.parametrize(
    ("after", "result"),
    [
        (build_volume(0.2, Status.WATCH, limit=150), CheckResult.PASS),
        (build_volume(limit=150, prediction=Prediction(Status.STABLE, Reason.NO_GROWTH)), CheckResult.PASS),
        (build_volume(0.2, Status.WATCH), CheckResult.INCONCLUSIVE),
        (build_volume(2, Status.WATCH, limit=150), CheckResult.INCONCLUSIVE),
        (build_volume(limit=150, prediction=Prediction(Status.NO_FORECAST, Reason.ERRATIC)), CheckResult.INCONCLUSIVE),
    ],
    ids=["later", "stopped", "not-resized", "faster-growth", "unmeasured"],
)
def test_the_measured_runway_must_have_grown(after: Runway, result: CheckResult) -> None:
    assert check_runway(build_volume().to_forecast(), after, after.at).result is result


def test_a_small_sidecar_does_not_hide_the_headroom_that_a_restart_gave() -> None:
    before, stable = build_volume(name="old/app", current=75), Prediction(Status.STABLE, Reason.NO_GROWTH)
    after = replace(
        before, series=(SeriesRunway("new/app", stable, 20, 100, 20), SeriesRunway("new/proxy", stable, 5, 20, 5))
    )
    assert check_runway(before.to_forecast(), after, after.at).result is CheckResult.PASS


def build_memory(*latest: float, **changes: Any) -> Runway:
    samples = (70, 71, 72, 73, 74, *latest)
    return replace(build_volume(200, current=latest[-1], samples=samples, **changes), resource="memory")


@pytest.mark.parametrize(
    ("latest", "oom_killed", "waits"),
    [
        pytest.param((91, 92, 93), False, False, id="sustained"),
        pytest.param((87, 88, 89), False, True, id="first-rise"),
        pytest.param((88, 95, 96), False, True, id="spike"),
        pytest.param((95, 95, 95, 95), False, True, id="one-slow-scrape"),
        pytest.param((91, *[92] * 8), False, True, id="levelled-off"),
        pytest.param((81, 82, 83), True, False, id="killed-before"),
        pytest.param((79, 82, 83), True, True, id="killed-before-but-early"),
    ],
)
def test_a_restart_waits_while_usage_may_level_off(latest: tuple[int, ...], oom_killed: bool, waits: bool) -> None:
    assert (OBSTACLE in size_prevention(build_memory(*latest, oom_killed=oom_killed))) is waits


@pytest.mark.parametrize(
    ("current", "per_hour", "lowest", "waits"),
    [
        pytest.param(81, 20, 10, False, id="nearly-full"),
        pytest.param(70, 20, 10, True, id="may-level-off"),
        pytest.param(70, 400, 10, False, id="short-of-time"),
        pytest.param(70, 400, 60, True, id="little-to-gain"),
    ],
)
def test_a_heap_is_restarted_when_it_is_nearly_full_or_time_is_short(
    current: int, per_hour: int, lowest: int, waits: bool
) -> None:
    seconds = 3600 * (100 - current) / per_hour
    prediction = Prediction(Status.WARNING, Reason.GROWTH, Exhaustion(seconds, seconds, seconds), per_hour / 3600)
    heap = build_volume(current=current, lowest=lowest, prediction=prediction, is_collected=True)
    runway = replace(heap, resource="jvm-heap")
    assert (OBSTACLE in size_prevention(runway)) is waits


@pytest.mark.parametrize(("other", "waits"), [((95, 96, 88), True), ((91, 92, 93), False)])
def test_one_replicas_spike_neither_causes_nor_blocks_a_restart(other: tuple[int, ...], waits: bool) -> None:
    spike = build_memory(85, 86, 98)
    assert (OBSTACLE in size_prevention(replace(spike, series=spike.series + build_memory(*other).series))) is waits


@pytest.mark.parametrize(
    ("reason", "hours", "resized", "marked"),
    [
        ("OOMKilled", 1, False, ["a/app", "b/app"]),
        ("OOMKilled", 1, True, []),
        ("OOMKilled", 7, False, []),
        ("Error", 1, False, []),
    ],
)
def test_an_oom_kill_applies_to_the_same_container_and_limit(
    reason: str, hours: int, resized: bool, marked: list[str]
) -> None:
    runway = build_memory(85, resized=resized)
    limits = {"a/app": 100, "b/app": 100, "a/proxy": 100, "c/app": 200}
    series = [replace(runway.series[0], name=name, limit=limit) for name, limit in limits.items()]
    state = {"terminated": {"reason": reason, "finishedAt": runway.at.isoformat()}}
    pod = {"metadata": {"name": "a"}, "status": {"containerStatuses": [{"name": "app", "lastState": state}]}}
    assert [s.name for s in mark_oom_kills(series, [pod], runway.at + timedelta(hours=hours)) if s.oom_killed] == marked
