"""The table of proofs: every write that may be automatic. If a trap gets through a row, narrow or remove that row."""

from enum import Enum

from incident_commander._core.tables.autonomy.facts import WayBack
from incident_commander._core.tables.autonomy.way_back_facts import (
    Crossing,
    DataChange,
    Declaration,
    Dependencies,
    Effect,
    Listing,
    NewPods,
    OtherPods,
    Symptom,
)
from incident_commander._core.tables.row import Row


class Proof(Enum):
    """Each row's reason."""

    FORBIDDEN = "The owner has declared that no plan may go back across this deployment."
    OWNER_ASKS = "The owner has declared that a rollback of this deployment needs approval."
    NEVER_SERVED = "The rollout never served, and the previous pods still do."
    NEVER_STARTED = "The new container never started, and the previous version still serves."
    REJECTED_FIELD = "Only resources or probes changed, and Kubernetes blames that field."
    REFUSED_SETTING = "The application refuses to start with a changed setting, and the previous pods still serve."
    BROKEN_REPLICA = "One replica is broken, and its peers are healthy."
    EXHAUSTED_CAPACITY = "Capacity is exhausted, and the plan only adds to it."
    LEAK = "A stateless workload leaks, and no dependency is failing."
    LISTED_FIX = "The team has chosen the fix, and it takes nothing back."
    DECLARED = "The owner has declared that the deployment is safe to roll back."
    UNDECLARED = "Nothing shows that the previous version works with what this deployment has left behind."
    TOO_OLD = "The deployment is more than 30 minutes old, so no declaration covers it."
    SEVERAL_DEPLOYMENTS = "The plan reaches back beyond the last deployment, which is all that a declaration covers."
    NO_PROOF = "No proof shows that this write is safe."


_ONE = Crossing.RECENT | Crossing.OLD
_STILL_RUNS = OtherPods.SERVING | OtherPods.SOME
"""A version that has stopped may have been stopped for a reason, such as a leak or a manual migration."""
RESTORES_PODS = Effect.RESTORES_POD_FIELDS | Effect.RESTORES_SETTINGS | Effect.RESTORES_RELEASE

PROOF_TABLE: tuple[Row[Proof, WayBack], ...] = (
    Row(Proof.FORBIDDEN, WayBack.UNSAFE, Declaration.NEVER),
    Row(Proof.OWNER_ASKS, WayBack.DOUBTFUL, Declaration.ASK),
    Row(Proof.NEVER_SERVED, WayBack.SAFE, _ONE, RESTORES_PODS, ~NewPods.OTHER, OtherPods.SERVING, DataChange.NONE),
    Row(Proof.NEVER_STARTED, WayBack.SAFE, _ONE, RESTORES_PODS, NewPods.NOT_STARTED, _STILL_RUNS, DataChange.NONE),
    Row(Proof.REJECTED_FIELD, WayBack.SAFE, _ONE, Effect.RESTORES_POD_FIELDS, Symptom.FIELD_BLAMED, DataChange.NONE),
    Row(
        Proof.REFUSED_SETTING,
        WayBack.SAFE,
        _ONE,
        Effect.RESTORES_SETTINGS,
        NewPods.REFUSING,
        _STILL_RUNS,
        DataChange.NONE,
    ),
    Row(Proof.BROKEN_REPLICA, WayBack.SAFE, Effect.REPLACES_POD, OtherPods.SERVING),
    Row(Proof.EXHAUSTED_CAPACITY, WayBack.SAFE, Effect.ADDS_CAPACITY, Symptom.EXHAUSTION),
    Row(Proof.LEAK, WayBack.SAFE, Effect.RESTARTS, Symptom.LEAK, Dependencies.HEALTHY),
    Row(Proof.LISTED_FIX, WayBack.SAFE, Crossing.NOTHING, Listing.LISTED),
    Row(Proof.DECLARED, WayBack.DECLARED, Crossing.RECENT, Declaration.SAFE),
    Row(Proof.UNDECLARED, WayBack.UNDECLARED, Crossing.RECENT),
    Row(Proof.TOO_OLD, WayBack.UNKNOWN, Crossing.OLD),
    Row(Proof.SEVERAL_DEPLOYMENTS, WayBack.UNKNOWN, Crossing.SEVERAL),
    Row(Proof.NO_PROOF, WayBack.UNKNOWN),
)
SERVING_PROOFS = frozenset(
    row.rule for row in PROOF_TABLE if {Crossing, OtherPods} <= {type(condition) for condition in row.conditions}
)
"""The proofs which claim that the previous pods still serve."""
