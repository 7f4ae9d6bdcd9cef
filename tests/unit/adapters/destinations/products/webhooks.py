"""Microsoft Teams' workflows, which take the Adaptive Cards of https://adaptivecards.io/explorer, and receivers of our
own formats.
"""

import base64
import hmac
import json
import re
from pathlib import Path
from typing import Annotated, Any, Literal

from aiohttp import web
from pydantic import Field, StringConstraints

from tests.unit.adapters.destinations.products.product import HttpProduct, Schema, file


class TextRun(Schema):
    type: Literal["TextRun"]
    text: Annotated[str, StringConstraints(min_length=1)]
    weight: Literal["Lighter", "Default", "Bolder"] = "Default"
    size: Literal["Default", "Small", "Medium", "Large", "ExtraLarge"] = "Default"
    font_type: Annotated[Literal["Default", "Monospace"], Field(alias="fontType")] = "Default"
    subtle: Annotated[bool, Field(alias="isSubtle")] = False


class RichTextBlock(Schema):
    type: Literal["RichTextBlock"]
    inlines: list[TextRun]
    spacing: Literal["None", "Small", "Default", "Medium", "Large", "ExtraLarge", "Padding"] = "Default"


class Container(Schema):
    type: Literal["Container"]
    style: Literal["default", "emphasis", "good", "attention", "warning", "accent"]
    bleed: bool
    items: list[RichTextBlock]


class OpenUrl(Schema):
    type: Literal["Action.OpenUrl"]
    title: str
    url: str


class Card(Schema):
    schema_: str = Field(alias="$schema")
    type: Literal["AdaptiveCard"]
    version: Literal["1.4", "1.5"]
    msteams: dict[str, str]
    body: list[Annotated[Container | RichTextBlock, Field(discriminator="type")]]
    actions: list[OpenUrl]


class Attachment(Schema):
    content_type: Literal["application/vnd.microsoft.card.adaptive"] = Field(alias="contentType")
    content_url: None = Field(alias="contentUrl")
    content: Card


class Post(Schema):
    type: Literal["message"]
    attachments: Annotated[list[Attachment], Field(min_length=1, max_length=1)]


class Teams(HttpProduct):
    type = "teams"

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {
            "urlFile": file(folder, f"{self.url}/workflows/abc/triggers/manual/paths/invoke?api-version=1&sig={key}")
        }

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if request.query["sig"] != self.key:
            return web.json_response({"error": {"code": "DirectApiAuthorizationRequired"}}, status=401)
        assert len(body) <= 28 * 1024
        card = Post.model_validate_json(body).attachments[0].content
        blocks = [one for part in card.body for one in (part.items if isinstance(part, Container) else [part])]
        self.read.append("\n".join("".join(run.text for run in block.inlines) for block in blocks))
        self.alive += [action.url for action in card.actions]
        return web.Response(status=202)


class Webhook(HttpProduct):
    type = "webhook"

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"url": f"{self.url}/hook", "tokenFile": file(folder, key)}

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if request.headers["Authorization"] != f"Bearer {self.key}":
            return web.Response(status=401, text="no")
        self.read.append(self.text(json.loads(body)))
        return web.Response()

    def text(self, body: dict[str, Any]) -> str:
        return "\n".join([body["event"], body["cause"], body.get("cluster", ""), body["message"], *body["commands"]])


class SlackWebhook(Webhook):
    """Mattermost and Rocket.Chat read Markdown and ``@`` as well."""

    type = "slack"

    def text(self, body: dict[str, Any]) -> str:
        text = str(body["text"])
        assert len(text) <= 4000
        ours = re.fullmatch(r"\*(?P<verdict>.*)\*\n(?P<rest>[^`]*)(```\n(?P<typed>[^`]*)```)?", text)
        assert ours is not None
        theirs = f"{ours['verdict']}\n{ours['rest']}"
        self.alive += re.findall(r"[<>]|(?<!\w)[@*_~]\w+|^#|\]\(", theirs, re.MULTILINE)
        return f"{theirs}{ours['typed']}"


class CloudEvents(HttpProduct):
    type = "cloudevents"
    key = "whsec_" + base64.b64encode(bytes(range(32))).decode()

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"url": f"{self.url}/events", "secretFile": file(folder, key)}

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        """As the libraries of standardwebhooks.com verify it."""
        told = request.headers
        signed = f"{told['webhook-id']}.{told['webhook-timestamp']}.".encode() + body
        digest = hmac.new(base64.b64decode(self.key.removeprefix("whsec_")), signed, "sha256").digest()
        if told["webhook-signature"] != f"v1,{base64.b64encode(digest).decode()}":
            return web.Response(status=401, text="No matching signature found")
        event = json.loads(body)
        assert told["Content-Type"] == "application/cloudevents+json"
        assert event.keys() >= {"specversion", "id", "source", "type"}
        assert (event["specversion"], event["id"]) == ("1.0", told["webhook-id"])
        self.read.append(
            "\n".join(
                [event["type"], event["data"]["cause"], event["data"].get("cluster", ""), *event["data"]["commands"]]
            )
        )
        return web.Response(status=204)
