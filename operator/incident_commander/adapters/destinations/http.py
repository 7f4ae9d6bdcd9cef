"""Messages as POST requests: bounded in time, to nobody else, and with a reason where they are refused."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from typing import Any

import aiohttp
from yarl import URL

from incident_commander.adapters.http_body import body_of
from incident_commander.adapters.proxy import environment_proxy
from incident_commander.errors import ConfigurationError, NotDelivered
from incident_commander.ports import Notice, Options

TIMEOUT_SECONDS = 10
MAX_RECEIPT_BYTES = 16_384
_LARGEST_ANSWER = 300
"""Bytes of a refusal that are logged."""
_PASSING = (408, 429)
"""Too slow, and too many: the same request may be taken later."""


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
    """JSON for a service outside, by the proxy that the environment names. In headers ``_`` stands for a hyphen."""
    named = {name.replace("_", "-"): value for name, value in headers.items()}
    text = json.dumps(body, ensure_ascii=False).encode()
    return Request(address, text, {"Content-Type": "application/json", **named}, environment_proxy(address))


class Poster:
    """``ports.Destination`` of a product for which each message is one POST or several.

    ``requests`` makes them of the options, the message, its key, and whether there was one before about the same
    Incident. It may raise ``ConfigurationError``.
    """

    def __init__(self, options: Options, requests: Callable[[Options, Notice, str, bool], Iterable[Request]]) -> None:
        self._options = options
        self._requests = requests

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """See ``ports.Destination``."""
        try:
            requests = list(self._requests(self._options, notice, key, thread != ""))
        except ConfigurationError as error:  # a Secret that is being rotated may be right for the next try
            raise NotDelivered(str(error)) from error
        for request in requests:
            receipt = await _post(request)
            if request.confirm is not None and receipt:
                await request.confirm(request, receipt)
        return notice.uid


async def _post(request: Request) -> bytes:
    """Send the request, and return the response body if delivery has yet to be confirmed."""
    host = request.address.host
    patience = aiohttp.ClientTimeout(total=TIMEOUT_SECONDS)
    try:
        # Following a redirect would hand the message to somebody whom nobody has named.
        async with (
            aiohttp.ClientSession(timeout=patience) as session,
            session.post(
                request.address, data=request.body, headers=request.headers, proxy=request.proxy, allow_redirects=False
            ) as answer,
        ):
            if 200 <= answer.status < 300:
                return await body_of(answer, MAX_RECEIPT_BYTES) if request.confirm and answer.status == 202 else b""
            said = (await body_of(answer, _LARGEST_ANSWER)).decode(errors="replace")
            raise NotDelivered(
                f"{host} answered {answer.status}: {said}",
                final=answer.status not in _PASSING and answer.status < 500,
                retry_after=seconds(answer.headers.get("Retry-After", "")),
            )
    except TimeoutError as error:
        raise NotDelivered(f"{host} did not answer within {TIMEOUT_SECONDS} s") from error
    except (aiohttp.ClientError, OSError, ValueError) as error:
        raise NotDelivered(f"{host}: {type(error).__name__}") from error


def seconds(retry_after: str) -> float:
    """Retry-After is a number of seconds or a date (RFC 9110 §10.2.3); 0 for what is neither."""
    if retry_after.isascii() and retry_after.isdigit():
        return float(retry_after)
    try:
        return max(0.0, (parsedate_to_datetime(retry_after) - datetime.now(UTC)).total_seconds())
    except (TypeError, ValueError):
        return 0.0
