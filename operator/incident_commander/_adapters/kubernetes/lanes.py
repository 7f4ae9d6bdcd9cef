"""A soft concurrency limit that favours connection reuse. A new connection costs as much as several requests."""

import asyncio
from collections import deque


class SoftConcurrencyLimit:
    """A context manager that delays a request by up to ``seconds`` while ``max_concurrent`` requests are in flight.

    The delay is bounded so that hung requests cannot block Lease renewal.
    """

    def __init__(self, max_concurrent: int, seconds: float) -> None:
        self._limit = max_concurrent
        self._seconds = seconds
        self._in_flight = 0
        self._waiting: deque[asyncio.Future[None]] = deque()

    async def __aenter__(self) -> None:
        if self._in_flight >= self._limit:
            turn = asyncio.get_running_loop().create_future()
            self._waiting.append(turn)
            try:
                await asyncio.wait({turn}, timeout=self._seconds)
            finally:
                turn.cancel()
        self._in_flight += 1

    async def __aexit__(self, *_: object) -> None:
        self._in_flight -= 1
        while self._waiting:
            turn = self._waiting.popleft()
            if not turn.done():
                turn.set_result(None)
                return
