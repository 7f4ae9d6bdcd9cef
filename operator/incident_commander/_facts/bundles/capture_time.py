"""Estimation of the capture time for bundles that do not state it."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

from incident_commander._core.ports import Object, Series
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.times import find_time, has_time_zone
from incident_commander._facts.redaction.trim import event_time
from incident_commander.api.incident import Alert

_EARLIEST, _LATEST = datetime(2014, 6, 6, tzinfo=UTC), datetime(2100, 1, 1, tzinfo=UTC)
"""The plausible range, which excludes the common zero and far-future timestamps."""
_CLOCK_TOLERANCE = timedelta(hours=1)
"""Allowance for clock skew and for idle periods in active logs."""
_MIN_LOGS_FOR_OUTLIER = 3
"""With only two logs, the older one may simply be idle."""
_TIMESTAMP_PREFIX_LENGTH = 80
"""A line's own timestamp is within this prefix. Later dates belong to the message."""
_PAST_TIME_FIELDS = frozenset(
    {
        "lastTransitionTime",
        "lastUpdateTime",
        "lastHeartbeatTime",
        "startTime",
        "completionTime",
        "startedAt",
        "finishedAt",
        "lastScheduleTime",
        "lastSuccessfulTime",
        "lastScaleTime",
    }
)
"""Status fields that hold past times, unlike a certificate's expiry for example."""


def validate_capture_time(at: datetime | None) -> datetime | None:
    """Return the time if it is a plausible capture time, otherwise None."""
    return at if at is not None and _EARLIEST < at < _LATEST else None


def find_newest_timestamp(
    objects: Iterable[Object],
    alerts: Sequence[Alert],
    series: Mapping[str, Sequence[Series]],
    logs: Sequence[datetime],
    written: datetime | None,
) -> datetime | None:
    """Return the newest timestamp of any object, alert, sample or log.

    ``logs`` holds each log's last timestamp. Times well after ``written``, the newest file mtime, are ignored as clock
    errors.
    """
    latest_possible = written + _CLOCK_TOLERANCE if written is not None else _LATEST
    stamps = {stamp for obj in objects for stamp in _iter_timestamps(obj)}
    sampled = find_latest_time(item.points[-1][0] for group in series.values() for item in group)
    candidates = [*map(fields.parse_moment, stamps), *(a.starts_at for a in alerts), sampled]
    facts = [at for item in candidates if (at := validate_capture_time(item)) and at <= latest_possible]
    ends = sorted(at for item in logs if (at := validate_capture_time(item)) and at <= latest_possible)
    if len(ends) >= _MIN_LOGS_FOR_OUTLIER:
        while ends and not any(abs(ends[-1] - other) <= _CLOCK_TOLERANCE for other in (*ends[:-1], *facts)):
            ends.pop()  # an outlier that no other source supports
    return max([*facts, *ends], default=None)


def find_log_end_time(log: str, *, any_zone: bool = False) -> datetime | None:
    """Return a log's last timestamp. Those without a time zone may be hours off and need ``any_zone``."""
    heads = (line[:_TIMESTAMP_PREFIX_LENGTH].encode("ascii", "replace") for line in reversed(log.splitlines()))
    candidates = (head for head in heads if any_zone or has_time_zone(head))
    return next((at for head in candidates if (at := find_time(head)) is not None), None)


def find_latest_time(seconds: Iterable[float | None]) -> datetime | None:
    """Return the latest plausible Unix time. Reproducible archives set mtimes to the epoch."""
    valid = [at for at in seconds if at is not None and _EARLIEST.timestamp() < at < _LATEST.timestamp()]
    return datetime.fromtimestamp(max(valid), UTC) if valid else None


def _iter_timestamps(obj: Object) -> Iterator[str]:
    yield event_time(obj)
    yield fields.text(obj, "metadata", "creationTimestamp")
    yield fields.text(obj, "spec", "renewTime")  # of a Lease
    yield from (fields.text(edit, "time") for edit in fields.items(obj, "metadata", "managedFields"))
    yield from _iter_status_times(obj.get("status"))


def _iter_status_times(part: Any) -> Iterator[str]:
    if isinstance(part, list):
        for item in part:
            yield from _iter_status_times(item)
    elif isinstance(part, dict):
        for key, value in part.items():
            if isinstance(value, str):
                yield from [value] if key in _PAST_TIME_FIELDS else []
            else:
                yield from _iter_status_times(value)
