"""Bounded GET requests to Alertmanager's API."""

import asyncio
import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

import aiohttp
from aiohttp.abc import AbstractResolver
from yarl import URL

from incident_commander._adapters import sessions
from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.prometheus.sigv4 import sign_request
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._facts.intake.bounds import sanitize_text
from incident_commander._facts.intake.times import read_time
from incident_commander.errors import MetricsUnavailable, Unavailable

MAX_RESPONSE_BYTES = 16 * 1024 * 1024
_MAX_ERROR_BYTES = 200
_TIMEOUT = aiohttp.ClientTimeout(total=10, connect=5)
_WORKSPACE_PATH = re.compile(r"/workspaces/[^/]+/alertmanager/?")


@dataclass(frozen=True, slots=True)
class Response:
    """A response with any status. ``sent_at`` is on the server's clock, if it sent a Date header."""

    url: URL
    status: int
    sent_at: datetime
    body: bytes

    def parse(self) -> Any:
        """Return the JSON of a complete, successful response, otherwise None."""
        try:
            return json.loads(self.body) if self.status == 200 and len(self.body) <= MAX_RESPONSE_BYTES else None
        except ValueError, RecursionError:
            return None

    def parse_list(self) -> list[Any]:
        """Return the JSON array. Raises ``Unavailable`` for any other response."""
        if isinstance(entries := self.parse(), list):
            return entries
        problem = f"expected a list of {self.url.name} of at most {MAX_RESPONSE_BYTES} bytes"
        if self.status == 400:  # The body names the invalid matcher.
            problem = sanitize_text(self.body[:_MAX_ERROR_BYTES].decode(errors="replace").strip())
        raise Unavailable(f"{self.url.host}: {self.status}; {problem}")


def open_session(resolver: AbstractResolver | None = None) -> aiohttp.ClientSession:
    """Return a session with its own connections."""
    return sessions.open_session(_TIMEOUT, resolver=resolver)


async def request(
    session: aiohttp.ClientSession,
    base: URL,
    sigv4_region: str | None,
    resource: str,
    query: Sequence[tuple[str, str]],
    *,
    follow: bool = True,
) -> Response:
    """GET a resource, following redirects of unsigned requests if ``follow`` is set. Raises ``Unavailable``."""
    url = (base / "api/v2" / resource).with_query(query)
    signature: dict[str, str] = {}
    try:
        if sigv4_region and _WORKSPACE_PATH.fullmatch(base.path):
            signed_url, signature = await asyncio.to_thread(sign_request, sigv4_region, str(url))
            url = URL(signed_url, encoded=True)
        async with session.get(
            url, headers=signature, allow_redirects=follow and not signature, proxy=environment_proxy(url)
        ) as response:
            body = await read_body(response, MAX_RESPONSE_BYTES + 1)
            return Response(url, response.status, read_time(response.headers.get("Date")) or datetime.now(UTC), body)
    except (aiohttp.ClientError, OSError, TimeoutError, MetricsUnavailable) as error:
        raise Unavailable(f"{base.host}: {type(error).__name__}: {error}") from error
