"""Serve the MCP tools over Streamable HTTP, to each caller with its own permissions."""

import asyncio
import os
import socket
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace

from mcp.server import MCPServer
from starlette.types import ASGIApp

from incident_agents._investigation.scope import Scope, Sources
from incident_commander._adapters.clock import SystemClock
from incident_commander._cli.mcp_session import ToolOptions, assemble_server
from incident_commander._cli.work.gather import Addresses, open_sources
from incident_commander._cli.work.session import CommandContext
from incident_commander._processes.console.identity.settings import ConsoleSettings
from incident_commander._processes.console.mcp import build_instructions
from incident_commander._processes.console.mcp_http.app import PATH, Endpoint, open_app
from incident_commander._processes.console.mcp_http.dispatch import MAX_WAIT_SECONDS
from incident_commander._processes.console.mcp_http.tokens import SERVICE_ACCOUNT_PREFIX
from incident_commander._processes.console.rest.server import open_listener
from incident_commander._processes.gateway.authentication import User
from incident_commander._processes.gateway.settings import is_loopback
from incident_commander._processes.gateway.tls import Certificate, TlsFiles
from incident_commander._processes.runtime.caller_ports.cluster import CallerCluster
from incident_commander._processes.runtime.caller_ports.stores import limit_sources
from incident_commander._processes.runtime.console import serve_console
from incident_commander._processes.runtime.log_setup import configure
from incident_commander._processes.user_requests.fix_proposals.tools import FixTools
from incident_commander.errors import ConfigurationError
from incident_commander.settings import Settings


@dataclass(frozen=True, slots=True)
class HttpOptions:
    """Where the server listens, and how callers address it."""

    host: str
    port: int
    tls: TlsFiles | None
    url: str | None
    oidc_audience: str | None


async def serve_http(context: CommandContext, http: HttpOptions, options: ToolOptions) -> None:
    """Serve until SIGINT or SIGTERM. Raises ``ConfigurationError`` or ``ClusterError``."""
    if not is_loopback(http.host) and not (http.tls and http.url):
        raise ConfigurationError(f"listening on {http.host} needs --url, --tls-cert-file and --tls-key-file")
    settings = Settings.from_environment(os.environ)
    configure(settings.log_level)
    certificate = Certificate(http.tls) if http.tls else None
    stores = Addresses(settings.prometheus_url, None, settings.jaeger_url, settings.tempo_url)
    with open_listener(http.host, http.port) as listener:
        endpoint = _build_endpoint(http, listener)
        async with (
            open_sources(context.cluster, stores, settings.namespace) as sources,
            open_http_app(context, sources, endpoint, options) as app,
        ):
            context.print_command("MCP server", endpoint.url)
            renewal = asyncio.create_task(certificate.watch()) if certificate else None
            try:
                await serve_console(app, listener, certificate)
            finally:
                if renewal:
                    renewal.cancel()


def _build_endpoint(http: HttpOptions, listener: socket.socket) -> Endpoint:
    url = http.url or f"{'https' if http.tls else 'http'}://localhost:{listener.getsockname()[1]}{PATH}"
    login = ConsoleSettings.from_environment(os.environ)
    if login.oidc_issuer:  # The console's rules for mapping claims to users, although no user is impersonated.
        login = replace(login, auth="impersonation", url=login.url or url)
        login.check(http.host)
    return Endpoint(url, login, http.oidc_audience or url)


@asynccontextmanager
async def open_http_app(
    context: CommandContext, sources: Sources, endpoint: Endpoint, options: ToolOptions
) -> AsyncIterator[ASGIApp]:
    """Yield the application. ``sources`` have the server's permissions, and no tool receives them."""
    server_name, clock = await context.username(), SystemClock()
    sources = replace(sources, shows_configuration=options.shows_configuration)

    async def create_tools(user: User) -> MCPServer:
        def create_sources(namespace: str) -> Sources:
            return limit_sources(sources, CallerCluster(sources.cluster, user, server_name), namespace)

        is_account = user.name.startswith(SERVICE_ACCOUNT_PREFIX)
        home = user.name.split(":")[2] if is_account else "default"
        fixes = FixTools(create_sources(home).cluster, user.name, clock, options.console_url, MAX_WAIT_SECONDS)
        return assemble_server(
            context.with_cluster(fixes.cluster, home),
            create_sources,
            Addresses(),
            options,
            fixes if options.propose_fixes else None,
            _has_kept_access,
        )

    instructions = build_instructions(has_fixes=options.propose_fixes, is_core=options.core_tools)
    async with open_app(endpoint, sources.cluster, clock, create_tools, instructions) as app:
        yield app


async def _has_kept_access(scope: Scope) -> bool:
    cluster = scope.sources.cluster
    return isinstance(cluster, CallerCluster) and await cluster.has_kept_access()
