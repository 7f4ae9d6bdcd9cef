"""A Slack app: one message per Incident, edited in place, with buttons and a thread of updates.

See https://docs.slack.dev/reference/methods for the calls and errors, and https://docs.slack.dev/reference/block-kit
for the block limits. The button listener identifies buttons by ``action_id``.
"""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import partial
from typing import Any

import aiohttp
lazy from slack_sdk.errors import SlackApiError, SlackRequestError
lazy from slack_sdk.web.async_client import AsyncWebClient

from incident_commander._adapters.destinations import http
from incident_commander._adapters.destinations.content import (
    Content,
    Stage,
    Tone,
    build_content,
    classify_notice,
    sanitise_line,
)
from incident_commander._adapters.options import parse_address, read_secret, require_installed, require_option
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.trust import load_shared_tls
from incident_commander._core.ports import Driver, File, Notice, Options
from incident_commander.errors import ConfigurationError, NotDelivered

_MAX_HEADER_LENGTH = 150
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
    "tokenFile": "a file containing the app's bot token (xoxb-…), with the scopes chat:write and, for reports,"
    " files:write",
    "channel": "the ID of a channel that the app was invited to, for example C0123456789",
    "appTokenFile": "a file containing an app-level token (xapp-…) with the scope connections:write; enables buttons",
    "url": "the API URL; set it only to use a relay",
}
_MESSAGE_GONE_ERRORS = {"message_not_found", "cant_update_message", "channel_not_found", "is_archived", "is_inactive"}
"""Errors meaning that the message was deleted, belongs to another app, or is in a channel that is gone."""
_RETRYABLE_ERRORS = {
    "ratelimited",
    "rate_limited",
    "internal_error",
    "fatal_error",
    "service_unavailable",
    "request_timeout",
}
_ERROR_HINTS = {
    "not_in_channel": "invite the app to the channel",
    "channel_not_found": "there is no such channel, or it is private and the app was not invited",
    "invalid_auth": "the bot token is wrong",
    "token_revoked": "the bot token was revoked",
    "account_inactive": "the app was removed from the workspace",
    "missing_scope": "give the app the scopes chat:write and files:write, and install it again",
    "file_uploads_disabled": "file uploads are disabled in the workspace",
}


class SlackApp:
    """A ``ports.Destination`` for a Slack app. A thread is the ``CHANNEL:TS`` of the Incident's message."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """Post or update the Incident's Slack message, and add the notification to its thread.

        Return the thread ID as ``channel:timestamp``, or an empty string if Slack gives none. Raises ``NotDelivered``.
        """
        try:
            client, to, with_buttons = _load_config(self._options)
        except ConfigurationError as error:
            raise NotDelivered(str(error)) from error
        message = _build_message(notice, with_buttons)
        post = partial(_call, client, "chat.postMessage", unfurl_links=False)
        channel, _, parent_ts = thread.rpartition(":")
        if parent_ts and notice.event == "Insights":  # The Incident's message keeps its plan and buttons.
            await post(channel=channel, thread_ts=parent_ts, **message)
            return thread
        if parent_ts and await _update_message(client, {"channel": channel, "ts": parent_ts, **message}):
            # Edits do not notify users, so a reply that needs action is also broadcast to the channel.
            needs_action = classify_notice(notice)[1] is Stage.CALL
            await post(channel=channel, thread_ts=parent_ts, reply_broadcast=needs_action, **_build_reply(notice))
            return thread
        response = await post(channel=to, **message)
        channel, parent_ts = (str(response.get(name, "")) for name in ("channel", "ts"))
        if not channel or not parent_ts:  # A relay accepted the message without returning its location.
            return ""
        with suppress(NotDelivered):  # The main message was delivered; a retry would duplicate it.
            await post(channel=channel, thread_ts=parent_ts, **_build_reply(notice))
        return f"{channel}:{parent_ts}"

    async def attach(self, file: File, notice: Notice, key: str, thread: str) -> None:
        """Upload the file to the Incident's thread without broadcasting it. See ``ports.TakesFiles``."""
        try:
            client, _, _ = _load_config(self._options)
        except ConfigurationError as error:
            raise NotDelivered(str(error)) from error
        channel, _, parent_ts = thread.rpartition(":")
        with _translate_errors("the report"):
            await client.files_upload_v2(
                filename=file.name, content=file.content, title=file.title, channel=channel, thread_ts=parent_ts
            )


async def _update_message(client: AsyncWebClient, message: Mapping[str, Any]) -> bool:
    """Edit the Incident's message, and return False if it is no longer available."""
    try:
        await _call(client, "chat.update", **message)
    except _Refused as refusal:
        if refusal.reason in _MESSAGE_GONE_ERRORS:
            return False
        if refusal.reason != "edit_window_closed":
            raise
    return True


class _Refused(NotDelivered):
    """An error response from Slack; ``reason`` is Slack's error code."""

    reason = ""


async def _call(client: AsyncWebClient, method: str, **arguments: Any) -> Mapping[str, Any]:
    """Call a Slack Web API method with automatic mentions disabled. Raises ``NotDelivered``."""
    with _translate_errors(method):
        response = await client.api_call(method, json={"link_names": False, "parse": "none", **arguments})
    return response.data if isinstance(response.data, dict) else {}


@contextmanager
def _translate_errors(operation: str) -> Iterator[None]:
    """Convert Slack SDK and network errors into ``NotDelivered``."""
    try:
        yield
    except SlackApiError as error:
        raise _convert_api_error(operation, error) from error
    except SlackRequestError as error:
        raise NotDelivered(f"Slack file upload failed: {error}"[:300]) from error
    except TimeoutError as error:
        raise NotDelivered(f"Slack did not respond within {http.TIMEOUT_SECONDS} s") from error
    except (aiohttp.ClientError, OSError, ValueError) as error:
        raise NotDelivered(f"Slack: {type(error).__name__}") from error


def _convert_api_error(method: str, error: SlackApiError) -> _Refused:
    """Convert a Slack API error. For a response that is not JSON, report the HTTP status."""
    response = error.response
    data = getattr(response, "data", None)
    reason = str(data.get("error", "")) if isinstance(data, dict) else ""
    status = getattr(response, "status_code", 0) or getattr(response, "status", 0)
    detail = f"{reason} ({_ERROR_HINTS[reason]})" if reason in _ERROR_HINTS else reason or f"HTTP {status}"
    retryable = reason in _RETRYABLE_ERRORS or status == 429 or status >= 500
    refused = _Refused(
        f"Slack refused {method}: {detail}",
        final=not retryable and reason != "",
        retry_after=http.parse_retry_after(response.headers.get("Retry-After", "")),
    )
    refused.reason = reason
    return refused


def _build_message(notice: Notice, with_buttons: bool) -> dict[str, Any]:
    """Build the Incident's main message."""
    decisions = notice.decisions if with_buttons else ()
    notification = build_content(notice, buttons=bool(decisions))
    blocks: list[dict[str, Any]] = [
        {
            "type": "header",
            "text": _build_plain_text(
                sanitise_line(f"{_MARKS[notification.tone]} {notification.verdict}", _MAX_HEADER_LENGTH)
            ),
        },
        {"type": "rich_text", "elements": _build_elements(notification)},
    ]
    if notification.footer:
        blocks.append({"type": "context", "elements": [_build_plain_text(notification.footer)]})
    if decisions:
        value = f"{notice.namespace}/{notice.name}/{notice.plan_digest}"
        # Slack returns the block's ID with each press. Names repeat across clusters; UIDs do not.
        origin = f"incident:{notice.uid}:{notice.cluster}"[:_MAX_BLOCK_ID_LENGTH]
        buttons = [_build_button(decision, value) for decision in decisions]
        blocks.append({"type": "actions", "block_id": origin, "elements": buttons})
    return {"text": _escape_markup(f"{notification.verdict} {notification.next_step}"), "blocks": blocks}


def _build_reply(notice: Notice) -> dict[str, Any]:
    """Build the thread reply for one update."""
    notification = build_content(notice)
    rest = "".join(f"\n{text}" for text in (notification.message, notification.next_step) if text)
    section = {
        "type": "rich_text_section",
        "elements": [_build_text(notification.verdict, bold=True), *([_build_text(rest)] if rest else [])],
    }
    blocks = [{"type": "rich_text", "elements": [section]}]
    return {"text": _escape_markup(notification.verdict), "blocks": blocks}


def _build_elements(notification: Content) -> list[dict[str, Any]]:
    """Build rich-text elements. Slack does not parse mentions or links in them, so untrusted text is safe."""
    lines: list[list[dict[str, Any]]] = [[_build_text(notification.message)]] if notification.message else []
    if notification.next_step:
        lines.append([_build_text(notification.next_step, bold=True)])
    for name, text in notification.facts:
        element = _build_text(text, code=True) if name == "Change" else _build_text(text)
        lines.append([_build_text(f"{name}: ", bold=True), element] if name else [element])
    if notification.links:
        links = [{"type": "link", "url": href, "text": name} for name, href in notification.links]
        lines.append([part for link in links for part in (link, _build_text("  "))][:-1])
    parts = [part for row in lines for part in (*row, _build_text("\n"))][:-1]
    command_block = [_build_text("\n".join(notification.commands))] if notification.commands else []
    kinds = (("rich_text_section", parts), ("rich_text_preformatted", command_block))
    return [{"type": kind, "elements": elements} for kind, elements in kinds if elements]


def _build_text(text: str, **style: bool) -> dict[str, Any]:
    return {"type": "text", "text": text, **({"style": style} if style else {})}


def _build_plain_text(text: str) -> dict[str, Any]:
    return {"type": "plain_text", "text": text, "emoji": False}


def _build_button(decision: str, value: str) -> dict[str, Any]:
    style = {"style": _STYLES[decision]} if decision in _STYLES else {}
    label = _build_plain_text(_LABELS.get(decision, decision))
    return {"type": "button", "action_id": decision.lower(), "value": value, "text": label, **style}


def _escape_markup(text: str) -> str:
    """Escape the fallback text for push notifications, in which Slack does parse markup."""
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")


def _load_config(options: Options) -> tuple[AsyncWebClient, str, bool]:
    """Return the client, the channel for new messages, and whether buttons are enabled."""
    require_installed("slack_sdk", "slack")
    url = parse_address(options.get("url", "https://slack.com/api/"))
    client = AsyncWebClient(
        read_secret(options, "tokenFile"), str(url), http.TIMEOUT_SECONDS, ssl=load_shared_tls(), retry_handlers=[]
    )
    client.proxy = environment_proxy(url)
    return client, require_option(options, "channel"), "appTokenFile" in options


DRIVER: Driver[SlackApp] = Driver("slack-app", _SETTINGS, SlackApp, _load_config)
