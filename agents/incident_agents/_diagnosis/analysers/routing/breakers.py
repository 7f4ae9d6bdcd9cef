"""A circuit breaker is open, or a rate limit is reached, for an in-cluster dependency."""

import re
from collections.abc import Iterator
from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.topology import external_hosts
from incident_agents._diagnosis.topology.external_hosts import CallFailure
from incident_agents._diagnosis.topology.names import match_services, name_keywords
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import Address
from incident_commander._facts.redaction.structured import get_message
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="circuit breakers and rate limits",
    causes={Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_SLOW},
    needs=Needs(logs=True),
)

_BREAKER_NAME = re.compile(
    r"CircuitBreaker '(?P<a>[^']{1,100})'|circuit ?breaker[ :]+[\"'\[]?(?P<b>[\w.-]{1,100})[\"'\]]? is (?:now )?open"
    r"|(?P<c>[\w-]{2,100}) (?:circuit )?short-circuited|for command[ =:]+(?P<d>[\w-]{1,100})",
    re.IGNORECASE,
)
_MIN_ERRORS = 3
_SUMMARY_VERBS = {
    CallFailure.BROKEN: "has tripped the circuit breaker of",
    CallFailure.LIMITED: "is rate limiting",
}


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload, failure mode and dependency (a Service, or else the breaker's name)."""
    for workload in case.workloads:
        for failing in _SUMMARY_VERBS:
            reported: set[str] = set()
            for log, line in find_recent_matches(
                case, workload, external_hosts.PHRASES[failing], min_matches=_MIN_ERRORS
            ):
                hosts = external_hosts.extract_called_hosts(line)
                if any(external_hosts.is_external_host(case, host) for host in hosts):
                    continue  # reported by the ``external`` analyser
                service, name = _identify_dependency(case, workload, line, hosts or _find_failing_host(case, log))
                if name and name not in reported:
                    reported.add(name)
                    yield _build_finding(case, workload, failing, service, name, (log, line))


def _find_failing_host(case: Case, log: Log) -> list[str]:
    """Return the only host with failed calls in the log, or an empty list. Some breakers do not log their target."""
    line_groups = case.listen(log).iter_containing(external_hosts.FAILED.texts)
    hosts = {
        host
        for r in line_groups
        if external_hosts.classify_call_failure(r.line)
        for host in external_hosts.extract_called_hosts(r.line)
    }
    return list(hosts) if len(hosts) == 1 else []


def _identify_dependency(case: Case, workload: Workload, line: str, hosts: list[str]) -> tuple[Object | None, str]:
    """Return the Service that a log line refers to, and its name or the breaker's. The name is empty if unknown."""
    for host in hosts:
        service = case.service_at(Address(host, None), workload.namespace)
        if service is not None and find_service_backend(case, service) is not workload:
            return service, fields.name(service)
    match = _BREAKER_NAME.search(line)
    name = next((text for text in match.groups() if text), "") if match is not None else ""
    hyphenated = re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "-", name)
    for candidate in match_services(case, workload.namespace, name_keywords(hyphenated)) if name else ():
        service = case.find(kinds.SERVICE, workload.namespace, candidate)
        if service is not None and find_service_backend(case, service) is not workload:
            return service, candidate
    return None, name


def _build_finding(
    case: Case, workload: Workload, failing: CallFailure, service: Object | None, name: str, quote: tuple[Log, str]
) -> Finding:
    """Build the finding for a dependency that the workload's log reports as slow or down."""
    backend = find_service_backend(case, service)
    unhealthy = case.list_unhealthy_pods(workload)
    base = build_workload_finding(
        Cause.DEPENDENCY_SLOW if failing.slow else Cause.DEPENDENCY_DOWN,
        backend or workload,
        confidence=estimate(Basis.INTERPRETED, alternatives=1),
        summary=Summary(f"{name} {_SUMMARY_VERBS[failing]} {workload.ref}", get_message(quote[1])),
        evidence=[citing.cite_log(*quote)],
        facts={"dependency": name, "dependent": workload.short_ref, "reason": failing.value},
        depends_on=[service, backend],
    )
    about = frozenset({workload.ref, *(reference(p) for p in unhealthy)})
    return replace(base, object=base.object if backend is not None else None, affected=about)
