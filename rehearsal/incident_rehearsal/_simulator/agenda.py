"""The event queue of the discrete-event simulation."""

import heapq
import itertools
from collections.abc import Callable
from datetime import datetime

Callback = Callable[[], None]


class Agenda:
    """Callbacks scheduled in virtual time. Callbacks with the same due time run in insertion order."""

    def __init__(self) -> None:
        self._heap: list[tuple[datetime, int, Callback]] = []
        self._serial = itertools.count()

    def at(self, due: datetime, callback: Callback) -> None:
        """Schedule ``callback`` to run once at ``due``."""
        heapq.heappush(self._heap, (due, next(self._serial), callback))

    def next_due(self) -> datetime | None:
        """Return the earliest due time, or None if the queue is empty."""
        return self._heap[0][0] if self._heap else None

    def pop_due(self, now: datetime) -> Callback | None:
        """Remove and return the earliest callback that is due, or None."""
        if self._heap and self._heap[0][0] <= now:
            return heapq.heappop(self._heap)[2]
        return None
