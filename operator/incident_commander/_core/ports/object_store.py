"""The part of the Kubernetes API that a change journal uses."""

from collections.abc import Sequence
from typing import Protocol

from incident_commander._core.ports.cluster import Object, PatchType
from incident_commander.api.kinds import Kind


class ObjectStore(Protocol):
    """A subset of ``Cluster``, with the same errors."""

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """Get one object."""
        ...

    async def list(self, kind: Kind, namespace: str | None, *, labels: str | None = None) -> Sequence[Object]:
        """List objects."""
        ...

    async def create(self, kind: Kind, namespace: str | None, body: Object) -> Object:
        """Create an object."""
        ...

    async def patch(
        self, kind: Kind, namespace: str | None, name: str, body: Object, *, patch_type: PatchType
    ) -> Object:
        """Patch an object."""
        ...
