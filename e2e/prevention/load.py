"""An open-loop client: slow responses do not reduce its rate."""

import asyncio
import time
from dataclasses import dataclass

import aiohttp

from e2e.prevention.record import Record

TIMEOUT_SECONDS = 5


@dataclass
class Client:
    url: str
    per_second: float
    record: Record

    async def send_requests(self) -> None:
        """Send evenly spaced requests until cancelled, each on a new connection, which kube-proxy balances."""
        connector = aiohttp.TCPConnector(force_close=True, limit=0)
        timeout = aiohttp.ClientTimeout(total=TIMEOUT_SECONDS, ceil_threshold=2 * TIMEOUT_SECONDS)
        async with aiohttp.ClientSession(connector=connector, timeout=timeout) as session, asyncio.TaskGroup() as tasks:
            due = time.monotonic()
            while True:
                tasks.create_task(self._send(session))
                due += 1 / self.per_second
                await asyncio.sleep(due - time.monotonic())

    async def _send(self, session: aiohttp.ClientSession) -> None:
        sent_at = time.time()
        try:
            async with session.get(self.url, allow_redirects=False) as response:
                await response.read()
            error = f"HTTP {response.status}" if response.status >= 500 else ""
        except (aiohttp.ClientError, TimeoutError) as failure:
            error = type(failure).__name__
        self.record.requests += 1
        if error:
            self.record.failed_requests.append((sent_at, error))
