"""Delivery by HTTP POST, with a timeout and without following redirects."""

import json
from collections.abc import Awaitable, Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from typing import Any

import aiohttp
from yarl import URL

from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import open_session
from incident_commander._core.ports import Notice, Options
from incident_commander.errors import ConfigurationError, NotDelivered

TIMEOUT_SECONDS = 10
MAX_RECEIPT_BYTES = 16_384
_MAX_ERROR_BODY_BYTES = 300
"""How much of an error response is logged."""
_RETRYABLE_STATUSES = (408, 429)
"""Request Timeout and Too Many Requests: the same request may succeed later."""


@dataclass(frozen=True, slots=True)
class Request:
    """One POST."""

    address: URL
    body: bytes
    headers: Mapping[str, str] = field(default_factory=dict)
    proxy: str | None = None
    confirm: Callable[[Request, bytes], Awaitable[None]] | None = None
    """For asynchronous APIs: takes the request and the body of its 202 response, and may raise ``NotDelivered``."""


def api_call(address: URL, body: Mapping[str, Any], **headers: str) -> Request:
    """Build a JSON request that uses the environment's proxy. Underscores in header names become hyphens."""
    extra_headers = {name.replace("_", "-"): value for name, value in headers.items()}
    text = json.dumps(body, ensure_ascii=False).encode()
    return Request(address, text, {"Content-Type": "application/json", **extra_headers}, environment_proxy(address))


class Poster:
    """A ``ports.Destination`` that sends each notification as one or more POST requests.

    ``requests`` builds them from the options, the notice, its idempotency key, and whether it follows an earlier notice
    about the same Incident. It may raise ``ConfigurationError``.
    """

    def __init__(self, options: Options, requests: Callable[[Options, Notice, str, bool], Iterable[Request]]) -> None:
        self._options = options
        self._requests = requests

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """Deliver a notification over HTTP and return the Incident's UID as the thread ID. Raises ``NotDelivered``."""
        try:
            requests = list(self._requests(self._options, notice, key, thread != ""))
        except ConfigurationError as error:  # Retryable: the Secret may be in the middle of a rotation.
            raise NotDelivered(str(error)) from error
        for request in requests:
            receipt = await _post(request)
            if request.confirm is not None and receipt:
                await request.confirm(request, receipt)
        return notice.uid


class Pager(Poster):
    """A ``Poster`` whose thread is the key of an alert, so that the Incidents of one outage can share it."""

    shares_pages = True

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """Update the alert that ``thread`` names, or else the Incident's own. Raises ``NotDelivered``."""
        return await super().send(replace(notice, uid=thread or notice.uid), key, thread)


async def _post(request: Request) -> bytes:
    """Send the request, and return the response body if delivery has yet to be confirmed."""
    host = request.address.host
    timeout = aiohttp.ClientTimeout(total=TIMEOUT_SECONDS)
    try:
        # A redirect would send the notification to a host that was not configured.
        async with (
            open_session(timeout) as session,
            session.post(
                request.address, data=request.body, headers=request.headers, proxy=request.proxy, allow_redirects=False
            ) as response,
        ):
            if 200 <= response.status < 300:
                return (
                    await read_body(response, MAX_RECEIPT_BYTES) if request.confirm and response.status == 202 else b""
                )
            detail = (await read_body(response, _MAX_ERROR_BODY_BYTES)).decode(errors="replace")
            raise NotDelivered(
                f"{host} returned HTTP {response.status}: {detail}",
                final=response.status not in _RETRYABLE_STATUSES and response.status < 500,
                retry_after=parse_retry_after(response.headers.get("Retry-After", "")),
            )
    except TimeoutError as error:
        raise NotDelivered(f"{host} did not respond within {TIMEOUT_SECONDS} s") from error
    except (aiohttp.ClientError, OSError, ValueError) as error:
        raise NotDelivered(f"{host}: {type(error).__name__}") from error


def parse_retry_after(retry_after: str) -> float:
    """Parse Retry-After, which is seconds or a date (RFC 9110 §10.2.3). Return 0 if it is invalid."""
    if retry_after.isascii() and retry_after.isdigit():
        return float(retry_after)
    try:
        return max(0.0, (parsedate_to_datetime(retry_after) - datetime.now(UTC)).total_seconds())
    except TypeError, ValueError:
        return 0.0
