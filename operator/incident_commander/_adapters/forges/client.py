"""JSON over HTTP with one set of credentials: timeouts, size limits, rate limits and error mapping."""

import base64
import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import aiohttp
from yarl import URL

from incident_commander._adapters.destinations.http import parse_retry_after
from incident_commander._adapters.forges.objects import BlobCache
from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.secret_files import SecretFileError, read_secret_file
from incident_commander._adapters.sessions import open_session
from incident_commander._adapters.tls import ClientTls
from incident_commander._core.ports import Clock
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander.errors import ForgeRefused, ForgeUnauthorized, ForgeUnavailable

_TIMEOUT_SECONDS = 30
_MAX_RESPONSE_BYTES = 16 * 2**20
_DEFAULT_BACKOFF_SECONDS = 60
_MAX_BACKOFF_SECONDS = 3600


class HttpRefused(ForgeRefused):
    """A redirect or a client error other than a rate limit."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__("ForgeRefused", message)
        self.status = status


class _HttpUnauthorized(HttpRefused, ForgeUnauthorized):
    pass


class Client:
    """Sends nothing while a rate limit is in effect. Credentials never follow a redirect."""

    def __init__(self, credentials: Path, clock: Clock) -> None:
        self.clock = clock
        self.blobs = BlobCache()
        self.request_count = 0
        self._credentials = credentials
        self._session: aiohttp.ClientSession | None = None
        self._tls: ClientTls | None = None
        self._authority = ""
        self._blocked_until = 0.0

    def read_credential(self, key: str, *, required: bool = True) -> str:
        """Read a key of the mounted Secret. It is not cached, so rotation needs no restart."""
        try:
            value = read_secret_file(self._credentials / key, allow_lines=True)
        except SecretFileError:
            value = ""
        if required and not value:
            raise ForgeUnauthorized("ForgeRefused", f"Secret {self._credentials.name} is missing or has no key {key}")
        return value

    async def send(self, method: str, url: URL, headers: Mapping[str, str], body: object = None) -> Any:
        """Return the parsed response. Raises ``ForgeUnavailable`` or ``ForgeRefused``."""
        return (await self.exchange(method, url, headers, body))[0]

    async def exchange(
        self, method: str, url: URL, headers: Mapping[str, str], body: object = None
    ) -> tuple[Any, Mapping[str, str]]:
        """Return the parsed response and its headers."""
        response, content = await self._request(method, url, headers, body)
        self._record_rate_limit(response, content)
        if response.status >= 300:
            self._require_quota(url)
            detail = content[:2000].decode(errors="replace").replace(headers["Authorization"].split()[-1], "")
            message = (
                f"{method} {url.host}{url.path} returned HTTP {response.status}: {redact_and_truncate(detail, 200)}"
            )
            if response.status >= 500 or response.status == 408:
                raise ForgeUnavailable(message)
            if response.status == 401:
                raise _HttpUnauthorized(401, f"{message}; check the credentials in Secret {self._credentials.name}")
            raise HttpRefused(response.status, message)
        if len(content) == _MAX_RESPONSE_BYTES:
            raise ForgeRefused("SourceUnreadable", f"the response from {url.host}{url.path} is too large")
        try:
            return None if response.status == 204 else json.loads(content), response.headers
        except ValueError:
            raise ForgeUnavailable(f"{url.host}{url.path} did not return JSON; check the apiUrl") from None

    async def download(self, url: URL, headers: Mapping[str, str]) -> bytes:
        """Return an archive, truncated at the size limit, or nothing if it is refused.

        Archives have their own rate limit, which must not block other requests. GitHub redirects to a signed URL.
        """
        response, content = await self._request("GET", url, headers)
        if response.status == 302:
            location = response.headers.get("Location", "")
            codeload = f"https://codeload.{(url.host or '').removeprefix('api.')}/"
            if location.startswith((f"{url.origin()}/", codeload)):
                response, content = await self._request("GET", URL(location, encoded=True), {})
        return content if response.status == 200 else b""

    async def is_push_allowed(self, clone_url: str) -> bool | None:
        """Request the refs that git reads before a push, which needs write access. None means unknown."""
        url = URL(f"{clone_url.removesuffix('.git')}.git/info/refs?service=git-receive-pack")
        login = base64.b64encode(f"x-access-token:{self.read_credential('token')}".encode()).decode()
        try:
            response, _ = await self._request("GET", url, {"Authorization": f"Basic {login}"})
        except ForgeUnavailable:
            return None
        if response.status == 200 and response.content_type == "application/x-git-receive-pack-advertisement":
            return True
        return False if response.status == 403 else None

    async def close(self) -> None:
        """Close the connections."""
        if self._session is not None:
            await self._session.close()
            self._session = None

    async def _request(
        self, method: str, url: URL, headers: Mapping[str, str], body: object = None
    ) -> tuple[aiohttp.ClientResponse, bytes]:
        self._require_quota(url)
        self.request_count += 1
        try:
            proxy, tls = environment_proxy(url), self._load_tls()
            async with self._open_session().request(
                method, url, json=body, headers=headers, proxy=proxy, ssl=tls or True, allow_redirects=False
            ) as response:
                return response, await read_body(response, _MAX_RESPONSE_BYTES)
        except (aiohttp.ClientError, OSError, ValueError) as error:
            raise ForgeUnavailable(f"{url.host} is unreachable: {type(error).__name__}") from error

    def _open_session(self) -> aiohttp.ClientSession:
        if self._session is None:
            self._session = open_session(aiohttp.ClientTimeout(total=_TIMEOUT_SECONDS), keep_cookies=False)
        return self._session

    def _load_tls(self) -> ClientTls | None:
        """Return the context for the Secret's last valid ``ca.crt``, an optional key that may be added later."""
        authority = self.read_credential("ca.crt", required=False)
        if authority and authority != self._authority:
            try:
                self._tls, self._authority = ClientTls(pem=authority), authority
            except OSError:
                if self._tls is None:
                    raise
        return self._tls

    def _require_quota(self, url: URL) -> None:
        if (seconds := self._blocked_until - self.clock.now().timestamp()) > 0:
            raise ForgeUnavailable(f"{url.host} is rate limiting requests for {seconds:.0f} s", retry_after=seconds)

    def _record_rate_limit(self, response: aiohttp.ClientResponse, content: bytes) -> None:
        headers, now = response.headers, self.clock.now().timestamp()
        remaining, reset = (
            headers.get(f"X-RateLimit-{key}") or headers.get(f"RateLimit-{key}") or "" for key in ("Remaining", "Reset")
        )
        seconds = parse_retry_after(headers.get("Retry-After", ""))
        if not seconds and remaining == "0" and reset.isdecimal():
            seconds = max(1, int(reset) - now)
        if not seconds and (response.status == 429 or (response.status == 403 and b"rate limit" in content.lower())):
            seconds = _DEFAULT_BACKOFF_SECONDS
        if seconds:
            self._blocked_until = now + min(seconds, _MAX_BACKOFF_SECONDS)
