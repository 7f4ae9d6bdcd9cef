"""Estimate a workload's failure rate from the 5xx responses and errors in its logs."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import islice, pairwise
from typing import NamedTuple

from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.symptoms.alerts import is_firing, is_status_or_scrape_alert
from incident_agents._diagnosis.symptoms.probe_echoes import find_probe_noise
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.errors import get_severity, has_error_wording, is_error, parse_http_status
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.rates import RecentHistory
from incident_commander._facts.logs.transcript import IndexedLog, LineGroup
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Citation

_MIN_FAILURES, _MIN_CONSECUTIVE, _MIN_FAILURE_RATIO = 10, 5, 0.1
_MAX_PAUSE_FACTOR = 10
_PAUSE = timedelta(seconds=10)
_MIN_RECENCY = 0.95
"""Stricter than ``RECENCY_CURRENT``, because a healthy gateway keeps reporting a past backend outage."""
_MIN_REASON_RATIO = 0.25
"""A line that explains failed requests is logged for at least this fraction of them."""
_STATUS_FIELD = re.compile(r'status(?:_?code)?"?[:=] ?"?5\d\d\b', re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Failing:
    """Failures in a workload's logs.

    ``ratio`` is the ratio of failed records, ``hourly`` the rate in the worst log, and ``citations`` cites the most
    frequent errors.
    """

    ratio: float
    hourly: float
    citations: tuple[Citation, ...]
    started_at: datetime | None
    """The start of the current run of errors. Errors before a long pause are excluded."""
    log_started_at: datetime | None
    """The start of the log that contains the errors."""
    reason: Citation | None = None
    """The error or warning that accompanies the most frequent error, if that only records a response."""

    def began_after(self, at: datetime, within: timedelta) -> bool:
        """Return True if the log starts before ``at`` and the errors began no more than ``within`` after it."""
        return (
            self.log_started_at is not None
            and self.started_at is not None
            and self.log_started_at < at <= self.started_at <= at + within
        )


@cached_per_case
def measure_failures(case: Case, workload: Workload) -> Failing | None:
    """Return the workload's failure statistics, or None if failures are rare or have stopped."""
    return measure_log_failures(case, case.listen_to(workload))


def measure_log_failures(case: Case, logs: Iterable[IndexedLog]) -> Failing | None:
    """Return the failure statistics of some logs, such as those of one pod."""
    total = failed = 0
    ends_in_failures = False
    latest, errors = 0.0, list[tuple[LineGroup, IndexedLog]]()
    for parsed in logs:
        if parsed.log.previous or parsed.log.sampled:
            continue
        probe_noise = find_probe_noise(case, parsed)
        successes, failures = 0, set[int]()
        for group in parsed.remarks:
            if probe_noise is not None and probe_noise.times.issuperset(map(parsed.get_timestamp, group.indexes)):
                continue
            if (is_failure := is_error(group.line)) is None:
                continue
            total += group.count
            if is_failure:
                failed += group.count
                latest = max(latest, parsed.recency(group.last))
                errors.append((group, parsed))
                failures.update(group.indexes)
            else:
                successes += group.count
        ends_in_failures = ends_in_failures or _ends_in_failures(parsed, successes, failures)
    if (failed < _MIN_FAILURES and not ends_in_failures) or failed < _MIN_FAILURE_RATIO * total:
        return None
    errors.sort(key=lambda entry: -entry[0].count)
    top_group, top_log = errors[0]
    if latest < _MIN_RECENCY and not _is_at_log_end(top_group, top_log):
        return None
    # An access log line shows that a request failed; an error line shows why.
    ordered = [errors[0], *sorted(errors[1:], key=lambda entry: get_severity(entry[0].line) < Level.ERROR)]
    citations = tuple(citing.cite_log(parsed.log, group.line) for group, parsed in ordered[:2])
    by_log = group_by(((parsed, group) for group, parsed in errors), lambda pair: pair[0])
    hourly = max(rate for log, lines in by_log.items() for rate in RecentHistory([log]).measure_rates(lines))
    onset, reason = _find_onset(top_group, top_log), _cite_reason(top_group, top_log)
    return Failing(failed / total, hourly, citations, onset, top_log.started_at, reason)


def _cite_reason(top: LineGroup, parsed: IndexedLog) -> Citation | None:
    """Cite the most frequent error, or else warning, that is logged together with an access log's failures."""
    if not _is_response(top.line) or has_error_wording(extract_message(top.line)):
        return None
    candidates = (
        group
        for group in parsed.remarks
        if group.count >= _MIN_REASON_RATIO * top.count and group.last >= top.indexes[len(top.indexes) // 2]
        if get_severity(group.line) >= Level.WARN and not _is_response(group.line)
    )
    best = max(candidates, key=lambda group: (get_severity(group.line), group.count), default=None)
    return citing.cite_log(parsed.log, best.line) if best else None


def _is_response(line: str) -> bool:
    return bool(parse_http_status(line) or _STATUS_FIELD.search(line))


def _ends_in_failures(parsed: IndexedLog, successes: int, failures: set[int]) -> bool:
    """Return True if a log with earlier successes ends in consecutive failures.

    This detects outages under low traffic. Successes are required because some healthy applications log only errors.
    """
    latest = (n for n in reversed(range(len(parsed.log.lines))) if n not in parsed.ignored)
    return successes >= _MIN_CONSECUTIVE and failures.issuperset(islice(latest, _MIN_CONSECUTIVE))


def fails_since(case: Case, workload: Workload, at: datetime, within: timedelta) -> bool:
    """Return True if the workload is failing and began to no more than ``within`` after ``at``."""
    return (fails := measure_failures(case, workload)) is not None and fails.began_after(at, within)


def _find_onset(group: LineGroup, parsed: IndexedLog) -> datetime | None:
    """Return when the current run of a repeated error began: after its last pause far longer than the median."""
    times = [at for index in group.indexes if (at := parsed.get_timestamp(index)) is not None]
    pauses = [later - earlier for earlier, later in pairwise(times)]
    if not pauses:
        return next(iter(times), None)
    max_pause = max(2 * _PAUSE, _MAX_PAUSE_FACTOR * sorted(pauses)[len(pauses) // 2])
    return next((at for at, pause in zip(times[:0:-1], reversed(pauses), strict=True) if pause > max_pause), times[0])


def _is_at_log_end(group: LineGroup, parsed: IndexedLog) -> bool:
    """Return True if the error occurred in the log's last seconds. Relative recency is too strict for short logs."""
    last, log_end = parsed.get_timestamp(group.last), parsed.get_timestamp(len(parsed.log.lines) - 1)
    return last is not None and log_end is not None and log_end - last <= _PAUSE and parsed.recency(group.last) > 0


@cached_per_case
def find_failure_path(case: Case) -> frozenset[str]:
    """Return the failing target's dependencies, followed transitively through those that also fail.

    If the target's pods are healthy but an alert shows an impact, return all of its transitive dependencies.
    """
    call_graph = build_call_graph(case)
    pending = [w for w in case.workloads if w.ref in case.target_refs]
    is_alerting = case.is_alert_triggered and any(
        is_firing(case, alert) and not is_status_or_scrape_alert(alert) for alert in case.alerts
    )
    suspects = {
        ref
        for w in pending
        if is_alerting and w.active_pods and not case.list_unhealthy_pods(w)
        for ref in transitive_callees(call_graph, w.ref)
    }
    while pending:
        if measure_failures(case, caller := pending.pop()) is not None:
            new = call_graph.get(caller.ref, frozenset()) - suspects
            suspects |= new
            pending += [w for w in case.workloads if w.ref in new]
    return frozenset(suspects)


def find_failure_origin(case: Case) -> tuple[Workload, Failing] | None:
    """Return the workload where failures originate: its callers fail, but its dependencies do not.

    If several qualify, return the one with the highest failure ratio.
    """
    by_ref = {w.ref: (w, failures) for w in case.workloads if (failures := measure_failures(case, w)) is not None}
    failing_callees = (
        {ref: callees & by_ref.keys() for ref, callees in build_call_graph(case).items()} if by_ref else {}
    )
    propagating = frozenset[str]().union(*(failing_callees.get(ref, frozenset()) for ref in by_ref))
    origins = [entry for ref, entry in by_ref.items() if ref in propagating and not failing_callees.get(ref)]
    return max(origins, key=lambda entry: entry[1].ratio, default=None)


class Failure(NamedTuple):
    """An error that a workload logged."""

    workload: Workload
    citation: Citation

    def after(self, subject: Workload, length: int) -> str:
        """Format the error as a suffix for a sentence about ``subject``, naming the workload if it is another."""
        source = "" if subject.ref == self.workload.ref else f", and {self.workload.short_ref} reports"
        return f"{source}: {extract_message(self.citation.value, length)}"


def deepest_failure(case: Case, workloads: Iterable[Workload]) -> Failure | None:
    """Return the error of the failing workload that is deepest in the call graph. Its callers only propagate it."""
    call_graph = build_call_graph(case)
    for workload in sorted(
        workloads, key=lambda workload: (len(transitive_callees(call_graph, workload.ref)), workload.ref)
    ):
        if (failures := measure_failures(case, workload)) is not None:
            return Failure(workload, max(failures.citations, key=lambda citation: get_severity(citation.value)))
    return None


def find_downstream_failure(case: Case, caller: Workload) -> Failure | None:
    """Return the deepest failure among the caller and its transitive dependencies."""
    return deepest_failure(
        case, [caller, *(case.by_ref[ref] for ref in transitive_callees(build_call_graph(case), caller.ref))]
    )
