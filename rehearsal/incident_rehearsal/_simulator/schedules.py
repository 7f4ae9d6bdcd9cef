"""Cron matching for simulated CronJobs and for the invariants."""

from datetime import datetime, timedelta

from cronsim import CronSim, CronSimError

_MACROS = {
    "@hourly": "0 * * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    **dict.fromkeys(("@daily", "@midnight"), "0 0 * * *"),
    **dict.fromkeys(("@yearly", "@annually"), "0 0 1 1 *"),
}
"""The abbreviations that a CronJob's schedule may use."""


def is_scheduled(schedule: str, at: datetime) -> bool:
    """Return True if the schedule includes the wall-clock minute. Raises ``ValueError`` for invalid syntax."""
    minute = at.replace(second=0, microsecond=0, tzinfo=None)
    try:
        runs = CronSim(_MACROS.get(schedule.strip().lower(), schedule), minute - timedelta(seconds=1))
    except CronSimError as error:
        raise ValueError(f"invalid cron schedule {schedule!r}: {error}") from error
    return next(runs, None) == minute
