"""The API's size and rate limits."""

import time
from collections import OrderedDict
from collections.abc import Callable

from incident_commander._reporting.views.base import View
from incident_commander.api.fix_proposal import MAX_BASIC_STEPS, MAX_PATCH_LENGTH

MAX_PAGE_SIZE = 500
MAX_FIX_BODY_BYTES = 4 * MAX_BASIC_STEPS * MAX_PATCH_LENGTH
"""The body of a proposed fix, with headroom for JSON escapes."""
_MAX_TRACKED_USERS = 10_000


class ApiLimits(View):
    """The limits of one console replica. Rates apply per user."""

    max_body_bytes: int = 16384
    max_page_size: int = MAX_PAGE_SIZE
    reads_per_minute: int = 1200
    writes_per_minute: int = 60
    max_concurrent_requests: int = 256
    request_timeout_seconds: float = 30


class RateLimiter:
    """Token buckets that allow a burst of one minute's requests per user."""

    def __init__(self, per_minute: int, clock: Callable[[], float] = time.monotonic) -> None:
        self.per_minute = per_minute
        self._clock = clock
        self._buckets: OrderedDict[str, tuple[float, float]] = OrderedDict()

    def acquire(self, user: str) -> float:
        """Take a token and return 0, or return the seconds until one is available."""
        now, per_second = self._clock(), self.per_minute / 60
        tokens, updated_at = self._buckets.pop(user, (self.per_minute, now))
        tokens = min(self.per_minute, tokens + (now - updated_at) * per_second)
        self._buckets[user] = (tokens - 1 if tokens >= 1 else tokens, now)
        if len(self._buckets) > _MAX_TRACKED_USERS:
            self._buckets.popitem(last=False)
        return max(0, (1 - tokens) / per_second)
