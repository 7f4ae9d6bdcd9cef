"""The PodDisruptionBudget controller (``pkg/controller/disruption``)."""

from collections.abc import Iterable, Sequence
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api.kinds import POD, POD_DISRUPTION_BUDGET, find_kind_by_name
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.replicas import list_active_pods
from incident_rehearsal._simulator.objects import controller_of, dig, is_ready, labels_of, name_of, uid_of
from incident_rehearsal._simulator.store import Key, WatchEvent


def list_covered_pods(budget: Object, pods: Iterable[Object]) -> list[Object]:
    """Return the pods that a budget selects, given pods of its namespace."""
    return [pod for pod in pods if matches_selector(labels_of(pod), dig(budget, "spec", "selector"))]


class DisruptionController:
    """Computes the allowed disruptions of each PodDisruptionBudget."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Yield the key of a changed budget, or of the budgets that cover a changed pod."""
        if event.kind == POD_DISRUPTION_BUDGET:
            yield event.key
        elif event.kind == POD:
            for budget in self._api.store.scan(POD_DISRUPTION_BUDGET, event.key[0]):
                if list_covered_pods(budget, [event.object, event.old or event.object]):
                    yield event.key[0], name_of(budget)

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Update the budget's status."""
        budget = self._api.store.get(POD_DISRUPTION_BUDGET, namespace, name)
        if budget is None or budget["metadata"].get("deletionTimestamp"):
            return None
        pods = list_covered_pods(budget, self._api.store.scan(POD, namespace))
        expected, desired_healthy = self._compute_requirements(budget["spec"], pods, namespace)
        healthy = sum(is_ready(pod) for pod in list_active_pods(pods))
        allowed = max(0, healthy - desired_healthy) if expected else 0
        status = {
            "observedGeneration": budget["metadata"]["generation"],
            "expectedPods": expected,
            "desiredHealthy": desired_healthy,
            "currentHealthy": healthy,
            "disruptionsAllowed": allowed,
        }
        self._api.change_status(POD_DISRUPTION_BUDGET, budget, status)
        return None

    def _compute_requirements(self, spec: dict[str, Any], pods: Sequence[Object], namespace: str) -> tuple[int, int]:
        """Return the expected number of pods and how many of them must be healthy."""
        min_available, max_unavailable = spec.get("minAvailable"), spec.get("maxUnavailable")
        if isinstance(min_available, int):
            return len(pods), min_available
        expected = self._count_desired_replicas(pods, namespace)
        if max_unavailable is not None:
            return expected, max(0, expected - _resolve_int_or_percent(max_unavailable, expected))
        return expected, _resolve_int_or_percent(min_available if min_available is not None else 1, expected)

    def _count_desired_replicas(self, pods: Sequence[Object], namespace: str) -> int:
        """Return the total desired replicas of the pods' workloads. A Deployment's surge does not count."""
        replicas = {}
        for pod in pods:
            workload = pod
            while (ref := controller_of(workload)) and (kind := find_kind_by_name(ref["kind"])):
                if (owner := self._api.store.get(kind, namespace, ref["name"])) is None:
                    break
                workload = owner
            replicas[uid_of(workload)] = int(dig(workload, "spec", "replicas") or 0)
        return sum(replicas.values())


def _resolve_int_or_percent(value: object, total: int) -> int:
    """Convert an integer or percentage to a pod count, rounding up."""
    if isinstance(value, str) and value.endswith("%"):
        return -(-total * int(value[:-1]) // 100)
    return int(str(value))
