"""The renderer's only network access: anonymous GET requests below the URLs that an administrator lists."""

import json
import re
import time
from collections.abc import Awaitable, Callable, Hashable, Sequence
from contextlib import suppress
from urllib.parse import unquote

import aiohttp
from yarl import URL

from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.renderer.files import MAX_TREE_BYTES, MIB
from incident_commander._adapters.sessions import open_session
from incident_commander._core.ports.renderer import RenderFailure, RenderRefusal
from incident_commander._fixes.gitops.documents import Node
from incident_commander.errors import ConfigurationError

MAX_DOWNLOAD_BYTES = 48 * MIB
_MAX_REDIRECTS = 5
_MAX_CACHE_ENTRIES = 256
_CACHE_SECONDS = 300
_TIMEOUT = aiohttp.ClientTimeout(total=30, connect=5)
_ACCEPT = "application/vnd.oci.image.manifest.v1+json, */*"


class Downloads:
    """Fetches from ``sources``, which are URL prefixes. Raises ``ConfigurationError`` for an invalid prefix."""

    def __init__(self, sources: Sequence[str]) -> None:
        self._sources = [_parse_source(source) for source in sources]
        self._cache: dict[Hashable, tuple[float, bytes]] = {}

    def is_allowed(self, url: URL) -> bool:
        """Return True if the URL is below a source, however the server decodes its path."""
        if url.user or url.password or re.search(r"/\.\.(?:[/;]|$)|\\", unquote(url.path)):
            return False
        return any(
            _is_same_origin(url, source) and f"{url.raw_path}/".startswith(f"{source.raw_path.rstrip('/')}/")
            for source in self._sources
        )

    def locate_registry(self, reference: str) -> URL:
        """Return the API URL of an ``oci://`` reference. It is plain HTTP only if a source lists it so."""
        url = _convert_oci(URL(reference))
        return url.with_scheme("http") if not self.is_allowed(url) and self.is_allowed(url.with_scheme("http")) else url

    async def get_cached(self, key: Hashable, load: Callable[[], Awaitable[bytes]]) -> bytes:
        """Return a recent result of ``load``. Downloads are anonymous, so all tenants can share them."""
        if key in self._cache and self._cache[key][0] > time.monotonic():
            return self._cache[key][1]
        content = await load()
        self._cache.pop(key, None)
        self._cache[key] = time.monotonic() + _CACHE_SECONDS, content
        while (
            len(self._cache) > _MAX_CACHE_ENTRIES or sum(len(item[1]) for item in self._cache.values()) > MAX_TREE_BYTES
        ):
            del self._cache[next(iter(self._cache))]
        return content

    async def fetch(self, url: URL) -> bytes:
        """Return the content at a URL. Raises ``RenderRefusal``."""
        try:
            async with open_session(_TIMEOUT, keep_cookies=False) as session:
                return await self._follow(session, url)
        except (aiohttp.ClientError, TimeoutError, ValueError) as error:
            raise refuse_download(url, f"the request failed ({type(error).__name__})") from None

    async def _follow(self, session: aiohttp.ClientSession, url: URL, registry: URL | None = None) -> bytes:
        """Follow redirects and one token challenge. A ``registry`` may serve its tokens at any of its own paths."""
        headers = {"Accept": _ACCEPT}
        for hop in range(_MAX_REDIRECTS + 1):
            if not (self.is_allowed(url) or (hop == 0 and registry and _is_same_origin(url, registry))):
                raise refuse_download(url, "it is not in gitOps.renderer.sources")
            proxy = environment_proxy(url)
            async with session.get(url, headers=headers, allow_redirects=False, proxy=proxy) as response:
                challenge = dict(re.findall(r'(\w+)="([^"]*)"', response.headers.get("WWW-Authenticate", "")))
                if response.status == 200:
                    content = await read_body(response, MAX_DOWNLOAD_BYTES + 1)
                    if len(content) > MAX_DOWNLOAD_BYTES:
                        raise refuse_download(
                            url, f"it exceeds {MAX_DOWNLOAD_BYTES // MIB} MiB", RenderFailure.OVER_LIMIT
                        )
                    return content
                if response.status in (301, 302, 303, 307, 308):
                    previous, url = url, url.join(URL(response.headers.get("Location", ""), encoded=True))
                    if not _is_same_origin(url, previous):
                        headers.pop("Authorization", None)
                elif (
                    response.status == 401
                    and "://" in challenge.get("realm", "")
                    and not (registry or "Authorization" in headers)
                ):
                    realm = URL(challenge.pop("realm")).update_query(challenge)
                    grant = decode_json(realm, await self._follow(session, realm, url))
                    headers["Authorization"] = f"Bearer {grant.text('token') or grant.text('access_token')}"
                else:
                    hint = "; the renderer has no credentials" if response.status in (401, 403) else ""
                    raise refuse_download(url, f"HTTP {response.status}{hint}")
        raise refuse_download(url, f"more than {_MAX_REDIRECTS} redirects")


def decode_json(url: URL, content: bytes) -> Node:
    """Parse a registry's response of up to 1 MiB."""
    try:
        return Node("", (), json.loads(content[:MIB]))
    except ValueError:
        raise refuse_download(url, "the response is invalid or oversized JSON") from None


def refuse_download(url: URL, problem: str, failure: RenderFailure = RenderFailure.NOT_FETCHABLE) -> RenderRefusal:
    """Build a refusal that names the URL without its credentials and query."""
    return RenderRefusal(
        failure, f"cannot fetch {(url.with_user(None) if url.host else url).with_query(None)}: {problem}"
    )


def _parse_source(source: str) -> URL:
    with suppress(ValueError):
        if re.fullmatch(r"(https?|oci)://[^\s@?#*/][^\s@?#*]*", source):
            return _convert_oci(URL(source))
    raise ConfigurationError(
        "a renderer source must be an http, https or oci URL without credentials, query or wildcard, "
        "such as https://charts.example.com/stable"
    )


def _convert_oci(url: URL) -> URL:
    if url.scheme != "oci":
        return url
    url = url.with_host("registry-1.docker.io") if url.host == "docker.io" else url
    return url.with_scheme("https").with_path(f"/v2{url.path}")


def _is_same_origin(first: URL, second: URL) -> bool:
    return (first.scheme, first.host, first.port) == (second.scheme, second.host, second.port)
