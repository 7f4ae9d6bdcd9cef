"""Decide whether a workload without an access log still produces output while it logs an error."""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Sequence
from datetime import datetime
from itertools import pairwise

from incident_commander._lazy import compile_lazily
from incident_commander.evidence.logs._course import get_age
from incident_commander.evidence.logs._errors import (
    get_severity,
    has_error_wording,
    is_served_request,
    parse_http_status,
    reports_failure,
)
from incident_commander.evidence.logs._rates import mask_variables
from incident_commander.evidence.logs.gist import extract_message
from incident_commander.evidence.logs.levels import Level
from incident_commander.evidence.logs.transcript import IndexedLog

_MIN_OUTPUTS, _MAX_INTERVAL_SECONDS, _MAX_LINES = 10, 120, 2000
_MIN_OUTPUTS_PER_ERROR, _MAX_INTERVAL_SPREAD, _MIN_QUARTER_RATIO, _MAX_RETRIES = 4, 1.25, 0.05, 20
_OUTPUT = compile_lazily(
    r"\b(?:sent|wrote|written|(?:approv|archiv|committ|convert|deliver|export|generat|import|index|insert|persist|print"
    r"|process|publish|render|sav|stor|succeed|upload)ed)\b"
    r"|\b(?:put|insert|update)\b.{0,300}\bduration|\bduration.{0,40}\b(?:insert|update)\b"
)
"""A finished item, or a write in a database's slow query log."""
_NO_OUTPUT = compile_lazily(
    r"\b(?:no|not|nothing|be|being|dead|dlq|already|ago|buffer|alert|crash)\b|(?<!\S)0(?:/\d+)? [a-z]"
    r"|(?:ed|sent|wrote|written|count|rows|records|items|messages|events)\"?[ :=]+(?:0(?:\.0+)?|false)(?![\w.])"
    r"|(?<![a-z])(?:retr[yi]|requeu|heartbeat|keep-?alive|health|ping|poll|lease|token|checkpoint|snapshot|offset"
    r"|metric|stats|telemetry|traces|logs)"
)
"""Negations, empty batches, earlier or buffered work, and housekeeping that continues when all work fails."""
_LOST_WORK = compile_lazily(r"(?i)\b(?:dropp|discard)(?:ed|ing)\b|\b(?:rows|records|items|messages|events) lost\b")
_WORD = compile_lazily(r"\b([a-z]{3,}?)(?:e?[ds]|e|ing)?\b")
_FILLERS = frozenset(("the", "for", "and", "was", "with", "from"))
_WRITE_METHOD = compile_lazily(r"\b(?:POST|PUT|PATCH)\b")
_IPV4 = compile_lazily(r"\b\d{1,3}(?:\.\d{1,3}){3}\b")


def has_unaffected_output(
    log: IndexedLog, error: str, address: str, dependency_logs: Iterable[IndexedLog], now: datetime
) -> bool:
    """Return True if a pod's log, or its writes in a dependency's access log, show output unrelated to the error.

    An attempt that fails late also logs output, so the output must far outnumber the errors or ignore their schedule.
    """
    groups, key = (*log.excluded, *log.remarks), mask_variables(error)
    repeats = [n for group in groups if mask_variables(group.line) == key for n in group.indexes]
    failures = [n for group in groups if reports_failure(group.line) for n in group.indexes]
    ticks, errors = _list_times(log, repeats, now), _list_times(log, {*repeats, *failures}, now)
    own = [n for n in _list_tail(log) if _is_output(log.log.lines[n])]
    sources = [_list_times(log, own, now)]
    for other in dependency_logs:
        writes = (n for n in _list_tail(other) if _is_write_from(other.log.lines[n], address))
        sources.append(_list_times(other, writes, now))
    return bool(ticks) and any(
        len(outputs) >= _MIN_OUTPUTS_PER_ERROR * sum(at >= outputs[0] for at in errors)
        or (_is_independent_timer(ticks, outputs) and not _is_failed_work(log, repeats, own))
        for outputs in filter(_is_ongoing, sources)
    )


def _list_tail(log: IndexedLog) -> range:
    return range(len(log.log.lines))[-_MAX_LINES:]


def _list_times(log: IndexedLog, indexes: Iterable[int], now: datetime) -> list[float]:
    """Return the ascending times of the lines, at most one per second, with ``now`` as zero."""
    ages = (get_age(log, n, now) for n in sorted(indexes))
    return sorted({int(age.total_seconds()): -age.total_seconds() for age in ages if age is not None}.values())


def _is_output(line: str) -> bool:
    if not _OUTPUT.search(low := line.lower()) or _NO_OUTPUT.search(low):
        return False
    return get_severity(line) < Level.WARN and parse_http_status(line) < "4" and not has_error_wording(line)


def _is_write_from(line: str, address: str) -> bool:
    is_write = address in _IPV4.findall(line) and _WRITE_METHOD.search(line) is not None
    return is_write and is_served_request(line) and not _NO_OUTPUT.search(line.lower())


def _is_ongoing(outputs: Sequence[float]) -> bool:
    return len(outputs) >= _MIN_OUTPUTS and all(-outputs[-n] <= n * _MAX_INTERVAL_SECONDS for n in (1, _MIN_OUTPUTS))


def _is_failed_work(log: IndexedLog, errors: Sequence[int], outputs: Sequence[int]) -> bool:
    """Return True if the errors name different items, report a loss, or share a word with the output.

    Work also fails at a fixed interval, because of a timeout or a periodic flush.
    """
    error, *variants = {extract_message(log.log.lines[n]) for n in errors[-_MIN_OUTPUTS:]}
    output = " ".join(extract_message(log.log.lines[n]) for n in outputs[-_MIN_OUTPUTS:])
    shared = set(_WORD.findall(error.lower())) & set(_WORD.findall(output.lower()))
    return bool(variants or _LOST_WORK.search(error) or shared - _FILLERS)


def _is_independent_timer(ticks: Sequence[float], outputs: Sequence[float]) -> bool:
    """Return True if the ticks keep a fixed interval that the outputs do not follow.

    Either the pauses between outputs vary by more than retries explain, or outputs fall throughout the interval.
    """
    intervals = [later - earlier for earlier, later in pairwise(ticks)]
    if not intervals or max(intervals) > _MAX_INTERVAL_SPREAD * min(intervals):
        return False
    pauses = [later - earlier for earlier, later in pairwise(outputs) if earlier >= ticks[0]]
    if pauses and max(pauses) - min(pauses) > _MAX_RETRIES * max(intervals):
        return True
    preceding = ((at, bisect_right(ticks, at) - 1) for at in outputs if ticks[0] <= at < ticks[-1])
    quarters = Counter(int(4 * (at - ticks[n]) / intervals[n]) for at, n in preceding)
    return all(quarters[n] > _MIN_QUARTER_RATIO * quarters.total() for n in range(4))
