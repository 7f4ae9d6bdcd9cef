"""The minutes in which a simulated CronJob runs."""

from datetime import datetime

import pytest

from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.schedules import is_scheduled


@pytest.mark.parametrize(
    ("schedule", "at", "expected"),
    [
        ("30 2 * * *", "2026-03-04T02:29:59Z", False),
        ("30 2 * * *", "2026-03-04T02:30:00Z", True),
        ("30 2 * * *", "2026-03-04T02:30:59+01:00", True),
        ("30 2 * * *", "2026-03-04T02:31:00Z", False),
        ("@daily", "2026-03-04T00:00Z", True),
        ("@hourly", "2026-03-04T07:01Z", False),
    ],
)
def test_a_schedule_includes_whole_wall_clock_minutes(schedule: str, at: str, expected: bool) -> None:
    assert is_scheduled(schedule, datetime.fromisoformat(at)) is expected


@pytest.mark.parametrize("field", ["60", "9-1", "1-", ""])
def test_an_invalid_field_is_rejected(field):
    with pytest.raises(ValueError, match="Bad minute"):
        is_scheduled(f"0,{field} * * * *", EPOCH)
