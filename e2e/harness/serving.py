"""Serves HTTP routes on the loopback address."""

from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager

from aiohttp import web


@asynccontextmanager
async def serve_routes(routes: Iterable[web.RouteDef], port: int) -> AsyncIterator[None]:
    """Serve the routes on 127.0.0.1 while the block runs."""
    app = web.Application()
    app.add_routes(routes)
    runner = web.AppRunner(app)
    await runner.setup()
    try:
        await web.TCPSite(runner, "127.0.0.1", port).start()
        yield
    finally:
        await runner.cleanup()
