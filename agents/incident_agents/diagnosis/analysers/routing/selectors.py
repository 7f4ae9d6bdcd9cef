"""A Service selects pods of more than one workload, and not all of them listen where it leads.

Kubernetes sends to every ready pod that the selector matches; of a port that is a number it does not ask who has it:
https://kubernetes.io/docs/concepts/services-networking/service/#services-in-kubernetes
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from incident_agents.diagnosis.analysers.running.probe_details import handler, listening, number_of
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.suffering import felt
from incident_agents.diagnosis.topology import endpoints
from incident_agents.diagnosis.topology.failed_upstreams import undelivered
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.ports import Object

_REFUSED, _FELT, _SUSPECTED = 92, 74, 44


def shared_selectors(case: Case) -> Iterator[Finding]:
    """One finding for each Service."""
    for service in case.evidence.of(kinds.SERVICE):
        behind = _behind(case, service)
        if len(behind) < 2 or fields.text(service, "spec", "clusterIP") == "None":
            continue
        if (twin := _twin(case, service, behind)) is not None:
            yield _crossed(service, twin, behind)
            continue
        for n, port in enumerate(fields.items(service, "spec", "ports")):
            target = fields.integer(port, "targetPort") or (
                fields.integer(port, "port") if "targetPort" not in port else None
            )
            if target is None:
                continue  # of a named one only those that have it are asked
            serving = [w for w in behind if _serves(case, w.ready[0], target)]
            deaf = [w for w in behind if w not in serving]
            refused = (
                [cited for w in deaf for p in w.ready for cited in undelivered(case, p, target)] if serving else []
            )
            if serving and (refused or any(_declares(w.ready[0]) for w in deaf)):
                yield _finding(case, service, n, target, serving[0], deaf, refused)
                break


def _twin(case: Case, service: Object, behind: list[Workload]) -> Object | None:
    """Another Service that leads to the same pods, where each has the name of one of the workloads."""
    names = {w.name for w in behind}
    if len(behind) != 2 or fields.name(service) not in names:
        return None
    others = (s for s in case.services(fields.namespace(service)) if s is not service and fields.name(s) in names)
    return next((s for s in others if {w.ref for w in _behind(case, s)} == {w.ref for w in behind}), None)


def _crossed(service: Object, twin: Object, behind: list[Workload]) -> Finding:
    own = next(w for w in behind if w.name == fields.name(service))
    other = next(w for w in behind if w is not own)
    label = _telling(own, [other], fields.strings(service, "spec", "selector"))
    return of_object(
        Cause.SERVICE_WRONG_PORT,
        service,
        confidence=_TWINS,
        summary=(
            f"Services {fields.name(service)} and {fields.name(twin)} both select the pods of {own.ref} and of"
            f" {other.ref}: half of the requests reach the wrong application"
        ),
        evidence=[citing.of_object(service, "spec.selector"), citing.of_object(twin, "spec.selector")],
        facts={
            "service": fields.name(service),
            "remedy": (
                "Add a label that only its own pods have to the selector of each"
                f" ({label or 'app.kubernetes.io/instance'})."
            ),
        },
        about=[own, other, twin],
    )


_TWINS = 86


def _behind(case: Case, service: Object) -> list[Workload]:
    found = {w.ref: w for p in case.topology.pods_of(service) if pods.ready(p) and (w := case.workload_of(p))}
    return [workload for workload in found.values() if workload.ready]


def _declares(pod: Object) -> bool:
    """Whether it says where it listens: who says nothing may listen anywhere."""
    return any(fields.items(c.spec, "ports") or _probed(c) for c in pods.containers(pod) if not c.init)


def _probed(container: pods.Container) -> list[int]:
    probes = (
        handler(fields.mapping(container.spec, f"{probe}Probe")) for probe in ("readiness", "liveness", "startup")
    )
    return [number for probe in probes if (number := number_of(container.spec, probe.get("port"))) is not None]


def _serves(case: Case, pod: Object, port: int) -> bool:
    for container in pods.containers(pod):
        declared = {fields.integer(p, "containerPort") for p in fields.items(container.spec, "ports")}
        if port in declared or port in _probed(container):
            return True
        if any(at == port for at, _, _ in listening(case, pod, container.name)):
            return True
    return False


def _finding(
    case: Case,
    service: Object,
    n: int,
    target: int,
    serving: Workload,
    deaf: Sequence[Workload],
    refused: Sequence[Citation],
) -> Finding:
    name, others = fields.name(service), " and ".join(w.ref for w in deaf[:3])
    suffering = [w for one in (serving, *deaf) for w in felt(case, one)]
    selector = fields.strings(service, "spec", "selector")
    label = _telling(serving, deaf, selector)
    remedy = Remedy(
        f"Add {label} to the selector of Service {name}: the pods of {deaf[0].short} do not have it.",
        target=f"Service/{name}",
    )
    if not label:
        remedy = Remedy(
            f"Give the pods of {serving.short} a label of their own, and add it to the selector of Service {name}.",
            target=serving.short,
        )
    return of_object(
        Cause.SERVICE_WRONG_PORT,
        service,
        confidence=_REFUSED if refused else _FELT if suffering else _SUSPECTED,
        summary=(
            f"Service {name} selects the pods of {others} too, which do not listen at port {target}: requests that "
            f"go there fail, those to {serving.ref} do not"
        ),
        evidence=(
            citing.of_object(service, "spec.selector"),
            *refused[-3:],
            *(citing.of_object(w.ready[0], "metadata.labels") for w in deaf[:1]),
            *endpoints.cited(case, service)[:1],
        ),
        facts={
            "service": name,
            "port": str(fields.items(service, "spec", "ports")[n].get("port", "")),
            "targetPort": str(target),
            "remedy": remedy,
        },
        about=[serving, *deaf, *suffering],
    )


def _telling(serving: Workload, deaf: Sequence[Workload], selector: dict[str, str]) -> str:
    """A label, as ``key=value``, that only the pods that serve have."""
    hashes = ("pod-template-hash", "controller-revision-hash", "statefulset.kubernetes.io/pod-name")
    own = fields.strings(serving.ready[0], "metadata", "labels")
    theirs = [fields.strings(w.ready[0], "metadata", "labels") for w in deaf]
    return next(
        (
            f"{key}={value}"
            for key, value in own.items()
            if key not in selector and key not in hashes and all(labels.get(key) != value for labels in theirs)
        ),
        "",
    )
