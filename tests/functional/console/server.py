"""A console on loopback that is connected to a real API server."""

import asyncio
import socket
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import httpx

from incident_commander._adapters.clock import SystemClock
from incident_commander._processes.console.identity.connect import connect_console
from incident_commander._processes.console.identity.settings import ConsoleSettings
from incident_commander._processes.console.rest.app import create_app
from incident_commander._processes.console.rest.backend import Backend
from incident_commander._processes.console.rest.server import open_listener
from incident_commander.settings import Settings
from tests.unit.processes.console.harness import serve


@asynccontextmanager
async def run_console(
    kubeconfig: Path, listener: socket.socket | None = None, announce: Callable[[str], None] = print, **options: Any
) -> AsyncIterator[httpx.AsyncClient]:
    """Yield a client that is not logged in. ``options`` are ``ConsoleSettings``."""
    with listener or open_listener("127.0.0.1", 0) as bound:
        url = f"http://127.0.0.1:{bound.getsockname()[1]}"
        settings = ConsoleSettings(**{"url": url} | options)
        async with (
            connect_console(Settings(kubeconfig=str(kubeconfig)), settings, "127.0.0.1", announce) as console,
            serve(
                create_app(
                    Backend(console.access, console.index, SystemClock().now),
                    console.routers,
                    base_path=settings.base_path,
                ),
                bound,
            ),
            httpx.AsyncClient(base_url=url, headers={"Origin": url}, timeout=60) as client,
        ):
            await wait_for_readiness(client, 200)
            yield client


async def wait_for_readiness(client: httpx.AsyncClient, status: int) -> None:
    for _ in range(900):
        if (await client.get("/readyz")).status_code == status:
            return
        await asyncio.sleep(0.1)
    raise TimeoutError(f"/readyz did not return {status}")
