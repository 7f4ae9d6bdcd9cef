"""Decide whose steady errors may explain a failure of unknown age."""

import re
from collections.abc import Collection
from datetime import timedelta

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.failure.messages import (
    Message,
    is_state,
    list_messages,
    match_signature,
    names_dependency,
)
from incident_agents._diagnosis.failure.requests import assess_serving, count_failed_requests, is_working
from incident_agents._diagnosis.failure.timing import (
    find_onset,
    find_steady_start,
    has_gradual_alert,
    has_telemetry,
    is_quiet,
    list_alerts,
)
from incident_agents._diagnosis.failure.usual import list_unusual_operations
from incident_agents._diagnosis.symptoms.rejected_requests import find_rejected_requests
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.attempts import MAX_ATTEMPT_TAIL
from incident_commander._facts.logs.course import get_age
from incident_commander._facts.logs.errors import parse_http_status
from incident_commander._facts.logs.rates import Trend
from incident_commander._facts.logs.transcript import IndexedLog

_MIN_FREQUENT, _MAX_SILENCE_SECONDS = 10, 30
_MIN_IDLE_TIME = timedelta(minutes=10)
_IPV4 = re.compile(r"\b\d{1,3}(?:\.\d{1,3}){3}\b")


def is_steady(case: Case, message: Message) -> bool:
    """Return True for an error whose rate has long been flat or, if telemetry shows no failure, has always been."""
    if is_undisturbed(case) and not names_dependency(case, message):
        return message.seen.is_flat() and (message.recurs or (message.is_from_startup and not is_state(case, message)))
    return message.seen.assess_trend(find_steady_start(case, message.workload)) is Trend.CHRONIC


@cached_per_case
def is_undisturbed(case: Case) -> bool:
    """Return True if telemetry shows no failure, and no frequent error is new or is about a needed dependency."""
    if not has_telemetry(case) or case.evidence.since or find_onset(case) is not None or find_rejected_requests(case):
        return False
    is_cut_off = any(names_dependency(case, m) and not is_working(case, m.workload) for m in _list_frequent(case))
    return find_logged_onset(case) is None and not is_cut_off


@cached_per_case
def find_logged_onset(case: Case) -> float | None:
    """Return the Unix time from which the logs show failing requests or a frequent new error, if they do."""
    counted = (count_failed_requests(case, w) for w in case.workloads if case.is_in_scope(w.ref, w.namespace))
    began = (message.seen.times[0] for message in _list_frequent(case) if not message.seen.is_flat())
    return min([*(failed.onset[0] for failed in counted if failed), *began], default=None)


def _list_frequent(case: Case) -> list[Message]:
    """Return the errors in scope that are still being logged often."""
    messages = (m for w in case.workloads if case.is_in_scope(w.ref, w.namespace) for m in list_messages(case, w))
    recent = case.now.timestamp() - _MAX_SILENCE_SECONDS
    return [m for m in messages if len(m.seen.times) >= _MIN_FREQUENT and m.seen.times[-1] >= recent]


@cached_per_case
def find_linked_workloads(case: Case) -> set[str]:
    """Return the workloads that other evidence links to the failure, or all if it is gradual or has no location."""
    alerted = {ref for _, ref in list_alerts(case)}
    is_unlocated = case.target_refs.isdisjoint(case.by_ref) if case.target_refs else alerted == {""}
    if has_gradual_alert(case) or is_unlocated or find_rejected_requests(case):
        return set(case.by_ref)
    targets = frozenset() if is_undisturbed(case) else case.target_refs
    failing = {w.ref for w in case.workloads if case.list_unhealthy_pods(w) or _has_steady_failures(case, w)}
    failing |= set() if alerted else targets & case.by_ref.keys()
    linked = failing.union(alerted, targets, *(transitive_callees(build_call_graph(case), r) for r in failing))
    errors = (message.line for ref in failing for message in _list_steady(case, case.by_ref[ref]))
    upstreams = {address for line in errors for address in _IPV4.findall(line)}  # a proxy logs the pod's address
    linked |= {w.ref for w in case.workloads if any(fields.text(p, "status", "podIP") in upstreams for p in w.ready)}
    for database in filter(detect_datastore, case.workloads):
        for client in (w for w in case.workloads if w.namespace == database.namespace and not detect_datastore(w)):
            if _list_signatures(case, database) & _list_signatures(case, client):
                linked |= {database.ref, client.ref}
    return linked


@cached_per_case
def _list_steady(case: Case, workload: Workload) -> list[Message]:
    return [message for message in list_messages(case, workload) if is_steady(case, message)]


def _has_steady_failures(case: Case, workload: Workload) -> bool:
    """Return True if the steady errors include many failed requests, or the latest attempts of an operation.

    If metrics show no symptom or requests succeed, an error that merely repeats is not treated as an operation.
    """
    steady: dict[IndexedLog, set[str]] = {}
    for log, groups in (pair for message in _list_steady(case, workload) for pair in message.groups.items()):
        steady.setdefault(log, set()).update(group.line for group in groups)
    return any(
        (assess_serving(case, workload, log) is False and any(parse_http_status(line) >= "4" for line in lines))
        or _is_idle_after(case, log, lines)
        or any(
            f.line in lines
            and (f.is_identified or not (is_quiet(case) or is_undisturbed(case) or is_working(case, workload)))
            for f in list_unusual_operations(case, workload, log)
        )
        for log, lines in steady.items()
    )


def _is_idle_after(case: Case, log: IndexedLog, lines: Collection[str]) -> bool:
    """Return True if one of the lines ends a log that has long been silent, so the last attempt failed."""
    last = (g.last for g in log.remarks if g.line in lines and log.get_time_after(g.last) <= MAX_ATTEMPT_TAIL)
    return any((get_age(log, index, case.now) or timedelta()) >= _MIN_IDLE_TIME for index in last)


@cached_per_case
def _list_signatures(case: Case, workload: Workload) -> set[str]:
    """Return the names of the known errors that the workload logs at a flat rate."""
    errors = (match_signature(case, next(iter(m.groups)), m.line) for m in _list_steady(case, workload))
    return {error.name for error in errors if error}
