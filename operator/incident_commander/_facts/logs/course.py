"""Decide whether a logged error is ongoing, from its age and what the application has logged since."""

import enum
from bisect import bisect_left
from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import NamedTuple

from incident_commander._facts.logs.errors import get_severity, is_served_request, is_success, parse_http_status
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.rates import exceeds_ratio, find_contiguous_start
from incident_commander._facts.logs.times import has_time_zone
from incident_commander._facts.logs.transcript import RECENCY_CURRENT, STALE, IndexedLog, LineGroup
from incident_commander._lazy_regex import compile_lazily

_ALL_CLEAR = compile_lazily(
    r"\b(?:no longer (?:exceeded|full|blocked|failing)|cleared|disarmed|restored|re-?established|back to normal)\b"
)
_NOT_YET = compile_lazily(r"\b(?:not|cannot|never|until|unless|once|when|if|be|being|but|still|partially)\b")
_TERM = compile_lazily(r"\b(?:\d+(?:\.\d+){3}|[a-z][\w./-]{2,80}\w|[a-z]+\d)\b")
_MIN_SHARED_TERMS, _MAX_COMPARED_LINES = 2, 20
_ERROR_FIELD = compile_lazily(r'\berr(?:or)?(?:=|": ?)"[^"]')
_METHOD = compile_lazily(r"\b(?:GET|POST|PUT|PATCH|DELETE)(?= /)")
_KLOG_TIME = compile_lazily(r"[IWEF](\d{4} \d\d:\d\d:\d\d)")
_MAX_AGE, _MAX_RESOLVED_AGE, MAX_READ_DELAY = timedelta(minutes=30), timedelta(minutes=2), timedelta(seconds=30)
_CHRONIC_AGE = timedelta(hours=3)
_MIN_RECURRING_DURATION, _MIN_WARNING_DURATION, _MIN_WARNING_RATIO = timedelta(minutes=1), timedelta(minutes=3), 0.75
_MIN_OCCURRENCES, _MIN_FAILED_REQUESTS, _MAX_MISSED_INTERVALS = 10, 5, 5
MAX_USUAL_ERROR_RATIO, _MIN_ERROR_RATIO = 0.05, 0.2
"""Failed requests, and error lines, per successful request."""
_MAX_TRAILING_LINES, _MAX_TIMED_LINES = 3, 2000


class Course(enum.IntEnum):
    """The state of a logged error."""

    ENDED = 0
    HANDLED = 1
    """The application reported a success afterwards. It can only explain a symptom of that workload or its callers."""
    RECENT = 2
    """It can explain a symptom."""
    RECURRING = 3
    """It keeps recurring, but too rarely to be a symptom unless it began with a change."""
    PERSISTENT = 4
    """It is a symptom itself."""


class StatusCounts(NamedTuple):
    """The responses in the complete part of a log, which begins at ``since``."""

    requests: int
    failed: int
    rejected: int
    since: datetime | None


def count_statuses(log: IndexedLog) -> StatusCounts:
    """Count a log's responses. The earlier part of a long log is a selection of errors, and is left out."""
    start, statuses = find_contiguous_start(log), Counter[str]()
    for group in log.remarks:
        statuses[parse_http_status(group.line)[:1]] += group.count - bisect_left(group.indexes, start)
    since = log.get_timestamp(start) if start else log.started_at
    return StatusCounts(statuses.total() - statuses[""], statuses["5"], statuses["4"], since)


def is_serving(log: IndexedLog) -> bool | None:
    """Return False if many requests in a log fail or are rejected, else True if one succeeded lately, else None."""
    requests, failed, rejected, _ = count_statuses(log)
    if exceeds_ratio(failed, requests, MAX_USUAL_ERROR_RATIO) or exceeds_ratio(rejected, requests, _MIN_ERROR_RATIO):
        return False
    return (
        any(is_served_request(g.line) and log.recency(g.last) >= RECENCY_CURRENT for g in reversed(log.remarks)) or None
    )


def has_all_clear(log: IndexedLog, groups: Sequence[LineGroup]) -> bool:
    """Return True if the log explicitly reports the end of an error, after its last occurrence."""
    errors = sorted(n for group in groups if not _is_all_clear(group) for n in group.indexes)[-_MAX_COMPARED_LINES:]
    if not errors:
        return False
    later = [n for g in log.remarks if g.last > errors[-1] and _is_all_clear(g) for n in g.indexes if n > errors[0]]
    lines = log.log.lines
    return all(
        any(m > n and _has_same_subject(lines[n], lines[m]) for m in later[-_MAX_COMPARED_LINES:]) for n in errors
    )


def _is_all_clear(group: LineGroup) -> bool:
    is_affirmed = _ALL_CLEAR.search(group.low) is not None and not _NOT_YET.search(group.low)
    return is_affirmed and get_severity(group.line) < Level.ERROR


def _has_same_subject(error: str, all_clear: str) -> bool:
    """Return True if the messages share their terms, and the all-clear names no other host, node or path."""
    before, after = (set(_TERM.findall(extract_message(line).lower())) for line in (error, all_clear))
    return len(before & after) >= _MIN_SHARED_TERMS and all(term.isalpha() for term in after - before)


def assess_course(
    log: IndexedLog, groups: Sequence[LineGroup], now: datetime, alerted_at: datetime | None, *, is_permanent: bool
) -> Course:
    """Return the course of an error, given the groups of its lines. A permanent error does not end with time."""
    indexes, latest = sorted(index for group in groups for index in group.indexes), groups[-1]
    recent = [(g, parse_http_status(g.line)) for g in log.remarks if g.last >= indexes[-_MAX_MISSED_INTERVALS:][0]]
    served = [
        n
        for g, status in recent
        if status and g not in groups and is_served_request(g.line)
        for n in g.indexes
        if n > indexes[0]
    ]
    failed = sum(g.count for g, status in recent if status > ("4" if g in groups else "5"))
    has_failed_requests = failed >= max(_MIN_FAILED_REQUESTS, MAX_USUAL_ERROR_RATIO * len(served))
    is_handled = not has_failed_requests and any(g not in groups and is_success(g.line) for g, _ in recent)
    method = _METHOD.search(latest.line) if has_failed_requests else None
    similar = [n for n in served if method is None or method[0] in log.log.lines[n]]  # reads can work while writes fail
    has_recovered = sum(n > indexes[-1] for n in similar) > _MAX_MISSED_INTERVALS * len(similar) / len(indexes)
    course, occurrences = Course.HANDLED if is_handled else Course.RECENT, max(group.count for group in groups)
    if ages := [age for n in indexes[-_MAX_TIMED_LINES:] if (age := get_age(log, n, now)) is not None]:
        first, last = ages[0], ages[-1]
        occurrences = len({int(age.total_seconds()) for age in ages})  # a stack trace or a burst of retries is one
        is_idle = len(log.log.lines) - indexes[-1] <= _MAX_TRAILING_LINES
        max_silence = (first - last) * (1 if is_idle else _MAX_MISSED_INTERVALS / occurrences)
        if last > min(STALE, max(MAX_READ_DELAY, max_silence)):
            cutoff = (alerted_at or now) - (_MAX_RESOLVED_AGE if is_handled or served else _MAX_AGE)
            return Course.ENDED if now - last < cutoff and not is_permanent else course
        if first > _CHRONIC_AGE and not has_failed_requests:
            return course  # tolerated for hours, with no sign of harm
    if is_handled or has_recovered or occurrences < _MIN_FAILED_REQUESTS:
        return course
    if has_failed_requests:
        return Course.PERSISTENT
    duration = ages[0] - ages[-1] if ages else timedelta()
    if len(indexes) < _MIN_ERROR_RATIO * len(served) or not _is_severe(log, indexes, duration):
        return course
    if occurrences >= _MIN_OCCURRENCES:
        return Course.PERSISTENT
    return Course.RECURRING if duration >= _MIN_RECURRING_DURATION else course


def _is_severe(log: IndexedLog, indexes: Sequence[int], duration: timedelta) -> bool:
    """Return True for the error level or none, and for a warning with an error field that has taken over the log."""
    line = log.log.lines[indexes[-1]]
    level = get_severity(line)
    if level is Level.WARN and _ERROR_FIELD.search(line) and duration >= _MIN_WARNING_DURATION:
        return len(indexes) >= _MIN_WARNING_RATIO * (len(log.log.lines) - indexes[0])
    return not Level.UNKNOWN < level < Level.ERROR


def get_age(log: IndexedLog, index: int, now: datetime) -> timedelta | None:
    """Return how long ago a line was logged. Without a time zone, whole hours of silence may be a UTC offset."""
    line, at = log.log.lines[index], log.get_timestamp(index)
    if at is None and (klog := _KLOG_TIME.match(line)):
        try:
            age = now - datetime.strptime(f"{now.year}{klog[1]}Z", "%Y%m%d %H:%M:%S%z")
        except ValueError:
            return None
        return abs(age)
    if at is None:
        return None
    silence = now - at - log.get_time_after(index)
    if not log.log.times and not has_time_zone(line.encode(errors="replace")) and abs(silence) < STALE:
        silence = abs(silence - timedelta(hours=round(silence / timedelta(hours=1))))
    return max(silence, timedelta()) + log.get_time_after(index)
