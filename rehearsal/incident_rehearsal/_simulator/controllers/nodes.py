"""The node lifecycle controller, which handles unreachable nodes."""

from collections.abc import Iterable

from incident_commander._core.ports import Object
from incident_commander.api.kinds import NODE, POD
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.events import EventRecorder
from incident_rehearsal._simulator.controllers.replicas import set_condition
from incident_rehearsal._simulator.objects import (
    controller_of,
    dig,
    find_condition,
    is_ready,
    kube_time,
    name_of,
    namespace_of,
    parse_kube_time,
)
from incident_rehearsal._simulator.store import Key, WatchEvent

UNREACHABLE = "node.kubernetes.io/unreachable"
_TOLERATED_SECONDS = 300.0
"""The toleration that the DefaultTolerationSeconds admission plugin adds to every pod."""


class NodeLifecycleController:
    """Taints an unreachable node, marks its pods not ready, and evicts them after five minutes."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._events = EventRecorder(api, "node-controller")

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Yield the key of a changed node."""
        if event.kind == NODE:
            yield event.key

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Update the node's taints and pods to match its Ready condition."""
        node = self._api.store.get(NODE, None, name)
        if node is None:
            return None
        ready = find_condition(node, "Ready") or {}
        unreachable = ready.get("status") != "True"
        self._sync_taints(node, unreachable=unreachable)
        if not unreachable:
            return None
        pods = [pod for pod in self._api.store.scan(POD) if dig(pod, "spec", "nodeName") == name]
        for pod in pods:
            if is_ready(pod):
                self._mark_not_ready(pod)
        waited = (self._api.clock.now() - parse_kube_time(str(ready.get("lastTransitionTime")))).total_seconds()
        if waited < _TOLERATED_SECONDS:
            return _TOLERATED_SECONDS - waited
        for pod in pods:
            owner = controller_of(pod)
            if not pod["metadata"].get("deletionTimestamp") and (owner is None or owner["kind"] != "DaemonSet"):
                self._events.normal(pod, "TaintManagerEviction", f"Marking for deletion Pod {name_of(pod)}")
                self._api.delete(POD, namespace_of(pod), name_of(pod))
        return None

    def _sync_taints(self, node: Object, *, unreachable: bool) -> None:
        other_taints = [taint for taint in dig(node, "spec", "taints") or [] if taint["key"] != UNREACHABLE]
        unreachable_taints = (
            [{"key": UNREACHABLE, "effect": effect} for effect in ("NoSchedule", "NoExecute")] if unreachable else []
        )
        spec = {key: value for key, value in (node.get("spec") or {}).items() if key != "taints"}
        if other_taints + unreachable_taints:
            spec["taints"] = other_taints + unreachable_taints
        self._api.change(NODE, None, name_of(node), lambda old: {**old, "spec": spec})

    def _mark_not_ready(self, pod: Object) -> None:
        self._events.warning(pod, "NodeNotReady", "Node is not ready")
        new = {"type": "Ready", "status": "False"}
        conditions = set_condition(dig(pod, "status", "conditions") or [], new, kube_time(self._api.clock.now()))
        self._api.change_status(POD, pod, {**pod["status"], "conditions": conditions})
