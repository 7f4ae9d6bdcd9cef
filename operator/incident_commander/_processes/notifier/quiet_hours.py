"""Quiet hours in local time, including daylight saving transitions. Pure."""

from collections.abc import Sequence
from datetime import UTC, datetime, time, timedelta, tzinfo
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from incident_commander.api.notification_policy import Day, QuietHours
from incident_commander.api.statement import Severity

_DAYS = tuple(Day)
_WEEK = timedelta(days=8)


def next_delivery_time(windows: Sequence[QuietHours], severity: Severity, moment: datetime) -> datetime | None:
    """Return the first time from ``moment`` that is outside quiet hours, or None if there is none within a week.

    A window with an unknown time zone is ignored.
    """
    candidate = moment
    while candidate - moment < _WEEK:
        ends = [_get_window_end(window, candidate) for window in windows if severity not in window.severities]
        latest = max((end for end in ends if end is not None), default=None)
        if latest is None:
            return candidate
        candidate = latest
    return None


def find_zone(window: QuietHours) -> tzinfo | None:
    """Return the window's time zone, or None if it is unknown."""
    try:
        return UTC if window.timezone == "UTC" else ZoneInfo(window.timezone)
    except ZoneInfoNotFoundError, ValueError, OSError:
        return None


def _get_window_end(window: QuietHours, moment: datetime) -> datetime | None:
    """Return when the window ends, or None if it is not active at ``moment``."""
    if (zone := find_zone(window)) is None:
        return None
    local = moment.astimezone(zone)
    clock, overnight = f"{local:%H:%M}", window.to <= window.from_
    today = clock >= window.from_ and (overnight or clock < window.to)
    if not today and not (overnight and clock < window.to):
        return None
    began = local.date() - timedelta(days=not today)
    if window.days and _DAYS[began.weekday()] not in window.days:
        return None
    hours, minutes = map(int, window.to.split(":"))
    last = datetime.combine(began, time(), UTC) + timedelta(days=overnight, hours=hours, minutes=minutes)
    # At a daylight saving transition, a local time can occur twice or not at all.
    ends = sorted(last.replace(tzinfo=zone, fold=fold).astimezone(UTC) for fold in (0, 1))
    return next((end for end in ends if end > moment), moment + timedelta(minutes=1))
