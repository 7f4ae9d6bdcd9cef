"""What the products have in common."""

import asyncio
import json
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

from aiohttp import web
from pydantic import BaseModel, ConfigDict, ValidationError

from incident_commander._core.ports import Driver


class Schema(BaseModel):
    """What a request may say; nothing else, and nothing of another type."""

    model_config = ConfigDict(extra="forbid", strict=True)


class Product(ABC):
    """Takes messages, or is in trouble: ``busy``, ``broken``, ``silent``."""

    type: str
    """As the file of destinations names it."""
    key = "the-right-key"
    trouble = ""
    says_when = True
    """Whether a busy one says when to come back."""

    def __init__(self) -> None:
        self.read: list[str] = []
        """What people read of each message."""
        self.alive: list[str] = []
        """What of it would do something: call people, lead elsewhere, be a header or markup."""
        self.files: list[tuple[str, bytes]] = []
        """Files that people see beside the story, by name."""

    @abstractmethod
    def serving(self) -> Any:
        """Serve as long as the context lasts."""

    @abstractmethod
    def options(self, folder: Path, key: str) -> dict[str, str]:
        """How to reach it, with a key that it may know or not."""

    def reached[Port](
        self, drivers: Mapping[str, Driver[Port]], folder: Path, key: str | None = None, **more: str
    ) -> Port:
        """What its driver makes of these options, which it knows and finds nothing wrong with."""
        options = self.options(folder, key or self.key) | more
        driver = drivers[self.type]
        assert options.keys() <= driver.settings.keys()
        driver.check(options)
        return driver.make(options)


class HttpProduct(Product):
    """One that is called over HTTP."""

    url = ""
    broken_at = ""
    """End of the paths that trouble is with; empty: all."""

    @asynccontextmanager
    async def serving(self) -> AsyncIterator[None]:
        app = web.Application()
        app.router.add_route("*", "/{path:.*}", self._take)
        runner = web.AppRunner(app, shutdown_timeout=0.01)
        await runner.setup()
        site = web.TCPSite(runner, "127.0.0.1", 0)
        await site.start()
        self.url = f"http://127.0.0.1:{runner.addresses[0][1]}"
        try:
            yield
        finally:
            await runner.cleanup()

    async def _take(self, request: web.Request) -> web.StreamResponse:
        body = await request.read()
        trouble = self.trouble if request.path.endswith(self.broken_at) else ""
        if trouble == "silent":
            await asyncio.sleep(60)
        if trouble == "busy":
            return self.busy()
        if trouble == "broken":
            return web.Response(status=503, text="<html>no server is available</html>", content_type="text/html")
        try:
            return self.answer(request, body)
        except ValidationError as error:
            return web.json_response({"errors": json.loads(error.json(include_input=False))}, status=400)

    def busy(self) -> web.Response:
        return web.json_response({"message": "too many requests"}, status=429, headers={"Retry-After": "7"})

    @abstractmethod
    def answer(self, request: web.Request, body: bytes) -> web.Response:
        """Judge it as the product does; raises ``ValidationError`` for what is against its schema."""


def file(folder: Path, content: str) -> str:
    path = folder / "secret"
    path.write_text(f"{content}\n")
    return str(path)
