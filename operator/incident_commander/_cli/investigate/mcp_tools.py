"""Register the investigation tools with an MCP server."""

import asyncio
import inspect
import itertools
import time
from collections.abc import Awaitable, Callable
from typing import Annotated, Any

from mcp.server import MCPServer
from mcp.types import CallToolResult, TextContent

from incident_agents._investigation.scope import Scope
from incident_agents._investigation.tools import TOOLS
from incident_agents._investigation.tools.tool import Tool, ToolResult, get_error_status
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._processes.console.mcp import READ_ONLY
from incident_commander._processes.console.rest.models import Namespace
from incident_commander.api.investigation import ToolStatus
from incident_commander.errors import IncidentCommanderError


def add_investigation_tools(
    server: MCPServer,
    open_scope: Callable[[str | None], Awaitable[Scope]],
    describe_error: Callable[[IncidentCommanderError], str],
    max_age_seconds: float,
    stale: asyncio.Event | None = None,
    may_reuse: Callable[[Scope], Awaitable[bool]] | None = None,
) -> None:
    """Add every tool with a ``namespace`` argument.

    Calls share the latest snapshot for ``max_age_seconds``, until ``stale`` is set or ``may_reuse`` denies it.
    """
    numbers, lock = itertools.count(1), asyncio.Lock()
    cached: tuple[str | None, float, Scope] | None = None

    async def get_scope(namespace: str | None) -> Scope:
        nonlocal cached
        async with lock:
            if stale and stale.is_set():
                stale.clear()
                cached = None
            if (
                cached is None
                or cached[0] != namespace
                or time.monotonic() - cached[1] > max_age_seconds
                or (may_reuse and not await may_reuse(cached[2]))
            ):
                scope = await open_scope(namespace)
                cached = namespace, time.monotonic(), scope
            return cached[2]

    def add_tool(tool: Tool) -> None:
        async def call(namespace: str | None = None, **arguments: Any) -> CallToolResult:
            result_id = f"R{next(numbers)}"
            try:
                result = await tool.call(await get_scope(namespace), result_id, arguments)
            except IncidentCommanderError as error:
                note = redact_and_truncate(describe_error(error))
                result = ToolResult(id=result_id, status=get_error_status(error), note=note, rows=[])
            return CallToolResult(
                content=[TextContent(text=result.model_dump_json(by_alias=True))],
                structured_content=result.model_dump(mode="json", by_alias=True),
                is_error=result.status in (ToolStatus.FORBIDDEN, ToolStatus.FAILED),
            )

        namespace = inspect.Parameter(
            "namespace", inspect.Parameter.KEYWORD_ONLY, default=None, annotation=Namespace | None
        )
        returns = Annotated[CallToolResult, tool.result_type]
        vars(call)["__signature__"] = inspect.Signature([*tool.parameters, namespace], return_annotation=returns)
        server.add_tool(call, name=tool.name, description=tool.description, annotations=READ_ONLY)

    for tool in TOOLS.values():
        add_tool(tool)
