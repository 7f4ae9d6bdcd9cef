"""A fake PagerDuty and a chat webhook, which record what the operator delivers."""

import time
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from pathlib import Path

import yaml
from aiohttp import web

from e2e.harness.api import Json
from e2e.harness.cluster import MARK
from e2e.harness.serving import serve_routes
from incident_commander.api.names import API_VERSION
from tests.ports import free_port

_EVENTS = ["Opened", "Acting", "ApprovalRequired", "Escalated", "Recommended", "Undone", "Claimed", "Ended"]


class Pager:
    """Each recorded request is its JSON body with the time in ``receivedAt``."""

    def __init__(self) -> None:
        self._port = free_port()
        self.events: list[Json] = []
        """The requests to PagerDuty's Events API. A trigger is a page."""
        self.messages: list[Json] = []

    def write_destinations(self, folder: Path) -> Path:
        """Write the operator's file of destinations, and return its path."""
        url = f"http://127.0.0.1:{self._port}"
        (key := folder / "routing-key").write_text("0" * 32)
        destinations = {
            "pager": {"type": "pagerduty", "url": url, "routingKeyFile": str(key)},
            "chat": {"type": "webhook", "url": f"{url}/chat"},
        }
        (path := folder / "destinations.yaml").write_text(yaml.safe_dump(destinations))
        return path

    @asynccontextmanager
    async def serve(self) -> AsyncIterator[None]:
        async def receive_event(request: web.Request) -> web.Response:
            self.events.append(event := await request.json() | {"receivedAt": time.time()})
            body = {"status": "success", "message": "Event processed", "dedup_key": event["dedup_key"]}
            return web.json_response(body, status=202)

        async def receive_message(request: web.Request) -> web.Response:
            self.messages.append(await request.json() | {"receivedAt": time.time()})
            return web.Response()

        routes = [web.post("/v2/enqueue", receive_event), web.post("/chat", receive_message)]
        async with serve_routes(routes, self._port):
            yield


def list_openings(events: Iterable[Json]) -> list[Json]:
    """Return the triggers that wake someone. One with the key of an unresolved alert only updates that alert."""
    unresolved: set[str] = set()
    openings = []
    for event in events:
        if event["event_action"] == "resolve":
            unresolved.discard(event["dedup_key"])
        elif event["event_action"] == "trigger" and event["dedup_key"] not in unresolved:
            unresolved.add(event["dedup_key"])
            openings.append(event)
    return openings


def build_notification_policy() -> Json:
    """Return a policy that sends the default events to the pager, and all events to the chat."""
    return {
        "apiVersion": API_VERSION,
        "kind": "NotificationPolicy",
        "metadata": {"name": "unattended", "labels": dict(MARK)},
        "spec": {
            "match": {"namespaces": ["*"]},
            "notify": [{"destination": "pager"}, {"destination": "chat", "events": _EVENTS}],
        },
    }
