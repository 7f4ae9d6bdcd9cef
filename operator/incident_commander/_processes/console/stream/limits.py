"""Limits on stream clients, per console replica."""

import asyncio
import time
from collections import Counter
from collections.abc import Awaitable, Iterator
from contextlib import contextmanager

from incident_commander._processes.console.rest.problems import ApiError

MAX_CLIENTS = 2000
MAX_CLIENTS_PER_USER = 100
MAX_ROWS_PER_MESSAGE = 250
"""Bounds the data that is buffered for a client that stops reading."""
MAX_CLIENT_MESSAGE_BYTES = 1024
MAX_PINGS_PER_MINUTE = 300
SEND_TIMEOUT_SECONDS = 10.0


class SendWatchdog:
    """Detects a client that stops reading. A timer for each send would dominate the cost of a broadcast."""

    def __init__(self) -> None:
        self._deadlines: list[float] = []

    async def track(self, sending: Awaitable[None]) -> None:
        """Await a send."""
        self._deadlines.append(deadline := time.monotonic() + SEND_TIMEOUT_SECONDS)
        try:
            await sending
        finally:
            self._deadlines.remove(deadline)

    async def run(self) -> None:
        """Raise ``ApiError`` once a send has been blocked for ``SEND_TIMEOUT_SECONDS``."""
        while True:
            seconds = self._deadlines[0] - time.monotonic() if self._deadlines else SEND_TIMEOUT_SECONDS
            if seconds <= 0:
                raise ApiError(503, "SlowClient", "the client stopped reading", "reconnect")
            await asyncio.sleep(seconds)


class ClientSlots:
    """The number of open streams by user."""

    def __init__(self) -> None:
        self._clients = Counter[str]()

    @contextmanager
    def hold(self, user: str) -> Iterator[None]:
        """Count a stream while it is open. Raises ``ApiError`` at a limit."""
        if self._clients[user] >= MAX_CLIENTS_PER_USER:
            raise ApiError(429, "TooManyStreams", f"you have {MAX_CLIENTS_PER_USER} open streams", "close some tabs")
        if self._clients.total() >= MAX_CLIENTS:
            raise ApiError(503, "Overloaded", f"this replica serves {MAX_CLIENTS} streams", "add console replicas")
        self._clients[user] += 1
        try:
            yield
        finally:
            self._clients[user] -= 1
            if not self._clients[user]:
                del self._clients[user]
