"""Storm control: per-namespace rate limits, above which alerts are collected in one storm Incident."""

from collections import OrderedDict
from dataclasses import dataclass
from datetime import datetime, timedelta

_MAX_NAMESPACES = 1024


@dataclass(frozen=True, slots=True)
class StormLimits:
    """Burst and sustained rate limits per namespace and gateway replica.

    Policies allow few concurrent fixes, so more Incidents would only queue.
    """

    incident_burst: int = 10
    incidents_per_minute: int = 6
    join_burst: int = 10
    """Writes that add new alerts to open Incidents. Alerts that arrive together share one."""
    joins_per_second: int = 1
    lookup_burst: int = 40
    """Uncached target lookups in the API server."""
    lookups_per_second: int = 5
    quiet_seconds: int = 60
    """How long a storm lasts after the Incident limit was last exceeded."""


class TokenBucket:
    """A rate limiter with capacity ``burst`` and refill rate ``per_second``. It ignores backward clock steps."""

    __slots__ = ("_burst", "_rate", "_since", "_tokens")

    def __init__(self, burst: int, per_second: float, now: datetime) -> None:
        self._burst = burst
        self._rate = per_second
        self._tokens = float(burst)
        self._since = now

    def take(self, now: datetime) -> bool:
        """Take one token if there is one."""
        if self.empty(now):
            return False
        self._tokens -= 1
        return True

    def empty(self, now: datetime) -> bool:
        """Refill the bucket and return True if no token is available."""
        elapsed = max(0.0, (now - self._since).total_seconds())
        self._since = max(self._since, now)
        self._tokens = min(float(self._burst), self._tokens + elapsed * self._rate)
        return self._tokens < 1


class _NamespaceState:
    """One namespace's token buckets and the end time of its storm."""

    __slots__ = ("incidents", "joins", "lookups", "until")

    def __init__(self, limits: StormLimits, now: datetime) -> None:
        self.incidents = TokenBucket(limits.incident_burst, limits.incidents_per_minute / 60, now)
        self.joins = TokenBucket(limits.join_burst, limits.joins_per_second, now)
        self.lookups = TokenBucket(limits.lookup_burst, limits.lookups_per_second, now)
        self.until = now


class StormControl:
    """Per-namespace rate limiting. Alerts that are not admitted go to the storm Incident.

    Beyond 1,024 namespaces, the least recently used is evicted.
    """

    def __init__(self, limits: StormLimits) -> None:
        self._limits = limits
        self._states: OrderedDict[str, _NamespaceState] = OrderedDict()

    def storming(self, namespace: str, now: datetime) -> bool:
        """Return True if the namespace is in a storm, so new targets get no separate Incident."""
        state = self._states.get(namespace)
        return state is not None and now < state.until

    def count(self, now: datetime) -> int:
        """Count the namespaces that are in a storm."""
        return sum(now < state.until for state in self._states.values())

    def admits_incident(self, namespace: str, now: datetime) -> bool:
        """Take a token for a new Incident and return whether it is allowed. Running out starts or extends a storm."""
        state = self._get_state(namespace, now)
        has_token = state.incidents.take(now)
        if not has_token:
            state.until = max(state.until, now + timedelta(seconds=self._limits.quiet_seconds))
        return has_token and now >= state.until

    def admits_join(self, namespace: str, now: datetime) -> bool:
        """Take a token for adding alerts to an open Incident. Return False if none is left."""
        return self._get_state(namespace, now).joins.take(now)

    def admits_lookup(self, namespace: str, now: datetime) -> bool:
        """Take a token for a target lookup. Return False if none is left."""
        return self._get_state(namespace, now).lookups.take(now)

    def refuses_lookup(self, namespace: str, now: datetime) -> bool:
        """Return True if a target lookup would be refused, without taking a token."""
        return self.storming(namespace, now) or self._get_state(namespace, now).lookups.empty(now)

    def _get_state(self, namespace: str, now: datetime) -> _NamespaceState:
        state = self._states.get(namespace)
        if state is None:
            state = self._states[namespace] = _NamespaceState(self._limits, now)
            if len(self._states) > _MAX_NAMESPACES:
                self._states.popitem(last=False)
        self._states.move_to_end(namespace)
        return state
