"""No freeze window is active for the target or for a direct dependant."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta, tzinfo
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from cronsim import CronSim, CronSimError
from dateutil.tz import datetime_exists

from incident_commander._facts.kube.fields import parse_moment
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.api.policy import FreezeWindow
from incident_commander.api.reasons import Reason

_MAX_CLOCK_CHANGE = timedelta(hours=3)


@dataclass(frozen=True, slots=True)
class Frozen:
    """An active freeze window and its end time in UTC."""

    window: str
    until: datetime


def check_freeze_windows(inputs: GuardInput) -> GuardVerdict:
    """Deny the step if a change freeze (``spec.freezeWindows``) covers the target or a direct dependant.

    An invalid window also denies it, to fail safe.
    """
    policies = [inputs.policy, *(inputs.policy_for(entry.workload) for entry in inputs.impact.direct_dependants)]
    windows = [window for policy in policies if policy is not None for window in policy.spec.freeze_windows]
    try:
        frozen = active_freeze(windows, inputs.now)
    except ValueError as error:
        return deny("FreezeWindowInvalid", f"{error}; remediation is blocked until the policy is fixed")
    if frozen is None:
        return allow("NotFrozen")
    return deny(
        Reason.FREEZE_WINDOW,
        f"freeze window {frozen.window} is active until {frozen.until:%Y-%m-%d %H:%M} UTC",
        retry_at=frozen.until,
    )


def active_freeze(windows: Sequence[FreezeWindow], now: datetime) -> Frozen | None:
    """Return the active window that ends last, or None.

    Raises ``ValueError`` if any window is invalid, even an inactive one.
    """
    active = [Frozen(w.name, end) for w in windows if (end := _find_active_end(w, now)) is not None]
    return max(active, key=lambda f: f.until, default=None)


def _find_active_end(window: FreezeWindow, now: datetime) -> datetime | None:
    """Return when the freeze window ends, or None if it is inactive. Raises ``ValueError`` if it is invalid."""
    if window.schedule is not None:
        if window.duration_minutes is None:
            raise ValueError(f"freeze window {window.name}: a schedule needs durationMinutes")
        length = timedelta(minutes=window.duration_minutes)
        try:
            starts = list(_list_starts(window.schedule, _load_timezone(window), now - length, now))
        except CronSimError as error:
            raise ValueError(
                f"freeze window {window.name}: schedule {window.schedule!r}: {error}; write five-field cron"
                " (minute hour day-of-month month day-of-week), such as 0 22 * * 5"
            ) from error
        return max(starts) + length if starts else None
    start, end = _parse_timestamp(window, "from", window.from_), _parse_timestamp(window, "until", window.until)
    if end <= start:
        raise ValueError(f"freeze window {window.name}: until is not after from")
    return end if start <= now < end else None


def _list_starts(schedule: str, zone: tzinfo, after: datetime, until: datetime) -> Iterator[datetime]:
    """Yield the starts of a cron schedule in ``(after, until]``, in UTC.

    A start that daylight saving skips moves to the clock change, and a repeated one starts twice. Cron would drop some
    of these and so shorten the freeze, which is why the schedule is evaluated on wall-clock times without a zone.
    """
    first, last = (moment.astimezone(zone).replace(tzinfo=None) for moment in (after, until))
    for local in CronSim(schedule, first - _MAX_CLOCK_CHANGE):
        if local > last + _MAX_CLOCK_CHANGE:
            return
        while not datetime_exists(local, zone):
            local += timedelta(minutes=1)
        starts = {local.replace(tzinfo=zone, fold=fold).astimezone(UTC) for fold in (0, 1)}
        yield from (start for start in starts if after < start <= until)


def _load_timezone(window: FreezeWindow) -> tzinfo:
    try:
        return UTC if window.timezone == "UTC" else ZoneInfo(window.timezone)
    except (ZoneInfoNotFoundError, ValueError, OSError) as error:
        raise ValueError(
            f"freeze window {window.name}: timezone {window.timezone!r} is not known; write an IANA name such as"
            " Europe/Berlin"
        ) from error


def _parse_timestamp(window: FreezeWindow, field: str, text: str | None) -> datetime:
    timestamp = parse_moment(text or "")
    if timestamp is None:
        raise ValueError(
            f"freeze window {window.name}: {field} is {text!r}; write RFC 3339 (2026-01-31T12:00:00Z), or a schedule"
        )
    return timestamp
