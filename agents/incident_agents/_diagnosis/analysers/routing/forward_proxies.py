"""A workload's outbound HTTP proxy is unreachable or rejects its requests."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.analysers.routing.denying_proxies import find_proxy_denials
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.topology.configuration import list_address_settings
from incident_agents._diagnosis.topology.external_hosts import CallFailure
from incident_agents._diagnosis.topology.names import format_address
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import parse_hosts
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.redaction.structured import get_message
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, reference
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="HTTP proxies",
    causes={Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_ADDRESS_WRONG, Cause.CONFIGURATION_CHANGED},
    needs=Needs(logs=True),
)

_PROXY_VARIABLE = re.compile(r"(?:https?|all)_proxy", re.IGNORECASE)
_REJECTION_STATUS = re.compile(
    r"(?:(?:code|failed:|HTTP/[\d.]+|response)[ =']{1,2}|(?=407 Proxy))(?P<status>40\d)\b", re.IGNORECASE
)
_PROXY_ERRORS = get_phrases("ProxyFailed")
_MIN_ERRORS = 3


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload with ongoing proxy errors."""
    yield from find_proxy_denials(case)
    for workload in case.workloads:
        unhealthy = any(case.is_unhealthy(pod) for pod in workload.active_pods)
        if lines := find_recent_matches(case, workload, _PROXY_ERRORS, min_matches=1 if unhealthy else _MIN_ERRORS):
            yield _build_finding(case, workload, lines)


def _build_finding(case: Case, workload: Workload, lines: list[tuple[Log, str]]) -> Finding:
    """Build the finding for an HTTP proxy that rejects requests or does not respond."""
    setting = next((s for s in list_address_settings(case, workload) if _PROXY_VARIABLE.fullmatch(s.name)), None)
    last = lines[-1][1]
    rejection = _REJECTION_STATUS.search(last)
    problem = f"refuses its requests ({rejection['status']})" if rejection else "does not respond"
    namespace = workload.namespace
    service = case.service_at(setting.address, namespace) if setting is not None else None
    internal_service = next(
        (s for a in parse_hosts(last) if (s := case.service_at(a, namespace)) is not None and s is not service), None
    )
    advice = (
        f"; {fields.name(internal_service)} is in the cluster, and belongs in NO_PROXY"
        if internal_service is not None
        else ""
    )
    proxy = format_address(setting.address.host, setting.port) if setting is not None else ""
    return Finding(
        cause=Cause.DEPENDENCY_DOWN,
        object=None,
        confidence=estimate(Basis.INTERPRETED, "proxy setting"),
        summary=Summary(f"the HTTP proxy {proxy} of {workload.ref} {problem}{advice}", get_message(last, 300)),
        evidence=(
            *(citing.cite_log(log, line) for log, line in lines[-2:]),
            *([setting.citation] if setting is not None else []),
        ),
        facts={
            "dependency": proxy or "HTTP proxy",
            "dependent": workload.short_ref,
            "reason": (CallFailure.ERRORS if rejection else CallFailure.UNREACHED).value,
        },
        affected=frozenset({workload.ref}),
        depends_on=frozenset({reference(service)} if service is not None else ()),
    )
