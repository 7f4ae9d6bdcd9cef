"""Recognise the failed and rejected requests that a working service always has."""

from collections.abc import Iterator
from statistics import fmean

from incident_agents._diagnosis.attribution.outages import build_request_graph, list_dependants, list_outages
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.failure.messages import Message, build_history, list_messages
from incident_agents._diagnosis.failure.timing import find_onset
from incident_agents._diagnosis.metrics.movements import find_error_ratios
from incident_agents._diagnosis.topology.calls import transitive_callees
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.attempts import FailedOperation, iter_failed_operations, parse_route
from incident_commander._facts.logs.course import MAX_USUAL_ERROR_RATIO, StatusCounts, count_statuses
from incident_commander._facts.logs.errors import is_failed_response
from incident_commander._facts.logs.rates import MAX_RATE_FACTOR, Occurrences, Trend, mask_variables
from incident_commander._facts.logs.transcript import IndexedLog

_MIN_BASELINE_SECONDS, _MIN_LOG_SECONDS = 120, 600


@cached_per_case
def find_usual_responses(case: Case, workload: Workload) -> frozenset[str]:
    """Return the lines of the 5xx responses that are rare, and that the earlier metrics or logs account for."""
    if case.unfiltered is not None:
        return find_usual_responses(case.unfiltered, case.unfiltered.by_ref[workload.ref])
    failed = (m for m in list_messages(case, workload) if is_failed_response(m.line))
    usual = (message for message in failed if _is_usual(case, message))
    return frozenset(group.line for message in usual for groups in message.groups.values() for group in groups)


@cached_per_case
def list_unusual_operations(case: Case, workload: Workload, log: IndexedLog) -> Iterator[FailedOperation]:
    """Yield the operations that keep failing, except a rare route that has never been seen to do better."""
    for operation in iter_failed_operations(log, case.now):
        if operation.has_regressed or operation.line not in find_usual_responses(case, workload):
            yield operation


def describe_usual_failures(case: Case) -> list[str]:
    """Name a route that never succeeds, although it is too rare and too old to be a failure."""
    for workload in (w for w in case.workloads if case.is_in_scope(w.ref, w.namespace)):
        usual = find_usual_responses(case, workload)
        for log in case.listen_to(workload) if usual else ():
            for operation in iter_failed_operations(log, case.now):
                if operation.line in usual and (route := parse_route(operation.line)):
                    return [
                        f"{workload.ref} failed the last {operation.count} requests to {route}, "
                        "which are part of its usual error ratio"
                    ]
    return []


def is_usual_rejection(case: Case, workload: Workload, log: IndexedLog, line: str) -> bool:
    """Return True if a measured service has long rejected or redirected such requests. No error ratio counts them."""
    seen = build_history(case, workload, log.log.container).count(mask_variables(line))
    is_measured = bool(seen.times and _list_error_ratios(case, workload))
    return is_measured and seen.is_flat() and predates_releases(case, workload, seen)


def predates_releases(case: Case, workload: Workload, seen: Occurrences) -> bool:
    """Return True if the logs show the message before each recent release on the workload's path."""
    path = (case.by_ref[ref] for ref in _list_path(case, workload) & case.by_ref.keys())
    releases = (case.now - w.rollout_age for w in path if w.recent_rollout and w.rollout_age is not None)
    return all(seen.assess_trend(released_at.timestamp()) is Trend.CHRONIC for released_at in releases)


def _is_usual(case: Case, message: Message) -> bool:
    seen, ratio = message.seen, estimate_ratio(case, message)
    if not 0 < ratio <= MAX_USUAL_ERROR_RATIO or not seen.is_flat():
        return False
    for outage in (o for o in list_outages(case) if o.workload.ref in _list_path(case, message.workload)):
        if seen.assess_trend(outage.onset[0]) is Trend.CHRONIC:
            return True
        level = outage.symptom.level
        if outage.symptom.quantity.is_ratio and level and MAX_RATE_FACTOR * ratio >= level.value - outage.step.before:
            return False
    if _list_error_ratios(case, message.workload):
        return MAX_RATE_FACTOR * _measure_error_ratio(case, message.workload, seen.times[0]) >= ratio
    return find_onset(case) is None and _has_long_log(case, message) and predates_releases(case, message.workload, seen)


def _has_long_log(case: Case, message: Message) -> bool:
    """Return True if the logs reach back far enough to replace the error ratio, or to the workload's creation."""
    start, created = min(start for start, _ in message.seen.windows), fields.created(message.workload.object)
    is_complete = created is not None and start <= created.timestamp() + _MIN_BASELINE_SECONDS
    return is_complete or start <= case.now.timestamp() - _MIN_LOG_SECONDS


def estimate_ratio(case: Case, message: Message) -> float:
    """Return the fraction of requests that log this message. A log of failures alone leaves that to the metrics."""
    counts = _count_responses(case, message.workload)
    if all(count.requests == count.failed + count.rejected for count in counts):
        return _measure_error_ratio(case, message.workload, case.now.timestamp())
    seconds = sum((case.now - count.since).total_seconds() for count in counts if count.since)
    return message.seen.measure_rate(0) * seconds / sum(count.requests for count in counts)


@cached_per_case
def _count_responses(case: Case, workload: Workload) -> list[StatusCounts]:
    logs = (log for log in case.listen_to(workload) if not (log.log.previous or log.log.sampled))
    return [count for count in map(count_statuses, logs) if count.requests]


def _measure_error_ratio(case: Case, workload: Workload, until: float) -> float:
    """Return the highest mean error ratio on the workload's path before a time. A shorter history is taken whole."""
    ratios = []
    for points in _list_error_ratios(case, workload):
        has_baseline = min(points)[0] <= until - _MIN_BASELINE_SECONDS
        ratios.append(fmean(value for at, value in points if at < until or not has_baseline))
    return max(ratios, default=0.0)


@cached_per_case
def _list_error_ratios(case: Case, workload: Workload) -> list[list[tuple[float, float]]]:
    """Return the samples of each measured workload on the path, pooled over its pods."""
    points: dict[str, list[tuple[float, float]]] = {}
    for series in (series for series in find_error_ratios(case) if series.subject in _list_path(case, workload)):
        points.setdefault(series.subject, []).extend(series.points)
    return list(filter(None, points.values()))


@cached_per_case
def _list_path(case: Case, workload: Workload) -> frozenset[str]:
    callees = transitive_callees(build_request_graph(case), workload.ref)
    return callees | list_dependants(case, frozenset({workload.ref}))
