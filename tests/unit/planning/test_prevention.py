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


@pytest.mark.parametrize(("limit", "result"), [(100, CheckResult.INCONCLUSIVE), (150, CheckResult.PASS)])
def test_the_filesystem_must_have_grown(limit: int, result: CheckResult) -> None:
    assert check_runway(build_volume().to_forecast(), build_volume(status=Status.WATCH, limit=limit)).result is result
