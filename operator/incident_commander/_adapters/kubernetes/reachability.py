"""Logging of API server outages and recoveries, based on regular requests."""

from collections.abc import Callable

import structlog

SLOW_SECONDS = 1.0
"""One failure this slow indicates an outage. A fast failure may be just a closed idle connection."""
_log = structlog.get_logger(__name__)


class ReachabilityMonitor:
    """A ``transport.Listener`` that tracks API server reachability. ``clock`` must be monotonic."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._last_response_at = 0.0
        """Time of the last response."""
        self._failed = 0
        """Failed requests since the last response."""
        self._outage_start: float | None = None
        """Start of the logged outage, if any."""

    def heard(self, problem: str, seconds: float) -> None:
        """Record a finished request. ``problem`` is empty if any HTTP response arrived."""
        now = self._clock()
        if not problem:
            if self._outage_start is not None:
                _log.info("The API server is reachable again", after_seconds=round(now - self._outage_start, 1))
            self._last_response_at, self._failed, self._outage_start = now, 0, None
            return
        if self._last_response_at > now - seconds:
            return  # another request succeeded in the meantime
        self._failed += 1
        if self._outage_start is None and (seconds >= SLOW_SECONDS or self._failed > 1):
            self._outage_start = now - seconds
            _log.warning(
                "The API server is unreachable; decisions and writes are paused",
                reason=problem,
                for_seconds=round(seconds, 1),
            )
