"""Nothing is done in a freeze window, nor under one that cannot be understood."""

from datetime import UTC, datetime
from typing import Any

import pytest

from incident_commander._fixes.guards.freeze import check_freeze_windows
from tests.unit.fixes.guards.scene import policy, scene


def at(moment: str, *windows: dict[str, Any]) -> Any:
    now = datetime.fromisoformat(moment).replace(tzinfo=UTC)
    named = [{"name": f"w{n}", **window} for n, window in enumerate(windows)]
    return check_freeze_windows(scene(now=now, policy=policy(freezeWindows=named)))


SPAN = {"from": "2026-03-04T10:00:00Z", "until": "2026-03-04T14:00:00+01:00"}
FRIDAYS = {"schedule": "0 16 * * fri", "durationMinutes": 120, "timezone": "America/New_York"}


@pytest.mark.parametrize(
    ("moment", "window", "until"),
    [
        ("2026-03-04T09:59:59", SPAN, None),
        ("2026-03-04T10:00", SPAN, "2026-03-04T13:00"),
        ("2026-03-04T13:00", SPAN, None),
        ("2026-03-06T20:59", FRIDAYS, None),
        ("2026-03-06T21:00", FRIDAYS, "2026-03-06T23:00"),
        ("2026-03-06T22:59:59", FRIDAYS, "2026-03-06T23:00"),
        ("2026-03-06T23:00", FRIDAYS, None),
        ("2026-07-10T20:00", FRIDAYS, "2026-07-10T22:00"),  # summer time
    ],
)
def test_windows_are_on_from_start_to_end(moment: str, window: dict[str, Any], until: str | None) -> None:
    verdict = at(moment, window)
    assert verdict.allowed is (until is None)
    assert verdict.retry_at == (None if until is None else datetime.fromisoformat(until).replace(tzinfo=UTC))


@pytest.mark.parametrize(
    ("schedule", "moment", "is_frozen"),
    [
        ("5/15 * * * *", "2026-03-04T02:35", True),
        ("5/15 * * * *", "2026-03-04T02:04", False),
        ("0 9-17/4 * * *", "2026-03-04T13:00", True),
        ("0 9-17/4 * * *", "2026-03-04T14:00", False),
        ("0 12-12 * * *", "2026-03-04T13:00", False),
        ("0 0 * * 0", "2026-03-08T00:00", True),
        ("0 0 * * 5-7", "2026-03-08T00:00", True),
        ("0 0 1 jan,JUL *", "2026-07-01T00:00", True),
        ("0 0 12 * 5", "2026-03-12T00:00", True),  # Either day field may match,
        ("0 0 12 * 5", "2026-03-06T00:00", True),
        ("0 0 12 * 5", "2026-03-07T00:00", False),
        ("0 0 */2 * 5", "2026-03-06T00:00", False),  # unless one begins with a star.
        ("0 0 * * 5#2", "2026-03-13T00:00", True),
        ("0 0 * * 5#2", "2026-03-06T00:00", False),
        ("0 0 L * *", "2026-02-28T00:00", True),
    ],
)
def test_schedules_have_the_meaning_of_crontab(schedule: str, moment: str, is_frozen: bool) -> None:
    verdict = at(moment, {"schedule": schedule, "durationMinutes": 1})
    assert verdict.reason == ("FreezeWindow" if is_frozen else "NotFrozen")


@pytest.mark.parametrize(
    ("schedule", "moment", "until"),
    [
        # Berlin's clocks skip from 02:00 to 03:00 at 01:00 UTC.
        ("30 2 * * *", "2026-03-29T00:59", None),
        ("30 2 * * *", "2026-03-29T01:00", "2026-03-29T01:45"),
        ("*/20 2 * * *", "2026-03-29T01:44", "2026-03-29T01:45"),
        # They go back from 03:00 to 02:00 at 01:00 UTC.
        ("30 2 * * *", "2026-10-25T00:45", "2026-10-25T01:15"),
        ("30 2 * * *", "2026-10-25T01:10", "2026-10-25T01:15"),
        ("30 2 * * *", "2026-10-25T01:20", None),
        ("30 2 * * *", "2026-10-25T01:45", "2026-10-25T02:15"),
        ("5,50 2 * * *", "2026-10-25T01:10", "2026-10-25T01:50"),
        ("5 2 * * *", "2026-10-25T01:40", "2026-10-25T01:50"),
    ],
)
def test_daylight_saving_drops_no_window(schedule: str, moment: str, until: str | None) -> None:
    verdict = at(moment, {"schedule": schedule, "durationMinutes": 45, "timezone": "Europe/Berlin"})
    assert verdict.retry_at == (None if until is None else datetime.fromisoformat(until).replace(tzinfo=UTC))


def test_of_several_the_one_that_ends_last_says_when_to_ask_again() -> None:
    longer = {"from": "2026-03-04T00:00:00Z", "until": "2026-03-05T00:00:00Z"}
    verdict = at("2026-03-04T12:00", SPAN, longer, FRIDAYS)
    assert "w1" in verdict.message
    assert verdict.retry_at == datetime(2026, 3, 5, tzinfo=UTC)


@pytest.mark.parametrize(
    ("window", "told"),
    [
        ({"schedule": "0 25 * * *", "durationMinutes": 5}, "'0 25 * * *': Bad hour"),
        ({"schedule": "0 0 * *", "durationMinutes": 5}, "five-field"),
        ({"schedule": "0 0 ? * 5", "durationMinutes": 5}, "Bad day-of-month"),
        ({"schedule": "0 0 30 2 *", "durationMinutes": 5}, "Bad day-of-month"),
        ({"schedule": "0 0 * * fri-mon", "durationMinutes": 5}, "Bad day-of-week"),
        ({"schedule": "*/0 * * * *", "durationMinutes": 5}, "Bad minute"),
        ({"schedule": "0 0 * * *"}, "durationMinutes"),
        ({"schedule": "0 0 * * *", "durationMinutes": 5, "timezone": "Mars/Olympus"}, "IANA"),
        ({"schedule": "0 0 * * *", "durationMinutes": 5, "timezone": "../etc/passwd"}, "IANA"),
        ({"from": "2026-03-04T10:00:00Z"}, "until is None"),
        ({"from": "yesterday", "until": "2026-03-04T10:00:00Z"}, "from is 'yesterday'"),
        ({"from": "2026-03-04T10:00:00Z", "until": "2026-03-04T09:00:00Z"}, "not after"),
        ({}, "RFC 3339"),
    ],
)
def test_a_window_that_cannot_be_understood_freezes_and_says_what_to_mend(window: dict[str, Any], told: str) -> None:
    verdict = at("2026-01-01T00:30", window)
    assert (verdict.allowed, verdict.reason, verdict.retry_at) == (False, "FreezeWindowInvalid", None)
    assert told in verdict.message
    assert "w0" in verdict.message


def test_no_windows_no_freeze() -> None:
    assert check_freeze_windows(scene()).allowed
    assert check_freeze_windows(scene(policy=None)).allowed
