"""Forwards Alertmanager's webhooks to the gateway replicas, and receives the operator's pages."""

import asyncio
import time
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager

import aiohttp
from aiohttp import web

from e2e.harness.api import Json
from e2e.harness.serving import serve_routes
from tests.ports import free_port


class Relay:
    """Each webhook goes to all replicas concurrently, as it can from an Alertmanager pair."""

    def __init__(self, session: aiohttp.ClientSession) -> None:
        self._session = session
        self._port = free_port()
        self.url = f"http://127.0.0.1:{self._port}"
        self.webhooks: defaultdict[str, list[Json]] = defaultdict(list)
        self.pages: defaultdict[str, list[Json]] = defaultdict(list)
        self.first_alert_at: dict[str, float] = {}
        self.before_first_alert: dict[str, Callable[[], Awaitable[None]]] = {}
        """Hooks by namespace. They see the fault before the operator can change it."""

    @asynccontextmanager
    async def serve(self, gateways: Sequence[str], token: str) -> AsyncIterator[None]:
        """Serve /alerts and /pages."""

        async def post(gateway: str, body: Json) -> int:
            headers = {"Authorization": f"Bearer {token}"}
            async with self._session.post(f"{gateway}/api/v1/alerts", json=body, headers=headers) as response:
                return response.status

        async def forward(request: web.Request) -> web.Response:
            body = await request.json()
            namespace = body["groupLabels"]["namespace"]
            if hook := self.before_first_alert.pop(namespace, None):
                await hook()
            self.first_alert_at.setdefault(namespace, time.time())
            statuses = await asyncio.gather(*(post(gateway, body) for gateway in gateways))
            self.webhooks[namespace].append(body)
            return web.Response(status=max(statuses))

        async def receive_page(request: web.Request) -> web.Response:
            page = await request.json()
            self.pages[page["namespace"]].append(page)
            return web.Response()

        routes = [web.post("/alerts", forward), web.post("/pages", receive_page)]
        async with serve_routes(routes, self._port):
            yield
