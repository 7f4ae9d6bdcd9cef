"""HTTP transport to the API server: authentication, timeouts and read retries.

Credentials come from ``kubernetes.aio.config``. That package's typed models are never imported, which halves memory
use.
"""

import asyncio
import json
import random
import re
from collections.abc import AsyncIterator, Callable, Coroutine, Mapping
from contextlib import nullcontext
from dataclasses import dataclass, field
from functools import partial
from types import MappingProxyType
from typing import Any
from urllib.parse import urlencode

import aiohttp
from kubernetes.aio.client.configuration import Configuration
from kubernetes.aio.config import ConfigException, load_incluster_config, load_kube_config_from_dict
from pydantic_core import from_json

from incident_commander import errors
from incident_commander._adapters.kubernetes.encoding import encode
from incident_commander._adapters.kubernetes.errors import error_from_response, parse_status_object
from incident_commander._adapters.kubernetes.fencing import write_while_leader
from incident_commander._adapters.kubernetes.kubeconfig import Kubeconfig, find_kubeconfig
from incident_commander._adapters.kubernetes.lanes import SoftConcurrencyLimit
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import PoolGeneration, open_session
from incident_commander._adapters.tls import ClientTls
from incident_commander._core.ports.garbage import pause_collection

_READ_TIMEOUT = aiohttp.ClientTimeout(total=15, connect=5)
_WRITE_TIMEOUT = aiohttp.ClientTimeout(total=30, connect=5)
"""Admission webhooks may hold a write for up to 30 s; giving up earlier would leave its outcome unknown."""
_WATCH_TIMEOUT = aiohttp.ClientTimeout(total=None, connect=5, sock_read=120)
"""The API server sends a bookmark about once a minute on an idle watch."""
_WATCH_START_SECONDS = 15.0
"""The timeout for a watch's response headers, which the API server sends before any event."""
_LEASE_SECONDS = 3
_LEASE_TIMEOUT = aiohttp.ClientTimeout(total=_LEASE_SECONDS)
"""A renewal starts 5 s before the holder stops trusting its Lease, which leaves time for a second connection."""
_READ_ATTEMPTS = 3
_FIRST_BACKOFF_SECONDS = 0.2
_MAX_BACKOFF_SECONDS = 5.0
_RESTART_GRACE_SECONDS = 10.0
"""A restarted API server returns 403 until it has loaded its RBAC roles.
https://github.com/kubernetes/kubernetes/blob/master/plugin/pkg/auth/authorizer/rbac/rbac.go"""
_POOL_SIZE = 64
_MAX_CONCURRENT_READS, _MAX_QUEUE_SECONDS = 12, 0.25
"""Further reads wait this long for a free connection before opening a new one."""
_IDLE_SECONDS = 60
"""Keep-alive timeout, below the API server's 90 s (apiserver's server/secure_serving.go)."""
_CREDENTIAL_ERRORS = (ConfigException, OSError, ValueError, TypeError)
"""Exceptions that the client library raises for invalid credentials."""

_Response = tuple[int, Mapping[str, str], bytes]

RequestObserver = Callable[[str, int, float], None]
"""Called after each request with the method, status (0 without a response) and duration in seconds."""
Listener = Callable[[str, float], None]
"""Called after each uncancelled request with the connection error (empty if none) and duration in seconds."""


@dataclass(frozen=True, slots=True)
class Credentials:
    """Connection details for libraries that have their own HTTP client."""

    server: str
    authorization: str
    """Value of the header, for example ``Bearer ...``; empty with a client certificate."""
    tls: ClientTls
    proxy: str | None
    """The kubeconfig's proxy. If None, the proxy environment variables apply."""


def _ignore_request(method: str, status: int, seconds: float) -> None:
    """Do nothing; the default ``RequestObserver``."""


def _ignore_outcome(problem: str, seconds: float) -> None:
    """Do nothing; the default ``Listener``."""


@dataclass(frozen=True, slots=True)
class Identity:
    """The client identity and ``Accept`` header for requests.

    ``impersonate`` is a user name such as ``system:serviceaccount:ns:name``. ``token`` is a caller's bearer token;
    it needs ``Transport.without_credentials``. Raises ``Forbidden`` for a blank or malformed name or token.
    """

    user_agent: str = "incident-commander"
    impersonate: str | None = None
    observe: RequestObserver = _ignore_request
    accept: str = "application/json"
    groups: tuple[str, ...] = ()
    token: str | None = field(default=None, repr=False)
    compact_lists: bool = False
    allows_compression: bool = True
    is_leader_election: bool = False
    """Whether requests get a short timeout, and connections for which other requests cannot make them wait."""
    lease_seconds_left: Callable[[], float] | None = None
    """If set, writes other than dry runs are refused or aborted once this returns zero."""

    def __post_init__(self) -> None:
        # The API server trims headers and ignores an empty Impersonate-User, so the process would act as itself.
        if self.impersonate is not None or self.groups:
            for name in (self.impersonate, *self.groups):
                if not name or name != name.strip() or not name.isprintable():
                    raise errors.Forbidden(f"cannot impersonate {name!r}: the name is blank or malformed")
        if self.token is not None and not re.fullmatch(r"[!-~]+", self.token):
            raise errors.Forbidden("the bearer token is blank or malformed", status=401, reason="Unauthorized")


class Transport:
    """The connections to one API server; several identities may share them."""

    def __init__(self, configuration: Configuration, reload: Callable[[], Any] | None = None) -> None:
        self._configuration = configuration
        self._reload = reload
        self._tls = _tls(configuration)
        self._sessions: dict[bool, aiohttp.ClientSession] = {}
        """The sessions, by whether they serve leader election."""
        self._generation = PoolGeneration()
        self._read_limit = SoftConcurrencyLimit(_MAX_CONCURRENT_READS, _MAX_QUEUE_SECONDS)
        self.listener: Listener = _ignore_outcome
        self._unreachable_at = -_RESTART_GRACE_SECONDS

    @classmethod
    async def connect(cls, kubeconfig: str | None = None, context: str | None = None) -> Transport:
        """Load credentials; no request is made yet.

        Order: the named kubeconfig, ``$KUBECONFIG``, the pod's ServiceAccount, ``~/.kube/config``.
        Raises ``ConfigurationError`` that says where it looked.
        """
        configuration = Configuration()
        where = find_kubeconfig(kubeconfig, context)
        if where is None:
            try:
                load_incluster_config(client_configuration=configuration)
                return cls(configuration)
            except (ConfigException, OSError) as error:
                raise errors.ConfigurationError(
                    f"this looks like a pod (KUBERNETES_SERVICE_HOST is set), but its ServiceAccount cannot be used: "
                    f"{error}. Set automountServiceAccountToken: true, or name a file with --kubeconfig"
                ) from error
        # Pin the context, so that switching current-context cannot redirect a running process to another cluster.
        name = Kubeconfig.read(where).context_name(context)

        async def load() -> None:
            config = Kubeconfig.read(where).extract_context(name)
            await load_kube_config_from_dict(config, client_configuration=configuration)
            plugin = config["users"][0]["user"].get("exec")
            if plugin and not configuration.api_key and not configuration.cert_file:
                raise ConfigException(f"{plugin.get('command')} gave no credentials")

        try:
            await load()
            return cls(configuration, load)
        except _CREDENTIAL_ERRORS as error:
            raise errors.ConfigurationError(
                f"no API server: kubeconfig {where} cannot be used with context {name} ({error}). Set KUBECONFIG or "
                "--kubeconfig to a file that kubectl accepts, or run in a pod with a ServiceAccount"
            ) from error

    def without_credentials(self) -> Transport:
        """Return a separate connection pool for callers' tokens. Raises ``ConfigurationError`` without TLS.

        The API server prefers a client certificate to a token, and ``kubectl proxy`` adds its own credentials.
        """
        if not self._configuration.host.startswith("https://"):
            raise errors.ConfigurationError(
                f"cannot send users' tokens to {self._configuration.host}; use the API server's https:// address"
            )
        configuration = Configuration()
        for name in ("host", "ssl_ca_cert", "tls_server_name", "verify_ssl", "proxy"):
            setattr(configuration, name, getattr(self._configuration, name))
        return Transport(configuration)

    async def close(self) -> None:
        """Close all connections."""
        for session in list(self._sessions.values()):
            await session.close()

    async def credentials(self) -> Credentials:
        """Reload and return the credentials, picking up rotated tokens."""
        await self._reload_credentials()
        config = self._configuration
        return Credentials(
            server=str(config.host),
            authorization=await self._authorization(),
            tls=self._tls,
            proxy=config.proxy,
        )

    async def read(self, identity: Identity, path: str, query: Mapping[str, str | int] | None = None) -> bytes:
        """GET with jittered retries on throttling, unavailability, or a 403 just after an outage.

        Raises ``Throttled`` if ``Retry-After`` exceeds the maximum backoff.
        """
        delay = _FIRST_BACKOFF_SECONDS
        for _ in range(_READ_ATTEMPTS - 1):
            try:
                return await self._get(identity, path, query)
            except errors.Throttled as error:
                if error.retry_after > _MAX_BACKOFF_SECONDS:
                    raise
                delay = max(delay, error.retry_after)
            except errors.Unavailable:
                pass
            except errors.Forbidden:
                if _now() - self._unreachable_at > _RESTART_GRACE_SECONDS:
                    raise
            await asyncio.sleep(delay * random.uniform(1.0, 1.5))
            delay = min(delay * 4, _MAX_BACKOFF_SECONDS)
        return await self._get(identity, path, query)

    async def _get(self, identity: Identity, path: str, query: Mapping[str, str | int] | None) -> bytes:
        async with nullcontext() if identity.is_leader_election else self._read_limit:
            return await self.send(identity, "GET", path, query)

    async def send(
        self,
        identity: Identity,
        method: str,
        path: str,
        query: Mapping[str, str | int] | None = None,
        body: Any = None,
        content_type: str = "application/json",
    ) -> bytes:
        """Send a request, retrying only after refreshing expired credentials. Raises ``ClusterError``."""
        if identity.is_leader_election:
            query = {**(query or {}), "timeout": f"{_LEASE_SECONDS}s"}
        exchange: Callable[[], Coroutine[Any, Any, _Response]]
        exchange = partial(self._exchange, identity, method, path, query, body, content_type)
        if identity.lease_seconds_left is not None and method != "GET" and "dryRun" not in (query or {}):
            exchange = partial(write_while_leader, f"{method} {path}", exchange, identity.lease_seconds_left)
        response = await exchange()
        if response[0] == 401 and self._reload is not None:
            # Exec plugin tokens are short-lived. A 401 request was not processed, so retrying is safe.
            await self._reload_credentials()
            response = await exchange()
        status, headers, content = response
        if status >= 400:
            guarded = isinstance(body, list) and any(isinstance(op, dict) and op.get("op") == "test" for op in body)
            raise error_from_response(f"{method} {path}", status, headers, content, guarded=guarded)
        return content

    async def get_proxied(self, identity: Identity, path: str, headers: Mapping[str, str]) -> tuple[int, bytes]:
        """GET a proxied path and return the backend's status and body.

        Raises ``ClusterError`` if the API server rejects the request or cannot reach the backend.
        """
        status, response_headers, content = await self._exchange(identity, "GET", path, None, None, "", headers)
        if status >= 400 and parse_status_object(content):
            raise error_from_response(f"GET {path}", status, response_headers, content)
        return status, content

    async def stream(self, identity: Identity, path: str, query: Mapping[str, str | int]) -> AsyncIterator[bytes]:
        """Yield an empty line once connected, then the lines of a watch until it ends. Raises ``ClusterError``."""
        url = self._configuration.host + path + "?" + urlencode(query)
        try:
            headers = await self._headers(identity)
            async with asyncio.timeout(_WATCH_START_SECONDS):
                response = await self._session().get(url, headers=headers, timeout=_WATCH_TIMEOUT, ssl=self._tls)
            async with response:
                if response.status >= 400:
                    if response.status == 401:
                        await self._reload_credentials()
                    body = bytes(await response.read())
                    raise error_from_response(f"GET {path}", response.status, response.headers, body)
                try:
                    yield b""
                    rest = b""
                    async for chunk in response.content.iter_any():
                        *lines, rest = (rest + chunk).split(b"\n") if b"\n" in chunk else (rest + chunk,)
                        for line in lines:
                            yield line
                finally:
                    # A graceful TLS shutdown waits for the server, and can outlast the session and its event loop.
                    if response.connection and response.connection.transport:
                        response.connection.transport.abort()
        except (aiohttp.ClientError, OSError) as error:
            self._unreachable_at = _now()
            raise errors.Unavailable(f"GET {path}: {type(error).__name__}: {error}", status=0) from error

    async def _reload_credentials(self) -> None:
        """Reload credentials. Raises the retryable ``Unavailable``, since the kubeconfig may be partly written."""
        if self._reload is not None:
            try:
                await self._reload()
                if self._configuration.cert_file:
                    # A plugin stores its certificate in a new file. The pool does not mix the contexts' connections.
                    self._tls = _tls(self._configuration)
            except (errors.ConfigurationError, *_CREDENTIAL_ERRORS) as error:
                raise errors.Unavailable(
                    f"cannot reload credentials: {error}", status=0, reason="NoCredentials"
                ) from error

    async def _authorization(self) -> str:
        return (await self._configuration.get_api_key_with_prefix("BearerToken") or "").strip()

    async def _headers(self, identity: Identity) -> list[tuple[str, str]]:
        headers = {"Accept": identity.accept, "User-Agent": identity.user_agent}
        if not identity.allows_compression:
            headers["Accept-Encoding"] = "identity"
        if identity.impersonate is not None:
            headers["Impersonate-User"] = identity.impersonate
        authorization = await self._authorization()
        if identity.token is not None:
            if authorization or self._configuration.cert_file:
                raise errors.ConfigurationError("a caller's token needs Transport.without_credentials()")
            authorization = f"Bearer {identity.token}"
        if authorization:
            headers["Authorization"] = authorization
        return [*headers.items(), *(("Impersonate-Group", group) for group in identity.groups)]

    def _session(self, is_leader_election: bool = False) -> aiohttp.ClientSession:
        """Return a pooled HTTP session for the API server, creating it on first use."""
        if is_leader_election not in self._sessions:
            self._sessions[is_leader_election] = open_session(
                _READ_TIMEOUT,
                tls=self._tls,
                max_connections=_POOL_SIZE,
                idle_seconds=_IDLE_SECONDS,
                generation=self._generation,
                proxy=self._configuration.proxy or environment_proxy(self._configuration.host),
                # Identities share this session, so a proxy's login cookie must not be replayed.
                keep_cookies=False,
            )
        return self._sessions[is_leader_election]

    async def _exchange(
        self,
        identity: Identity,
        method: str,
        path: str,
        query: Mapping[str, str | int] | None,
        body: Any,
        content_type: str,
        extra_headers: Mapping[str, str] = MappingProxyType({}),
    ) -> _Response:
        """Send one API server request, record its latency, and return the status, headers and body.

        Raises ``Unavailable`` on a network error or timeout, but not on an HTTP error status.
        """
        headers = await self._headers(identity)
        if content_type:
            headers.append(("Content-Type", content_type))
        reserved = {name.lower() for name, _ in headers}
        headers += [header for header in extra_headers.items() if header[0].lower() not in reserved]
        url = self._configuration.host + path + ("?" + urlencode(query) if query else "")
        timeout = _READ_TIMEOUT if method == "GET" else _WRITE_TIMEOUT
        started, status = _now(), 0
        try:
            response = await self._session(identity.is_leader_election).request(
                method,
                url,
                headers=headers,
                data=None if body is None else encode(body),
                timeout=_LEASE_TIMEOUT if identity.is_leader_election else timeout,
                ssl=self._tls,
            )
            content = bytes(await response.read())
            status = int(response.status)
            self.listener("", _now() - started)
            return status, response.headers, content
        except (aiohttp.ClientError, OSError) as error:
            timed_out = isinstance(error, TimeoutError)
            problem = f"{method} {path}: " + ("request timed out" if timed_out else f"{type(error).__name__}: {error}")
            self.listener(problem, _now() - started)
            self._unreachable_at = _now() if not timed_out else self._unreachable_at
            raise errors.Unavailable(problem, status=0, reason="Timeout" if timed_out else "NoAnswer") from error
        finally:
            identity.observe(method, status, _now() - started)


def _now() -> float:
    return asyncio.get_running_loop().time()


def _tls(configuration: Configuration) -> ClientTls:
    """Build the TLS context for the API server from the client's CA, certificate and verification settings."""
    context = ClientTls(configuration.ssl_ca_cert, server_name=configuration.tls_server_name)
    if configuration.cert_file:
        context.load_cert_chain(configuration.cert_file, configuration.key_file)
    if not configuration.verify_ssl:
        context.disable_verification()
    return context


@pause_collection()
def _parse_json(content: bytes) -> Any:
    """Parse with pydantic's parser, which shares repeated strings. It refuses deep nesting and lone surrogates."""
    try:
        return from_json(content)
    except ValueError:
        return json.loads(content)


def decode(request: str, content: bytes) -> dict[str, Any]:
    """Parse a JSON object. Raises ``Unavailable`` for other content, such as a proxy's error page."""
    try:
        value = _parse_json(content)
    except ValueError as error:
        raise errors.Unavailable(f"{request}: the response is not JSON", status=0, reason="NotJSON") from error
    if not isinstance(value, dict):
        raise errors.Unavailable(f"{request}: the response is not a JSON object", status=0, reason="NotJSON")
    return value
