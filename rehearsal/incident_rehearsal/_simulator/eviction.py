"""The Eviction API (``pkg/registry/core/pod/storage/eviction.go``): deletion subject to disruption budgets."""

from incident_commander import errors
from incident_commander._core.ports import Object
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api.kinds import POD, POD_DISRUPTION_BUDGET
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.objects import dig, is_ready, kube_time, labels_of, name_of

_VIOLATION_MESSAGE = "Cannot evict pod as it would violate the pod's disruption budget."


def evict(
    api: ApiServer,
    namespace: str,
    name: str,
    *,
    uid: str | None = None,
    resource_version: str | None = None,
    dry_run: bool = False,
) -> None:
    """Evict a pod. Raises ``DisruptionRefused``, ``Unavailable`` (several budgets), ``NotFound`` or ``Conflict``."""
    pod = api.get(POD, namespace, name)
    if not _is_exempt_from_budgets(pod):
        _consume_budget(api, pod, dry_run=dry_run)
    api.delete(POD, namespace, name, uid=uid, resource_version=resource_version, dry_run=dry_run)


def _is_exempt_from_budgets(pod: Object) -> bool:
    return bool(pod["metadata"].get("deletionTimestamp")) or dig(pod, "status", "phase") in (
        "Succeeded",
        "Failed",
        "Pending",
    )


def _consume_budget(api: ApiServer, pod: Object, *, dry_run: bool) -> None:
    """Use one allowed disruption of the pod's PodDisruptionBudget, or raise if the eviction is refused.

    An unready pod uses none if the budget is met or its unhealthyPodEvictionPolicy is AlwaysAllow.
    """
    namespace = pod["metadata"]["namespace"]
    budgets = [
        budget
        for budget in api.store.scan(POD_DISRUPTION_BUDGET, namespace)
        if dig(budget, "spec", "selector") is not None
        and matches_selector(labels_of(pod), dig(budget, "spec", "selector"))
    ]
    if not budgets:
        return
    if len(budgets) > 1:
        raise errors.Unavailable(
            "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.",
            status=500,
            reason="InternalError",
        )
    budget = budgets[0]
    status = budget.get("status") or {}
    healthy, desired = int(status.get("currentHealthy") or 0), int(status.get("desiredHealthy") or 0)
    if not is_ready(pod):
        always_allow = dig(budget, "spec", "unhealthyPodEvictionPolicy") == "AlwaysAllow"
        if always_allow or (healthy >= desired > 0):
            return
    if int(status.get("observedGeneration") or 0) < budget["metadata"]["generation"]:
        text = f"The disruption budget {name_of(budget)} is still being processed by the server."
        raise errors.DisruptionRefused(f"{_VIOLATION_MESSAGE} {text}")
    allowed = int(status.get("disruptionsAllowed") or 0)
    if allowed <= 0:
        text = f"The disruption budget {name_of(budget)} needs {desired} healthy pods and has {healthy} currently"
        raise errors.DisruptionRefused(f"{_VIOLATION_MESSAGE} {text}")
    if not dry_run:
        disrupted = {**(status.get("disruptedPods") or {}), name_of(pod): kube_time(api.clock.now())}
        api.change_status(
            POD_DISRUPTION_BUDGET,
            budget,
            {**status, "disruptionsAllowed": allowed - 1, "disruptedPods": disrupted},
        )
