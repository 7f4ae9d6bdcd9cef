"""PagerDuty (https://developer.pagerduty.com/docs/events-api-v2-overview), Opsgenie
(https://docs.opsgenie.com/docs/alert-api), which Jira Service Management follows, and Datadog
(https://docs.datadoghq.com/api/latest/events/post-an-event/).
"""

import re
from pathlib import Path
from typing import Annotated, Literal

from aiohttp import web
from pydantic import Field, StringConstraints

from tests.unit.adapters.destinations.products.product import HttpProduct, Schema, file


def at_most(length: int) -> StringConstraints:
    return StringConstraints(max_length=length)


class Hyperlink(Schema):
    href: str
    text: str


class Change(Schema):
    summary: Annotated[str, StringConstraints(min_length=1, max_length=1024)]
    source: str
    timestamp: str
    custom_details: dict[str, str]


class Payload(Change):
    severity: Literal["critical", "error", "warning", "info"]
    component: str
    group: str
    class_: str = Field(alias="class")


class ChangeEvent(Schema):
    routing_key: Annotated[str, StringConstraints(min_length=32, max_length=32)]
    payload: Change
    links: list[Hyperlink]


class AlertEvent(ChangeEvent):
    event_action: Literal["trigger", "acknowledge", "resolve"]
    dedup_key: Annotated[str, at_most(255)]
    payload: Payload
    client: str


class PagerDuty(HttpProduct):
    type = "pagerduty"
    key = "0123456789abcdef0123456789abcdef"

    def __init__(self) -> None:
        super().__init__()
        self.alerts: dict[str, str] = {}
        """What became of each alert, by its key."""
        self.changes: list[str] = []
        self.opened = 0

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"url": self.url, "routingKeyFile": file(folder, key)}

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        assert len(body) <= 512 * 1024
        event = {"/v2/enqueue": AlertEvent, "/v2/change/enqueue": ChangeEvent}[request.path].model_validate_json(body)
        if event.routing_key != self.key:
            return web.json_response({"status": "invalid event", "errors": ["invalid routing key"]}, status=400)
        if not isinstance(event, AlertEvent):
            self.changes.append(event.payload.summary)
        elif event.event_action == "trigger" or event.dedup_key in self.alerts:
            self.opened += event.event_action == "trigger" and self.alerts.get(event.dedup_key) in (None, "resolve")
            self.alerts[event.dedup_key] = event.event_action
        details = "\n".join(f"{name}: {text}" for name, text in event.payload.custom_details.items())
        self.read.append(f"{event.payload.summary}\n{details}")
        self.alive += [link.href for link in event.links]
        return web.json_response({"status": "success", "message": "Event processed"}, status=202)


class NewAlert(Schema):
    source: Annotated[str, at_most(100)]
    message: Annotated[str, StringConstraints(min_length=1, max_length=130)]
    alias: Annotated[str, at_most(512)]
    description: Annotated[str, at_most(15_000)]
    entity: Annotated[str, at_most(512)]
    priority: Literal["P1", "P2", "P3", "P4", "P5"]
    tags: Annotated[list[Annotated[str, at_most(50)]], Field(max_length=20)]


class Step(Schema):
    source: Annotated[str, at_most(100)]
    note: Annotated[str, at_most(25_000)]


class Opsgenie(HttpProduct):
    type = "opsgenie"

    def __init__(self) -> None:
        super().__init__()
        self.alerts: dict[str, list[str]] = {}
        """What was done with each alert, by its alias."""
        self.statuses: list[web.Response] = []
        """Responses to the next status requests; after these it reports success."""

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"url": f"{self.url}/base", "apiKeyFile": file(folder, key)}

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if request.headers["Authorization"] != f"GenieKey {self.key}":
            return web.json_response({"message": "Could not authenticate", "took": 0.1}, status=401)
        if (request.method, request.path) == ("GET", "/base/v2/alerts/requests/r-1"):
            return self.statuses.pop(0) if self.statuses else web.json_response({"data": {"isSuccess": True}})
        if request.path == "/base/v2/alerts":
            alert = NewAlert.model_validate_json(body)
            story = self.alerts.setdefault(alert.alias, [])
            # An open alert is counted once more, and keeps the text that it was made with.
            text = f"{alert.message}\n{alert.description}" if story[-1:] in ([], ["close"]) else ""
            story.append("create")
        else:
            found = re.fullmatch(r"/base/v2/alerts/([^/]+)/(acknowledge|unacknowledge|close|notes)", request.path)
            assert found is not None
            assert request.query == {"identifierType": "alias"}
            text = Step.model_validate_json(body).note
            if found[1] in self.alerts:
                self.alerts[found[1]].append(found[2])
        self.read += [text] if text else []
        self.alive += re.findall(r"</?[a-zA-Z!][^>]*>", text)
        return web.json_response({"result": "Request will be processed", "took": 0.1, "requestId": "r-1"}, status=202)


class Jira(Opsgenie):
    type = "jira"


class DatadogEvent(Schema):
    title: Annotated[str, StringConstraints(min_length=1, max_length=100)]
    text: Annotated[str, at_most(4000)]
    date_happened: int
    aggregation_key: Annotated[str, at_most(100)]
    alert_type: Literal["error", "warning", "info", "success", "user_update", "recommendation", "snapshot"]
    source_type_name: str
    tags: list[Annotated[str, at_most(200)]]


class Datadog(HttpProduct):
    type = "datadog"

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"url": self.url, "apiKeyFile": file(folder, key)}

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if request.headers["DD-API-KEY"] != self.key:
            return web.json_response({"errors": ["Forbidden"]}, status=403)
        assert request.path == "/api/v1/events"
        event = DatadogEvent.model_validate_json(body)
        self.read.append(f"{event.title}\n{event.text}")
        self.alive += re.findall(r"%%%|(?<!\w)@\w+", self.read[-1])
        return web.json_response({"status": "ok", "event": {"id": 1}}, status=202)
