"""Virtual time, which advances only when a caller sleeps or the engine is idle."""

from collections.abc import Callable
from datetime import UTC, datetime, timedelta

from incident_rehearsal._simulator.agenda import Agenda

EPOCH = datetime(2026, 1, 5, 9, 0, tzinfo=UTC)
"""The default start of a simulation: a Monday morning."""


class VirtualClock:
    """A ``ports.Clock`` that runs scheduled callbacks in order as time advances."""

    def __init__(self, start: datetime = EPOCH) -> None:
        self._now = start
        self.started = start
        self.agenda = Agenda()

    def now(self) -> datetime:
        """Return the virtual time in UTC."""
        return self._now

    async def sleep(self, seconds: float) -> None:
        """Advance virtual time without waiting in real time."""
        self.advance(seconds)

    def advance(self, seconds: float) -> None:
        """Advance time by ``seconds`` and run the callbacks that become due."""
        self.advance_to(self._now + timedelta(seconds=seconds))

    def advance_to(self, until: datetime) -> None:
        """Advance time to ``until`` and run the callbacks due by then. Time never moves backwards."""
        while True:
            due = self.agenda.next_due()
            if due is None or due > until:
                break
            self._now = max(self._now, due)
            callback = self.agenda.pop_due(self._now)
            if callback is not None:
                callback()
        self._now = max(self._now, until)

    def every(self, seconds: float, callback: Callable[[], None]) -> None:
        """Call ``callback`` periodically, starting after one period."""

        def repeat() -> None:
            callback()
            self.after(seconds, repeat)

        self.after(seconds, repeat)

    def after(self, seconds: float, callback: Callable[[], None]) -> None:
        """Schedule ``callback`` to run once after ``seconds``."""
        self.agenda.at(self._now + timedelta(seconds=seconds), callback)

    def elapsed(self) -> float:
        """Return the virtual seconds since the start."""
        return (self._now - self.started).total_seconds()


class SkewedClock:
    """The ``ports.Clock`` of one process, which is ``offset`` ahead of the virtual time."""

    def __init__(self, clock: VirtualClock) -> None:
        self._clock = clock
        self.offset = timedelta()

    def now(self) -> datetime:
        """Return the time as the process sees it."""
        return self._clock.now() + self.offset

    async def sleep(self, seconds: float) -> None:
        """Advance virtual time without waiting in real time."""
        self._clock.advance(seconds)
