"""Fault injection for the operator: errors, lost responses, crashes, and lost or duplicated watch events."""

import math
from collections.abc import Callable
from dataclasses import dataclass, field

from incident_commander._fixes.guards.stored.attempts import ATTEMPTS_CONFIG_MAP
from incident_rehearsal._simulator.store import WatchEvent


class Crash(BaseException):
    """A crash of the calling process. It is not an ``Exception``, so that error handlers cannot catch it."""


@dataclass(frozen=True, slots=True)
class Call:
    """A request to the API server or, if ``resource`` is ``prometheus``, to Prometheus."""

    user: str
    verb: str
    resource: str
    namespace: str | None = None
    name: str = ""
    subresource: str | None = None
    dry_run: bool = False
    ownership_only: bool = False
    """A patch that changes nothing but ``metadata.managedFields``."""
    conditional: bool = False
    """A JSON Patch, deletion or eviction with a UID or resourceVersion as its precondition."""

    @property
    def writes(self) -> bool:
        """Whether the request modifies the cluster."""
        return self.verb in ("create", "patch", "delete") and not self.dry_run

    @property
    def saves_attempt_history(self) -> bool:
        """Whether the request is the executor's periodic save, which belongs to no single Incident."""
        return self.writes and self.name == ATTEMPTS_CONFIG_MAP


@dataclass(slots=True)
class Fault:
    """An error that is raised for ``times`` matching calls (None: all), starting with the ``nth``.

    With ``after``, the server processes the request first, so only the response is lost.
    """

    matches: Callable[[Call], bool]
    error: Callable[[], BaseException]
    nth: int = 1
    times: int | None = 1
    after: bool = False
    seen: int = field(default=0, init=False)
    raised: int = field(default=0, init=False)

    def due(self, call: Call) -> bool:
        """Count a call and return True if the fault applies to it."""
        if not self.matches(call):
            return False
        self.seen += 1
        if self.seen < self.nth or (self.times is not None and self.raised >= self.times):
            return False
        self.raised += 1
        return True


Deliveries = Callable[[str, WatchEvent], int]
"""Returns how often a component receives an event: 0 drops it and 2 duplicates it."""


class Faults:
    """The faults that are injected into a simulation."""

    def __init__(self) -> None:
        self._faults: list[Fault] = []
        self.before_call: Callable[[Call], None] | None = None
        """Called for each request that is about to reach the server."""
        self.deliveries: Deliveries | None = None
        self.metrics_latency_seconds = 0.05
        """The latency of Prometheus queries."""
        self.watch_delay_seconds: dict[str, float] = {}
        """How late watch events arrive, by component."""
        self.disrupted_until_seconds = -math.inf
        """The end of the last disruption that has begun, in seconds since the start of the world."""

    def inject(
        self,
        error: Callable[[], BaseException],
        *,
        user: str | None = None,
        verb: str | None = None,
        resource: str | None = None,
        subresource: str | None = None,
        writes: bool | None = None,
        nth: int = 1,
        times: int | None = 1,
        after: bool = False,
    ) -> Fault:
        """Add a fault for the calls that match all given filters. None matches any value."""

        def matches(call: Call) -> bool:
            if call.saves_attempt_history and times is not None and resource is None:
                return False  # It would use up a fault that is meant for a step of a fix.
            filters = ((user, call.user), (verb, call.verb), (resource, call.resource), (subresource, call.subresource))
            return all(expected is None or expected == actual for expected, actual in filters) and writes in (
                None,
                call.writes,
            )

        return self.add(Fault(matches, error, nth, times, after))

    def add(self, fault: Fault) -> Fault:
        """Add a fault and return it."""
        self._faults.append(fault)
        return fault

    def crash(self, user: str, *, at_write: int, after: bool) -> Fault:
        """Crash the user's process at its n-th write, before or after the server processes it."""
        return self.inject(Crash, user=user, writes=True, nth=at_write, after=after)

    def clear(self) -> None:
        """Remove all faults."""
        self._faults.clear()
        self.watch_delay_seconds.clear()
        self.deliveries = None
        self.metrics_latency_seconds = 0.05

    def trigger(self, call: Call) -> BaseException | None:
        """Raise a fault that precedes the call, or return one to raise after it."""
        response_error: BaseException | None = None
        for fault in self._faults:
            if not fault.due(call):
                continue
            if not fault.after:
                raise fault.error()
            response_error = fault.error()
        if self.before_call is not None:
            self.before_call(call)
        return response_error
