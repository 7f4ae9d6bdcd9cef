"""The size of a preventive change, and the reasons to make none."""

from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import pytest

from incident_commander.api.incident import CheckResult
from incident_commander.forecasting.result import Exhaustion, Prediction, Reason, Status
from incident_commander.forecasting.runway import Runway, SeriesRunway
from incident_commander.planning.prevention import OBSTACLE, size_prevention
from incident_commander.verification.runway import check_runway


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


@pytest.mark.parametrize(
    ("current", "per_hour", "waits"), [(79, 200, True), (85, 10, True), (85, 200, False), (91, 10, False)]
)
def test_a_restart_waits_while_usage_may_level_off(current: int, per_hour: int, waits: bool) -> None:
    assert (OBSTACLE in size_prevention(replace(build_volume(per_hour, current=current), resource="memory"))) is waits
