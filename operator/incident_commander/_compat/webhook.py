"""The deprecated single-webhook notifier."""

from __future__ import annotations

import asyncio
import enum
import json
from collections.abc import Callable
from pathlib import Path

import aiohttp
import structlog
from yarl import URL

from incident_commander._adapters.destinations.slack import slack_body
from incident_commander._adapters.destinations.webhook import json_body
from incident_commander._adapters.secret_files import read_secret_file
from incident_commander._adapters.sessions import open_session
from incident_commander._core.ports import Telemetry
from incident_commander._core.ports.destination import Notice
from incident_commander.errors import ConfigurationError

WAITING_BOUND = 200
_log = structlog.get_logger("incident_commander.compat.webhook")
_MAX_BACKOFF_SECONDS = 30.0
TIMEOUT_SECONDS = 10.0
TRIES = 3
_MAX_RESPONSE_BYTES = 300


class Format(enum.StrEnum):
    """The format of the request body."""

    JSON = "JSON"
    SLACK = "Slack"


def _parse_url(text: str) -> URL:
    try:
        url = URL(text.strip())
    except ValueError:
        url = URL()
    if url.scheme not in ("http", "https") or not url.host:
        raise ConfigurationError(
            "the webhook's address (INCIDENT_COMMANDER_NOTIFY_URL or INCIDENT_COMMANDER_NOTIFY_URL_FILE) is not an"
            " http or https URL"
        )
    return url


def _log_fields(notice: Notice) -> dict[str, str]:
    return {"incident": f"{notice.namespace}/{notice.name}", "notice": notice.event}


class WebhookNotifier:
    """Posts notifications to one URL from a bounded queue, with retries."""

    def __init__(
        self,
        url: Callable[[], str],
        format_: Format,
        telemetry: Telemetry,
        *,
        token_file: Path | None = None,
        pause_seconds: float = 1.0,
    ) -> None:
        self._url = url
        self._body = slack_body if format_ is Format.SLACK else json_body
        self._telemetry = telemetry
        self._token_file = token_file
        self._pause = pause_seconds
        self._waiting: asyncio.Queue[Notice] = asyncio.Queue(WAITING_BOUND)

    def check(self) -> None:
        """Raise ``ConfigurationError`` if the URL is unusable."""
        try:
            _parse_url(self._url())
        except (OSError, ValueError) as error:
            raise ConfigurationError(f"INCIDENT_COMMANDER_NOTIFY_URL_FILE cannot be read: {error}") from error

    def tell(self, notice: Notice) -> None:
        """Queue a notification, or drop it if the queue is full."""
        try:
            self._waiting.put_nowait(notice)
        except asyncio.QueueFull:
            self._telemetry.notified("Dropped")
            _log.error("Notification queue is full; dropping message", **_log_fields(notice))

    async def run(self, stop: asyncio.Event) -> None:
        """Send queued notifications until ``stop`` is set, then drain the queue."""
        async with open_session(aiohttp.ClientTimeout(total=TIMEOUT_SECONDS)) as session:
            stopping = asyncio.create_task(stop.wait())
            try:
                while not stop.is_set():
                    taking = asyncio.create_task(self._waiting.get())
                    await asyncio.wait({taking, stopping}, return_when=asyncio.FIRST_COMPLETED)
                    if taking.done():
                        await self._send(session, taking.result(), TRIES)
                    else:
                        taking.cancel()
            finally:
                stopping.cancel()
            while not self._waiting.empty():
                await self._send(session, self._waiting.get_nowait(), 1)

    async def _send(self, session: aiohttp.ClientSession, notice: Notice, tries: int) -> None:
        problem = ""
        for number in range(1, tries + 1):
            problem, retry_after = await self._post(session, notice)
            if not problem:
                self._telemetry.notified("Sent")
                _log.info("Notification sent", **_log_fields(notice))
                return
            if retry_after is None or number == tries:
                break
            await asyncio.sleep(min(max(retry_after, self._pause * 2 ** (number - 1)), _MAX_BACKOFF_SECONDS))
        self._telemetry.notified("Failed")
        _log.error("Notification failed", problem=problem, **_log_fields(notice))

    async def _post(self, session: aiohttp.ClientSession, notice: Notice) -> tuple[str, float | None]:
        """POST a notification once. Return the error (empty on success) and retry delay (None: do not retry)."""
        try:
            address, headers = _parse_url(self._url()), {"Content-Type": "application/json"}
            if self._token_file is not None:
                headers["Authorization"] = f"Bearer {read_secret_file(self._token_file, allow_empty=True)}"
        except (OSError, ValueError, ConfigurationError) as error:
            return f"{type(error).__name__}: {error}", None
        try:
            async with session.post(
                address, data=json.dumps(self._body(notice)), headers=headers, allow_redirects=False
            ) as response:
                if 200 <= response.status < 300:
                    return "", None
                body = (await response.content.read(_MAX_RESPONSE_BYTES)).decode(errors="replace")
                retryable = response.status == 429 or response.status >= 500
                after = response.headers.get("Retry-After", "")
                pause = float(after) if after.isascii() and after.isdigit() else 0.0
                return f"{address.host} returned {response.status}: {body}", pause if retryable else None
        except TimeoutError:
            return f"{address.host} did not respond within {TIMEOUT_SECONDS:.0f} s", 0.0
        except (aiohttp.ClientError, OSError, ValueError) as error:
            return f"{address.host}: {type(error).__name__}", 0.0


def address_from(url: str | None, file: Path | None) -> Callable[[], str] | None:
    """Return a function that reads the URL from the file if given, else returns ``url``."""
    if file is not None:
        return file.read_text
    return (lambda: url) if url is not None else None
