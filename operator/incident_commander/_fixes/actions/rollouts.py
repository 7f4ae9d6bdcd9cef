"""Changes of a pod template: which workloads roll out, and how many pods a rollout takes down."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api.plan import Risk
from incident_commander.errors import Refusal

KINDS = frozenset({"Deployment", "StatefulSet", "DaemonSet"})


def require_rolling(workload: Object) -> None:
    """Raise ``Refusal`` if a pod template change would not roll out."""
    if fields.flag(workload, "spec", "paused"):
        raise Refusal(
            "RolloutPaused",
            f"{reference(workload)} is paused, so no change would reach its pods; resume it first"
            " (kubectl rollout resume)",
        )
    if fields.text(workload, "spec", "updateStrategy", "type") == "OnDelete":
        raise Refusal(
            "OnDeleteStrategy",
            f"{reference(workload)} replaces pods only when they are deleted (updateStrategy OnDelete)",
        )


def max_unavailable(workload: Object) -> int:
    """Return how many pods a rollout may make unavailable, rounding percentages as the controllers do."""
    desired = desired_pods(workload)
    if fields.text(workload, "kind") == "Rollout":  # A restart evicts pods without a surge.
        strategy = fields.mapping(workload, "spec", "strategy")
        options = fields.mapping(strategy, "canary") or fields.mapping(strategy, "blueGreen")
        return max(1, _resolve_int_or_percent(options.get("maxUnavailable", "25%"), desired, round_up=False))
    if fields.text(workload, "kind") == "Deployment":
        if fields.text(workload, "spec", "strategy", "type") == "Recreate":
            return desired
        rolling = fields.mapping(workload, "spec", "strategy", "rollingUpdate")
        surge = _resolve_int_or_percent(rolling.get("maxSurge", "25%"), desired, round_up=True)
        down = _resolve_int_or_percent(rolling.get("maxUnavailable", "25%"), desired, round_up=False)
        return max(down, 1) if surge == 0 else down
    rolling = fields.mapping(workload, "spec", "updateStrategy", "rollingUpdate")
    if _resolve_int_or_percent(rolling.get("maxSurge", 0), desired, round_up=True):
        return _resolve_int_or_percent(rolling.get("maxUnavailable", 0), desired, round_up=False)
    return max(1, _resolve_int_or_percent(rolling.get("maxUnavailable", 1), desired, round_up=True))


def assess_rollout_risk(workload: Object) -> Risk:
    """Return Low if some pods keep serving during a rollout, otherwise Medium.

    Only the spec is used, so that the step does not change with pod state. A DaemonSet needs surge to be Low, since
    each node has just one pod.
    """
    if fields.text(workload, "kind") == "DaemonSet":
        surge = fields.value(workload, "spec", "updateStrategy", "rollingUpdate", "maxSurge")
        return Risk.LOW if surge not in (None, 0, "0%") else Risk.MEDIUM
    return Risk.MEDIUM if max_unavailable(workload) >= max(1, desired_pods(workload)) else Risk.LOW


def _resolve_int_or_percent(value: object, total: int, *, round_up: bool) -> int:
    """Convert an int-or-percent value to a pod count. An invalid value means all pods."""
    if isinstance(value, int) and not isinstance(value, bool):
        return min(value, total)
    if isinstance(value, str) and value.endswith("%") and value[:-1].isascii() and value[:-1].isdigit():
        percent = int(value[:-1])
        return min(total, (total * percent + 99) // 100 if round_up else total * percent // 100)
    return total
