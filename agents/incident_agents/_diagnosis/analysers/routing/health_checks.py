"""A load balancer's health check fails for pods that Kubernetes reports as ready.

Its path is configured separately from the probes, in a BackendConfig (GKE) or in Ingress or Service annotations.
https://cloud.google.com/kubernetes-engine/docs/how-to/ingress-configuration#direct_health
https://kubernetes-sigs.github.io/aws-load-balancer-controller/latest/guide/ingress/annotations/#health-check
"""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology.ingresses import find_ingresses_for
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation, CitationKind

_ANNOTATIONS = (
    "alb.ingress.kubernetes.io/healthcheck-path",
    "service.beta.kubernetes.io/aws-load-balancer-healthcheck-path",
    "service.beta.kubernetes.io/azure-load-balancer-health-probe-request-path",
    "appgw.ingress.kubernetes.io/health-probe-path",
)
_CHECKER_USER_AGENTS = re.compile(r"GoogleHC|ELB-HealthChecker|Load Balancer Agent|HealthCheck", re.IGNORECASE)
_CLIENT_ERROR_STATUS = re.compile(r"(?<![\w.:/-])4\d\d(?![\w.:/-])")


@dataclass(frozen=True, slots=True)
class _HealthCheck:
    """A health check path and the object and field that set it. ``field`` is empty for the default path."""

    path: str
    source: Object
    field: str
    citation: Citation


def find_failing_health_checks(case: Case) -> Iterator[Finding]:
    """Yield a finding per Service whose ready pods fail the load balancer's health check."""
    for service in case.evidence.list_objects(kinds.SERVICE):
        backend = find_service_backend(case, service)
        check = (
            _find_configured_check(case, service) or _find_default_check(case, service)
            if backend is not None and backend.ready
            else None
        )
        if backend is None or check is None:
            continue
        failures = [*_cite_unhealthy_backends(case, service), *_cite_failed_checks(case, backend, check.path)]
        probe_paths = _list_probe_paths(backend)
        if failures and check.path not in probe_paths:
            yield _build_finding(service, backend, check, probe_paths, failures)


def _build_finding(
    service: Object, backend: Workload, check: _HealthCheck, probe_paths: list[str], failures: list[Citation]
) -> Finding:
    """Build the finding for a load balancer health check that fails on ready pods."""
    kind, name = fields.text(check.source, "kind"), fields.name(check.source)
    probe_note = f"; the pod's probe uses {probe_paths[0]}" if probe_paths else ""
    expected = probe_paths[0] if probe_paths else "a path that returns 200"
    if check.field:
        remedy: str = Remedy(
            f"Set the path of the health check to {expected}: {check.field} in {kind} {name}.", target=f"{kind}/{name}"
        )
    else:
        remedy = (
            f"Give the pods an HTTP readinessProbe on {expected}, or create a BackendConfig with "
            f"healthCheck.requestPath and reference it from Service {fields.name(service)} "
            "(cloud.google.com/backend-config)."
        )
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        check.source,
        confidence=estimate(Basis.REPORTED, "ready pods"),
        summary=(
            f"the load balancer marks {backend.ref} unhealthy although its pods are ready: its health check requests "
            f"{check.path} ({kind} {name}){_describe_response(failures)}{probe_note}"
        ),
        evidence=(check.citation, *failures[:3]),
        facts={
            "route": fields.name(service),
            "backend": check.path,
            "expected": expected,
            "remedy": remedy,
            "avoid": "restarting the pods: the health check path is wrong",
        },
        affected=[service, backend],
    )


def _describe_response(failures: list[Citation]) -> str:
    """Describe the health check's response, with the status code if a log shows it."""
    status = next(
        (
            m
            for citation in failures
            if citation.kind is CitationKind.LOG and (m := _CLIENT_ERROR_STATUS.search(citation.value))
        ),
        None,
    )
    return f" and gets {status[0]}" if status is not None else " and does not get 200"


def _find_configured_check(case: Case, service: Object) -> _HealthCheck | None:
    annotation_map = fields.strings(service, "metadata", "annotations")
    for config in _list_backend_configs(case, service, annotation_map):
        if path := fields.text(config, "spec", "healthCheck", "requestPath"):
            field = "spec.healthCheck.requestPath"
            return _HealthCheck(path, config, field, citing.cite_object(config, field))
    for obj in (service, *find_ingresses_for(case, service)):
        for key in _ANNOTATIONS:
            if path := fields.strings(obj, "metadata", "annotations").get(key, ""):
                return _HealthCheck(path, obj, key, citing.cite_object(obj, "metadata.annotations"))
    return None


def _find_default_check(case: Case, service: Object) -> _HealthCheck | None:
    """Return GKE's default health check, which requests ``/`` if there is no HTTP readinessProbe."""
    for ingress in find_ingresses_for(case, service):
        if _BACKENDS_ANNOTATION in fields.strings(ingress, "metadata", "annotations"):
            return _HealthCheck("/", ingress, "", citing.cite_object(ingress, "metadata.annotations"))
    return None


_BACKENDS_ANNOTATION = "ingress.kubernetes.io/backends"


def _list_backend_configs(case: Case, service: Object, annotation_map: dict[str, str]) -> Iterator[Object]:
    """Yield the GKE BackendConfigs that the Service's annotations refer to."""
    raw = (
        annotation_map.get("cloud.google.com/backend-config")
        or annotation_map.get("beta.cloud.google.com/backend-config")
        or ""
    )
    try:
        parsed = json.loads(raw) if raw else {}
    except ValueError:
        return
    names = {parsed.get("default"), *fields.strings(parsed, "ports").values()}
    for obj in get_resources(case).values():
        same_namespace = fields.namespace(obj) == fields.namespace(service)
        if fields.text(obj, "kind") == "BackendConfig" and same_namespace and fields.name(obj) in names:
            yield obj


def _cite_unhealthy_backends(case: Case, service: Object) -> Iterator[Citation]:
    """Cite GKE Ingress annotations that mark the Service unhealthy. Backend names contain its NodePort or name."""
    ports = {str(fields.integer(part, "nodePort")) for part in fields.items(service, "spec", "ports")}
    for ingress in find_ingresses_for(case, service):
        try:
            states = json.loads(fields.strings(ingress, "metadata", "annotations").get(_BACKENDS_ANNOTATION, ""))
        except ValueError:
            continue
        for backend, state in states.items() if isinstance(states, dict) else ():
            if state == "UNHEALTHY" and ({*backend.split("-")} & ports or f"-{fields.name(service)}-" in backend):
                yield citing.cite_object(ingress, "metadata.annotations")


def _cite_failed_checks(case: Case, backend: Workload, path: str) -> Iterator[Citation]:
    path_pattern = re.compile(rf"{re.escape(path)}(?![\w/])")
    for indexed_log in case.listen_to(backend):
        for line_group in indexed_log.iter_containing((path.lower(),)):
            line = line_group.line
            if path_pattern.search(line) and _CLIENT_ERROR_STATUS.search(line) and _CHECKER_USER_AGENTS.search(line):
                yield citing.cite_log(indexed_log.log, line)


def _list_probe_paths(workload: Workload) -> list[str]:
    spec = fields.mapping(workload.ready[0], "spec")
    paths = (
        fields.text(container, f"{probe}Probe", "httpGet", "path")
        for container in fields.items(spec, "containers")
        for probe in ("readiness", "startup", "liveness")
    )
    return [path for path in paths if path]
