"""A loopback TCP proxy that silently drops established connections, as a lost node or load balancer does."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress


class Blackhole:
    def __init__(self, backend_port: int) -> None:
        self.port = 0
        self.accepted = 0
        self.swallowed_requests = 0
        self.resets = 0
        self._backend_port = backend_port
        self._dropped_up_to = 0
        self._tasks: list[asyncio.Task] = []

    def drop_established(self) -> None:
        """Forward nothing more on the open connections. New ones work."""
        self._dropped_up_to = self.accepted

    def accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.accepted += 1
        self._tasks.append(asyncio.create_task(self._relay(self.accepted, reader, writer)))

    async def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def _relay(self, number: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        backend_reader, backend_writer = await asyncio.open_connection("127.0.0.1", self._backend_port)

        async def relay_responses() -> None:
            with suppress(ConnectionError):
                while data := await backend_reader.read(65536):
                    if number > self._dropped_up_to:
                        writer.write(data)

        responses = asyncio.create_task(relay_responses())
        is_swallowing = False
        try:
            while data := await reader.read(65536):
                if number > self._dropped_up_to:
                    backend_writer.write(data)
                elif not is_swallowing:
                    is_swallowing = True
                    self.swallowed_requests += 1
        except ConnectionResetError:
            self.resets += 1
        finally:
            responses.cancel()
            writer.close()
            backend_writer.close()


@asynccontextmanager
async def run_blackhole(backend_port: int) -> AsyncIterator[Blackhole]:
    proxy = Blackhole(backend_port)
    async with await asyncio.start_server(proxy.accept, "127.0.0.1", 0) as server:
        proxy.port = server.sockets[0].getsockname()[1]
        try:
            yield proxy
        finally:
            await proxy.close()
