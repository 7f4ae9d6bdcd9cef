"""A load balancer asks its own health check, and takes pods for dead that Kubernetes knows to be ready.

Its path stands elsewhere than the probe's: in a BackendConfig (GKE), or in annotations of Ingress and Service.
https://cloud.google.com/kubernetes-engine/docs/how-to/ingress-configuration#direct_health
https://kubernetes-sigs.github.io/aws-load-balancer-controller/latest/guide/ingress/annotations/#health-check
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.ingresses import leading_to
from incident_agents.diagnosis.topology.stores import behind_service
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.evidence import citing, fields
from incident_commander.ports import Object

_ANNOTATIONS = (
    "alb.ingress.kubernetes.io/healthcheck-path",
    "service.beta.kubernetes.io/aws-load-balancer-healthcheck-path",
    "service.beta.kubernetes.io/azure-load-balancer-health-probe-request-path",
    "appgw.ingress.kubernetes.io/health-probe-path",
)
_CHECKERS = re.compile(r"GoogleHC|ELB-HealthChecker|Load Balancer Agent|HealthCheck", re.IGNORECASE)
_REFUSED = re.compile(r"(?<![\w.:/-])4\d\d(?![\w.:/-])")


@dataclass(frozen=True, slots=True)
class _Check:
    """``where`` it is set, and in which words a person finds it there; ``field`` is empty where nobody set it."""

    path: str
    where: Object
    field: str
    cited: Citation


def unhealthy(case: Case) -> Iterator[Finding]:
    """One finding for each Service whose pods are ready, and fail at what a load balancer asks them."""
    for service in case.evidence.of(kinds.SERVICE):
        behind = behind_service(case, service)
        check = _check(case, service) or _unset(case, service) if behind is not None and behind.ready else None
        if behind is None or check is None:
            continue
        said = [*_by_status(case, service), *_by_log(case, behind, check.path)]
        own = _probed(behind)
        if said and check.path not in own:
            yield _finding(service, behind, check, own, said)


def _finding(service: Object, behind: Workload, check: _Check, own: list[str], said: list[Citation]) -> Finding:
    kind, name = fields.text(check.where, "kind"), fields.name(check.where)
    asks = f"; its own probe asks {own[0]}" if own else ""
    right = own[0] if own else "a path that answers 200"
    if check.field:
        remedy = Remedy(
            f"Set the path of the health check to {right}: {check.field} in {kind} {name}.", target=f"{kind}/{name}"
        )
    else:
        remedy = (
            f"Give its pods an HTTP readinessProbe at {right}, or create a BackendConfig with healthCheck.requestPath "
            f"and name it at Service {fields.name(service)} (cloud.google.com/backend-config)."
        )
    return of_object(
        Cause.GATEWAY_MISROUTED,
        check.where,
        confidence=92,
        summary=f"the load balancer takes {behind.ref} for unhealthy, though its pods are ready: its health check asks "
        f"{check.path} ({kind} {name}){asks}{_answer(said)}",
        evidence=(check.cited, *said[:3]),
        facts={
            "route": fields.name(service),
            "backend": check.path,
            "expected": right,
            "remedy": remedy,
            "avoid": "a restart of the pods: they answer what they are asked for",
        },
        about=[service, behind],
    )


def _answer(said: list[Citation]) -> str:
    """What the health check is told, where a log has it."""
    found = next((m for one in said if one.kind is CitationKind.LOG and (m := _REFUSED.search(one.value))), None)
    return f", and is answered with {found[0]}" if found is not None else ", and the answer is not 200"


def _check(case: Case, service: Object) -> _Check | None:
    marks = fields.strings(service, "metadata", "annotations")
    for config in _configs(case, service, marks):
        if path := fields.text(config, "spec", "healthCheck", "requestPath"):
            field = "spec.healthCheck.requestPath"
            return _Check(path, config, field, citing.of_object(config, field))
    for obj in (service, *leading_to(case, service)):
        for key in _ANNOTATIONS:
            if path := fields.strings(obj, "metadata", "annotations").get(key, ""):
                return _Check(path, obj, key, citing.of_object(obj, "metadata.annotations"))
    return None


def _unset(case: Case, service: Object) -> _Check | None:
    """What GKE asks where nobody told it: the path of an HTTP readinessProbe, else the root."""
    for ingress in leading_to(case, service):
        if _BACKENDS in fields.strings(ingress, "metadata", "annotations"):
            return _Check("/", ingress, "", citing.of_object(ingress, "metadata.annotations"))
    return None


_BACKENDS = "ingress.kubernetes.io/backends"


def _configs(case: Case, service: Object, marks: dict[str, str]) -> Iterator[Object]:
    written = marks.get("cloud.google.com/backend-config") or marks.get("beta.cloud.google.com/backend-config") or ""
    try:
        told = json.loads(written) if written else {}
    except ValueError:
        return
    names = {told.get("default"), *fields.strings(told, "ports").values()}
    for obj in resources(case).values():
        same = fields.namespace(obj) == fields.namespace(service)
        if fields.text(obj, "kind") == "BackendConfig" and same and fields.name(obj) in names:
            yield obj


def _by_status(case: Case, service: Object) -> Iterator[Citation]:
    """GKE notes at the Ingress how its backends are; their names hold the Service's NodePort, or its own name."""
    ports = {str(fields.integer(part, "nodePort")) for part in fields.items(service, "spec", "ports")}
    for ingress in leading_to(case, service):
        try:
            told = json.loads(fields.strings(ingress, "metadata", "annotations").get(_BACKENDS, ""))
        except ValueError:
            continue
        for backend, state in told.items() if isinstance(told, dict) else ():
            if state == "UNHEALTHY" and ({*backend.split("-")} & ports or f"-{fields.name(service)}-" in backend):
                yield citing.of_object(ingress, "metadata.annotations")


def _by_log(case: Case, behind: Workload, path: str) -> Iterator[Citation]:
    asked = re.compile(rf"{re.escape(path)}(?![\w/])")
    for listened in case.listen_to(behind):
        for remark in listened.holding((path.lower(),)):
            line = remark.line
            if asked.search(line) and _REFUSED.search(line) and _CHECKERS.search(line):
                yield citing.of_log(listened.log, line)


def _probed(workload: Workload) -> list[str]:
    spec = fields.mapping(workload.ready[0], "spec")
    paths = (
        fields.text(container, f"{probe}Probe", "httpGet", "path")
        for container in fields.items(spec, "containers")
        for probe in ("readiness", "startup", "liveness")
    )
    return [path for path in paths if path]
