"""The interface between a container and its pod."""

from typing import Any, Protocol

from incident_commander._core.ports import Object
from incident_rehearsal._simulator.behaviour import Registry
from incident_rehearsal._simulator.clock import VirtualClock


class Host(Protocol):
    """The pod worker as seen by its containers."""

    clock: VirtualClock
    registry: Registry

    @property
    def alive(self) -> bool:
        """Whether the pod exists and is not terminating."""
        ...

    @property
    def pod(self) -> Object:
        """The current Pod object."""
        ...

    def event(self, type_: str, reason: str, message: str, container: str) -> None:
        """Record an Event about a container."""
        ...

    def environment(self, container: dict[str, Any]) -> tuple[dict[str, str], dict[str, str]]:
        """Return a container's environment variables and mounted files. Raises ``ConfigMissing``."""
        ...

    def changed(self) -> None:
        """Update the pod's status after a container changed."""
        ...


class ConfigMissing(Exception):
    """A ConfigMap, Secret or key that the container refers to does not exist."""
