"""The write methods of ``ports.Cluster`` for read-only implementations."""

from typing import Any, NoReturn

from incident_commander.errors import Forbidden


class ReadOnly:
    """Every write raises ``Forbidden``."""

    async def create(self, *_: Any, **__: Any) -> NoReturn:
        """Reject the write."""
        raise Forbidden("a bundle is read-only")

    patch = delete = evict = create
