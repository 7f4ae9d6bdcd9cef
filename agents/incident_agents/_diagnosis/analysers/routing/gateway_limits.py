"""A gateway rejects requests to healthy pods because of its header, body, timeout or rate limits."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.analysers.routing.early_exits import find_early_exits
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.symptoms.alerts import is_firing, is_status_alert
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.topology.ingresses import iter_backends
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.matcher import Phrases
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="gateways and ingress",
    causes={Cause.GATEWAY_MISROUTED, Cause.RESOURCE_LIMIT_REACHED},
    needs=Needs(logs=True),
)

_MIN_ERRORS = 5
_HOST = re.compile(r'\b(?:host|server): "?(?P<host>[\w.-]+)')


@dataclass(frozen=True, slots=True)
class _Limit:
    """A gateway limit, with its nginx directive (``setting``) and its per-Ingress ingress-nginx ``annotation``.

    https://github.com/kubernetes/ingress-nginx/blob/main/docs/user-guide/nginx-configuration/annotations.md
    """

    resource: str
    phrases: Phrases
    summary: str
    annotation: str
    setting: str
    has_default: bool = True
    """Whether the limit applies even if it is not configured."""
    instead: str = "or send less data"
    may_be_symptom: bool = False
    """Whether a hung backend could also be the reason that the limit is reached."""


_LIMITS = (
    _Limit(
        "headerLength",
        get_phrases("HeaderTooLong"),
        "returns 502 because the backend's response headers (cookies) exceed its buffer",
        "proxy-buffer-size",
        "proxy_buffer_size",
    ),
    _Limit(
        "bodySize",
        get_phrases("BodyTooLarge"),
        "returns 413 because request bodies exceed its size limit",
        "proxy-body-size",
        "client_max_body_size",
    ),
    _Limit(
        "answerTime",
        get_phrases("AnswerLate"),
        "returns 504 because the backend exceeds its read timeout (60 s by default)",
        "proxy-read-timeout",
        "proxy_read_timeout",
        instead="if these requests need that long; otherwise make them faster",
        may_be_symptom=True,
    ),
    _Limit(
        "answerTime",
        get_phrases("UpgradedConnectionIdle"),
        "closes connections, such as WebSockets, that are idle for longer than its read timeout (60 s by default)",
        "proxy-read-timeout",
        "proxy_read_timeout",
        instead="or have one side send a ping more often",
    ),
    _Limit(
        "requestRate",
        get_phrases("GatewayBusy"),
        "rejects requests that exceed its per-client rate limit",
        "limit-rps",
        "limit_req",
        has_default=False,
    ),
)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per gateway and limit, and per backend that exits while it still receives requests."""
    yield from find_early_exits(case)
    for gateway in case.workloads:
        for limit in _LIMITS:
            if errors := find_recent_matches(case, gateway, limit.phrases):
                yield _build_finding(case, gateway, limit, errors)


def _build_finding(case: Case, gateway: Workload, limit: _Limit, errors: list[tuple[Log, str]]) -> Finding:
    """Build the finding for requests that exceed a gateway's configured limit."""
    log, line = errors[-1]
    host = match["host"] if (match := _HOST.search(line)) is not None else ""
    route = _find_ingress(case, host)
    target = route if route is not None else gateway.object
    annotation = f"annotation nginx.ingress.kubernetes.io/{limit.annotation} of Ingress" if route is not None else ""
    namespace = fields.namespace(target)
    has_impact = measure_failures(case, gateway) is not None or any(
        is_firing(case, alert) and not is_status_alert(alert) and alert.labels.get("namespace") == namespace
        for alert in case.alerts
    )
    default = limit.has_default and route is not None and not _is_configured(case, gateway, route, limit)
    hits_default = default and _count_errors(case, gateway, limit) >= _MIN_ERRORS
    return build_object_finding(
        Cause.RESOURCE_LIMIT_REACHED,
        target,
        confidence=_rate_confidence(limit, has_impact=has_impact, hits_default=hits_default),
        summary=f"{gateway.ref} {limit.summary}{f' ({host})' if host else ''}",
        evidence=[citing.cite_log(log, line)],
        facts={
            "resource": limit.resource,
            "remedy": f"Raise {annotation or limit.setting + ' of'} {fields.name(target)}, {limit.instead}.",
            "avoid": f"restarting the backend{'' if limit.may_be_symptom else ': it responds correctly'}",
        },
        affected=[gateway, *_list_backend_refs(case, route)],
    )


def _rate_confidence(limit: _Limit, *, has_impact: bool, hits_default: bool) -> int:
    if limit.may_be_symptom:
        return estimate(Basis.INTERPRETED, alternatives=1, impact=hits_default)
    return estimate(Basis.OBSERVED, impact=has_impact or hits_default)


def _is_configured(case: Case, gateway: Workload, route: Object, limit: _Limit) -> bool:
    """Return True if the limit is set on the Ingress or in the gateway's ConfigMap."""
    annotation_map = fields.strings(route, "metadata", "annotations")
    config_maps = (c for c in case.evidence.list_objects(kinds.CONFIG_MAP) if fields.namespace(c) == gateway.namespace)
    return any(key.endswith(f"/{limit.annotation}") for key in annotation_map) or any(
        limit.annotation in fields.strings(config_map, "data") for config_map in config_maps
    )


def _count_errors(case: Case, gateway: Workload, limit: _Limit) -> int:
    return sum(
        line_group.count
        for indexed_log in case.listen_to(gateway)
        for line_group in indexed_log.find_matching_groups(limit.phrases)
    )


def _find_ingress(case: Case, host: str) -> Object | None:
    """Return the first Ingress with a rule for the host."""
    for ingress in case.evidence.list_objects(kinds.INGRESS) if host else ():
        if any(fields.text(rule, "host") == host for rule in fields.items(ingress, "spec", "rules")):
            return ingress
    return None


def _list_backend_refs(case: Case, ingress: Object | None) -> Iterator[str]:
    """Yield references to the Ingress's backend Services and their workloads."""
    for _, service_ref in iter_backends(ingress) if ingress is not None else ():
        service = case.find(kinds.SERVICE, fields.namespace(ingress or {}), fields.text(service_ref, "name"))
        if service is not None:
            backend = find_service_backend(case, service)
            yield from (reference(service), *([backend.ref] if backend is not None else []))
