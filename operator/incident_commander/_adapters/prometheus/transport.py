"""HTTP transport to Prometheus, with time and size limits. Credentials are never sent to another host."""

import asyncio
from collections.abc import Mapping
from urllib.parse import urlencode

import aiohttp
from yarl import URL

from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.prometheus.sigv4 import FORM_HEADERS, sign_request
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import open_session
from incident_commander.errors import ConfigurationError, MetricsUnavailable
from incident_commander.settings import PREFIX

_CHUNK_BYTES = 65536
_MAX_REDIRECTS = 5
"""Redirects that are followed."""


class PrometheusHttp:
    """``url`` may carry ``user:password@``, which is never shown."""

    def __init__(self, url: str, access: PrometheusAccess, timeout_seconds: float, largest: int) -> None:
        address = URL(url)
        if address.scheme not in ("http", "https") or not address.host:
            raise ConfigurationError(
                f"{PREFIX}PROMETHEUS_URL is {url!r}; it must be like http://prometheus.monitoring.svc:9090"
            )
        self.base = address.with_user(None).with_query(None).with_fragment(None)
        self._proxy = environment_proxy(self.base)
        self._login = aiohttp.encode_basic_auth(address.user, address.password or "") if address.user else None
        self._access = access
        self._tls = access.tls()
        self._timeout = aiohttp.ClientTimeout(total=timeout_seconds, connect=5)
        self._max_bytes = largest
        self._session: aiohttp.ClientSession | None = None

    async def close(self) -> None:
        """Close the connections."""
        if self._session is not None:
            await self._session.close()

    async def send(self, path: str, form: Mapping[str, str] | None = None) -> tuple[int, bytes]:
        """POST the form, or GET if there is none, and return the status and body.

        Redirects preserve the method and form. Raises ``MetricsUnavailable`` or an aiohttp error.
        """
        if self._session is None:
            self._session = open_session(self._timeout, tls=self._tls)
        secrets = await asyncio.to_thread(self._access.read_headers)
        if self._login is not None:
            secrets.setdefault("Authorization", self._login)
        path, _, query = path.partition("?")
        url, proxy = (self.base / path).update_query(query), self._proxy
        body = None if form is None else urlencode(form).encode()
        for _ in range(_MAX_REDIRECTS + 1):
            if region := self._access.sigv4_region:
                signed_url, signature = await asyncio.to_thread(sign_request, region, str(url), body)
                url, secrets = URL(signed_url, encoded=True), secrets | signature
            async with self._session.request(
                "GET" if form is None else "POST",
                url,
                data=body,
                headers={**secrets, **(FORM_HEADERS if body else {}), "Accept": "application/json"},
                proxy=proxy,
                allow_redirects=False,
            ) as response:
                location = response.headers.get("Location")
                if response.status not in (301, 302, 303, 307, 308) or not location:
                    return response.status, await self._read_body(response)
                url = self._check_redirect(path, url, url.join(URL(location)), secret=bool(secrets))
                proxy = environment_proxy(url)
        raise MetricsUnavailable(f"{self.base} redirects too many times, last to {_redact_url(url)}")

    def _check_redirect(self, path: str, source: URL, target: URL, *, secret: bool) -> URL:
        """Return the redirect target, or raise ``MetricsUnavailable`` if it is unsafe or not the API."""
        target_path = target.path.rstrip("/")
        if not target_path.endswith(f"/{path}"):
            raise MetricsUnavailable(
                f"{self.base} redirects to {_redact_url(target)}, which is not a Prometheus API (a login page?); "
                f"{PREFIX}PROMETHEUS_URL must be the base URL that serves /{path}"
            )
        if secret and (target.host != source.host or target.scheme not in (source.scheme, "https")):
            raise MetricsUnavailable(
                f"{self.base} redirects to {target.scheme}://{target.host}, which must not receive the credentials "
                f"given for {source.host}; set {PREFIX}PROMETHEUS_URL to "
                f"{_redact_url(target.with_path(target_path[: -len(path)]))}"
            )
        return target

    async def _read_body(self, response: aiohttp.ClientResponse) -> bytes:
        body = bytearray()
        async for chunk in response.content.iter_chunked(_CHUNK_BYTES):
            body += chunk
            if len(body) > self._max_bytes:
                raise MetricsUnavailable(
                    f"{self.base}: a response of more than {self._max_bytes} bytes was refused; "
                    "the query selects too many series"
                )
        return bytes(body)


def _redact_url(url: URL) -> str:
    """Return the URL without credentials, query and fragment."""
    return str(url.with_user(None).with_query(None).with_fragment(None))
