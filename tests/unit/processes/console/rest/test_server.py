"""The console's listener and connection limits."""

import asyncio

import pytest
from fastapi import FastAPI, WebSocket
from websockets.asyncio.client import connect

from incident_commander._processes.console.rest.server import build_server, open_listener
from incident_commander.errors import ConfigurationError


def test_a_busy_port_is_reported() -> None:
    with open_listener("127.0.0.1", 0) as listener, pytest.raises(ConfigurationError, match="--port"):
        open_listener(*listener.getsockname())


async def test_a_websocket_is_not_closed_as_an_idle_connection() -> None:
    app = FastAPI()

    @app.websocket("/")
    async def echo(socket: WebSocket) -> None:
        await socket.accept()
        await socket.send_text(await socket.receive_text())

    server = build_server(app)
    with open_listener("127.0.0.1", 0) as listener:
        serving = asyncio.create_task(server.serve([listener]))
        try:
            async with connect(f"ws://127.0.0.1:{listener.getsockname()[1]}/", proxy=None) as client:
                assert not server.config.http.silent
                await client.send("hello")
                assert await client.recv() == "hello"
        finally:
            server.should_exit = True
            await serving
