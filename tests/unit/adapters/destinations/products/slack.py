"""Slack's Web API, as https://docs.slack.dev/reference/methods/chat.postMessage and chat.update describe it, with the
blocks of https://docs.slack.dev/reference/block-kit/blocks.
"""

import re
from pathlib import Path
from typing import Annotated, Any, Literal

from aiohttp import web
from pydantic import BaseModel, ConfigDict, Field, Json, StringConstraints

from tests.unit.adapters.destinations.products.product import HttpProduct, Schema, file

CHANNEL = "C0123456789"


class Plain(Schema):
    type: Literal["plain_text"]
    text: Annotated[str, StringConstraints(min_length=1, max_length=3000)]
    emoji: bool = True


class HeaderText(Plain):
    text: Annotated[str, StringConstraints(min_length=1, max_length=150)]


class Header(Schema):
    type: Literal["header"]
    text: HeaderText


class Text(Schema):
    type: Literal["text"]
    text: Annotated[str, StringConstraints(min_length=1)]
    style: dict[Literal["bold", "italic", "strike", "code"], bool] = {}


class Link(Schema):
    type: Literal["link"]
    url: Annotated[str, StringConstraints(min_length=1, max_length=3000)]
    text: str


class Lines(Schema):
    type: Literal["rich_text_section", "rich_text_preformatted"]
    elements: Annotated[list[Annotated[Text | Link, Field(discriminator="type")]], Field(min_length=1)]


class RichText(Schema):
    type: Literal["rich_text"]
    elements: list[Lines]


class Context(Schema):
    type: Literal["context"]
    elements: Annotated[list[Plain], Field(max_length=10)]


class ButtonText(Plain):
    text: Annotated[str, StringConstraints(min_length=1, max_length=75)]


class Button(Schema):
    type: Literal["button"]
    action_id: Annotated[str, StringConstraints(max_length=255)]
    value: Annotated[str, StringConstraints(max_length=2000)]
    text: ButtonText
    style: Literal["primary", "danger"] | None = None


class Actions(Schema):
    type: Literal["actions"]
    block_id: Annotated[str, Field(max_length=255)] = ""
    elements: Annotated[list[Button], Field(max_length=25)]


Block = Annotated[Header | RichText | Context | Actions, Field(discriminator="type")]


class Edit(Schema):
    channel: str
    ts: str
    text: Annotated[str, StringConstraints(min_length=1, max_length=40_000)]
    blocks: Annotated[list[Block], Field(max_length=50)]
    link_names: bool
    parse: Literal["none", "full"]


class Message(Edit):
    ts: str = ""
    unfurl_links: bool = True
    thread_ts: str = ""
    reply_broadcast: bool = False


class Upload(BaseModel):
    """Of https://docs.slack.dev/reference/methods/files.getUploadURLExternal, as its SDK sends it: in the address."""

    model_config = ConfigDict(extra="forbid")
    filename: Annotated[str, StringConstraints(min_length=1)]
    length: Annotated[int, Field(gt=0)]


class Uploaded(Schema):
    id: str
    title: str


class Completion(BaseModel):
    """Of https://docs.slack.dev/reference/methods/files.completeUploadExternal."""

    model_config = ConfigDict(extra="forbid")
    files: Annotated[Json[list[Uploaded]], Field(min_length=1)]
    channel_id: str
    thread_ts: str


class Slack(HttpProduct):
    type = "slack-app"

    def __init__(self) -> None:
        super().__init__()
        self.messages: dict[str, Message] = {}
        """What the channel shows now, by its time stamp; replies are among them."""
        self.edits = self.replies = self.takes_files = True
        self.uploads: dict[str, tuple[Upload, bytes]] = {}
        """What was announced, and came, by its ID."""

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"url": f"{self.url}/api/", "tokenFile": file(folder, key), "channel": CHANNEL}

    def busy(self) -> web.Response:
        return web.json_response({"ok": False, "error": "ratelimited"}, status=429, headers={"Retry-After": "7"})

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if request.path.startswith("/upload/v1/"):  # its address is secret, so it takes no token
            wanted, _ = self.uploads[request.path.rpartition("/")[2]]
            self.uploads[request.path.rpartition("/")[2]] = (wanted, body)
            return web.Response(text=f"OK - {len(body)}")
        if request.headers["Authorization"] != f"Bearer {self.key}":
            return _no("invalid_auth")
        if request.path.startswith("/api/files."):
            return self._file(request)
        edits = request.path == "/api/chat.update"
        message = (Edit if edits else Message).model_validate_json(body)
        if message.channel != CHANNEL:
            return _no("channel_not_found")
        if edits:
            if message.ts not in self.messages:
                return _no("message_not_found")
            if not self.edits:
                return _no("edit_window_closed")
            ts = message.ts
        else:
            assert isinstance(message, Message)
            assert request.path == "/api/chat.postMessage"
            if message.thread_ts and not self.replies:
                return _no("restricted_action_thread_locked")
            ts = f"17000000{len(self.messages):02}.000100"
            if message.thread_ts not in self.messages:
                message.thread_ts = ""  # a reply to what is no more stands in the channel
        self.messages[ts] = Message(**dict(message))
        self._read(self.messages[ts])
        return web.json_response({"ok": True, "channel": CHANNEL, "ts": ts})

    def _file(self, request: web.Request) -> web.Response:
        if not self.takes_files:
            return _no("missing_scope")
        if request.path == "/api/files.getUploadURLExternal":
            name = f"F{len(self.uploads):010}"
            self.uploads[name] = (Upload.model_validate(dict(request.query)), b"")
            return web.json_response({"ok": True, "upload_url": f"{self.url}/upload/v1/{name}", "file_id": name})
        assert request.path == "/api/files.completeUploadExternal"
        done = Completion.model_validate(dict(request.query))
        if done.channel_id != CHANNEL:
            return _no("channel_not_found")
        for one in done.files:
            wanted, content = self.uploads.pop(one.id)
            if len(content) != wanted.length:
                return _no("file_update_failed")
            assert done.thread_ts in self.messages
            self.files.append((wanted.filename, content))
        return web.json_response({"ok": True, "files": [one.model_dump() for one in done.files]})

    def _read(self, message: Message) -> None:
        self.alive += re.findall(r"<[^>]*>", message.text)
        shown = []
        for block in message.blocks:
            if isinstance(block, Header):
                shown.append(block.text.text[2:])  # after the coloured mark
            if isinstance(block, RichText):
                parts: list[Any] = [part for lines in block.elements for part in lines.elements]
                shown.append("".join(part.text for part in parts))
                self.alive += [part.url for part in parts if isinstance(part, Link)]
        if not message.thread_ts:
            self.read.append("\n".join(shown))


def _no(error: str) -> web.Response:
    return web.json_response({"ok": False, "error": error})
