"""The console with its real identity and stream code, on a fake API server and a manual clock."""

import asyncio
import json
import socket
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from functools import cache
from typing import Any

import httpx
from fastapi import FastAPI
from websockets.asyncio.client import ClientConnection, connect

from incident_commander._adapters.kubernetes.transport import Identity
from incident_commander._processes.console.identity.access import CONSOLE_IDENTITY, KubeconfigAccess, SharedAccess
from incident_commander._processes.console.identity.connect import ROUTERS
from incident_commander._processes.console.identity.settings import ConsoleSettings
from incident_commander._processes.console.rest.app import create_app
from incident_commander._processes.console.rest.backend import Backend
from incident_commander._processes.console.rest.server import build_server, open_listener
from incident_commander._processes.console.rest.stream_models import StreamMessage
from incident_commander._processes.console.stream.index import IncidentIndex
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, Unavailable
from tests.unit.cli.stage import FakeCluster

URL = "https://incidents.example.com"
ME = "/api/v1/me"
SESSION = "/api/v1/session"


class Console:
    """Creating one replaces the previous one's backend, like a restart."""

    def __init__(self, auth: Any = "token", **options: Any) -> None:
        self.time = datetime.now(UTC)
        self.users = {"ann-token": "ann", "bob-token": "bob", "root-token": "root", None: "local"}
        self.grants = {("ann", "shop"), ("bob", "bank"), ("root", "")}
        self.is_available = True
        self.reviews: list[Identity] = []
        self.links: list[str] = []
        self.objects: list[dict[str, Any]] = []
        settings = ConsoleSettings(auth, URL, **options)
        if auth == "kubeconfig":
            access = KubeconfigAccess(settings, self, _Client(self, CONSOLE_IDENTITY), self.links.append)
        else:
            access = SharedAccess(settings, self, lambda identity: _Client(self, identity))
        self.index = IncidentIndex(access)
        self.index.is_ready = True
        self.app = _create_shared_app()
        self.app.state.backend = Backend(access, self.index, self.now)

    def now(self) -> datetime:
        return self.time

    def advance(self, seconds: float) -> None:
        self.time += timedelta(seconds=seconds)

    def publish(self, *incidents: dict[str, Any]) -> None:
        self.objects += incidents
        for incident in incidents:
            self.index.upsert(incident)
        self.index.flush()

    def open_browser(self, url: str = URL) -> httpx.AsyncClient:
        return httpx.AsyncClient(transport=httpx.ASGITransport(self.app), base_url=url, headers={"Origin": url})

    async def log_in(self, token: str = "ann-token") -> httpx.AsyncClient:
        browser = self.open_browser()
        (await browser.post(SESSION, json={"token": token})).raise_for_status()
        return browser


class _Client(FakeCluster):
    def __init__(self, console: Console, identity: Identity) -> None:
        super().__init__(*console.objects)
        self._console, self._identity = console, identity

    async def create(self, kind: kinds.Kind, namespace: None, body: dict[str, Any]) -> dict[str, Any]:
        console = self._console
        console.reviews.append(self._identity)
        if not console.is_available:
            raise Unavailable("connection refused")
        if (user := console.users.get(self._identity.token)) is None:
            raise Forbidden("Unauthorized", status=401)
        if kind == kinds.SELF_SUBJECT_REVIEW:
            return {"status": {"userInfo": {"username": user}}}
        spec = body["spec"]
        subjects = [spec["user"], *spec["groups"]] if kind == kinds.SUBJECT_ACCESS_REVIEW else [user]
        scopes = ("", spec["resourceAttributes"]["namespace"])
        return {"status": {"allowed": any(name in subjects and scope in scopes for name, scope in console.grants)}}


@cache
def _create_shared_app() -> FastAPI:
    """Build the routes once, because that takes longer than most tests."""
    return create_app(Backend(None, None, None), ROUTERS)


def build_incident(namespace: str, name: str, uid: str = "", **status: Any) -> dict[str, Any]:
    return kinds.INCIDENT.body(
        metadata={"namespace": namespace, "name": name, "uid": uid or name}, spec={}, status=status
    )


@asynccontextmanager
async def serve(app: FastAPI, listener: socket.socket | None = None) -> AsyncIterator[str]:
    with listener or open_listener("127.0.0.1", 0) as bound:
        server = build_server(app)
        task = asyncio.create_task(server.serve([bound]))
        try:
            yield f"http://127.0.0.1:{bound.getsockname()[1]}"
        finally:
            server.should_exit = True
            await task


def open_stream(url: str, browser: httpx.AsyncClient, **query: str) -> connect:
    headers = browser.build_request("GET", "/").headers
    return connect(
        f"ws{url.removeprefix('http')}/api/v1/ws?{httpx.QueryParams(query)}",
        additional_headers={name: headers[name] for name in ("origin", "cookie") if name in headers},
        proxy=None,
    )


async def receive(stream: ClientConnection) -> dict[str, Any]:
    """Return the next message, after checking it against the documented model."""
    text = await asyncio.wait_for(stream.recv(), 30)
    assert StreamMessage.model_validate_json(text).model_dump_json(by_alias=True) == text
    return json.loads(text)


async def wait_for_close(stream: ClientConnection) -> int | None:
    await asyncio.wait_for(stream.wait_closed(), 30)
    return stream.close_code


def describe(message: dict[str, Any]) -> list[str]:
    if message["type"] == "snapshot":
        return ["snapshot", *sorted(item["name"] for item in message["items"])]
    return [f"{event['type']} {event.get('incident', event)['name']}" for event in message["events"]]
