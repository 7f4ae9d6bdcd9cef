"""Slack button clicks and questions over Socket Mode, an outbound WebSocket that needs no ingress.

https://docs.slack.dev/apis/events-api/using-socket-mode has the envelopes, and
https://docs.slack.dev/reference/interaction-payloads/block_actions-payload the click payload.
"""

import asyncio
import html
import re
from collections import deque
from collections.abc import Awaitable, Callable, Iterator, Mapping
from functools import partial
from typing import Any

import aiohttp
import structlog
lazy from slack_sdk.errors import SlackApiError, SlackClientError
lazy from slack_sdk.socket_mode.aiohttp import SocketModeClient
lazy from slack_sdk.socket_mode.request import SocketModeRequest
lazy from slack_sdk.socket_mode.response import SocketModeResponse
lazy from slack_sdk.web.async_client import AsyncWebClient

from incident_commander._adapters.destinations.http import TIMEOUT_SECONDS
from incident_commander._adapters.options import parse_address, read_secret, require_installed
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.trust import load_shared_tls
from incident_commander._core.ports import Options, Press, PressHandler
from incident_commander._core.ports.chat import Mention, MentionHandler
from incident_commander._facts.kube import fields
from incident_commander.errors import NotListening

DECISIONS = {name.lower(): name for name in ("Approve", "Reject", "Undo", "Claim", "Release", "Snooze")}
"""Decisions by button ``action_id``."""
_MAX_CONCURRENT_CLICKS = 8
"""Further clicks are queued."""
_MAX_BLOCK_LENGTH = 3000
_RECONNECT_TIMEOUT_SECONDS, _POLL_SECONDS = 60.0, 5.0

_log = structlog.get_logger(__name__)


class SlackButtons:
    """``ports.Chat`` for Slack, configured by the options of the ``slack-app`` destination."""

    def __init__(self, options: Options, on_mention: MentionHandler | None = None) -> None:
        self._on_mention = on_mention
        self._recent_events: deque[str] = deque(maxlen=256)
        self._options = options
        self._slots = asyncio.Semaphore(_MAX_CONCURRENT_CLICKS)

    async def listen(self, answer: PressHandler) -> None:
        """Call ``answer`` for each Slack button click until cancelled.

        The client reconnects when Slack requests it or the connection stalls. See ``ports.Chat`` for the errors.
        """
        require_installed("slack_sdk", "slack")
        url = parse_address(self._options.get("url", "https://slack.com/api/"))
        web = AsyncWebClient(read_secret(self._options, "tokenFile"), str(url), TIMEOUT_SECONDS, retry_handlers=[])
        web.proxy, web.ssl = environment_proxy(url), load_shared_tls()
        client = SocketModeClient(read_secret(self._options, "appTokenFile"), web_client=web, proxy=web.proxy)
        client.proxy = web.proxy  # otherwise the SDK uses the environment's proxy and ignores NO_PROXY
        client.socket_mode_request_listeners.append(
            lambda _, request: self._handle_envelope(client, web, request, answer)
        )
        try:
            # Fail here on an invalid token; the client would retry indefinitely.
            client.wss_uri = await client.issue_new_wss_url()
            async with asyncio.timeout(TIMEOUT_SECONDS):
                await client.connect()
            _log.info("Listening to buttons", chat="slack")
            await _wait_until_disconnected(client)
            raise NotListening("Slack: the connection was lost and reconnecting failed")
        except SlackApiError as error:
            raise NotListening(f"Slack refused apps.connections.open: {error.response.get('error')}") from error
        except (aiohttp.ClientError, OSError) as error:
            raise NotListening(f"Slack: {type(error).__name__}") from error
        finally:
            await client.close()

    async def _handle_envelope(
        self, client: SocketModeClient, web: AsyncWebClient, request: SocketModeRequest, handler: PressHandler
    ) -> None:
        """Acknowledge an envelope before handling its clicks, because Slack allows only three seconds."""
        await client.send_socket_mode_response(SocketModeResponse(request.envelope_id))
        if request.type == "events_api":
            await self._answer_mention(web, request.payload)
        if request.type != "interactive":
            return
        async with self._slots:
            for press in iter_presses(request.payload):
                await _send_reply(web, request.payload, await handler(press))

    async def _answer_mention(self, web: AsyncWebClient, payload: Mapping[str, Any]) -> None:
        """Answer a question once, although Slack may deliver it again. It does not occupy a slot for clicks."""
        mention, event_id = parse_mention(payload), fields.text(payload, "event_id")
        if self._on_mention is None or mention is None or event_id in self._recent_events:
            return
        self._recent_events.append(event_id)
        channel, _, thread_ts = mention.thread.partition(":")
        where = {"channel": channel, "thread_ts": thread_ts or None}
        post = partial(_post_text, web.chat_postMessage, **where, unfurl_links=False, unfurl_media=False)
        if reply := await self._on_mention(mention, post):
            await _post_text(web.chat_postEphemeral, reply, **where, user=mention.person.partition("/")[2])


def parse_mention(payload: Mapping[str, Any]) -> Mention | None:
    """Return the question in an ``app_mention`` event, unless a bot wrote it."""
    event = fields.mapping(payload, "event")
    user, team = fields.text(event, "user"), fields.text(event, "user_team") or fields.text(event, "team")
    if event.get("type") != "app_mention" or event.get("bot_id") or not user:
        return None
    text = html.unescape(re.sub(r"<@[^<>]*>", "", fields.text(event, "text"))).strip()
    thread = f"{fields.text(event, 'channel')}:{fields.text(event, 'thread_ts')}"
    return Mention("slack", f"{team or fields.text(payload, 'team_id')}/{user}", thread, text)


def iter_presses(payload: Mapping[str, Any]) -> Iterator[Press]:
    """Yield the decisions in a payload, ignoring links and unrelated buttons.

    User IDs are qualified by workspace, because shared channels include users of other workspaces.
    """
    user, team = fields.text(payload, "user", "id"), fields.text(payload, "user", "team_id")
    if payload.get("type") != "block_actions" or not user or not team:
        return
    username = "".join(c for c in fields.text(payload, "user", "name") if c.isprintable())[:80]
    for action in fields.items(payload, "actions"):
        decision = DECISIONS.get(fields.text(action, "action_id"))
        namespace, _, rest = fields.text(action, "value").partition("/")
        name, slash, digest = rest.partition("/")
        if decision is not None and namespace and name and slash:
            kind, _, origin = fields.text(action, "block_id").partition(":")
            uid, _, cluster = origin.partition(":") if kind == "incident" else ("", "", "")
            yield Press("slack", f"{team}/{user}", username, decision, namespace, name, digest, uid, cluster)


async def _wait_until_disconnected(client: SocketModeClient) -> None:
    """Return after a minute without a connection. The client would keep retrying an expired URL."""
    disconnected_seconds = 0.0
    while disconnected_seconds < _RECONNECT_TIMEOUT_SECONDS:
        await asyncio.sleep(_POLL_SECONDS)
        disconnected_seconds = 0.0 if await client.is_connected() else disconnected_seconds + _POLL_SECONDS


async def _send_reply(web: AsyncWebClient, payload: Mapping[str, Any], reply: str) -> None:
    """Reply only to the user who clicked: https://docs.slack.dev/reference/methods/chat.postEphemeral."""
    channel, user = fields.text(payload, "container", "channel_id"), fields.text(payload, "user", "id")
    await _post_text(web.chat_postEphemeral, reply, channel=channel, user=user)


async def _post_text(method: Callable[..., Awaitable[object]], text: str, /, **arguments: object) -> None:
    """Post plain text, in which Slack interprets no links or mentions."""
    parts = (text[start : start + _MAX_BLOCK_LENGTH] for start in range(0, len(text), _MAX_BLOCK_LENGTH))
    blocks = [{"type": "section", "text": {"type": "plain_text", "text": part, "emoji": False}} for part in parts]
    try:
        await method(**arguments, text=html.escape(text.partition("\n")[0], quote=False), blocks=blocks)
    except (SlackClientError, aiohttp.ClientError, OSError) as error:
        _log.warning("Failed to reply in Slack", problem=type(error).__name__)
