"""HTTP transport to a trace store, with time and size limits. Redirects are not followed."""

import asyncio
import json
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import aiohttp
from yarl import URL

from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import open_session
from incident_commander._adapters.text_files import read_text_file
from incident_commander._adapters.tls import ClientTls
from incident_commander._core.ports import Span
from incident_commander._facts.snapshot.spans import parse_otlp
from incident_commander.errors import ConfigurationError, TracesUnavailable
from incident_commander.settings import PREFIX, Settings

_MAX_RESPONSE_BYTES = 8 * 1024 * 1024
_MAX_CONNECTIONS = 8
_TIMEOUT = aiohttp.ClientTimeout(total=20, sock_connect=5)


class TraceStore:
    """The base of trace store clients. ``url`` may carry ``user:password@``, which is never shown."""

    product: str

    def __init__(self, url: str, settings: Settings) -> None:
        try:
            address = URL(url)
        except ValueError:
            address = URL()
        if address.scheme not in ("http", "https") or not address.host:
            raise ConfigurationError(f"{PREFIX}{self.product.upper()}_URL must be a URL such as http://host:port")
        try:
            self._tls = ClientTls(settings.traces_ca_file)
        except OSError as error:
            raise ConfigurationError(f"{PREFIX}TRACES_CA_FILE must be a CA certificate in PEM ({error})") from error
        self._base = address.with_user(None).with_query(None).with_fragment(None)
        self._login = aiohttp.encode_basic_auth(address.user, address.password or "") if address.user else None
        self._settings = settings
        self._session: aiohttp.ClientSession | None = None

    async def close(self) -> None:
        """Close the connections."""
        if self._session is not None:
            await self._session.close()

    def _read_headers(self) -> dict[str, str]:
        """Return the request headers. The file is read each time, so that credentials can be rotated."""
        headers = {"Accept": "application/json", **({"Authorization": self._login} if self._login else {})}
        path = self._settings.traces_headers_file
        for number, line in enumerate(read_text_file(path).splitlines() if path else (), 1):
            name, colon, value = line.partition(":")
            if colon:
                headers[name.strip()] = value.strip()
            elif line.strip():
                raise self._build_error(f"line {number} of {path} is not a header such as X-Scope-OrgID: team-a")
        return headers

    def _build_error(self, problem: str) -> TracesUnavailable:
        return TracesUnavailable(f"{self.product} at {self._base.host}: {problem}")

    async def _get(self, path: str, query: Mapping[str, str | int], *, missing_ok: bool = False) -> Any:
        """Return the JSON response. With ``missing_ok``, status 404 is an empty result."""
        if self._session is None:
            self._session = open_session(_TIMEOUT, tls=self._tls, max_connections=_MAX_CONNECTIONS)
        try:
            headers, proxy = await asyncio.to_thread(self._read_headers), environment_proxy(self._base)
            async with self._session.get(
                self._base / path, params=query, headers=headers, proxy=proxy, allow_redirects=False
            ) as response:
                status, body = response.status, await read_body(response, _MAX_RESPONSE_BYTES + 1)
        except (aiohttp.ClientError, OSError, ValueError) as error:
            raise self._build_error(f"{type(error).__name__}: {error}") from error
        if status == 404 and missing_ok:
            return {}
        if status != 200:
            setting = "TRACES_HEADERS_FILE" if status in (401, 403) else f"{self.product.upper()}_URL"
            raise self._build_error(f"/{path} returned HTTP {status}; check {PREFIX}{setting}")
        if len(body) > _MAX_RESPONSE_BYTES:
            raise self._build_error(f"the response exceeds {_MAX_RESPONSE_BYTES:,} bytes")
        try:
            return json.loads(body)
        except (ValueError, RecursionError) as error:
            raise self._build_error(f"/{path} did not return JSON; the URL must be that of the query API") from error

    async def _get_spans(self, path: str, query: Mapping[str, str | int]) -> list[Span]:
        try:
            spans, _ = parse_otlp(await self._get(path, query, missing_ok=True))
        except ValueError as error:
            raise self._build_error(str(error)) from error
        default = self._settings.traces_namespace
        return [replace(span, namespace=default) if default and not span.namespace else span for span in spans]
