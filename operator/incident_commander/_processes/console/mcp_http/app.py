"""The ASGI application: the SDK's Streamable HTTP transport as an OAuth resource server."""

import asyncio
import math
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from importlib.metadata import version

import structlog
from mcp.server import MCPServer
from mcp.server.auth.routes import build_resource_metadata_url
from mcp.server.auth.settings import AuthSettings
from mcp.server.transport_security import TransportSecuritySettings
from mcp.types import INVALID_REQUEST
from pydantic import AnyHttpUrl
from starlette.datastructures import Headers
from starlette.responses import JSONResponse, PlainTextResponse, Response
from starlette.types import ASGIApp, Receive, Scope, Send
from yarl import URL

from incident_commander._core.ports import Clock, Cluster
from incident_commander._processes.console.identity.settings import ConsoleSettings, is_secure_url
from incident_commander._processes.console.mcp_http.dispatch import CallerToken, DispatchingServer
from incident_commander._processes.console.mcp_http.tokens import Authenticator
from incident_commander._processes.console.rest.limits import MAX_FIX_BODY_BYTES, RateLimiter
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._processes.gateway.authentication import User
from incident_commander.errors import ConfigurationError

PATH = "/mcp"
MAX_REQUESTS_PER_MINUTE = 600
_DISCARD_SECONDS = 2
_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class Endpoint:
    """The server's public URL and OIDC login. Raises ``ConfigurationError``."""

    url: str
    login: ConsoleSettings
    oidc_audience: str

    def __post_init__(self) -> None:
        if not is_secure_url(self.url) or URL(self.url).path_qs != PATH or URL(self.url).fragment:
            raise ConfigurationError(f"--url must be https://HOST{PATH}; http:// works only on loopback")
        if self.oidc_audience == self.login.oidc_client_id:
            raise ConfigurationError("--oidc-audience must not be the console's client ID, whose tokens work elsewhere")


@asynccontextmanager
async def open_app(
    endpoint: Endpoint,
    cluster: Cluster,
    clock: Clock,
    create_tools: Callable[[User], Awaitable[MCPServer]],
    instructions: str,
) -> AsyncIterator[ASGIApp]:
    """Yield the application. It keeps no sessions, so any replica can serve any request."""
    login, name = endpoint.login, "incident-commander"
    gate = _Gate(endpoint, Authenticator(cluster, clock, login, endpoint.oidc_audience))
    auth = {
        "issuer_url": login.oidc_issuer or endpoint.url,
        # Without a provider there is no authorization server to publish.
        "resource_server_url": endpoint.url if login.oidc_issuer else None,
        "scopes_supported": list(login.oidc_scopes) if login.oidc_issuer else None,
        "validate_token_resource": False,  # The Authenticator checks audiences, which need not be URLs.
    }
    server = DispatchingServer(
        create_tools,
        clock,
        name=name,
        version=version(name),
        instructions=instructions,
        log_level="WARNING",
        token_verifier=gate,
        auth=AuthSettings.model_validate(auth),
    )
    transport = server.streamable_http_app(
        streamable_http_path=PATH,
        stateless_http=True,
        max_request_body_size=MAX_FIX_BODY_BYTES,
        transport_security=TransportSecuritySettings(validate_host=False, allowed_origins=[gate.origin]),
    )
    transport.add_middleware(gate.protect)  # Before the SDK's authentication, whose ApiErrors it handles.
    async with server.session_manager.run():
        yield transport


async def _discard_body(receive: Receive) -> None:
    """Read a refused request's body. A client that is still sending would see a reset instead of the refusal."""
    with suppress(TimeoutError):
        async with asyncio.timeout(_DISCARD_SECONDS):
            while (await receive()).get("more_body"):
                pass


class _Gate:
    """Refuses requests with a reason and a next step, which the SDK's own refusals lack."""

    def __init__(self, endpoint: Endpoint, authenticator: Authenticator) -> None:
        self.origin = str(URL(endpoint.url).origin())
        self._endpoint, self._authenticator = endpoint, authenticator
        self._rate = RateLimiter(MAX_REQUESTS_PER_MINUTE)

    async def verify_token(self, token: str) -> CallerToken:
        """See the SDK's ``TokenVerifier``. Raises ``ApiError``."""
        user = await self._authenticator.authenticate(token.strip())
        if seconds := math.ceil(self._rate.acquire(user.name)):
            limit = f"you have reached the limit of {MAX_REQUESTS_PER_MINUTE} requests per minute"
            raise ApiError(429, "RateLimited", limit, f"retry in {seconds} s", headers={"Retry-After": str(seconds)})
        return CallerToken(token="", client_id=user.name, scopes=[], user=user)

    def protect(self, app: ASGIApp) -> ASGIApp:
        """Return the application behind this gate, with routes for the kubelet's probes."""

        async def serve(scope: Scope, receive: Receive, send: Send) -> None:
            headers = Headers(scope=scope)
            try:
                if scope["path"] == PATH:
                    self._check_headers(headers)
                is_probe = scope["path"] in ("/healthz", "/readyz")
                await (PlainTextResponse("ok") if is_probe else app)(scope, receive, send)
            except ApiError as error:
                if error.status >= 500:
                    _log.warning("Cannot authenticate a caller", error=str(error.__cause__ or error))
                await _discard_body(receive)
                await self._build_response(error, has_token="authorization" in headers)(scope, receive, send)

        return serve

    def _check_headers(self, headers: Headers) -> None:
        if any(origin.lower() != self.origin for origin in headers.getlist("origin")):
            advice = "use an MCP client that does not run in a web page"
            raise ApiError(403, "ForeignOrigin", f"the request's Origin is not {self.origin}", advice)
        if not headers.get("authorization", "").lower().startswith("bearer "):
            raise self._authenticator.build_refusal("the Authorization header has no bearer token")
        if int(headers.get("content-length", 0)) > MAX_FIX_BODY_BYTES:
            problem = f"the request is larger than {MAX_FIX_BODY_BYTES // 1024} KiB"
            raise ApiError(413, "TooLarge", problem, "send patches, or only the manifests that change")

    def _build_response(self, error: ApiError, *, has_token: bool) -> Response:
        """Build a JSON-RPC error, whose message clients show, with the challenge of RFC 6750 and RFC 9728."""
        headers, login = dict(error.headers), self._endpoint.login
        if error.status == 401:
            challenge = {"realm": "mcp"} | ({"error": "invalid_token"} if has_token else {})
            if login.oidc_issuer:
                metadata_url = build_resource_metadata_url(AnyHttpUrl(self._endpoint.url))
                challenge |= {"resource_metadata": str(metadata_url), "scope": " ".join(login.oidc_scopes)}
            headers["WWW-Authenticate"] = "Bearer " + ", ".join(f'{key}="{value}"' for key, value in challenge.items())
        body = {"jsonrpc": "2.0", "id": None, "error": {"code": INVALID_REQUEST, "message": f"{error}; {error.advice}"}}
        return JSONResponse(body, error.status, headers)
