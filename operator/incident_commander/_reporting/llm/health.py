"""Tracking of recent model failures and latency."""

from collections.abc import Sequence
from datetime import datetime, timedelta

AVOIDED = timedelta(minutes=5)
"""How long a failed model is tried last."""
_LATENCY_SMOOTHING = 0.3
"""Weight of the newest sample in the moving average of latency."""


class Health:
    """In-memory health of the configured models, which all start as healthy."""

    def __init__(self) -> None:
        self._failed: dict[str, datetime] = {}
        self._seconds: dict[str, float] = {}

    def failed(self, name: str, at: datetime) -> None:
        """Record a failed request."""
        self._failed[name] = at

    def record_success(self, name: str, seconds: float) -> None:
        """Record a successful request and its latency."""
        self._failed.pop(name, None)
        self._seconds[name] = _LATENCY_SMOOTHING * seconds + (1 - _LATENCY_SMOOTHING) * self._seconds.get(name, seconds)

    def ordered(self, names: Sequence[str], now: datetime, seconds: float) -> list[str]:
        """Sort models stably: healthy first, then those slower than ``seconds``, then those that failed recently."""

        def penalty(name: str) -> tuple[bool, bool]:
            """Return a model's sort key: whether it failed recently, then whether it is too slow."""
            failed = self._failed.get(name)
            return failed is not None and now - failed < AVOIDED, self._seconds.get(name, 0.0) > seconds

        return sorted(names, key=penalty)
