"""HTTP to a service, from a pod or from a workstation: directly, else through the API server's service proxy."""

import asyncio
import re
from functools import partial

import aiohttp
from yarl import URL

from incident_commander import errors
from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.kubernetes.http_answer import ServiceResponse
from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import open_session
from incident_commander.api import kinds

NOT_FROM_HERE = "NotFromHere"
"""``errors.Unavailable`` reason: this client has no route to the service, which may still be healthy."""
NO_SELECTOR = "NoSelector"
"""``errors.Unavailable`` reason: the API server did not proxy to a Service without a selector, which may be healthy."""

_TIMEOUT = aiohttp.ClientTimeout(total=10, connect=3)
_REDIRECTS = (301, 302, 303, 307, 308)
_MAX_RESPONSE_BYTES = 4 * 1024 * 1024
_SERVICE = re.compile(r"^(?P<name>[a-z0-9-]+)\.(?P<namespace>[a-z0-9-]+)(\.svc(\.[a-z0-9.-]+)?)?$")
_POD = re.compile(r"^(?P<name>[a-z0-9.-]+)\.(?P<namespace>[a-z0-9-]+)\.pod$")


class ServiceClient:
    """A GET-only HTTP client that follows at most one same-origin redirect."""

    def __init__(self, transport: Transport, user_agent: str) -> None:
        self._transport = transport
        self._identity = Identity(user_agent=user_agent)

    async def get(self, url: str, access: PrometheusAccess | None = None) -> ServiceResponse:
        """GET a URL directly or through the API server, and return the response whatever its status.

        ``access`` supplies Prometheus credentials and headers. The API server forwards headers except ``Authorization``
        (``apiserver/pkg/endpoints/filters/authentication.go``).

        Raises ``errors.Unavailable`` if both routes fail. The reason is ``NOT_FROM_HERE`` unless the API server itself
        could not reach the service.
        """
        headers = await asyncio.to_thread(access.read_headers) if access is not None else {}
        try:
            return await self._get_directly(url, access, headers)
        except (aiohttp.ClientError, OSError, ValueError) as error:
            # Names of Services resolve in the cluster only.
            direct = str(error) or type(error).__name__
        path = proxy_path(url)
        if path is None:
            raise errors.Unavailable(f"{url}: {direct}", reason=NOT_FROM_HERE)
        others = {name: value for name, value in headers.items() if name.lower() != "authorization"}
        try:
            status, body = await self._transport.get_proxied(self._identity, path, others)
        except errors.ClusterError as error:
            # Without an Endpoints object the proxy returns 404, and without an address that belongs to a pod 503
            # (ResourceLocation in kubernetes/pkg/registry/core/service/storage).
            if error.status in (404, 503) and (service := await self._find_service_without_selector(url)):
                detail = "" if error.status == 404 else f" ({error})"  # The 404 wrongly reports a missing Service.
                raise errors.Unavailable(
                    f"Service {service} has no selector, and the API server proxies only to pods{detail}",
                    reason=NO_SELECTOR,
                ) from error
            raise errors.Unavailable(
                f"{url}: directly: {direct}; through the API server: {error}",
                reason=NOT_FROM_HERE if error.status in (0, 401, 403) else error.reason,
            ) from error
        return ServiceResponse(status, body[:_MAX_RESPONSE_BYTES], "through the API server")

    async def _find_service_without_selector(self, url: str) -> str:
        """Return ``NAMESPACE/NAME`` if the URL names a readable Service without a selector, or else an empty string."""
        if (match := _SERVICE.match(URL(url).host or "")) is None:
            return ""
        cluster = KubernetesCluster(self._transport, self._identity)
        try:
            service = await cluster.get(kinds.SERVICE, match["namespace"], match["name"])
        except errors.ClusterError:
            return ""
        return "" if service["spec"].get("selector") else f"{match['namespace']}/{match['name']}"

    async def _get_directly(
        self, url: str, access: PrometheusAccess | None, headers: dict[str, str]
    ) -> ServiceResponse:
        tls = access.tls() if access is not None and (access.ca_file or access.ca) else None
        async with open_session(_TIMEOUT, tls=tls, headers=headers) as session:
            get = partial(session.get, proxy=environment_proxy(url), allow_redirects=False)
            response = await get(url)
            location = response.url.join(URL(response.headers.get("Location", "")))
            if response.status in _REDIRECTS and location.origin() == response.url.origin():
                response.release()
                response = await get(location)
            async with response:
                return ServiceResponse(response.status, await read_body(response, _MAX_RESPONSE_BYTES), "directly")


def proxy_path(url: str) -> str | None:
    """Return the API server proxy path for a Service URL, or None for other URLs.

    Accepts ``http://prometheus.monitoring.svc:9090/-/ready`` and, for a pod, ``http://NAME.NAMESPACE.pod:8081/``.
    """
    address = URL(url)
    pod = _POD.match(address.host or "")
    match = pod or _SERVICE.match(address.host or "")
    if match is None or address.scheme not in ("http", "https"):
        return None
    name = f"{address.scheme}:{match['name']}:{address.port}"
    query = f"?{address.raw_query_string}" if address.raw_query_string else ""
    plural = "pods" if pod else "services"
    return f"/api/v1/namespaces/{match['namespace']}/{plural}/{name}/proxy{address.raw_path}{query}"
