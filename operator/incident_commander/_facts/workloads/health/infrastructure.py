"""Health checks for nodes, PVCs, HPAs, Services and PodDisruptionBudgets."""

from dataclasses import replace
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.workloads.health.state import WorkloadHealth
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

PRESSURES = ("MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable")
"""Node conditions that are bad when True."""


def check_node(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that a node is Ready and has no pressure condition. A cordoned node can be healthy."""
    status = fields.text(fields.condition(obj, "Ready"), "status")
    health = WorkloadHealth(target, exists=True, healthy=None, reason="NoStatus", message="no Ready condition reported")
    if not status:
        return health
    if status != "True":
        condition = fields.condition(obj, "Ready")
        message = fields.text(condition, "message") or f"Ready is {status}"
        return replace(health, healthy=False, reason=fields.text(condition, "reason") or "NotReady", message=message)
    for pressure in PRESSURES:
        condition = fields.condition(obj, pressure)
        if condition.get("status") == "True":
            message = fields.text(condition, "message") or f"{pressure} is True"
            return replace(health, healthy=False, reason=pressure, message=message)
    cordoned = ", cordoned" if fields.flag(obj, "spec", "unschedulable") else ""
    return replace(health, healthy=True, reason="Ready", message=f"ready{cordoned}")


def check_claim(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that a PVC is Bound and has its requested capacity. The Lost phase is permanent."""
    phase = fields.text(obj, "status", "phase")
    requested = fields.quantity(obj, "spec", "resources", "requests", "storage")
    capacity = fields.quantity(obj, "status", "capacity", "storage")
    if phase == "Bound" and requested is not None and capacity is not None and capacity < requested:
        conditions = [c for c in fields.items(obj, "status", "conditions") if fields.text(c, "status") == "True"]
        detail = ", ".join(fields.text(c, "message") or fields.text(c, "type") for c in conditions)
        message = f"has {capacity:f} of the {requested:f} bytes requested{f': {detail}' if detail else ''}"
        return WorkloadHealth(target, True, False, "Resizing", message)
    healthy = {"Bound": True, "Pending": False, "Lost": False}.get(phase)
    message = f"phase {phase or 'not reported'}"
    return WorkloadHealth(target, True, healthy, phase or "NoStatus", message, failed=phase == "Lost")


def check_hpa(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that an HPA can scale and is not limited by ``maxReplicas``."""
    current, desired = (
        fields.integer(obj, "status", "currentReplicas"),
        fields.integer(obj, "status", "desiredReplicas"),
    )
    health = WorkloadHealth(
        target, exists=True, healthy=None, reason="NoStatus", message="no conditions reported", desired=desired
    )
    if not fields.items(obj, "status", "conditions"):
        return health
    for type_ in ("AbleToScale", "ScalingActive"):
        condition = fields.condition(obj, type_)
        if condition.get("status") == "False" and condition.get("reason") != "ScalingDisabled":
            message = fields.text(condition, "message")
            return replace(health, healthy=False, reason=fields.text(condition, "reason") or type_, message=message)
    limited = fields.condition(obj, "ScalingLimited")
    if limited.get("status") == "True" and limited.get("reason") == "TooManyReplicas":
        message = fields.text(limited, "message") or "the desired replica count exceeds maxReplicas"
        return replace(health, healthy=False, reason="TooManyReplicas", message=message)
    return replace(health, healthy=True, reason="Scaling", message=f"{current} replicas, {desired} desired")


def check_service(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that a Service has a ready endpoint. The health of an ExternalName Service is unknown."""
    health = WorkloadHealth(target, exists=True, healthy=None, reason="NotObserved", message="")
    if fields.text(obj, "spec", "type") == "ExternalName":
        return replace(health, reason="ExternalName", message="points outside of the cluster")
    if kinds.ENDPOINT_SLICE.resource not in objects:
        return replace(health, message="endpointslices could not be read")
    count = ready_endpoints(obj, objects)
    reason = "EndpointsReady" if count else "NoReadyEndpoints"
    return replace(health, healthy=count > 0, reason=reason, message=f"{count} ready endpoints", ready=count)


def check_budget(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that a PodDisruptionBudget does not block the eviction of a pod on a cordoned node."""
    health = WorkloadHealth(target, exists=True, healthy=None, reason="NotObserved", message="")
    if kinds.POD.resource not in objects or kinds.NODE.resource not in objects:
        return replace(health, message="pods or nodes could not be read")
    allowed = fields.integer(obj, "status", "disruptionsAllowed")
    if allowed is None:
        return replace(health, reason="NoStatus", message="status.disruptionsAllowed is not reported")
    cordoned = {fields.name(n) for n in objects[kinds.NODE.resource] if fields.flag(n, "spec", "unschedulable")}
    selector = fields.value(obj, "spec", "selector")
    waiting = [
        fields.name(pod)
        for pod in objects[kinds.POD.resource]
        if fields.namespace(pod) == fields.namespace(obj)
        and fields.text(pod, "spec", "nodeName") in cordoned
        and not pods.is_finished(pod)
        and isinstance(selector, dict)
        and matches_selector(fields.strings(pod, "metadata", "labels"), selector)
    ]
    if waiting and allowed == 0:
        message = f"allows no eviction, and pod {waiting[0]} is on a cordoned node"
        return replace(health, healthy=False, reason="DrainWaits", message=message)
    return replace(health, healthy=True, reason="NoDrainWaits", message="not blocking a node drain")


def ready_endpoints(service: Object, objects: Objects) -> int:
    """Count a Service's ready endpoints across its EndpointSlices. An unset ``ready`` means ready."""
    count = 0
    for part in objects.get(kinds.ENDPOINT_SLICE.resource, ()):
        labels = fields.strings(part, "metadata", "labels")
        if labels.get("kubernetes.io/service-name") != fields.name(service):
            continue
        if fields.namespace(part) == fields.namespace(service):
            endpoints = fields.items(part, "endpoints")
            count += sum(fields.flag(e, "conditions", "ready") is not False for e in endpoints)
    return count
