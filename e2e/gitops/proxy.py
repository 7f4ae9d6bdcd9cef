"""A proxy between the executor and Gitea that injects faults into single repositories."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

import aiohttp
from aiohttp import web
from yarl import URL


@dataclass
class ForgeProxy:
    """All fields but ``upstream`` are keyed by repository name."""

    upstream: str
    down: set[str] = field(default_factory=set)
    refused: Counter[str] = field(default_factory=Counter)
    after_write: dict[str, Callable[[str], Awaitable[None]]] = field(default_factory=dict)
    """Called between a write and its response, except for updates of a description, which are meant to repeat."""

    async def handle(self, request: web.BaseRequest) -> web.Response:
        repository, _, path = request.path.split("/", 5)[5].partition("/")
        if repository in self.down:
            self.refused[repository] += 1
            return web.Response(status=503)
        url = URL(self.upstream + request.raw_path, encoded=True)
        headers = {"Authorization": request.headers["Authorization"], "Content-Type": "application/json"}
        async with aiohttp.request(request.method, url, data=await request.read(), headers=headers) as response:
            body = await response.read()
        is_description = request.method == "PATCH" and set(await request.json()) == {"body"}
        if request.method != "GET" and not is_description and repository in self.after_write:
            write = f"{request.method} {path.partition('/')[0]}"
            # The server cancels this handler when the callback kills the client.
            await asyncio.shield(self.after_write[repository](write))
        return web.Response(status=response.status, body=body)
