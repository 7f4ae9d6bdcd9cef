"""An external dependency is slow, rate limiting or failing, according to its clients' logs."""

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.metrics.client_timers import find_latency_increases
from incident_agents._diagnosis.symptoms.log_highlights import is_fatal_line
from incident_agents._diagnosis.symptoms.log_matches import is_tolerated_error
from incident_agents._diagnosis.topology import external_hosts
from incident_agents._diagnosis.topology.cluster_dns import cluster_dns
from incident_agents._diagnosis.topology.external_hosts import CallFailure
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.transcript import RECENCY_RECENT, IndexedLog, LineGroup
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="APIs outside the cluster",
    causes={Cause.DEPENDENCY_ADDRESS_WRONG, Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_SLOW, Cause.DNS_RESOLUTION_FAILURE},
    needs=Needs(logs=True),
)

_MIN_ERRORS = 3
_NOISE_RATIO, _SIGNIFICANT_RATIO = 0.015, 0.05
"""Fractions of a workload's log lines: errors below the first are noise, and from the second are significant."""
_MAX_FAILING_HOSTS, _MIN_DOMINANT_RATIO = 3, 0.6
"""With more failing hosts than this, only a dominant one is reported.

The fault is probably the client's, or it calls user-supplied hosts.
"""
_RETRY = re.compile(r"\bretry(?:ing)?\b.{0,40}(?:\d|\bafter\b|\bin\b)|\b(?:try|trying) again in\b", re.IGNORECASE)
"""A retry notice. A call that is retried has not failed yet."""
_MAX_SAMPLED_LINES = 3
"""How many lines of one log pattern are parsed for hosts, since their addresses may differ."""
_MIN_FLOOD_RATIO, _MIN_FLOOD_ERRORS = 0.3, 20
_MIN_LATENCY_FACTOR, _MIN_LATENCY_INCREASE_MS = 2.5, 100.0
_NO_CONNECTION = (CallFailure.UNRESOLVED, CallFailure.UNREACHED, CallFailure.LATE)


@dataclass
class _FailedCalls:
    """The failed calls from one workload to one host."""

    workload: Workload
    host: str
    count: int = 0
    recency: float = 0.0
    ratio: float = 0.0
    is_fatal: bool = False
    errors: list[tuple[IndexedLog, LineGroup]] = field(default_factory=list)
    kinds: dict[CallFailure, int] = field(default_factory=dict)
    not_retried: bool = False
    """Whether any failed call was not retried."""

    @property
    def failing(self) -> CallFailure:
        """The most frequent failure mode."""
        return max(self.kinds, key=lambda kind: self.kinds[kind])


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per external host with ongoing call failures."""
    reported: set[str] = set()
    failing = (calls for workload in case.workloads for calls in _collect_failed_calls(case, workload))
    for host, callers in group_by(failing, lambda calls: calls.host).items():
        scored = [(confidence, calls) for calls in callers if (confidence := _rate_confidence(case, calls))]
        if scored:
            reported.add(host)
            yield (
                _find_client_dns_fault(case, host, scored)
                or _find_new_address(case, scored)
                or _build_finding(host, scored)
            )
    yield from _find_slow_hosts(case, reported)


def _collect_failed_calls(case: Case, workload: Workload) -> list[_FailedCalls]:
    """Group the workload's logged call failures by external host."""
    by_host: dict[str, _FailedCalls] = {}
    total = max(1, sum(len(log.lines) for pod in workload.active_pods for log in case.logs(pod)))
    for indexed_log in case.listen_to(workload):
        for line_group in indexed_log.iter_containing(external_hosts.FAILED.texts):
            kind = external_hosts.classify_call_failure(line_group.line)
            if kind is None:
                continue
            lines = [indexed_log.log.lines[index] for index in line_group.indexes[-_MAX_SAMPLED_LINES:]]
            hosts = {host for line in lines for host in external_hosts.extract_called_hosts(line)}
            for host in sorted(host for host in hosts if external_hosts.is_external_host(case, host)):
                calls = by_host.setdefault(host, _FailedCalls(workload, host))
                calls.count += line_group.count
                calls.ratio += line_group.count / total
                calls.not_retried = calls.not_retried or _RETRY.search(line_group.line) is None
                calls.recency = max(calls.recency, indexed_log.recency(line_group.last))
                calls.is_fatal = calls.is_fatal or is_fatal_line(line_group.line)
                calls.kinds[kind] = calls.kinds.get(kind, 0) + line_group.count
                calls.errors.append((indexed_log, line_group))
    # If many hosts fail, keep only a dominant one.
    min_count = (
        _MIN_DOMINANT_RATIO * sum(calls.count for calls in by_host.values()) if len(by_host) > _MAX_FAILING_HOSTS else 0
    )
    return [calls for calls in by_host.values() if calls.count >= min_count]


def _rate_confidence(case: Case, calls: _FailedCalls) -> int:
    """Return the confidence that the host is at fault, or 0 for no finding."""
    unhealthy = any(case.is_unhealthy(p) for p in calls.workload.active_pods)
    is_repeated = calls.count >= _MIN_ERRORS
    if not is_repeated and not unhealthy:
        return 0
    if calls.recency < RECENCY_RECENT:
        return estimate(Basis.INTERPRETED, impact=False) if unhealthy else 0
    if not is_repeated and not calls.is_fatal:
        return estimate(Basis.INTERPRETED, impact=False)
    floods_log = calls.ratio >= _MIN_FLOOD_RATIO and calls.count >= _MIN_FLOOD_ERRORS and calls.not_retried
    # The cluster DNS logs only errors, and a few of its many upstream queries always time out.
    is_dns_noise = calls.workload is cluster_dns(case) and calls.count < _MIN_FLOOD_ERRORS
    is_noise = is_dns_noise or calls.ratio < _NOISE_RATIO or is_tolerated_error(case, calls.workload, calls.errors)
    is_harmless = (is_noise or (calls.ratio < _SIGNIFICANT_RATIO and not calls.not_retried)) and not unhealthy
    # If in-cluster calls fail too, the client's own network is the more likely cause.
    recent_addresses = (c.address for c in case.connection_errors[calls.workload.ref] if c.at >= RECENCY_RECENT)
    fails_in_cluster = any(case.service_at(address, calls.workload.namespace) for address in recent_addresses)
    is_frequent = is_repeated and calls.ratio >= _SIGNIFICANT_RATIO
    return estimate(
        Basis.INTERPRETED,
        floods_log,
        alternatives=is_harmless + fails_in_cluster,
        gaps=(not floods_log) + (not is_frequent),
    )


def _find_client_dns_fault(case: Case, host: str, callers: list[tuple[int, _FailedCalls]]) -> Finding | None:
    """Return a DNS finding if a single workload cannot resolve a host that responds to other calls."""
    confidence, calls = callers[0]
    if len(callers) > 1 or calls.failing is not CallFailure.UNRESOLVED:
        return None
    if (success := external_hosts.find_successful_call(case, host)) is None:
        return None
    return build_workload_finding(
        Cause.DNS_RESOLUTION_FAILURE,
        calls.workload,
        case.list_unhealthy_pods(calls.workload),
        confidence=confidence,
        summary=(
            f"{calls.workload.ref} fails to look up {host}, although the host responds to other calls from this "
            "cluster: each search domain adds a lookup, and the resolver in small base images (musl) gives up sooner"
        ),
        evidence=[
            *(citing.cite_log(log.log, group.line) for log, group in calls.errors[-2:]),
            citing.cite_log(*success),
        ],
        facts={
            "host": host,
            "reason": "OwnLookups",
            "remedy": f"Set ndots to 1 in the pod's dnsConfig, or end the name with a dot: {host[:100]}.",
            "avoid": "restarting the cluster DNS: it works for other clients",
        },
    )


def _find_new_address(case: Case, callers: list[tuple[int, _FailedCalls]]) -> Finding | None:
    """Return a wrong-address finding if a release introduced the host, and only its pods fail."""
    calls = callers[0][1]
    workload, host = calls.workload, calls.host
    if len(callers) > 1 or calls.failing not in _NO_CONNECTION or not workload.recent_release or not workload.served:
        return None
    mention = re.compile(rf"(?<![\w.-]){re.escape(host)}(?![\w-]|\.\w)", re.IGNORECASE)
    is_new, is_old = (mention.search(str(revision.template)) for revision in (workload.revisions[0], workload.served))
    unhealthy = case.list_unhealthy_pods(workload)
    if not is_new or is_old or not workload.only_newest(unhealthy):
        return None
    return build_workload_finding(
        Cause.DEPENDENCY_ADDRESS_WRONG,
        workload,
        unhealthy,
        confidence=estimate(Basis.INTERPRETED, timing=True),
        summary=f"{host}, which the latest revision introduced, {_SUMMARY_VERBS[calls.failing]} {workload.ref}",
        evidence=[citing.cite_log(log.log, group.line) for log, group in calls.errors[-2:]],
        facts={"address": host, "problem": "Host"},
    )


def _build_finding(host: str, callers: list[tuple[int, _FailedCalls]]) -> Finding:
    """Build the finding for a slow or failing external host, from (confidence, calls) pairs."""
    confidence, worst = max(callers, key=lambda pair: (pair[0], pair[1].count))
    workload = worst.workload
    verb, names = _SUMMARY_VERBS[worst.failing], ", ".join(calls.workload.ref for _, calls in callers)
    return Finding(
        cause=Cause.DEPENDENCY_SLOW if worst.failing.slow else Cause.DEPENDENCY_DOWN,
        object=None,
        confidence=estimate(confidence, len(callers) > 1),
        summary=f"external host {host} {verb} {names}: {extract_message(worst.errors[-1][1].line)}",
        evidence=tuple(
            citing.cite_log(log.log, group.line) for _, calls in callers[:3] for log, group in calls.errors[-2:]
        ),
        facts={
            "dependency": host,
            "dependent": workload.short_ref,
            "reason": worst.failing.value,
            "externalHost": host,
        },
        affected=frozenset(calls.workload.ref for _, calls in callers),
    )


def _find_slow_hosts(case: Case, reported: Collection[str]) -> Iterator[Finding]:
    """Yield findings for external hosts whose latency rose in client metrics but that have no logged errors."""
    slower = (
        w
        for w in find_latency_increases(case)
        if w.after >= max(_MIN_LATENCY_FACTOR * w.before, w.before + _MIN_LATENCY_INCREASE_MS)
    )
    external = (w for w in slower if w.host not in reported and external_hosts.is_external_host(case, w.host))
    for host, waits in group_by(external, lambda wait: wait.host).items():
        slowest = max(waits, key=lambda wait: wait.after)
        callers = sorted({wait.caller for wait in waits})
        yield Finding(
            cause=Cause.DEPENDENCY_SLOW,
            object=None,
            confidence=estimate(Basis.OBSERVED, len(callers) > 1),
            summary=(
                f"external host {host} takes {slowest.after:.0f} ms to respond to {', '.join(callers)}, up from "
                f"{slowest.before:.0f} ms"
            ),
            evidence=tuple(wait.citation for wait in waits[:3]),
            facts={
                "dependency": host,
                "dependent": "/".join(slowest.caller.split("/")[::2]),
                "reason": CallFailure.LATE.value,
            },
            affected=frozenset(callers),
        )


_SUMMARY_VERBS = {
    CallFailure.LATE: "times out for",
    CallFailure.LIMITED: "is rate limiting",
    CallFailure.BROKEN: "has tripped the circuit breaker of",
    CallFailure.UNRESOLVED: "cannot be resolved by",
    CallFailure.ERRORS: "returns errors to",
    CallFailure.UNREACHED: "cannot be reached by",
}
