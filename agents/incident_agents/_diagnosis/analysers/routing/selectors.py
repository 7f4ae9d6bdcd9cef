"""A Service selects pods of more than one workload, and not all of them listen on its target port.

Kubernetes routes to every ready pod that matches, without checking that the pod declares a numeric target port:
https://kubernetes.io/docs/concepts/services-networking/service/#services-in-kubernetes
"""

from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.impact import find_affected_workloads
from incident_agents._diagnosis.symptoms.probe_details import get_handler, iter_listening_ports, resolve_port
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.failed_upstreams import cite_failed_requests
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation


def find_overbroad_selectors(case: Case) -> Iterator[Finding]:
    """Yield a finding per Service whose selector also matches an unintended workload."""
    for service in case.evidence.list_objects(kinds.SERVICE):
        backends = _list_ready_backends(case, service)
        if len(backends) < 2 or fields.text(service, "spec", "clusterIP") == "None":
            continue
        if (overlapping := _find_overlapping_service(case, service, backends)) is not None:
            yield _report_overlap(service, overlapping, backends)
            continue
        for n, port in enumerate(fields.items(service, "spec", "ports")):
            target = fields.integer(port, "targetPort") or (
                fields.integer(port, "port") if "targetPort" not in port else None
            )
            if target is None:
                continue  # a named port routes only to pods that declare it
            serving = [w for w in backends if _serves_port(case, w.ready[0], target)]
            not_listening = [w for w in backends if w not in serving]
            refused = (
                [citation for w in not_listening for p in w.ready for citation in cite_failed_requests(case, p, target)]
                if serving
                else []
            )
            if serving and (refused or any(_declares_ports(w.ready[0]) for w in not_listening)):
                yield _build_finding(case, service, n, target, serving[0], not_listening, refused)
                break


def _find_overlapping_service(case: Case, service: Object, backends: list[Workload]) -> Object | None:
    """Return another Service that selects the same two workloads, if each Service is named after one of them."""
    names = {w.name for w in backends}
    if len(backends) != 2 or fields.name(service) not in names:
        return None
    others = (s for s in case.services(fields.namespace(service)) if s is not service and fields.name(s) in names)
    return next(
        (s for s in others if {w.ref for w in _list_ready_backends(case, s)} == {w.ref for w in backends}), None
    )


def _report_overlap(service: Object, overlapping: Object, backends: list[Workload]) -> Finding:
    """Build the finding for two Services that select each other's pods."""
    intended = next(w for w in backends if w.name == fields.name(service))
    other = next(w for w in backends if w is not intended)
    label = _find_distinguishing_label(intended, [other], fields.strings(service, "spec", "selector"))
    return build_object_finding(
        Cause.SERVICE_WRONG_PORT,
        service,
        confidence=estimate(Basis.REPORTED),
        summary=(
            f"Services {fields.name(service)} and {fields.name(overlapping)} both select the pods of {intended.ref} "
            "and of"
            f" {other.ref}: half of the requests reach the wrong application"
        ),
        evidence=[citing.cite_object(service, "spec.selector"), citing.cite_object(overlapping, "spec.selector")],
        facts={
            "service": fields.name(service),
            "remedy": (
                "Add a label that is unique to the intended pods to each Service's selector"
                f" ({label or 'app.kubernetes.io/instance'})."
            ),
        },
        affected=[intended, other, overlapping],
    )


def _list_ready_backends(case: Case, service: Object) -> list[Workload]:
    by_ref = {w.ref: w for p in case.topology.pods_of(service) if pods.is_ready(p) and (w := case.workload_of(p))}
    return [workload for workload in by_ref.values() if workload.ready]


def _declares_ports(pod: Object) -> bool:
    """Return True if the pod declares or probes any port. Otherwise it may listen on any port."""
    return any(fields.items(c.spec, "ports") or list_probe_ports(c) for c in pods.containers(pod) if not c.init)


def list_probe_ports(container: pods.Container) -> list[int]:
    """Return the probed ports. In a ready pod, a process listens on them."""
    probes = (
        get_handler(fields.mapping(container.spec, f"{probe}Probe")) for probe in ("readiness", "liveness", "startup")
    )
    return [number for probe in probes if (number := resolve_port(container.spec, probe.get("port"))) is not None]


def _serves_port(case: Case, pod: Object, port: int) -> bool:
    for container in pods.containers(pod):
        declared = {fields.integer(p, "containerPort") for p in fields.items(container.spec, "ports")}
        if port in declared or port in list_probe_ports(container):
            return True
        if any(number == port for number, _, _ in iter_listening_ports(case, pod, container.name)):
            return True
    return False


def _build_finding(
    case: Case,
    service: Object,
    n: int,
    target: int,
    serving: Workload,
    not_listening: Sequence[Workload],
    refused: Sequence[Citation],
) -> Finding:
    """Build the finding for a Service that also selects pods that do not listen on its target port."""
    name, others = fields.name(service), " and ".join(w.ref for w in not_listening[:3])
    affected = [w for backend in (serving, *not_listening) for w in find_affected_workloads(case, backend)]
    selector = fields.strings(service, "spec", "selector")
    label = _find_distinguishing_label(serving, not_listening, selector)
    remedy = Remedy(
        f"Add {label} to the selector of Service {name}: the pods of {not_listening[0].short_ref} do not have it.",
        target=f"Service/{name}",
    )
    if not label:
        remedy = Remedy(
            f"Give the pods of {serving.short_ref} a unique label, and add it to the selector of Service {name}.",
            target=serving.short_ref,
        )
    return build_object_finding(
        Cause.SERVICE_WRONG_PORT,
        service,
        confidence=estimate(Basis.REPORTED, refused) if refused else estimate(Basis.OBSERVED),
        needs_impact=not refused,
        summary=(
            f"Service {name} also selects the pods of {others}, which do not listen on port {target}: requests to "
            f"them fail, while requests to {serving.ref} succeed"
        ),
        evidence=(
            citing.cite_object(service, "spec.selector"),
            *refused[-3:],
            *(citing.cite_object(w.ready[0], "metadata.labels") for w in not_listening[:1]),
            *endpoints.cite_endpoints(case, service)[:1],
        ),
        facts={
            "service": name,
            "port": str(fields.items(service, "spec", "ports")[n].get("port", "")),
            "targetPort": str(target),
            "remedy": remedy,
        },
        affected=[serving, *not_listening, *affected],
    )


def _find_distinguishing_label(serving: Workload, not_listening: Sequence[Workload], selector: dict[str, str]) -> str:
    """Return a ``key=value`` label that only the serving pods have, or an empty string."""
    hashes = ("pod-template-hash", "controller-revision-hash", "statefulset.kubernetes.io/pod-name")
    serving_labels = fields.strings(serving.ready[0], "metadata", "labels")
    other_labels = [fields.strings(w.ready[0], "metadata", "labels") for w in not_listening]
    return next(
        (
            f"{key}={value}"
            for key, value in serving_labels.items()
            if key not in selector and key not in hashes and all(labels.get(key) != value for labels in other_labels)
        ),
        "",
    )
