"""Five-field cron matching for freeze windows.

Cron libraries compute the next run. A freeze window needs the latest start within a period, in a given time zone and
across daylight saving changes.

The syntax follows ``crontab(5)``: lists, ranges, steps, month and day names, and 0 or 7 for Sunday.
"""

from dataclasses import dataclass
from datetime import datetime, timedelta, tzinfo

_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_DAYS = ("sun", "mon", "tue", "wed", "thu", "fri", "sat")
_MACROS = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
_MINUTE = timedelta(minutes=1)


@dataclass(frozen=True, slots=True)
class Schedule:
    """A parsed cron expression."""

    minutes: frozenset[int]
    hours: frozenset[int]
    days: frozenset[int]
    months: frozenset[int]
    weekdays: frozenset[int]
    """0 is Sunday."""
    either_day: bool
    """True if both day fields are restricted, in which case either may match."""

    def matches(self, local: datetime) -> bool:
        """Return True if the schedule includes this wall-clock minute."""
        if local.minute not in self.minutes or local.hour not in self.hours or local.month not in self.months:
            return False
        day, weekday = local.day in self.days, local.isoweekday() % 7 in self.weekdays
        return day or weekday if self.either_day else day and weekday


def parse(text: str) -> Schedule:
    """Parse a cron expression. Raises ``ValueError`` with the invalid field and its allowed values."""
    fields = _MACROS.get(text.strip().lower(), text).split()
    if len(fields) != 5:
        raise ValueError(f"{text!r} has {len(fields)} fields; cron has five: minute hour day month weekday")
    minute, hour, day, month, weekday = fields
    weekdays = _parse_field("weekday", weekday, 0, 7, _DAYS, 0)
    return Schedule(
        minutes=_parse_field("minute", minute, 0, 59),
        hours=_parse_field("hour", hour, 0, 23),
        days=_parse_field("day", day, 1, 31),
        months=_parse_field("month", month, 1, 12, _MONTHS, 1),
        weekdays=frozenset(d % 7 for d in weekdays),
        either_day=not day.startswith("*") and not weekday.startswith("*"),
    )


def latest_start(schedule: Schedule, zone: tzinfo, now: datetime, within: timedelta) -> datetime | None:
    """Return the latest start in ``(now - within, now]``, or None.

    A minute skipped by daylight saving starts at the clock change. A repeated minute starts twice.
    """
    moment = now.replace(second=0, microsecond=0)
    while now - moment < within:
        local = moment.astimezone(zone).replace(tzinfo=None)
        before = (moment - _MINUTE).astimezone(zone).replace(tzinfo=None)
        skipped = max(0, int((local - before) / _MINUTE) - 1)
        if any(schedule.matches(local - n * _MINUTE) for n in range(skipped + 1)):
            return moment
        moment -= _MINUTE
    return None


def _parse_field(
    name: str, text: str, low: int, high: int, names: tuple[str, ...] = (), first: int = 0
) -> frozenset[int]:
    values: set[int] = set()
    for part in text.split(","):
        span, _, step_text = part.partition("/")
        step = _parse_number(name, step_text, 1, high) if "/" in part else 1
        if span == "*":
            start, end = low, high
        else:
            start_text, dash, end_text = span.partition("-")
            start = _parse_number(name, start_text, low, high, names, first)
            default_end = high if "/" in part else start
            end = _parse_number(name, end_text, low, high, names, first) if dash else default_end
        if start > end:
            raise ValueError(f"{name} {part!r} runs backwards")
        values.update(range(start, end + 1, step))
    return frozenset(values)


def _parse_number(name: str, text: str, low: int, high: int, names: tuple[str, ...] = (), first: int = 0) -> int:
    if text.lower() in names:
        return names.index(text.lower()) + first
    if text.isascii() and text.isdigit() and len(text) <= 2 and low <= int(text) <= high:
        return int(text)
    allowed = f"{low}-{high}" + (f" or {names[0]}-{names[-1]}" if names else "")
    raise ValueError(f"{name} {text!r} is not {allowed}")
