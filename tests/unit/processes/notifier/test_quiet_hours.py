"""Quiet hours are what the clocks on people's walls show."""

from datetime import datetime

import pytest

from incident_commander._processes.notifier.quiet_hours import next_delivery_time
from incident_commander.api.meta import format_time
from incident_commander.api.notification_policy import QuietHours
from incident_commander.api.statement import Severity

NIGHT = {"timezone": "Europe/Vienna", "from": "22:00", "to": "07:00"}
WEEKEND = {"timezone": "Europe/Vienna", "days": ["Saturday", "Sunday"], "from": "00:00", "to": "24:00"}


@pytest.mark.parametrize(
    ("windows", "moment", "heard"),
    [
        ([NIGHT], "2026-01-14T20:59:59Z", "2026-01-14T20:59:59Z"),
        ([NIGHT], "2026-01-14T21:00:00Z", "2026-01-15T06:00:00Z"),
        ([NIGHT], "2026-07-14T21:00:00Z", "2026-07-15T05:00:00Z"),  # summer
        ([NIGHT], "2026-03-28T23:00:00Z", "2026-03-29T05:00:00Z"),  # the night in which it begins
        ([NIGHT], "2026-10-24T22:00:00Z", "2026-10-25T06:00:00Z"),  # the night in which it ends
        ([NIGHT | {"to": "02:30"}], "2026-10-24T23:00:00Z", "2026-10-25T00:30:00Z"),  # 02:30 comes twice that night
        ([NIGHT | {"to": "02:30"}], "2026-10-25T01:15:00Z", "2026-10-25T01:30:00Z"),
        ([NIGHT | {"to": "02:30"}], "2026-03-29T00:45:00Z", "2026-03-29T01:30:00Z"),  # and not at all in this one
        ([NIGHT | {"days": ["Friday"]}], "2026-01-17T03:00:00Z", "2026-01-17T06:00:00Z"),  # it began on Friday
        ([NIGHT | {"days": ["Friday"]}], "2026-01-16T03:00:00Z", "2026-01-16T03:00:00Z"),
        ([NIGHT, WEEKEND], "2026-01-16T22:30:00Z", "2026-01-19T06:00:00Z"),  # from Friday evening to Monday morning
        ([{"from": "00:00", "to": "24:00"}], "2026-01-16T22:30:00Z", None),
        ([NIGHT | {"timezone": "Europe/Wien"}], "2026-01-14T21:00:00Z", "2026-01-14T21:00:00Z"),  # it is not known
    ],
)
def test_what_happens_in_quiet_hours_is_heard_when_they_end(
    windows: list[dict[str, str]], moment: str, heard: str | None
) -> None:
    hours, at = [QuietHours.model_validate(window) for window in windows], datetime.fromisoformat(moment)
    found = next_delivery_time(hours, Severity.WARNING, at)
    assert (found and format_time(found).replace(".000", "")) == heard
    assert next_delivery_time(hours, Severity.CRITICAL, at) == at
