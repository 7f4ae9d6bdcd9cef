"""Retry backoff for a failing destination."""

from datetime import datetime, timedelta

MAX_MESSAGE_AGE = timedelta(hours=1)
"""A message older than this is dropped after its next failed attempt."""
FAILURE_THRESHOLD = 3
"""Consecutive failures before a problem is reported, so that a receiver's restart is tolerated."""
_MIN_BACKOFF, _MAX_BACKOFF = timedelta(seconds=1), timedelta(minutes=1)


class DeliveryBackoff:
    """Exponential backoff shared by all messages to one destination."""

    def __init__(self) -> None:
        self.problem = ""
        """The current delivery error, or an empty string."""
        self._failures = 0
        self._until: datetime | None = None

    def rest(self, now: datetime) -> timedelta:
        """Return the remaining backoff."""
        return max(self._until - now, timedelta()) if self._until is not None else timedelta()

    def get_retry_delay(self, since: datetime, now: datetime) -> timedelta:
        """Return the retry delay for a message that has been due since ``since``.

        Older messages wait longer, so that one that always fails does not keep blocking the others.
        """
        return max(self.rest(now), min(now - since, _MAX_BACKOFF))

    def failed(self, problem: str, retry_after: float, now: datetime) -> bool:
        """Record a failure, and return True if it should be reported. Concurrent failures count once."""
        if not self.rest(now):
            self._failures += 1
            pause = min(_MIN_BACKOFF * 2 ** min(self._failures - 1, 16), _MAX_BACKOFF)
            self._until = now + max(pause, min(timedelta(seconds=min(retry_after, 1e6)), MAX_MESSAGE_AGE))
        is_persistent = self._failures >= FAILURE_THRESHOLD
        self.problem = problem if is_persistent else ""
        return is_persistent

    def reset(self) -> None:
        """Reset the failure count after a successful delivery."""
        self._failures, self.problem = 0, ""
