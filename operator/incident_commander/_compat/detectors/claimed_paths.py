"""Two routes claim the same host and path, often in different namespaces: one receives the other's requests.

For equal paths most controllers use the older route; otherwise the longer path wins:
https://kubernetes.github.io/ingress-nginx/how-it-works/#building-the-nginx-model,
https://gateway-api.sigs.k8s.io/reference/spec/#httprouterule
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta
from itertools import combinations

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.symptoms.explained_alerts import find_unexplained_alerts
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_CONFIDENCE, _LIKELY_CONFIDENCE, _NO_IMPACT_CONFIDENCE = 90, 80, 44
"""Confidence with an alert on either backend, with another unexplained alert, and with no alert."""
_MAX_ROUTE_AGE = timedelta(days=7)
"""Maximum age of the newer route at symptom onset. A host shared for longer is assumed to be intentional."""
_CANARY = "nginx.ingress.kubernetes.io/canary"
_MAX_CLAIMS_PER_HOST = 200
"""Limit on the claims compared pairwise for one host."""


@dataclass(frozen=True, slots=True)
class _Claim:
    route: Object
    host: str
    path: str
    exact: bool
    at: str
    service: str
    gateway: str

    @property
    def backend(self) -> str:
        """The reference of the backend Service."""
        return f"Service/{fields.namespace(self.route)}/{self.service}"

    @property
    def name(self) -> str:
        """The route's display name."""
        return f"{fields.text(self.route, 'kind')} {fields.name(self.route)} in {fields.namespace(self.route)}"


def find_route_conflicts(case: Case) -> Iterator[Finding]:
    """Yield a finding per route that captures another route's requests."""
    claims = [*_list_ingress_claims(case), *_list_route_claims(case)]
    findings: dict[tuple[str, str], Finding] = {}
    for host_claims in group_by(claims, lambda claim: (claim.gateway, claim.host)).values():
        if len({reference(claim.route) for claim in host_claims}) > 1:
            for claim, other in combinations(host_claims[:_MAX_CLAIMS_PER_HOST], 2):
                newer, older = sorted(
                    (claim, other), key=lambda c: fields.text(c.route, "metadata", "creationTimestamp")
                )[::-1]
                if _has_conflict(case, newer, older):
                    findings.setdefault((reference(newer.route), older.backend), _build_finding(case, newer, older))
    yield from findings.values()


def _has_conflict(case: Case, newer: _Claim, older: _Claim) -> bool:
    if newer.route is older.route or newer.backend == older.backend:
        return False
    if newer.path == older.path and newer.exact == older.exact:
        return True
    # A longer path is normal for a sub-site. Only a recent copy of the backend in another namespace is suspicious.
    is_subpath = not older.exact and newer.path.startswith(f"{older.path.rstrip('/')}/")
    created_at, since = fields.created(newer.route), case.symptom_at or case.now
    is_recent = created_at is not None and since - created_at <= _MAX_ROUTE_AGE
    is_cross_namespace = fields.namespace(newer.route) != fields.namespace(older.route)
    return is_subpath and is_cross_namespace and is_recent and newer.service == older.service


def _build_finding(case: Case, newer: _Claim, older: _Claim) -> Finding:
    """Build the finding for two routes that compete for the same host and path."""
    services = [case.find(kinds.SERVICE, fields.namespace(c.route), c.service) for c in (newer, older)]
    backends = [find_service_backend(case, service) for service in services if service is not None]
    alerting = {workload.ref for _, workload in find_workload_alerts(case)}
    has_alert = any(workload is not None and workload.ref in alerting for workload in backends)
    url = f"{newer.host}{newer.path}"
    summary = (
        f"{newer.name} and {older.name} both claim {url}, and only one of them receives the requests"
        if newer.path == older.path
        else f"{newer.name} claims {url} and receives requests that {older.name} used to route to {older.service}"
    )
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        newer.route,
        confidence=_CONFIDENCE
        if has_alert
        else _LIKELY_CONFIDENCE
        if find_unexplained_alerts(case)
        else _NO_IMPACT_CONFIDENCE,
        summary=summary,
        evidence=[
            citing.cite_object(newer.route, newer.at),
            citing.cite_object(newer.route, "metadata.creationTimestamp"),
            citing.cite_object(older.route, older.at),
        ],
        facts={
            "route": url,
            "backend": newer.backend.removeprefix("Service/"),
            "expected": older.backend.removeprefix("Service/"),
            "remedy": f"Give {newer.name} its own host, or delete it: it is the newer of the two routes.",
        },
        affected=[older.route, *services, *backends],
    )


def _list_ingress_claims(case: Case) -> Iterator[_Claim]:
    """Yield the host and path of each Ingress rule, excluding canary Ingresses."""
    for ingress in case.evidence.list_objects(kinds.INGRESS):
        annotation_map = fields.strings(ingress, "metadata", "annotations")
        if annotation_map.get(_CANARY) == "true":
            continue
        gateway = fields.text(ingress, "spec", "ingressClassName") or annotation_map.get(
            "kubernetes.io/ingress.class", ""
        )
        for n, rule in enumerate(fields.items(ingress, "spec", "rules")):
            for m, path in enumerate(fields.items(rule, "http", "paths")):
                host, service = fields.text(rule, "host").lower(), fields.text(path, "backend", "service", "name")
                if host and service:
                    field_path = f"spec.rules[{n}].http.paths[{m}]"
                    exact = fields.text(path, "pathType") == "Exact"
                    yield _Claim(ingress, host, fields.text(path, "path") or "/", exact, field_path, service, gateway)


def _list_route_claims(case: Case) -> Iterator[_Claim]:
    """Yield the host and path of each HTTPRoute rule that matches on the path alone."""
    for route in case.evidence.list_objects(kinds.HTTP_ROUTE):
        namespace = fields.namespace(route)
        parents = [
            f"{fields.text(parent, 'namespace') or namespace}/{fields.text(parent, 'name')}/"
            f"{fields.text(parent, 'sectionName')}"
            for parent in fields.items(route, "spec", "parentRefs")
        ]
        for n, rule in enumerate(fields.items(route, "spec", "rules")):
            service = fields.text(rule, "backendRefs", 0, "name")
            for match in fields.items(rule, "matches") or [{}]:
                if not service or match.keys() - {"path"}:
                    continue  # routes that also match a header, method or parameter may share a path
                path, exact = fields.text(match, "path", "value") or "/", fields.text(match, "path", "type") == "Exact"
                for gateway in parents:
                    for host in fields.get_strings(route, "spec", "hostnames"):
                        yield _Claim(route, host.lower(), path, exact, f"spec.rules[{n}]", service, gateway)
