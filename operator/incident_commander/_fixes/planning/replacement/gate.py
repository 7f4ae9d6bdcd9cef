"""The one check for every write that no user has approved: a fix, an undo, a clean-up or a GitOps resume."""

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
    risks_outage: bool = False
    """Whether the disruption stops pods that still carry the service, while their peers fail for an unknown reason."""
    downgrade: str = ""
    """Why the restored state may be unable to read the data that the undone fix has left."""


def explain_unsafe_change(change: StateChange) -> str:
    """Return why only a user may make the change, or an empty string."""
    if change.missing:
        return f"it would stop serving pods whose replacements cannot start without {', '.join(change.missing[:3])}"
    if change.downgrade:
        return change.downgrade
    return f"it would restore {change.failed_state}" if change.failed_state else change.disruption
