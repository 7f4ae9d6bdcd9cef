"""Connect the MCP server to the kubeconfig's cluster and the diagnosis engine."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from copy import copy
from typing import TYPE_CHECKING, Any

from incident_agents.diagnosis.report.document import build_document
from incident_agents.diagnosis.report.report import report_of
from incident_commander.adapters.options import NotInstalled, require_installed
from incident_commander.cli.diagnose.work import gather_and_diagnose
from incident_commander.cli.work.failure import CommandError, ExitCode, explain
from incident_commander.cli.work.gather import Addresses, open_prometheus
from incident_commander.cli.work.session import CommandContext
from incident_commander.errors import IncidentCommanderError
from incident_commander.gateway.rest.reader import Reader

if TYPE_CHECKING:
    from mcp.server import MCPServer


async def serve_stdio(
    context: CommandContext, addresses: Addresses, operator_namespace: str, console_url: str | None
) -> None:
    """Serve MCP until the client closes standard input."""
    try:
        require_installed("mcp", "mcp")
    except NotInstalled:
        advice = 'install the extra: pip install ".[mcp]" in a checkout'
        raise CommandError("start the MCP server", "the MCP SDK is not installed", advice, ExitCode.USAGE) from None
    async with open_server(context, addresses, operator_namespace, console_url) as server:
        await server.run_stdio_async()


@asynccontextmanager
async def open_server(
    context: CommandContext, addresses: Addresses, operator_namespace: str, console_url: str | None
) -> AsyncIterator[MCPServer]:
    """Yield a server whose tools use the command's cluster connection."""
    from incident_commander.gateway.mcp import Tools, create_server

    async def diagnose(namespace: str, target: str | None) -> dict[str, Any]:
        call_context = copy(context)  # Tool calls run concurrently.
        call_context.namespace = namespace
        return build_document(
            report_of(*await gather_and_diagnose(call_context, target, addresses, operator_namespace))
        ).to_json()

    def describe_error(error: IncidentCommanderError) -> str:
        return f"{error}; {explain(error, 'call the tool', context.program).advice}"

    async with open_prometheus(addresses) as metrics:
        reader = Reader(context.cluster, context.now, operator_namespace, metrics)
        yield create_server(Tools(reader, diagnose, context.namespace, console_url), describe_error)
