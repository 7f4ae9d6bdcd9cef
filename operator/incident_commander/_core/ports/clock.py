"""The clock port."""

from datetime import datetime
from typing import Protocol


class Clock(Protocol):
    """A source of time. Only I/O code holds a clock; decision code receives ``now`` as an argument."""

    def now(self) -> datetime:
        """Return the current timezone-aware UTC time."""
        ...

    async def sleep(self, seconds: float) -> None:
        """Sleep, using virtual time in a simulation."""
        ...
