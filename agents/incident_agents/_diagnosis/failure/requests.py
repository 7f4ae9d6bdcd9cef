"""Determine whether a workload serves its requests, and how many of them fail."""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise
from statistics import fmean

from incident_agents._diagnosis.attribution.outages import list_outages
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.failure.messages import find_start
from incident_agents._diagnosis.failure.timing import find_onset
from incident_agents._diagnosis.failure.usual import find_usual_responses, list_unusual_operations
from incident_agents._diagnosis.onset import MAX_ALERT_DELAY
from incident_agents._diagnosis.symptoms.answering import find_serving_workloads
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callers
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.logs.course import (
    MAX_USUAL_ERROR_RATIO,
    Course,
    assess_course,
    count_statuses,
    is_serving,
)
from incident_commander._facts.logs.errors import is_failed_response, parse_http_status
from incident_commander._facts.logs.rates import MessageHistory
from incident_commander._facts.logs.transcript import IndexedLog, LineGroup

_MIN_FAILED_REQUESTS, _MIN_FAILED_PER_SECOND = 10, 0.05
"""Rarer failures have no rate or onset to compare with."""
_MAX_PAUSE_FACTOR, _MIN_PAUSE_SECONDS = 10, 20


@dataclass(frozen=True, slots=True)
class FailedRequests:
    """The failing requests that pass through a workload."""

    per_pod_second: float
    onset: tuple[float, float]
    """The period in which they began to fail, in Unix time."""
    times: Sequence[float] = ()
    """When they failed, if the workload has an access log."""
    caller_times: Sequence[float] = ()
    """When they failed, if a caller's access log is the only sign of the failure."""


@cached_per_case
def count_failed_requests(case: Case, workload: Workload) -> FailedRequests | None:
    """Return the failed requests that the errors of a workload with healthy pods would have to account for."""
    if not workload.ready or case.list_unhealthy_pods(workload) or case.evidence.pasted:
        return None
    if logged := _count_logged_failures(case, workload):
        return logged
    for outage in list_outages(case):
        if workload.ref in outage.path and (rate := outage.failed_per_second):
            return FailedRequests(rate / len(workload.ready), outage.onset)
    for caller in (case.by_ref[ref] for ref in sorted(transitive_callers(build_call_graph(case), workload.ref))):
        if caller.ready and (logged := _count_logged_failures(case, caller)):
            rate = logged.per_pod_second * len(caller.ready) / len(workload.ready)
            return FailedRequests(rate, logged.onset, caller_times=logged.times)
    return None


@cached_per_case
def _count_logged_failures(case: Case, workload: Workload) -> FailedRequests | None:
    """Count the current run of 5xx responses, if it is more than a usual error ratio."""
    logs = [log for log in _list_current_logs(case, workload) if _list_failed_responses(case, workload, log)]
    lines = [(log, group) for log in logs for group in _list_failed_responses(case, workload, log)]
    if sum(group.count for _, group in lines) < _MIN_FAILED_REQUESTS or False not in _list_serving_states(
        case, workload
    ):
        return None
    seen = MessageHistory(logs, (), case.evidence.captured_at).count_lines(lines)
    courses = (
        assess_course(log, _list_failed_responses(case, workload, log), case.now, None, is_permanent=False)
        for log in logs
    )
    if len(seen.times) < _MIN_FAILED_REQUESTS or not (
        Course.PERSISTENT in courses or any(_has_failed_route(case, workload, log) for log in logs)
    ):
        return None
    pauses = [(later - earlier, later) for earlier, later in pairwise([*seen.times, case.now.timestamp()])]
    max_pause = max(_MIN_PAUSE_SECONDS, _MAX_PAUSE_FACTOR * sorted(pauses)[len(pauses) // 2][0])
    start = next((at for pause, at in reversed(pauses) if pause > max_pause), seen.times[0])
    times = [at for at in seen.times if at >= start]
    is_dated = any(first + max_pause < start for first, _ in seen.windows) or (
        workload.recent_rollout and all(find_start(case, log) for log in logs)
    )
    earliest = start if is_dated else min(start, find_onset(case) or start - MAX_ALERT_DELAY.total_seconds())
    onset = next((outage.onset for outage in list_outages(case) if workload.ref in outage.path), (earliest, start))
    rate = seen.measure_rate(max(start, onset[1]))
    return (
        FailedRequests(rate, onset, times)
        if rate >= _MIN_FAILED_PER_SECOND and len(times) >= _MIN_FAILED_REQUESTS
        else None
    )


@cached_per_case
def _list_failed_responses(case: Case, workload: Workload, log: IndexedLog) -> list[LineGroup]:
    failed = (group for group in log.iter_containing(("50",)) if is_failed_response(group.line))
    return [group for group in failed if group.line not in find_usual_responses(case, workload)]


@cached_per_case
def is_working(case: Case, workload: Workload) -> bool:
    """Return True if the workload or a caller serves requests, and none of them fails more than usual."""
    refs = {workload.ref, *transitive_callers(build_call_graph(case), workload.ref)}
    if any(workload.ref in outage.path for outage in list_outages(case)):
        return False
    states = {state for ref in refs for state in _list_serving_states(case, case.by_ref[ref])}
    return False not in states and (True in states or not refs.isdisjoint(_find_measured_working(case)))


@cached_per_case
def has_failing_log(case: Case) -> bool:
    """Return True if any access log shows failing requests. An ingress controller is not a known caller."""
    return any(False in _list_serving_states(case, workload) for workload in case.workloads)


@cached_per_case
def _find_measured_working(case: Case) -> frozenset[str]:
    return case.find_serving(case) | find_serving_workloads(case, MAX_USUAL_ERROR_RATIO, fmean)


@cached_per_case
def _list_serving_states(case: Case, workload: Workload) -> list[bool | None]:
    return [assess_serving(case, workload, log) for log in _list_current_logs(case, workload)]


@cached_per_case
def assess_serving(case: Case, workload: Workload, log: IndexedLog) -> bool | None:
    """Return whether a log shows a working service. Many applications log only the requests that fail."""
    counts = count_statuses(log)
    if counts.requests == counts.failed and workload.ref in _find_measured_working(case):
        return None
    return False if counts.failed and _has_failed_route(case, workload, log) else is_serving(log)


@cached_per_case
def _has_failed_route(case: Case, workload: Workload, log: IndexedLog) -> bool:
    operations = list_unusual_operations(case, workload, log)
    return any(operation.is_identified and parse_http_status(operation.line) >= "5" for operation in operations)


def _list_current_logs(case: Case, workload: Workload) -> list[IndexedLog]:
    return [log for log in case.listen_to(workload) if not log.log.previous]
