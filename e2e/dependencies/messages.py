"""Follows each message from the API that accepts it to the webhook that a worker calls."""

import asyncio
import time
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path

from aiohttp import web

from e2e.cluster.parts.layout import NODE_ADDRESS

MAX_HELD_MESSAGES = 16
"""Prefetched messages can stay with a hung worker, or wait for Celery's visibility timeout after it is killed."""
_MAX_DELAY_SECONDS, _RATE_SECONDS, _MAX_REORDER_SECONDS = 10, 20, 30


def read_number(path: Path, default: float = 0) -> float:
    """Return a number that a case's script has written."""
    return float(path.read_text().strip() or default) if path.exists() else default


@dataclass
class Messages:
    """When each message was sent and first delivered, by ID. ``stall`` is a file with a number of webhooks."""

    stall: Path
    sent: dict[int, float] = field(default_factory=dict)
    delivered: dict[int, float] = field(default_factory=dict)
    stalled: int = 0

    def _count_undelivered(self, before: float) -> int:
        return sum(at < before and number not in self.delivered for number, at in self.sent.items())

    def count_lost(self) -> int:
        """Count the messages that much later ones have overtaken, as after a purge."""
        newest = max((self.sent.get(number, 0) for number in self.delivered), default=0)
        return self._count_undelivered(newest - _MAX_REORDER_SECONDS)

    def find_problem(self, now: float) -> str:
        """Return an empty string if no message is lost, and the workers keep up or are catching up."""
        if (lost := self.count_lost()) > MAX_HELD_MESSAGES:
            return f"{lost} messages are lost"
        overdue = self._count_undelivered(now - _MAX_DELAY_SECONDS)
        sent, delivered = (sum(at > now - _RATE_SECONDS for at in log.values()) for log in (self.sent, self.delivered))
        if overdue <= MAX_HELD_MESSAGES or delivered > 1.1 * sent:
            return ""
        return f"{overdue} messages are overdue; {sent} sent and {delivered} delivered in {_RATE_SECONDS} s"


@asynccontextmanager
async def serve_webhooks(port: int, messages: Mapping[str, Messages]) -> AsyncIterator[None]:
    """Serve /NAMESPACE/ID to the cluster's pods. ``messages`` is keyed by namespace."""

    async def receive(request: web.Request) -> web.Response:
        own = messages[request.match_info["namespace"]]
        if own.stalled < read_number(own.stall):
            own.stalled += 1
            await asyncio.Event().wait()
        own.delivered.setdefault(int(request.match_info["id"]), time.time())
        return web.Response()

    app = web.Application()
    app.add_routes([web.post("/{namespace}/{id}", receive)])
    runner = web.AppRunner(app, shutdown_timeout=0.5)
    await runner.setup()
    try:
        await web.TCPSite(runner, NODE_ADDRESS, port).start()
        yield
    finally:
        await runner.cleanup()
