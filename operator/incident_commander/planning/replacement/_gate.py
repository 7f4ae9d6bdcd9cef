"""The one check for every write that no user has approved: a fix, an undo, a clean-up or a GitOps resume."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class StateChange:
    """The known facts about the state that a write leads to, and about the transition."""

    missing: Sequence[str] = ()
    """The ConfigMaps, Secrets, keys and claims that the replacements of serving pods need and cannot have."""
    failed_state: str = ""
    """The state that the write restores, if it was seen to fail."""
    disruption: str = ""
    """How the write costs serving pods."""
    repairs_harm: bool = False
    """Whether the write undoes a fix that made the service worse than it was in the restored state."""
    risks_outage: bool = False
    """Whether the disruption stops pods that still carry the service, while their peers fail for an unknown reason."""
    downgrade: str = ""
    """Why the restored state may be unable to read the data that the undone fix has left."""
    missing_data: str = ""
    """The missing measurements of the undone fix."""
    removes_benefit: bool = False
    """Whether the write undoes a fix with which the service is improving."""


def explain_unsafe_change(change: StateChange) -> str:
    """Return why only a user may make the change, or an empty string."""
    if change.missing:
        return f"it would stop serving pods whose replacements cannot start without {', '.join(change.missing[:3])}"
    if change.downgrade:
        return change.downgrade
    if change.repairs_harm and not change.risks_outage:
        return ""
    if change.failed_state:
        return f"it would restore {change.failed_state}"
    if change.removes_benefit:
        return "the service is improving with the fix"
    return change.disruption or (change.missing_data and f"its effect is unknown: {change.missing_data}")
