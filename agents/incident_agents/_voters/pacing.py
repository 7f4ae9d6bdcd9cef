"""Scheduling of diagnoses, each of which blocks the event loop for up to a second in a large namespace."""

import asyncio
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager

from incident_commander._core.ports import Clock

_PAUSE_RATIO = 0.1
"""The pause after a diagnosis, as a fraction of its duration."""
_MAX_COLLECTION_WAIT_SECONDS = 5.0


class Pacer:
    """Keeps diagnoses from using up the timeouts of evidence collection and of Lease renewal."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._lock = asyncio.Lock()
        self._collections: set[asyncio.Future[None]] = set()

    @contextmanager
    def track_collection(self) -> Iterator[None]:
        """Mark an evidence collection as in progress."""
        finished = asyncio.get_running_loop().create_future()
        self._collections.add(finished)
        try:
            yield
        finally:
            self._collections.remove(finished)
            finished.set_result(None)

    @asynccontextmanager
    async def take_turn(self) -> AsyncIterator[None]:
        """Wait for the pause after the previous diagnosis, and for the collections in progress."""
        await self._lock.acquire()
        seconds = 0.0
        try:
            if self._collections:
                await asyncio.wait(self._collections, timeout=_MAX_COLLECTION_WAIT_SECONDS)
            started_at = self._clock.now()
            yield
            seconds = (self._clock.now() - started_at).total_seconds()
        finally:
            if seconds > 0:
                asyncio.get_running_loop().call_later(_PAUSE_RATIO * seconds, self._lock.release)
            else:
                self._lock.release()
