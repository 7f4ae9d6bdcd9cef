"""Pass each MCP request to its caller's own tools, within that caller's limits."""

import asyncio
import json
import math
from collections import Counter
from collections.abc import Awaitable, Callable
from typing import Any

import structlog
from mcp.server import MCPServer
from mcp.server.auth.middleware.auth_context import get_access_token
from mcp.server.auth.provider import AccessToken
from mcp.server.mcpserver.exceptions import ToolError
from mcp.types import Tool

from incident_commander._core.ports import Clock
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._processes.console.rest.limits import RateLimiter
from incident_commander._processes.gateway.authentication import User

MAX_WAIT_SECONDS = 50
MAX_CALLS_PER_MINUTE, MAX_CONCURRENT_CALLS = 120, 8
_CALL_TIMEOUT_SECONDS = 57
"""Many clients and proxies give up after 60 s."""
_MAX_CACHED_CALLERS, _CACHE_SECONDS = 32, 300
_log = structlog.get_logger(__name__)


class CallerToken(AccessToken):
    """The result of authentication. It does not hold the bearer token, so nothing can forward that."""

    user: User


class DispatchingServer(MCPServer):
    """A server without tools of its own. Callers share no snapshot, lock or result number."""

    def __init__(self, create_tools: Callable[[User], Awaitable[MCPServer]], clock: Clock, **options: Any) -> None:
        super().__init__(**options)
        self._create_tools = create_tools
        self._servers: LoadingCache[str, MCPServer] = LoadingCache(clock, _MAX_CACHED_CALLERS, lambda _: _CACHE_SECONDS)
        self._rate = RateLimiter(MAX_CALLS_PER_MINUTE)
        self._running: Counter[str] = Counter()

    async def list_tools(self) -> list[Tool]:
        """See ``MCPServer``."""
        return await (await self._get_tools(_get_caller())).list_tools()

    async def call_tool(self, name: str, arguments: dict[str, Any], context: Any = None) -> Any:
        """See ``MCPServer``."""
        user = _get_caller()
        if self._running[user.name] >= MAX_CONCURRENT_CALLS:
            raise ToolError(f"you have reached the limit of {MAX_CONCURRENT_CALLS} concurrent calls; await one of them")
        if seconds := self._rate.acquire(user.name):
            limit = f"you have reached the limit of {MAX_CALLS_PER_MINUTE} calls per minute"
            raise ToolError(f"{limit}; retry in {math.ceil(seconds)} s")
        _log.info("Tool called", user=user.name, tool=name[:64], namespace=str(arguments.get("namespace", ""))[:64])
        self._running[user.name] += 1
        try:
            async with asyncio.timeout(_CALL_TIMEOUT_SECONDS):
                return await (await self._get_tools(user)).call_tool(name, arguments, context)
        except TimeoutError:
            advice = "repeat the call, which never submits a fix twice"
            raise ToolError(f"the call did not finish within {_CALL_TIMEOUT_SECONDS} s; {advice}") from None
        finally:
            self._running -= Counter([user.name])

    async def _get_tools(self, user: User) -> MCPServer:
        return await self._servers.get(json.dumps(user.review, sort_keys=True), lambda: self._create_tools(user))


def _get_caller() -> User:
    if not isinstance(token := get_access_token(), CallerToken):
        raise ToolError("the request is not authenticated")
    return token.user
