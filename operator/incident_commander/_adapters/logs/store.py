"""Shared log store behaviour: HTTP access, and detection of the shipper's field names."""

import abc
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

import aiohttp

from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.options import parse_address, read_secret, require_option
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import open_session
from incident_commander._adapters.tls import ClientTls
from incident_commander._core.ports import Options
from incident_commander._core.ports.log_store import LogQuery, StoredLine
from incident_commander.errors import ConfigurationError, Forbidden, LogsUnavailable

_TIMEOUT = aiohttp.ClientTimeout(total=15)
_MAX_RESPONSE_BYTES = 16 * 1024 * 1024
_FIELD_OPTIONS = ("namespaceField", "podField", "containerField")
SETTINGS = {
    "url": "the store's base URL",
    "authorizationFile": "file with the value of the Authorization header; read for each request",
    "caFile": "the CA (PEM) of the store's certificate",
    "match": "fields that select this cluster in a shared store, as cluster=east",
    **dict.fromkeys(_FIELD_OPTIONS, "the name of this field; detected by default"),
}


class Convention(NamedTuple):
    """The fields in which a log shipper names a line's origin."""

    namespace: str
    pod: str
    container: str


FLUENT_BIT = Convention("kubernetes.namespace_name", "kubernetes.pod_name", "kubernetes.container_name")
CONVENTIONS = (
    Convention("kubernetes.pod_namespace", "kubernetes.pod_name", "kubernetes.container_name"),  # Vector
    FLUENT_BIT,
    Convention("kubernetes.namespace", "kubernetes.pod.name", "kubernetes.container.name"),  # Filebeat
    Convention("k8s.namespace.name", "k8s.pod.name", "k8s.container.name"),  # OpenTelemetry
    Convention("resource.k8s.namespace.name", "resource.k8s.pod.name", "resource.k8s.container.name"),  # in OpenSearch
    Convention(*(f"resource.attributes.k8s.{part}.name" for part in Convention._fields)),  # without aliases
    Convention("namespace", "pod", "container"),  # Alloy, Promtail
)
"""The plain names come last, because applications also use them for fields of their own."""


class HttpLogStore(abc.ABC):
    """Base ``ports.LogStore``. The constructor raises ``ConfigurationError``."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._url = parse_address(require_option(options, "url"))
        names = [options[option] for option in _FIELD_OPTIONS if option in options]
        if 0 < len(names) < len(_FIELD_OPTIONS):
            raise ConfigurationError(f"set all of {', '.join(_FIELD_OPTIONS)}, or none")
        self._convention = Convention(*names) if names else None
        pairs = [pair.strip().partition("=") for pair in options.get("match", "").split(",") if pair]
        if not all(name and value for name, _, value in pairs):
            raise ConfigurationError("match must be name=value pairs, for example cluster=east")
        self._match = {name: value for name, _, value in pairs}
        try:
            self._tls = ClientTls(options["caFile"]) if "caFile" in options else None
        except OSError as error:
            raise ConfigurationError(f"caFile cannot be used: {error}") from error

    async def search(self, query: LogQuery) -> Sequence[StoredLine]:
        """See ``ports.LogStore``."""
        try:
            self._convention = self._convention or await self._detect(query)
            lines = list(await self._search(query, self._convention))
        except (ValueError, KeyError, TypeError, AttributeError, OverflowError) as error:
            raise LogsUnavailable(f"{self._url.host} sent an unexpected response; check type and url") from error
        # Stores send the newest first. Reversing keeps the order of lines that have the same time.
        lines.reverse()
        return sorted(lines, key=lambda line: line.at)[-query.limit :]

    async def _detect(self, query: LogQuery) -> Convention:
        """Find the convention by which the namespace has a line. A query on unknown fields succeeds, but is empty."""
        sample = replace(query, pod_prefix="", container="", limit=5)
        for convention in CONVENTIONS:
            if any(line.pod for line in await self._search(sample, convention)):
                return convention
        raise LogsUnavailable(
            f"{self._url.host} has no lines of namespace {query.namespace} in this time range under known field "
            f"names; check the log shipper, or set {', '.join(_FIELD_OPTIONS)}"
        )

    @abc.abstractmethod
    async def _search(self, query: LogQuery, names: Convention) -> Iterable[StoredLine]:
        """Return the newest matching lines."""

    async def _request(self, method: str, path: str, headers: Mapping[str, str], **content: Any) -> bytes:
        url, host = self._url / path, self._url.host
        try:
            if "authorizationFile" in self._options:
                headers = {**headers, "Authorization": read_secret(self._options, "authorizationFile")}
            async with (
                open_session(_TIMEOUT, tls=self._tls, headers=headers) as session,
                session.request(
                    method, url, proxy=environment_proxy(url), allow_redirects=False, **content
                ) as response,
            ):
                body = await read_body(response, _MAX_RESPONSE_BYTES + 1)
        except ConfigurationError as error:
            raise LogsUnavailable(str(error)) from error
        except (aiohttp.ClientError, OSError) as error:
            raise LogsUnavailable(f"{host} is unreachable: {type(error).__name__}") from error
        if response.status in (401, 403):
            raise Forbidden(f"access to {host} is forbidden ({response.status}); check authorizationFile and tenant")
        if response.status != 200:
            raise LogsUnavailable(f"{host} returned {response.status}: {body[:200].decode(errors='replace')}")
        if len(body) > _MAX_RESPONSE_BYTES:
            raise LogsUnavailable(f"{host} returned more than {_MAX_RESPONSE_BYTES} bytes; narrow the search")
        return body
