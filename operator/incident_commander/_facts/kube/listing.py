"""Plan the list requests for a namespace and the system components that it depends on. Pure."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef

SYSTEM = "kube-system"

SELECTING_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.REPLICA_SET, kinds.JOB)
SELECTED_KINDS = (kinds.POD, kinds.REPLICA_SET, kinds.CONTROLLER_REVISION)
"""A controller releases any of these that its selector stops matching, so the selector finds all that it owns."""

_NODE_EVENT_NAMESPACE = "default"
"""The kubelet and the node controller write events about nodes there."""

_LEASE_NAMESPACES = (SYSTEM, "kube-node-lease")
"""Namespaces of the control plane's leader election Leases and of node heartbeats."""

_DNS = "k8s-app in (kube-dns,coredns)"
_CONTROL_PLANE = "tier=control-plane"
_NODE_NETWORKING = "k8s-app in (kube-proxy,calico-node,canal,cilium,flannel,kube-router,weave-net)"
_MAX_NODES = 4
"""Limit on nodes whose kube-proxy and CNI pods are read, since a cluster may have thousands."""


@dataclass(frozen=True, slots=True)
class Listing:
    """A list request. ``labels`` and ``fields`` are selectors in kubectl syntax."""

    kind: Kind
    namespace: str | None
    labels: str | None = None
    fields: str | None = None

    def __str__(self) -> str:
        selected = self.labels or self.fields
        where = f" in {self.namespace}" if self.namespace is not None else ""
        return f"{self.kind.resource}{where}{f' ({selected})' if selected else ''}"


def build_list_requests(kind: Kind, namespace: str | None, target: TargetRef | None, *, system: bool) -> list[Listing]:
    """Return the list requests for a kind. A ``namespace`` of None means all namespaces.

    ``system`` adds the cluster DNS and control plane pods in kube-system.
    """
    if not kind.namespaced:
        return [Listing(kind, None)]
    if kind == kinds.POD and target is not None and target.kind == "Node":
        return [Listing(kind, None, fields=f"spec.nodeName={target.name}")]
    if namespace is None:
        return [Listing(kind, None)]
    if kind == kinds.LEASE:
        return [Listing(kind, lease_namespace) for lease_namespace in _LEASE_NAMESPACES]
    requests = [Listing(kind, namespace)]
    if kind == kinds.EVENT and namespace != _NODE_EVENT_NAMESPACE:
        requests.append(Listing(kind, _NODE_EVENT_NAMESPACE, fields="involvedObject.kind=Node"))
    if system and namespace != SYSTEM and kind in (kinds.POD, kinds.DEPLOYMENT):
        requests.append(Listing(kind, SYSTEM, labels=_DNS))
        if kind == kinds.POD:
            requests.append(Listing(kind, SYSTEM, labels=_CONTROL_PLANE))
    return requests


def format_selector(workload: Object) -> str | None:
    """Return a label selector that matches at least the workload's pods and revisions, or None to match all."""
    labels = fields.strings(workload, "spec", "selector", "matchLabels")
    return ",".join(f"{key}={value}" for key, value in sorted(labels.items())) or None


def build_node_requests(workload_pods: Sequence[Object], namespace: str | None) -> list[Listing]:
    """Return list requests for kube-proxy and CNI pods on these pods' nodes, nodes with unready pods first."""
    if namespace in (None, SYSTEM):
        return []
    local_pods = [p for p in workload_pods if fields.namespace(p) == namespace]
    names = dict.fromkeys(fields.text(p, "spec", "nodeName") for p in sorted(local_pods, key=pods.is_ready))
    return [
        Listing(kinds.POD, SYSTEM, _NODE_NETWORKING, f"spec.nodeName={name}")
        for name in [n for n in names if n][:_MAX_NODES]
    ]


def sort_by_group_size(custom: Sequence[Kind]) -> list[Kind]:
    """Sort custom kinds so that API groups with few kinds come first.

    A group with hundreds of kinds usually mirrors a cloud API and is less useful for diagnosis.
    """
    count = Counter(kind.group for kind in custom)
    return sorted(custom, key=lambda kind: (count[kind.group], not kind.namespaced, kind.resource))
