"""Slack's buttons by Socket Mode: a WebSocket that we open, so that nothing has to reach into the cluster.

https://docs.slack.dev/apis/events-api/using-socket-mode has the envelopes, and
https://docs.slack.dev/reference/interaction-payloads/block_actions-payload what a press says.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any

import aiohttp
import structlog

from incident_commander.adapters.destinations.http import TIMEOUT_SECONDS
from incident_commander.adapters.options import address, installed, secret
from incident_commander.adapters.proxy import environment_proxy
from incident_commander.errors import NotListening
from incident_commander.evidence import fields
from incident_commander.ports import Answer, Options, Press

if TYPE_CHECKING:
    from slack_sdk.socket_mode.aiohttp import SocketModeClient
    from slack_sdk.socket_mode.request import SocketModeRequest
    from slack_sdk.web.async_client import AsyncWebClient

DECISIONS = {name.lower(): name for name in ("Approve", "Reject", "Undo", "Claim", "Release", "Snooze")}
"""By the ``action_id`` of their buttons."""
_AT_ONCE = 8
"""Presses that are seen to at the same time; others wait."""
_PATIENCE_SECONDS, _LOOK_SECONDS = 60.0, 5.0

_log = structlog.get_logger("incident_commander.chat.slack")


class SlackButtons:
    """``ports.Chat``. The options are those of the destination ``slack-app``, whose messages have the buttons."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._free = asyncio.Semaphore(_AT_ONCE)

    async def listen(self, answer: Answer) -> None:
        """See ``ports.Chat``. The client connects anew whenever Slack asks for it, or is silent."""
        installed("slack_sdk", "slack")
        from slack_sdk.errors import SlackApiError
        from slack_sdk.socket_mode.aiohttp import SocketModeClient
        from slack_sdk.web.async_client import AsyncWebClient

        url = address(self._options.get("url", "https://slack.com/api/"))
        web = AsyncWebClient(secret(self._options, "tokenFile"), str(url), TIMEOUT_SECONDS, retry_handlers=[])
        web.proxy = environment_proxy(url)
        client = SocketModeClient(secret(self._options, "appTokenFile"), web_client=web, proxy=web.proxy)
        client.proxy = web.proxy  # it takes one from the environment where there is none, whatever NO_PROXY says
        client.socket_mode_request_listeners.append(lambda _, request: self._heard(client, web, request, answer))
        try:
            # What is wrong with the token is said here; the client itself would try for ever.
            client.wss_uri = await client.issue_new_wss_url()
            async with asyncio.timeout(TIMEOUT_SECONDS):
                await client.connect()
            _log.info("Listening to buttons", chat="slack")
            await _lost(client)
            raise NotListening("Slack: the connection was lost, and did not come back")
        except SlackApiError as error:
            raise NotListening(f"Slack refused apps.connections.open: {error.response.get('error')}") from error
        except (aiohttp.ClientError, OSError) as error:
            raise NotListening(f"Slack: {type(error).__name__}") from error
        finally:
            await client.close()

    async def _heard(
        self, client: SocketModeClient, web: AsyncWebClient, request: SocketModeRequest, answer: Answer
    ) -> None:
        """Slack wants to hear within three seconds that it came: before anything is done about it."""
        from slack_sdk.socket_mode.response import SocketModeResponse

        await client.send_socket_mode_response(SocketModeResponse(request.envelope_id))
        if request.type != "interactive":
            return
        async with self._free:
            for press in presses(request.payload):
                await _tell(web, request.payload, await answer(press))


def presses(payload: Mapping[str, Any]) -> Iterator[Press]:
    """The decisions in a payload. Buttons of others, and links, are none.

    A user's ID is unique within a workspace only: in a shared channel there are people of others.
    """
    user, team = fields.text(payload, "user", "id"), fields.text(payload, "user", "team_id")
    if payload.get("type") != "block_actions" or not user or not team:
        return
    called = "".join(c for c in fields.text(payload, "user", "name") if c.isprintable())[:80]
    for action in fields.items(payload, "actions"):
        decision = DECISIONS.get(fields.text(action, "action_id"))
        namespace, _, rest = fields.text(action, "value").partition("/")
        name, slash, digest = rest.partition("/")
        if decision is not None and namespace and name and slash:
            kind, _, origin = fields.text(action, "block_id").partition(":")
            uid, _, cluster = origin.partition(":") if kind == "incident" else ("", "", "")
            yield Press("slack", f"{team}/{user}", called, decision, namespace, name, digest, uid, cluster)


async def _lost(client: SocketModeClient) -> None:
    """Until it has been away for a minute: the client itself goes on asking for an address that counts no more."""
    away = 0.0
    while away < _PATIENCE_SECONDS:
        await asyncio.sleep(_LOOK_SECONDS)
        away = 0.0 if await client.is_connected() else away + _LOOK_SECONDS


async def _tell(web: AsyncWebClient, payload: Mapping[str, Any], told: str) -> None:
    """Where the button is, and to nobody else: https://docs.slack.dev/reference/methods/chat.postEphemeral."""
    from slack_sdk.errors import SlackClientError

    text = {"type": "plain_text", "text": told[:3000], "emoji": False}
    try:
        await web.chat_postEphemeral(
            channel=fields.text(payload, "container", "channel_id"),
            user=fields.text(payload, "user", "id"),
            text=told.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;"),
            blocks=[{"type": "section", "text": text}],
        )
    except (SlackClientError, aiohttp.ClientError, OSError) as error:
        _log.warning("Who pressed a button could not be answered", problem=type(error).__name__)
