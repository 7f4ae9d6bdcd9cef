"""Inference of missing object fields from other pasted output."""

from collections import defaultdict
from collections.abc import Sequence

from incident_commander._core.ports import Object
from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import find_controller


def complete(known: Object, other: Object) -> None:
    """Fill the missing fields of ``known`` from another output for the same object."""
    _complete_container_state(known, other)
    for part in ("metadata", "spec", "status"):
        if extra := fields.mapping(other, part):
            existing = fields.mapping(known, part)
            known[part] = existing | {key: value for key, value in extra.items() if not existing.get(key)}


def _complete_container_state(pod: Object, row: Object) -> None:
    """Take a container's current state from its table row if an abridged description shows only the last state."""
    described, listed = (fields.items(obj, "status", "containerStatuses") for obj in (pod, row))
    if len(described) == 1 and listed and described[0].get("state") == {} and listed[0].get("state"):
        described[0].update({key: value for key, value in listed[0].items() if not described[0].get(key)})


def merge_unnamed_pod(fragment: Object, listed: Sequence[Object], events: Sequence[Object]) -> bool:
    """Merge a description of a terminated container into a restarting pod, if only one workload has such pods."""
    restarting = [pod for pod in listed if any(c.restarts and not c.ready for c in pods.containers(pod))]
    workloads = {(fields.namespace(pod), fields.name(pod).rsplit("-", 1)[0]) for pod in restarting}
    if len(workloads) != 1 or not any(container.termination() for container in pods.containers(fragment)):
        return False
    pod = min(restarting, key=lambda p: (-max(c.restarts for c in pods.containers(p)), fields.name(p)))
    if any(container.name != UNNAMED for container in pods.containers(pod)):  # it has its own description
        return False
    complete(fragment, pod)
    pod.update(spec=fragment["spec"], status=fragment["status"])
    for event in events:
        involved = fields.mapping(event, "involvedObject")
        if involved.get("kind") == "Pod" and involved.get("name") == UNNAMED:
            event["involvedObject"] |= {"name": fields.name(pod), "namespace": fields.namespace(pod)}
            event["metadata"]["namespace"] = fields.namespace(pod)
    return True


def complete_selected(known: Object, selected: Object) -> None:
    """Merge jsonpath or custom-columns fields into an object, naming containers that a table only counted."""
    counted = fields.items(known, "status", "containerStatuses")
    named = [
        status for status in fields.items(selected, "status", "containerStatuses") if status.keys() >= {"name", "state"}
    ]
    if named and len(named) == len(counted) and all(status.get("name") == UNNAMED for status in counted):
        running = [status for status in named if fields.mapping(status, "state", "running")]
        ready = running if len(running) == sum(bool(status.get("ready")) for status in counted) else []
        restarts = max(fields.integer(status, "restartCount") or 0 for status in counted)
        merged = [
            {"ready": status in ready, "restartCount": 0 if status in ready else restarts} | status for status in named
        ]
        known["status"]["containerStatuses"] = merged
        known["spec"] = fields.mapping(known, "spec") | {"containers": [{"name": status["name"]} for status in named]}
    complete(known, selected)


def count_ready(controllers: Sequence[Object], all_pods: Sequence[Object]) -> None:
    """Set ready counts from pods. ReplicaSet and StatefulSet descriptions show only running pods."""
    owned: dict[tuple[str, str, str], list[Object]] = defaultdict(list)
    for pod in all_pods:
        if (owner := find_controller(pod)) is not None:
            owned[owner.kind, fields.namespace(pod), owner.name].append(pod)
    for workload in controllers:
        members = owned.get((workload["kind"], fields.namespace(workload), fields.name(workload)))
        if members and "readyReplicas" in workload.get("status", {}):
            workload["status"] |= dict.fromkeys(
                ("readyReplicas", "availableReplicas"), sum(map(pods.is_ready, members))
            )


def mark_unscheduled_pods(all_pods: Sequence[Object], events: Sequence[Object]) -> None:
    """Add a missing PodScheduled=False condition to Pending pods with a FailedScheduling event."""
    failures = {
        (fields.namespace(event), fields.text(event, "involvedObject", "name")): fields.text(event, "message")
        for event in events
        if fields.text(event, "reason") == "FailedScheduling"
    }
    for pod in all_pods:
        message = failures.get((fields.namespace(pod), fields.name(pod)))
        unassigned = pods.phase(pod) == "Pending" and not fields.text(pod, "spec", "nodeName")
        if message is not None and unassigned and not fields.condition(pod, "PodScheduled"):
            unscheduled = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
            others = [
                condition for condition in fields.items(pod, "status", "conditions") if condition.get("type") != "Ready"
            ]
            pod["status"]["conditions"] = [*others, unscheduled, {"type": "Ready", "status": "False"}]


def mark_gated_pods(all_pods: Sequence[Object], events: Sequence[Object]) -> None:
    """Set the ReadinessGatesNotReady reason, which ``kubectl describe`` omits, on pods blocked by a gate.

    The transition time comes from the Started event. See
    https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#pod-readiness-gate
    """
    started = {
        (fields.namespace(event), fields.text(event, "involvedObject", "name")): fields.text(event, "lastTimestamp")
        for event in sorted(events, key=lambda item: fields.text(item, "lastTimestamp"))
        if fields.text(event, "reason") == "Started"
    }
    for pod in all_pods:
        gates = (fields.text(gate, "conditionType") for gate in fields.items(pod, "spec", "readinessGates"))
        blocked = any(fields.condition(pod, gate).get("status") != "True" for gate in gates)
        if not blocked or fields.condition(pod, "ContainersReady").get("status") != "True":
            continue
        since = started.get((fields.namespace(pod), fields.name(pod)))
        for item in fields.items(pod, "status", "conditions"):
            if item == {"type": "Ready", "status": "False"}:
                item |= {"reason": "ReadinessGatesNotReady"} | ({"lastTransitionTime": since} if since else {})


def drop_unknown_port_names(
    services: Sequence[Object], all_pods: Sequence[Object], deployments: Sequence[Object]
) -> None:
    """Remove references to named ports if the output shows no port names, as before kubectl 1.35.

    They would look like mismatches. Probes fall back to a container's only port. See
    https://github.com/kubernetes/kubernetes/pull/133018
    """
    containers = [container for pod in all_pods for container in fields.items(pod, "spec", "containers")]
    templates = [
        container
        for deployment in deployments
        for container in fields.items(deployment, "spec", "template", "spec", "containers")
    ]
    shown = [container for container in containers if fields.items(container, "ports")] or templates
    if any(fields.text(port, "name") for container in shown for port in fields.items(container, "ports")):
        return
    for service in services:
        if ports := fields.items(service, "spec", "ports"):
            service["spec"]["ports"] = [port for port in ports if not isinstance(port.get("targetPort"), str)]
    for container in containers:
        numbers = [port["containerPort"] for port in fields.items(container, "ports")]
        for probe in ("livenessProbe", "readinessProbe", "startupProbe"):
            for action in fields.mapping(container, probe).values():
                if isinstance(action, dict) and isinstance(action.get("port"), str):
                    action["port"] = numbers[0] if len(numbers) == 1 else None


def drop_unverifiable_selectors(services: Sequence[Object], all_pods: Sequence[Object], *, complete: bool) -> None:
    """Remove Service selectors that cannot be evaluated because pods or their labels are missing.

    ``complete`` means that the pod list is complete.
    """
    namespaces = {fields.namespace(pod) for pod in all_pods}
    unknown = {fields.namespace(pod) for pod in all_pods if "labels" not in fields.mapping(pod, "metadata")}
    for service in services:
        namespace = fields.namespace(service)
        if namespace in unknown or not complete or namespace not in namespaces:
            fields.mapping(service, "spec").pop("selector", None)


def mark_completed_job_pods(all_pods: Sequence[Object]) -> None:
    """Mark a Job's pod as Succeeded if its only container completed, regardless of earlier restarts."""
    for pod in all_pods:
        owner = find_controller(pod)
        reasons = [
            fields.text(status, "state", "terminated", "reason")
            for status in fields.items(pod, "status", "containerStatuses")
        ]
        if owner is not None and owner.kind == "Job" and reasons == ["Completed"]:
            pod["status"]["phase"] = "Succeeded"


def assign_single_node(all_pods: Sequence[Object], nodes: Sequence[Object]) -> None:
    """Assign running pods to the node of a single-node cluster, since pod tables omit the node."""
    for pod in all_pods if len(nodes) == 1 else ():
        if pods.phase(pod) == "Running":
            pod.setdefault("spec", {}).setdefault("nodeName", fields.name(nodes[0]))
