"""Slack by an app: one message for each Incident, edited as it goes on, with its story in the thread and with buttons.

https://docs.slack.dev/reference/methods has the calls and their errors, and https://docs.slack.dev/reference/block-kit
the blocks with their limits. Who listens to the buttons knows them by their ``action_id``.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import partial
from typing import TYPE_CHECKING, Any

import aiohttp

from incident_commander.adapters.destinations import http
from incident_commander.adapters.destinations.content import Content, Stage, Tone, content, line, meaning
from incident_commander.adapters.options import address, installed, required, secret
from incident_commander.adapters.proxy import environment_proxy
from incident_commander.errors import ConfigurationError, NotDelivered
from incident_commander.ports import Driver, File, Notice, Options

if TYPE_CHECKING:
    from slack_sdk.errors import SlackApiError
    from slack_sdk.web.async_client import AsyncWebClient

_LONGEST_HEADER = 150
_MAX_BLOCK_ID_LENGTH = 255
_MARKS = {
    Tone.URGENT: "\N{LARGE RED CIRCLE}",
    Tone.PRESSING: "\N{LARGE ORANGE CIRCLE}",
    Tone.CALM: "\N{LARGE BLUE CIRCLE}",
    Tone.GOOD: "\N{LARGE GREEN CIRCLE}",
}
_STYLES = {"Approve": "primary", "Reject": "danger"}
_LABELS = {"Claim": "Take over", "Release": "Hand back"}
_SETTINGS = {
    "tokenFile": "a file that holds the app's bot token (xoxb-…), with the scopes chat:write and, for reports,"
    " files:write",
    "channel": "the ID of a channel that the app was invited to, for example C0123456789",
    "appTokenFile": "a file that holds an app-level token (xapp-…), with the scope connections:write; with it"
    " messages have buttons",
    "url": "the API's address; only to go through a relay",
}
_LOST = {"message_not_found", "cant_update_message", "channel_not_found", "is_archived", "is_inactive"}
"""The message cannot be gone on with: it was deleted, or is another app's, or in a channel that is no more."""
_PASSING = {"ratelimited", "rate_limited", "internal_error", "fatal_error", "service_unavailable", "request_timeout"}
_MENDS = {
    "not_in_channel": "invite the app to the channel",
    "channel_not_found": "there is no such channel, or it is private and the app was not invited",
    "invalid_auth": "the bot token is wrong",
    "token_revoked": "the bot token was revoked",
    "account_inactive": "the app was removed from the workspace",
    "missing_scope": "give the app the scopes chat:write and files:write, and install it again",
    "file_uploads_disabled": "the workspace takes no files",
}


class SlackApp:
    """``ports.Destination``. A thread is ``CHANNEL:TS`` of the message that is edited."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """See ``ports.Destination``."""
        try:
            client, to, with_buttons = _access(self._options)
        except ConfigurationError as error:
            raise NotDelivered(str(error)) from error
        message = _message(notice, with_buttons)
        post = partial(_call, client, "chat.postMessage", unfurl_links=False)
        channel, _, first = thread.rpartition(":")
        if first and await _edited(client, {"channel": channel, "ts": first, **message}):
            # An edit wakes nobody. Where people are needed the reply is shown in the channel as well.
            called = meaning(notice)[1] is Stage.CALL
            await post(channel=channel, thread_ts=first, reply_broadcast=called, **_step(notice))
            return thread
        begun = await post(channel=to, **message)
        channel, first = (str(begun.get(name, "")) for name in ("channel", "ts"))
        if not channel or not first:  # a relay took it, and keeps to itself where it is
            return ""
        with suppress(NotDelivered):  # people have been told: to send it again would tell them twice
            await post(channel=channel, thread_ts=first, **_step(notice))
        return f"{channel}:{first}"

    async def attach(self, file: File, notice: Notice, key: str, thread: str) -> None:
        """See ``ports.TakesFiles``: a reply in the thread, which wakes nobody."""
        try:
            client, _, _ = _access(self._options)
        except ConfigurationError as error:
            raise NotDelivered(str(error)) from error
        channel, _, first = thread.rpartition(":")
        with _asking("the report"):
            await client.files_upload_v2(
                filename=file.name, content=file.content, title=file.title, channel=channel, thread_ts=first
            )


async def _edited(client: AsyncWebClient, message: Mapping[str, Any]) -> bool:
    """Whether the message is still there."""
    try:
        await _call(client, "chat.update", **message)
    except _Refused as refusal:
        if refusal.reason in _LOST:
            return False
        if refusal.reason != "edit_window_closed":
            raise
    return True


class _Refused(NotDelivered):
    """Slack's answer is no; ``reason`` is its own word for it."""

    reason = ""


async def _call(client: AsyncWebClient, method: str, **arguments: Any) -> Mapping[str, Any]:
    with _asking(method):
        answer = await client.api_call(method, json={"link_names": False, "parse": "none", **arguments})
    return answer.data if isinstance(answer.data, dict) else {}


@contextmanager
def _asking(what: str) -> Iterator[None]:
    """Raises ``NotDelivered`` for whatever keeps Slack from taking it."""
    from slack_sdk.errors import SlackApiError, SlackRequestError

    try:
        yield
    except SlackApiError as error:
        raise _refusal(what, error) from error
    except SlackRequestError as error:
        raise NotDelivered(f"Slack took no file: {error}"[:300]) from error
    except TimeoutError as error:
        raise NotDelivered(f"Slack did not answer within {http.TIMEOUT_SECONDS} s") from error
    except (aiohttp.ClientError, OSError, ValueError) as error:
        raise NotDelivered(f"Slack: {type(error).__name__}") from error


def _refusal(method: str, error: SlackApiError) -> _Refused:
    """Of an answer that is no JSON there is only the HTTP response."""
    answer = error.response
    data = getattr(answer, "data", None)
    reason = str(data.get("error", "")) if isinstance(data, dict) else ""
    status = getattr(answer, "status_code", 0) or getattr(answer, "status", 0)
    said = f"{reason} ({_MENDS[reason]})" if reason in _MENDS else reason or f"HTTP {status}"
    passing = reason in _PASSING or status == 429 or status >= 500
    refused = _Refused(
        f"Slack refused {method}: {said}",
        final=not passing and reason != "",
        retry_after=http.seconds(answer.headers.get("Retry-After", "")),
    )
    refused.reason = reason
    return refused


def _message(notice: Notice, with_buttons: bool) -> dict[str, Any]:
    """The message that stands for the Incident."""
    decisions = notice.decisions if with_buttons else ()
    said = content(notice, buttons=bool(decisions))
    blocks: list[dict[str, Any]] = [
        {"type": "header", "text": _plain(line(f"{_MARKS[said.tone]} {said.verdict}", _LONGEST_HEADER))},
        {"type": "rich_text", "elements": _elements(said)},
    ]
    if said.about:
        blocks.append({"type": "context", "elements": [_plain(said.about)]})
    if decisions:
        value = f"{notice.namespace}/{notice.name}/{notice.plan_digest}"
        # Slack returns the block's ID with each press. Names repeat across clusters; UIDs do not.
        origin = f"incident:{notice.uid}:{notice.cluster}"[:_MAX_BLOCK_ID_LENGTH]
        buttons = [_button(decision, value) for decision in decisions]
        blocks.append({"type": "actions", "block_id": origin, "elements": buttons})
    return {"text": _escaped(f"{said.verdict} {said.wanted}"), "blocks": blocks}


def _step(notice: Notice) -> dict[str, Any]:
    """A line of the story: what happened, and what was said about it."""
    said = content(notice)
    rest = "".join(f"\n{text}" for text in (said.message, said.wanted) if text)
    section = {
        "type": "rich_text_section",
        "elements": [_text(said.verdict, bold=True), *([_text(rest)] if rest else [])],
    }
    blocks = [{"type": "rich_text", "elements": [section]}]
    return {"text": _escaped(said.verdict), "blocks": blocks}


def _elements(said: Content) -> list[dict[str, Any]]:
    """Texts of others are elements of their own, in which Slack reads no markup: neither mentions nor links."""
    lines: list[list[dict[str, Any]]] = [[_text(said.message)]] if said.message else []
    if said.wanted:
        lines.append([_text(said.wanted, bold=True)])
    for name, text in said.facts:
        shown = _text(text, code=True) if name == "Change" else _text(text)
        lines.append([_text(f"{name}: ", bold=True), shown] if name else [shown])
    if said.links:
        links = [{"type": "link", "url": href, "text": name} for name, href in said.links]
        lines.append([part for link in links for part in (link, _text("  "))][:-1])
    parts = [part for one in lines for part in (*one, _text("\n"))][:-1]
    typed = [_text("\n".join(said.commands))] if said.commands else []
    kinds = (("rich_text_section", parts), ("rich_text_preformatted", typed))
    return [{"type": kind, "elements": elements} for kind, elements in kinds if elements]


def _text(text: str, **style: bool) -> dict[str, Any]:
    return {"type": "text", "text": text, **({"style": style} if style else {})}


def _plain(text: str) -> dict[str, Any]:
    return {"type": "plain_text", "text": text, "emoji": False}


def _button(decision: str, value: str) -> dict[str, Any]:
    style = {"style": _STYLES[decision]} if decision in _STYLES else {}
    label = _plain(_LABELS.get(decision, decision))
    return {"type": "button", "action_id": decision.lower(), "value": value, "text": label, **style}


def _escaped(text: str) -> str:
    """For what notifications show, where Slack does read its markup."""
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")


def _access(options: Options) -> tuple[AsyncWebClient, str, bool]:
    """The client, the channel for new messages, and whether they have buttons."""
    installed("slack_sdk", "slack")
    from slack_sdk.web.async_client import AsyncWebClient

    url = address(options.get("url", "https://slack.com/api/"))
    client = AsyncWebClient(secret(options, "tokenFile"), str(url), http.TIMEOUT_SECONDS, retry_handlers=[])
    client.proxy = environment_proxy(url)
    return client, required(options, "channel"), "appTokenFile" in options


DRIVER: Driver[SlackApp] = Driver("slack-app", _SETTINGS, SlackApp, _access)
