"""The amount of context that a narrowed collection retains."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Retention:
    """The healthy Deployments to retain beside the target's direct callers and dependencies."""

    peers: int = 5
    """The minimum number, for comparison."""
    dependencies: int = 6
    """The nearest dependencies, which can be ready but faulty. A full collection reads the logs of as many."""
    is_forced: bool = False
    """Whether to narrow even if that saves little, so that a small simulated namespace exercises it."""


DEFAULT_RETENTION = Retention()
