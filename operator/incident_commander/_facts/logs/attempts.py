"""Find the operations in a log whose latest attempts all failed, however rarely they run."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._facts.logs.course import MAX_READ_DELAY, get_age, has_all_clear
from incident_commander._facts.logs.errors import (
    get_severity,
    is_error,
    is_probe,
    is_served_request,
    is_success,
    parse_http_status,
    reports_failure,
)
from incident_commander._facts.logs.failures import match_failure
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.rates import mask_variables
from incident_commander._facts.logs.transcript import RECENCY_CURRENT, IndexedLog, LineGroup

MIN_ATTEMPTS, MIN_VAGUE_ATTEMPTS, _MIN_DURATION = 3, 5, timedelta(seconds=30)
"""Fewer failures, or a shorter burst, may be the retries of one attempt. More are needed without times or an
identified operation."""
MAX_ATTEMPT_TAIL = timedelta(seconds=1)
"""Lines this soon after an error belong to the same attempt."""
_MAX_MISSED_INTERVALS, _MAX_TIMED_LINES, _MAX_ERRORS = 2, 2000, 50
_MIN_ERROR_RATIO = 0.25
_MAX_CLIENT_PAUSE = timedelta(minutes=15)
"""Clients stop trying a broken route, so a pause is not a recovery."""
_MIN_OUTAGE_FAILURES, _MIN_OUTAGE_PAUSE = 10, timedelta(minutes=10)
_ROUTE = re.compile(r"\b(GET|POST|PUT|PATCH|DELETE)\b[^/]{1,20}(/[^\s?\"]*)")
_REDIRECTS, _MIN_LOOP_REDIRECTS = ("301", "302", "303", "307", "308"), 5
_UPDATE_METHODS, _REJECTIONS = ("PUT", "PATCH"), ("400", "404")
"""Scanners' GET and POST requests, authentication challenges and conflicts are routine."""
_CLIENT_REQUEST = re.compile(r"(\S{1,45}) - \S+ [^\"]{0,40}\"(\w+ \S+)")
_COMPLETION = re.compile(
    r"\b(?:succe\w+|completed?|finished|done|ok|sent|wrote|(?:process|sync|sav|upload|deliver)ed)\b"
)
CLOSED = re.compile(r"\b(?:disconnected|broken pipe|reset by peer)\b|(?::|unexpected) eof\b")
_ABANDONED = re.compile(r"(?<!not )(?<!before )\b(?:giving up|gave up|(?:retries|attempts) exhausted)\b")
_STEM = re.compile(r"\b(?!info|erro|fail|with|from|afte)([a-z]{4})")


@dataclass(frozen=True, slots=True)
class FailedOperation:
    """The latest line of an operation that failed ``count`` times in a row."""

    line: str
    count: int
    is_identified: bool
    """It is a route, or it used to succeed. Otherwise the application may only be silent about its successes."""
    has_regressed: bool
    """It used to succeed, and did not fail until its last success."""


def iter_failed_operations(log: IndexedLog, now: datetime) -> Iterator[FailedOperation]:
    """Yield the routes and repeated errors that have had no success since their latest attempts."""
    errors: dict[str, list[LineGroup]] = {}
    others: list[LineGroup] = []
    for group in (*log.excluded, *log.remarks):
        if (is_failure := _is_failed_attempt(group)) is not None and not is_probe(group.line):
            key = is_failure and (parse_route(group.line) or mask_variables(group.line))
            (errors.setdefault(key, []) if key else others).append(group)
    repeated = [groups for groups in errors.values() if sum(group.count for group in groups) >= MIN_ATTEMPTS]
    successes = [group for group in others if _is_completion(group)] if repeated else []
    for groups in repeated[-_MAX_ERRORS:]:
        line, indexes = groups[-1].line, sorted(n for group in groups for n in group.indexes)
        if route := parse_route(line):
            own = [group for group in successes if parse_route(group.line) == route]
        else:
            stems = _list_stems(line)
            own = [g for g in successes if g.count > 1 and stems & _list_stems(g.line)]
        is_identified = bool(route) or any(group.indexes[0] < indexes[0] for group in own)
        succeeded_at = max((group.last for group in (own if is_identified else successes)), default=-1)
        failures = [n for n in indexes if n > succeeded_at]
        if _is_ongoing(log, failures, now) and not has_all_clear(log, groups):
            records = len(failures) + sum(n > failures[0] for group in others for n in group.indexes)
            if is_identified or len(failures) >= max(MIN_VAGUE_ATTEMPTS, _MIN_ERROR_RATIO * records):
                yield FailedOperation(line, len(failures), is_identified, bool(own) and failures == indexes)


def iter_unserved_routes(log: IndexedLog, now: datetime) -> Iterator[tuple[str, str]]:
    """Yield a description and the latest line of redirect loops and rejected updates, by first path segment."""
    unserved: dict[tuple[str, bool], list[int]] = {}
    served_at: dict[str, int] = {}
    for group in log.remarks:
        if (request := _ROUTE.search(group.line)) and not is_probe(group.line):
            route, status = f"{request[1]} /{request[2].split('/')[1]}", parse_http_status(group.line)
            if status.startswith("2"):
                served_at[route] = group.last
            elif status in _REDIRECTS or (status in _REJECTIONS and request[1] in _UPDATE_METHODS):
                unserved.setdefault((route, status in _REDIRECTS), []).extend(group.indexes)
    for (route, is_redirect), indexes in unserved.items():
        latest = sorted(n for n in indexes if n > served_at.get(route, -1))[-_MAX_TIMED_LINES:]
        failures = _filter_looping(log, latest) if is_redirect else latest
        if len(failures) >= MIN_VAGUE_ATTEMPTS and _is_ongoing(log, failures, now, _MAX_CLIENT_PAUSE):
            line = log.log.lines[failures[-1]]
            problem = "an apparent redirect loop" if is_redirect else f"{len(failures)} rejected updates in a row"
            yield f"{problem} with status {parse_http_status(line)}", line


def iter_recurring_outages(log: IndexedLog, now: datetime) -> Iterator[tuple[str, str]]:
    """Yield a description and the latest line of each failure that keeps returning in bursts that serve no request."""
    failures: dict[str, list[int]] = {}
    for group in (*log.excluded, *log.remarks):
        if group.count >= MIN_ATTEMPTS and reports_failure(group.line):
            failures.setdefault(mask_variables(extract_message(group.line)), []).extend(group.indexes)
    frequent = [sorted(lines) for lines in failures.values() if len(lines) >= MIN_ATTEMPTS * _MIN_OUTAGE_FAILURES]
    served = [n for group in log.remarks if frequent and is_served_request(group.line) for n in group.indexes]
    for indexes in frequent[-_MAX_ERRORS:] if served else ():
        ages = {n: age for n in indexes[-_MAX_TIMED_LINES:] if (age := get_age(log, n, now)) is not None}
        bursts: list[list[int]] = []
        for n, age in ages.items():
            if not bursts or ages[bursts[-1][-1]] - age >= _MIN_OUTAGE_PAUSE:
                bursts.append([])
            bursts[-1].append(n)
        ends = [
            burst[-1]
            for burst in bursts
            if len(burst) >= _MIN_OUTAGE_FAILURES
            and ages[burst[0]] - ages[burst[-1]] >= _MIN_DURATION
            and not any(burst[0] < n < burst[-1] for n in served)
        ]
        if _is_ongoing(log, ends, now):
            yield f"{len(ends)} bursts of failures with no successful request during them", log.log.lines[ends[-1]]


def _filter_looping(log: IndexedLog, redirects: Sequence[int]) -> list[int]:
    """Return the redirects that one client received repeatedly for one URL within a second."""
    keys = {
        n: (request.groups(), at.replace(microsecond=0))
        for n in redirects
        if (request := _CLIENT_REQUEST.search(log.log.lines[n])) and (at := log.get_timestamp(n))
    }
    counts = Counter(keys.values())
    return [n for n, key in keys.items() if counts[key] >= _MIN_LOOP_REDIRECTS]


def _is_failed_attempt(group: LineGroup) -> bool | None:
    """Like ``is_error``, but includes abandoned work and failed calls without a level, and not closed connections."""
    if _ABANDONED.search(group.low) and get_severity(group.line) is Level.WARN:
        return True
    outcome = is_error(group.line)
    is_candidate = group.count >= MIN_ATTEMPTS and (outcome or get_severity(group.line) is Level.UNKNOWN)
    if not is_candidate or parse_http_status(group.line):
        return outcome
    if CLOSED.search(group.low):
        return None
    failure = match_failure(group.line)
    return True if failure and failure.dependency else outcome


def parse_route(line: str) -> str:
    """Return the method and path of an access log line without identifiers, or an empty string."""
    match = _ROUTE.search(line) if parse_http_status(line) else None
    return mask_variables(" ".join(match.groups())).rstrip() if match else ""


def _is_completion(group: LineGroup) -> bool:
    return is_served_request(group.line) or is_success(group.line) or _COMPLETION.search(group.low) is not None


def _list_stems(line: str) -> set[str]:
    return set(_STEM.findall(extract_message(line).lower()))


def _is_ongoing(log: IndexedLog, failures: Sequence[int], now: datetime, grace: timedelta = MAX_READ_DELAY) -> bool:
    """Return True if the failures are separate attempts, and the next one is not overdue."""
    ages = [age for n in failures[-_MAX_TIMED_LINES:] if (age := get_age(log, n, now)) is not None]
    if not ages:
        return len(failures) >= MIN_VAGUE_ATTEMPTS and log.recency(failures[-1]) >= RECENCY_CURRENT
    attempts, duration = len({int(age.total_seconds()) for age in ages}), ages[0] - ages[-1]
    if attempts < MIN_ATTEMPTS or duration < _MIN_DURATION:
        return False
    return ages[-1] <= grace + _MAX_MISSED_INTERVALS * duration / (attempts - 1)
