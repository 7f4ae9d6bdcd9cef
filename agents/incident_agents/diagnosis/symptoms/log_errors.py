"""Judge a ready pod's log line by its age, its level, and whether the application has succeeded since."""

from __future__ import annotations

import enum
import re
from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_agents.diagnosis.case import Case, cached_per_case
from incident_agents.diagnosis.symptoms.dead_threads import find_dead_thread
from incident_agents.diagnosis.symptoms.failure_rate import parse_http_status
from incident_agents.diagnosis.symptoms.known_errors import match_known_error, prefilter_known_errors
from incident_agents.diagnosis.symptoms.store_errors import ERRORS
from incident_agents.diagnosis.topology.stores import detect_datastore
from incident_commander.api import kinds
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs.gist import extract_message
from incident_commander.evidence.logs.levels import get_level
from incident_commander.evidence.logs.times import has_time_zone
from incident_commander.evidence.logs.transcript import STALE, IndexedLog, LineGroup

_SUCCESS = re.compile(
    r"no longer exceeded|(?<!not )\b(?:succe(?:ss|eded)|(?:re)?connected to|recovered|are synced|ready to accept)"
)
_ALL_CLEAR = re.compile(
    r"\b(?:no longer (?:exceeded|full|blocked|failing)|cleared|disarmed|restored|re-?established|back to normal)\b"
)
_NOT_YET = re.compile(r"\b(?:not|cannot|never|until|unless|once|when|if|be|being|but|still|partially)\b")
_TERM = re.compile(r"\b(?:\d+(?:\.\d+){3}|[a-z][\w./-]{2,80}\w|[a-z]+\d)\b")
_MIN_SHARED_TERMS, _MAX_COMPARED_LINES = 2, 20
_PROBE = re.compile(r"kube-probe|/(?:health|ready|live|ping|metrics)")
_ERROR_FIELD = re.compile(r'\berr(?:or)?(?:=|": ?)"[^"]')
_METHOD = re.compile(r"\b(?:GET|POST|PUT|PATCH|DELETE)(?= /)")
_KLOG_TIME = re.compile(r"[IWEF](\d{4} \d\d:\d\d:\d\d)")
_MAX_AGE, _MAX_RESOLVED_AGE, _MAX_READ_DELAY = timedelta(minutes=30), timedelta(minutes=2), timedelta(seconds=30)
_CHRONIC_AGE = timedelta(hours=3)
_MIN_RECURRING_DURATION, _MIN_WARNING_DURATION, _MIN_WARNING_RATIO = timedelta(minutes=1), timedelta(minutes=3), 0.75
_MIN_OCCURRENCES, _MIN_FAILED_REQUESTS, _MAX_MISSED_INTERVALS = 10, 5, 5
_MIN_FAILURE_RATIO, _MIN_ERROR_RATIO = 0.05, 0.2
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


def assess_lines(case: Case, citations: Sequence[Citation]) -> Course:
    """Return the course of the most persistent cited log line."""
    return max(_assess_citation(case, citation.ref, citation.value) for citation in citations)


def is_cleared(case: Case, citation: Citation) -> bool:
    """Return True if the log explicitly reports the end of the cited error, after its last occurrence."""
    located = _locate_quote(case, citation.ref, citation.value) if citation.kind is CitationKind.LOG else None
    if located is None:
        return False
    log, groups = located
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
    return is_affirmed and get_level(group.line.encode(errors="replace")) < Level.ERROR


def _has_same_subject(error: str, all_clear: str) -> bool:
    """Return True if the messages share their terms, and the all-clear names no other host, node or path."""
    before, after = (set(_TERM.findall(extract_message(line).lower())) for line in (error, all_clear))
    return len(before & after) >= _MIN_SHARED_TERMS and all(term.isalpha() for term in after - before)


@cached_per_case
def _assess_citation(case: Case, ref: str, quote: str) -> Course:
    located = _locate_quote(case, ref, quote)
    if located is None or located[0].log.sampled or located[0].log.previous:
        return Course.RECENT
    return Course.PERSISTENT if _is_in_force(case, *located) else _assess_error(case, *located)


@cached_per_case
def _locate_quote(case: Case, ref: str, quote: str) -> tuple[IndexedLog, list[LineGroup]] | None:
    """Find the log and the lines behind a quotation, which may be redacted and truncated."""
    terms, source = set(re.findall(r"[a-z]{3,}", quote.lower())), ref.removesuffix(":previous")
    for log in case.evidence.logs:
        if source == f"Pod/{log.namespace}/{log.pod}/{log.container}" and log.previous == (source != ref):
            parsed = case.listen(log)
            scored = [(sum(term in group.low for term in terms), group) for group in parsed.remarks]
            best = max((score for score, _ in scored), default=0)
            if groups := [
                group
                for score, group in scored
                if score >= 0.8 * best and parse_http_status(quote) in ("", parse_http_status(group.line))
            ]:
                return parsed, groups
    return None


def _is_in_force(case: Case, log: IndexedLog, groups: Sequence[LineGroup]) -> bool:
    """Return True for a state that is logged once and has not ended: a dead thread, or a server's uncleared alarm."""
    pod = case.find(kinds.POD, log.log.namespace, log.log.pod)
    if pod is None or (workload := case.workload_of(pod)) is None:
        return False
    if (dead := find_dead_thread(case, workload)) and any(group.line == dead.reason for group in groups):
        return True
    return any(
        get_level(group.line.encode(errors="replace")) >= Level.WARN
        and (_get_age(case, log, group.last) or timedelta()) > _MAX_READ_DELAY
        and not any(map(error.until.search, log.log.lines[group.last :]))
        for error in ERRORS
        if error.until is not None and error.kind == detect_datastore(workload)
        for group in groups
        if error.phrases.search(group.line)
    )


def _assess_error(case: Case, log: IndexedLog, groups: Sequence[LineGroup]) -> Course:
    """Return the course of an error, given the groups of its lines."""
    indexes, latest = sorted(index for group in groups for index in group.indexes), groups[-1]
    recent = [(g, parse_http_status(g.line)) for g in log.remarks if g.last >= indexes[-_MAX_MISSED_INTERVALS:][0]]
    served = [
        n
        for g, status in recent
        if "1" < status < "4" and g not in groups and not _PROBE.search(g.low)
        for n in g.indexes
        if n > indexes[0]
    ]
    failed = sum(g.count for g, status in recent if status > ("4" if g in groups else "5"))
    has_failed_requests = failed >= max(_MIN_FAILED_REQUESTS, _MIN_FAILURE_RATIO * len(served))
    is_handled = not has_failed_requests and any(g not in groups and _is_success(g) for g, _ in recent)
    method = _METHOD.search(latest.line) if has_failed_requests else None
    similar = [n for n in served if method is None or method[0] in log.log.lines[n]]  # reads can work while writes fail
    has_recovered = sum(n > indexes[-1] for n in similar) > _MAX_MISSED_INTERVALS * len(similar) / len(indexes)
    course, occurrences = Course.HANDLED if is_handled else Course.RECENT, max(group.count for group in groups)
    if ages := [age for n in indexes[-_MAX_TIMED_LINES:] if (age := _get_age(case, log, n)) is not None]:
        first, last = ages[0], ages[-1]
        occurrences = len({int(age.total_seconds()) for age in ages})  # a stack trace or a burst of retries is one
        is_idle = len(log.log.lines) - indexes[-1] <= _MAX_TRAILING_LINES
        max_silence = (first - last) * (1 if is_idle else _MAX_MISSED_INTERVALS / occurrences)
        if last > min(STALE, max(_MAX_READ_DELAY, max_silence)):
            known = match_known_error(prefilter_known_errors(latest.low), latest.line)
            cutoff = (case.symptom_at or case.now) - (_MAX_RESOLVED_AGE if is_handled or served else _MAX_AGE)
            return Course.ENDED if case.now - last < cutoff and not (known and known.error.for_good) else course
        if first > _CHRONIC_AGE and not has_failed_requests:
            return course  # tolerated for hours, with no sign of harm
    if is_handled or has_recovered or occurrences < _MIN_FAILED_REQUESTS:
        return course
    if has_failed_requests:
        return Course.PERSISTENT
    duration = ages[0] - ages[-1] if ages else timedelta()
    if len(indexes) < _MIN_ERROR_RATIO * len(served) or not _is_error(log, indexes, duration):
        return course
    if occurrences >= _MIN_OCCURRENCES:
        return Course.PERSISTENT
    return Course.RECURRING if duration >= _MIN_RECURRING_DURATION else course


def _is_error(log: IndexedLog, indexes: Sequence[int], duration: timedelta) -> bool:
    """Return True for the error level or none, and for a warning with an error field that has taken over the log."""
    line = log.log.lines[indexes[-1]]
    level = get_level(line.encode(errors="replace"))
    if level is Level.WARN and _ERROR_FIELD.search(line) and duration >= _MIN_WARNING_DURATION:
        return len(indexes) >= _MIN_WARNING_RATIO * (len(log.log.lines) - indexes[0])
    return not Level.UNKNOWN < level < Level.ERROR


def _is_success(group: LineGroup) -> bool:
    return _SUCCESS.search(group.low) is not None and get_level(group.line.encode(errors="replace")) < Level.WARN


def _get_age(case: Case, log: IndexedLog, index: int) -> timedelta | None:
    """Return how long ago a line was logged. Without a time zone, whole hours of silence may be a UTC offset."""
    line, at = log.log.lines[index], log.get_timestamp(index)
    if at is None and (klog := _KLOG_TIME.match(line)):
        try:
            age = case.now - datetime.strptime(f"{case.now.year}{klog[1]}Z", "%Y%m%d %H:%M:%S%z")
        except ValueError:
            return None
        return abs(age)
    if at is None:
        return None
    silence = case.now - at - log.get_time_after(index)
    if not log.log.times and not has_time_zone(line.encode(errors="replace")) and abs(silence) < STALE:
        silence = abs(silence - timedelta(hours=round(silence / timedelta(hours=1))))
    return max(silence, timedelta()) + log.get_time_after(index)
