"""Proportional scaling: how a Deployment spreads a new replica count over the ReplicaSets of an unfinished rollout."""

from incident_commander._core.ports import Object
from incident_rehearsal._simulator.objects import annotations_of, name_of

DESIRED_REPLICAS = "deployment.kubernetes.io/desired-replicas"
MAX_REPLICAS = "deployment.kubernetes.io/max-replicas"


def get_creation_order(replica_set: Object) -> tuple[str, str]:
    """Return the key that sorts ReplicaSets from oldest to newest. A rollback does not change it."""
    return replica_set["metadata"]["creationTimestamp"], name_of(replica_set)


def is_scaling_event(deployment: Object, active: list[Object]) -> bool:
    """Return True if a non-empty ReplicaSet was sized for another replica count."""
    desired = str(deployment["spec"]["replicas"])
    return any(annotations_of(replica_set).get(DESIRED_REPLICAS, desired) != desired for replica_set in active)


def distribute_replicas(deployment: Object, active: list[Object], surge: int) -> list[tuple[Object, int]]:
    """Return the new size of each non-empty ReplicaSet. The largest absorbs the rounding error."""
    desired = deployment["spec"]["replicas"]
    if len(active) == 1 or not desired:
        return [(replica_set, desired) for replica_set in active]
    total = sum(replica_set["spec"]["replicas"] for replica_set in active)
    remainder = desired + surge - total
    clamp = min if remainder > 0 else max
    ranked = sorted(active, key=get_creation_order, reverse=remainder > 0)
    ranked.sort(key=lambda replica_set: -replica_set["spec"]["replicas"])
    sizes = []
    for replica_set in ranked:
        size = replica_set["spec"]["replicas"]
        scaled = int(size * (desired + surge) / int(annotations_of(replica_set).get(MAX_REPLICAS, total)) + 0.5)
        added = clamp(scaled - size, remainder) if remainder else 0
        remainder -= added
        sizes.append(size + added)
    sizes[0] = max(0, sizes[0] + remainder)
    return list(zip(ranked, sizes, strict=True))
