"""The scheduler, which considers requests, taints, cordons, affinities and claims, with its real messages."""

from collections import Counter
from collections.abc import Iterable
from decimal import Decimal
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api.kinds import NODE, PERSISTENT_VOLUME_CLAIM, POD
from incident_commander.api.quantity import parse_quantity
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.events import EventRecorder
from incident_rehearsal._simulator.controllers.replicas import set_condition
from incident_rehearsal._simulator.objects import dig, kube_time, labels_of, name_of, namespace_of
from incident_rehearsal._simulator.store import Key, WatchEvent, WatchType

_RETRY_SECONDS = 60.0


class Scheduler:
    """Binds each pending pod to the node with the most free capacity, or marks it unschedulable."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._events = EventRecorder(api, "default-scheduler")

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Yield a new pod's key, or those of all unscheduled pods if a node, a claim or free capacity changed."""
        if event.kind == POD and event.type is WatchType.ADDED:
            yield event.key
        freed = event.kind == POD and (
            event.type is WatchType.DELETED or dig(event.object, "status", "phase") == "Failed"
        )
        if freed or event.kind in (NODE, PERSISTENT_VOLUME_CLAIM):
            for pod in self._api.store.scan(POD):
                if not dig(pod, "spec", "nodeName"):
                    yield namespace_of(pod) or "", name_of(pod)

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Bind a pod to a node, or mark it unschedulable and requeue it."""
        pod = self._api.store.get(POD, namespace, name)
        if pod is None or dig(pod, "spec", "nodeName") or pod["metadata"].get("deletionTimestamp"):
            return None
        nodes = list(self._api.store.scan(NODE))
        claim_problem = self._find_claim_problem(pod)
        if claim_problem:
            return self._mark_unschedulable(pod, f"0/{len(nodes)} nodes are available: {claim_problem}.")
        rejections = {name_of(node): self._find_rejection_reason(pod, node) for node in nodes}
        feasible = [node for node in nodes if not rejections[name_of(node)]]
        if not feasible:
            return self._mark_unschedulable(pod, _format_scheduling_failure(list(rejections.values())))
        best = max(
            feasible,
            key=lambda node: (
                self._compute_free_capacity(node)["cpu"],
                self._compute_free_capacity(node)["memory"],
                name_of(node),
            ),
        )
        self._bind(pod, name_of(best))
        return None

    def _bind(self, pod: Object, node: str) -> None:
        now = kube_time(self._api.clock.now())
        scheduled = {"type": "PodScheduled", "status": "True"}
        bound = {**pod, "metadata": dict(pod["metadata"]), "spec": {**pod["spec"], "nodeName": node}}
        conditions = [c for c in dig(pod, "status", "conditions") or [] if c["type"] != "PodScheduled"]
        status = {key: value for key, value in pod["status"].items() if key != "conditions"}
        bound["status"] = status | {"conditions": [*conditions, scheduled | {"lastTransitionTime": now}]}
        self._api.store.put(POD, bound)
        self._events.normal(bound, "Scheduled", f"Successfully assigned {namespace_of(pod)}/{name_of(pod)} to {node}")

    def _mark_unschedulable(self, pod: Object, message: str) -> float:
        """Set PodScheduled to False, record FailedScheduling and return the retry delay in seconds."""
        self._events.warning(pod, "FailedScheduling", message)
        new = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
        conditions = set_condition(dig(pod, "status", "conditions") or [], new, kube_time(self._api.clock.now()))
        self._api.change_status(POD, pod, {**pod["status"], "conditions": conditions})
        return _RETRY_SECONDS

    def _find_claim_problem(self, pod: Object) -> str:
        """Return the scheduler's message for a missing or unbound PersistentVolumeClaim, or an empty string."""
        for volume in dig(pod, "spec", "volumes") or []:
            name = dig(volume, "persistentVolumeClaim", "claimName")
            if name is None:
                continue
            claim = self._api.store.get(PERSISTENT_VOLUME_CLAIM, namespace_of(pod), name)
            if claim is None:
                return f'persistentvolumeclaim "{name}" not found'
            if dig(claim, "status", "phase") != "Bound":
                return "pod has unbound immediate PersistentVolumeClaims"
        return ""

    def _find_rejection_reason(self, pod: Object, node: Object) -> str:
        """Return the scheduler's reason why the pod does not fit the node, or an empty string if it fits."""
        if dig(node, "spec", "unschedulable"):
            return "node(s) were unschedulable"
        for taint in dig(node, "spec", "taints") or []:
            if taint["effect"] in ("NoSchedule", "NoExecute") and not _tolerates(pod, taint):
                return f"node(s) had untolerated taint {{{taint['key']}: {taint.get('value', '')}}}"
        if not _matches_node_affinity(pod, node):
            return "node(s) didn't match Pod's node affinity/selector"
        neighbours = (
            p for p in self._api.store.scan(POD, namespace_of(pod)) if dig(p, "spec", "nodeName") == name_of(node)
        )
        if any(_repels(pod, other) or _repels(other, pod) for other in neighbours):
            return "node(s) didn't match pod anti-affinity rules"
        free = self._compute_free_capacity(node)
        insufficient = [
            resource for resource, requested in get_requests(pod).items() if requested > free.get(resource, Decimal(0))
        ]
        if free["pods"] < 1:
            return "Too many pods"
        return f"Insufficient {insufficient[0]}" if insufficient else ""

    def _compute_free_capacity(self, node: Object) -> dict[str, Decimal]:
        free = {"cpu": Decimal(0), "memory": Decimal(0), "pods": Decimal(110)}
        free |= {key: parse_quantity(str(value)) for key, value in (dig(node, "status", "allocatable") or {}).items()}
        for pod in self._api.store.scan(POD):
            if dig(pod, "spec", "nodeName") != name_of(node) or dig(pod, "status", "phase") in ("Succeeded", "Failed"):
                continue
            free["pods"] -= 1
            for resource, requested in get_requests(pod).items():
                free[resource] = free.get(resource, Decimal(0)) - requested
        return free


def get_requests(pod: Object) -> dict[str, Decimal]:
    """Return the sum of the resource requests of a pod's containers."""
    total: dict[str, Decimal] = {}
    for container in pod["spec"]["containers"]:
        for resource, value in (dig(container, "resources", "requests") or {}).items():
            total[resource] = total.get(resource, Decimal(0)) + parse_quantity(str(value))
    return total


def _tolerates(pod: Object, taint: dict[str, Any]) -> bool:
    return any(
        toleration.get("key") in (None, taint["key"])
        and toleration.get("effect") in (None, "", taint["effect"])
        and (toleration.get("operator") == "Exists" or toleration.get("value", "") == taint.get("value", ""))
        for toleration in pod["spec"].get("tolerations") or []
    )


def _repels(pod: Object, other: Object) -> bool:
    terms = dig(pod, "spec", "affinity", "podAntiAffinity", "requiredDuringSchedulingIgnoredDuringExecution") or []
    per_node = (term for term in terms if term.get("topologyKey") == "kubernetes.io/hostname")
    return any(matches_selector(labels_of(other), term.get("labelSelector")) for term in per_node)


def _matches_node_affinity(pod: Object, node: Object) -> bool:
    labels = labels_of(node)
    if any(labels.get(key) != value for key, value in (pod["spec"].get("nodeSelector") or {}).items()):
        return False
    required = dig(pod, "spec", "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution") or {}
    terms = required.get("nodeSelectorTerms") or []
    return not terms or any(matches_selector(labels, term) for term in terms)


def _format_scheduling_failure(rejections: list[str]) -> str:
    """Build kube-scheduler's FailedScheduling message from one rejection reason per node."""
    total = len(rejections)
    if not total:
        return "no nodes available to schedule pods"
    reasons = ", ".join(sorted(f"{count} {text}" for text, count in Counter(rejections).items()))
    full_nodes = sum(text.startswith(("Insufficient", "Too many")) for text in rejections)
    not_helpful = [f"{total - full_nodes} Preemption is not helpful for scheduling"] if total - full_nodes else []
    no_victims = [f"{full_nodes} No preemption victims found for incoming pod"] if full_nodes else []
    preemption = ", ".join(no_victims + not_helpful)
    return f"0/{total} nodes are available: {reasons}. preemption: 0/{total} nodes are available: {preemption}."
