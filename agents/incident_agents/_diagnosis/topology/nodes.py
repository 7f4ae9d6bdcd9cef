"""Relate nodes to the pods and workloads that run on them."""

import re
from collections.abc import Mapping
from datetime import datetime

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.lost_pods import is_replaced
from incident_commander.api import kinds
from incident_commander.api.incident import AlertStatus

RENAMED: Mapping[str, str] = {
    "node-role.kubernetes.io/master": "node-role.kubernetes.io/control-plane",
    "beta.kubernetes.io/arch": "kubernetes.io/arch",
    "beta.kubernetes.io/os": "kubernetes.io/os",
    "beta.kubernetes.io/instance-type": "node.kubernetes.io/instance-type",
    "failure-domain.beta.kubernetes.io/zone": "topology.kubernetes.io/zone",
    "failure-domain.beta.kubernetes.io/region": "topology.kubernetes.io/region",
}
"""Deprecated node labels and taints, mapped to their replacements:
https://kubernetes.io/docs/reference/labels-annotations-taints/
"""


def list_nodes(case: Case) -> list[Object]:
    """Return the nodes or, if they were not read (as with namespaced RBAC), stubs from pods' node names."""
    if case.evidence.was_collected(kinds.NODE):
        return list(case.evidence.list_objects(kinds.NODE))
    names = {fields.text(p, "spec", "nodeName") for p in case.evidence.list_objects(kinds.POD)} - {""}
    return [{"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}} for name in sorted(names)]


def list_node_pods(case: Case, node: Object) -> list[Object]:
    """Return the pods scheduled on a node."""
    return list(case.topology.pods_of({**node, "kind": kinds.NODE.kind}))


def find_system_oom_events(case: Case, node: str) -> list[Object]:
    """Return a node's SystemOOM Events, which exclude kills at a container's memory limit.

    https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/oom/oom_watcher_linux.go
    """
    obj = case.find(kinds.NODE, "", node)
    return case.events(obj, "SystemOOM") if obj is not None else []


_MULTI_ATTACH = re.compile(r'Multi-Attach error for volume "(?P<volume>[^"]{1,253})"')


def find_pods_blocked_on_volumes(case: Case, node: Object) -> list[tuple[Object, Object]]:
    """Return the pods blocked by a volume still attached to this NotReady node, with their Multi-Attach Events."""
    if not _is_down(node):
        return []
    blocked = []
    for pod in case.evidence.list_objects(kinds.POD):
        for event in case.events(pod, "FailedAttachVolume")[:1]:
            match = _MULTI_ATTACH.search(fields.text(event, "message"))
            if match is not None and _has_volume(case, node, match["volume"], fields.text(pod, "spec", "nodeName")):
                blocked.append((pod, event))
    return blocked


def _is_down(node: Object) -> bool:
    return fields.text(fields.condition(node, "Ready"), "status") in ("False", "Unknown")


def _has_volume(case: Case, node: Object, volume: str, target_node: str) -> bool:
    """Return True if the volume is attached to the node. Without VolumeAttachments, assume the only down node."""
    attached = {
        fields.text(a, "spec", "nodeName")
        for a in case.evidence.list_objects(kinds.VOLUME_ATTACHMENT)
        if fields.text(a, "spec", "source", "persistentVolumeName") == volume
    } - {target_node}
    down = {fields.name(n) for n in case.evidence.list_objects(kinds.NODE) if _is_down(n)} - {target_node}
    return fields.name(node) in attached or (not attached and down == {fields.name(node)})


def find_affected_refs(case: Case, node: Object, ended_at: datetime | None = None) -> frozenset[str]:
    """Return the references affected by a node failure: the node, its failing pods and their workloads.

    A failure that is over does not affect pods that were created after ``ended_at``. A pod that has been replaced
    explains only the alerts about itself.
    """
    affected = [
        p for p in list_node_pods(case, node) if not pods.is_ready(p) and pods.phase(p) not in ("Succeeded", "")
    ]
    affected += [p for p in list_node_pods(case, node) if fields.text(p, "status", "reason") == "Evicted"]
    affected += [p for p, _ in find_pods_blocked_on_volumes(case, node)]
    if ended_at is not None:
        affected = [p for p in affected if (fields.created(p) or ended_at) <= ended_at]
    if _has_other_alert(case, affected):
        affected = [p for p in affected if not is_replaced(p, case.topology)]
    workloads = {w.ref for p in affected if (w := case.workload_of(p)) is not None}
    return frozenset({reference(node), *(reference(p) for p in affected), *workloads})


def _has_other_alert(case: Case, members: list[Object]) -> bool:
    """Return True if one of the Incident's firing alerts names none of these pods."""
    names, alerts = set(map(fields.name, members)), case.incident.spec.alerts if case.incident else ()
    return any(alert.status is AlertStatus.FIRING and names.isdisjoint(alert.labels.values()) for alert in alerts)


@cached_per_case
def workloads_by_node(case: Case) -> dict[str, set[str]]:
    """Map each node's reference to the workloads with pods on it."""
    index: dict[str, set[str]] = {}
    for workload in case.workloads:
        for pod in workload.active_pods:
            index.setdefault(f"Node/{fields.text(pod, 'spec', 'nodeName')}", set()).add(workload.ref)
    return index


_VICTIM = re.compile(r"victim process: (?P<name>[^,\s]{1,64})")


def was_killed_by_node_oom(case: Case, pod: Object, container: str) -> bool:
    """Return True if the container was killed by a node-level OOM, in which case its own limit is irrelevant.

    Assumes that the process is named after its container.
    https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/oom
    """
    events = find_system_oom_events(case, fields.text(pod, "spec", "nodeName"))
    victims = {match["name"] for e in events if (match := _VICTIM.search(fields.text(e, "message"))) is not None}
    return container in victims
