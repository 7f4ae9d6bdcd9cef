"""Cron matching for simulated CronJobs and for the invariants, which must not depend on the freeze guard's."""

import re
from datetime import datetime

_MACROS = {
    "@hourly": "0 * * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    **dict.fromkeys(("@daily", "@midnight"), "0 0 * * *"),
    **dict.fromkeys(("@yearly", "@annually"), "0 0 1 1 *"),
}
_MONTHS = ("", "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_WEEKDAYS = ("sun", "mon", "tue", "wed", "thu", "fri", "sat")


def is_scheduled(schedule: str, at: datetime) -> bool:
    """Return True if a five-field schedule includes the minute. Raises ``ValueError`` for invalid syntax."""
    schedule = schedule.strip().lower()
    minute, hour, day, month, weekday = _MACROS.get(schedule, schedule).split()
    days = (
        at.day in _expand(day, 1, 31),
        any((at.isoweekday() - n) % 7 == 0 for n in _expand(weekday, 0, 7, _WEEKDAYS)),
    )
    is_day = all(days) if "*" in (day[0], weekday[0]) else any(days)
    is_time = at.minute in _expand(minute, 0, 59) and at.hour in _expand(hour, 0, 23)
    return is_day and is_time and at.month in _expand(month, 1, 12, _MONTHS)


def _expand(field: str, low: int, high: int, names: tuple[str, ...] = ()) -> list[int]:
    values: list[int] = []
    for term in re.sub("[a-z]+", lambda name: str(names.index(name[0])), field).split(","):
        match = re.fullmatch(r"(\d+)(?:-(\d+))?(?:/(\d+))?", term.replace("*", f"{low}-{high}"))
        if match is None or not low <= int(match[1]) <= int(match[2] or high) <= high:
            raise ValueError(f"invalid cron field {field!r}")
        first, last, step = match.groups()
        values += range(int(first), int(last or (high if step else first)) + 1, int(step or 1))
    return values
