"""Load shedding. Excess requests are rejected immediately, and Alertmanager retries them."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from incident_commander._processes.gateway.http_error import HttpRefusal

Hold = Callable[[int], None]
"""Reserves capacity for more bytes of a request body."""


class Admission:
    """Limits on concurrent requests and on their total body size."""

    def __init__(self, requests: int, body_bytes: int) -> None:
        self._max_requests = requests
        self._max_bytes = body_bytes
        self.requests = 0
        self.body_bytes = 0

    @contextmanager
    def enter(self) -> Iterator[Hold]:
        """Admit a request and yield a function that reserves body bytes. Both raise ``HttpRefusal`` (503) if full."""
        if self.requests >= self._max_requests:
            raise HttpRefusal(503, f"{self.requests} requests are in flight already; send it again later", close=True)
        reserved = 0

        def hold(more: int) -> None:
            nonlocal reserved
            if self.body_bytes + more > self._max_bytes:
                message = f"{self.body_bytes} bytes of alerts are being stored already; send it again later"
                raise HttpRefusal(503, message, close=True)
            self.body_bytes += more
            reserved += more

        self.requests += 1
        try:
            yield hold
        finally:
            self.requests -= 1
            self.body_bytes -= reserved
