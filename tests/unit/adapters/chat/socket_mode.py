"""Slack's Socket Mode, as https://docs.slack.dev/apis/events-api/using-socket-mode describes it: an address that counts
once, ``hello``, envelopes that are to be acknowledged within three seconds, and ``disconnect`` when it wants another
connection. And ``chat.postEphemeral``. Messages are judged as ``products.slack`` does.
"""

import asyncio
import itertools
import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

from aiohttp import web

from tests.unit.adapters.destinations.products.slack import CHANNEL, Slack

APP_TOKEN, BOT_TOKEN = "xapp-1-A0-0", "xoxb-0"


class SocketMode(Slack):
    """``press`` has somebody press a button; ``told`` is what they were answered."""

    key = BOT_TOKEN

    def __init__(self) -> None:
        super().__init__()
        self.told: asyncio.Queue[tuple[str, str]] = asyncio.Queue()
        self.connections = 0
        self.app_token = APP_TOKEN
        self._tickets: set[str] = set()
        self._numbers = itertools.count(1)
        self._acknowledged: dict[str, asyncio.Future[None]] = {}
        self._open: asyncio.Queue[web.WebSocketResponse] = asyncio.Queue()
        self._socket: web.WebSocketResponse | None = None

    @asynccontextmanager
    async def serving(self) -> AsyncIterator[None]:
        app = web.Application()
        app.router.add_post("/api/apps.connections.open", self._address)
        app.router.add_post("/api/chat.postEphemeral", self._tell)
        app.router.add_post("/api/chat.{method}", self._take)
        app.router.add_post("/api/files.{method}", self._take)
        app.router.add_post("/upload/v1/{file}", self._take)
        app.router.add_get("/link/", self._connect)
        runner = web.AppRunner(app, shutdown_timeout=0.01)
        await runner.setup()
        await web.TCPSite(runner, "127.0.0.1", 0).start()
        self.url = f"http://127.0.0.1:{runner.addresses[0][1]}"
        try:
            yield
        finally:
            await runner.cleanup()

    def options(self, folder: Path, key: str = BOT_TOKEN) -> dict[str, str]:
        (folder / "app").write_text(f"{APP_TOKEN}\n")
        return {**super().options(folder, key), "appTokenFile": str(folder / "app")}

    async def press(self, action: str, value: str, *, user: str = "U1", team: str = "T1", times: int = 1) -> None:
        """Returns when it was acknowledged. Raises ``TimeoutError`` where that takes longer than Slack waits."""
        payload = {
            "type": "block_actions",
            "user": {"id": user, "username": "ann", "name": "ann", "team_id": team},
            "api_app_id": "A0",
            "container": {
                "type": "message",
                "message_ts": "1.2",
                "channel_id": CHANNEL,
                "is_ephemeral": False,
            },
            "trigger_id": "1.2.3",
            "team": {"id": "T1", "domain": "example"},
            "enterprise": None,
            "is_enterprise_install": False,
            "channel": {"id": CHANNEL, "name": "on-call"},
            "response_url": "https://hooks.slack.com/actions/T1/1/x",
            "actions": [
                {
                    "action_id": action,
                    "block_id": "b",
                    "text": {"type": "plain_text", "text": action, "emoji": False},
                    "value": value,
                    "type": "button",
                    "action_ts": "1.3",
                }
            ],
        }
        for _ in range(times):
            await self.deliver("interactive", payload)

    async def deliver(self, type_: str, payload: dict[str, Any]) -> None:
        envelope = f"e{next(self._numbers)}"
        heard = self._acknowledged[envelope] = asyncio.get_running_loop().create_future()
        message = {"envelope_id": envelope, "payload": payload, "type": type_, "accepts_response_payload": False}
        await (await self._connected()).send_json(message)
        async with asyncio.timeout(3):
            await heard

    async def refresh(self) -> None:
        """Ask for another connection, and close this one soon."""
        old = await self._connected()
        self._socket = None
        await old.send_json({"type": "disconnect", "reason": "refresh_requested", "debug_info": {"host": "wss-111"}})

    async def _connected(self) -> web.WebSocketResponse:
        if self._socket is None:
            self._socket = await self._open.get()
        return self._socket

    async def _address(self, request: web.Request) -> web.Response:
        if request.headers["Authorization"] != f"Bearer {self.app_token}":
            return web.json_response({"ok": False, "error": "invalid_auth"})
        ticket = str(next(self._numbers))
        self._tickets.add(ticket)
        address = f"{self.url.replace('http', 'ws')}/link/?ticket={ticket}&app_id=A0"
        return web.json_response({"ok": True, "url": address})

    async def _connect(self, request: web.Request) -> web.StreamResponse:
        if request.query["ticket"] not in self._tickets:
            return web.Response(status=401)
        self._tickets.remove(request.query["ticket"])
        socket = web.WebSocketResponse()
        await socket.prepare(request)
        self.connections += 1
        await socket.send_json(
            {"type": "hello", "connection_info": {"app_id": "A0"}, "num_connections": 1, "debug_info": {}}
        )
        self._open.put_nowait(socket)
        async for message in socket:
            self._acknowledged[json.loads(message.data)["envelope_id"]].set_result(None)
        return socket

    async def _tell(self, request: web.Request) -> web.Response:
        if request.headers["Authorization"] != f"Bearer {BOT_TOKEN}":
            return web.json_response({"ok": False, "error": "invalid_auth"})
        said = await request.json()
        if said["channel"] != CHANNEL:
            return web.json_response({"ok": False, "error": "channel_not_found"})
        self.told.put_nowait((said["user"], said["blocks"][0]["text"]["text"]))
        return web.json_response({"ok": True, "message_ts": "1.4"})
