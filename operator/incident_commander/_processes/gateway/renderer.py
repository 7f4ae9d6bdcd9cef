"""The routes of the renderer process."""

import asyncio
import time

import structlog
from aiohttp import web
from pydantic import ValidationError

from incident_commander._adapters.renderer.client import MAX_BODY_BYTES, RENDER_PATH, RenderInput, RenderOutput
from incident_commander._core.ports.renderer import Renderer, RenderRefusal

MAX_PENDING_REQUESTS = 4
_READ_SECONDS = 10
_log = structlog.get_logger(__name__)


def build_renderer_app(renderer: Renderer) -> web.Application:
    """Build the application. It rejects excess requests before reading their bodies."""
    slots = asyncio.Semaphore(MAX_PENDING_REQUESTS)

    async def render(request: web.Request) -> web.Response:
        if slots.locked():
            return web.Response(status=503, text="the renderer is busy")
        async with slots:
            started = time.monotonic()
            try:
                body = RenderInput.model_validate_json(await asyncio.wait_for(request.read(), _READ_SECONDS))
            except ValidationError, TimeoutError:
                return web.Response(status=400, text="the body is not a render request")
            try:
                output = RenderOutput(objects=await renderer.render(body.files, body.request))
            except RenderRefusal as refusal:
                output = RenderOutput(objects=[], failure=refusal.failure, message=str(refusal))
            seconds = round(time.monotonic() - started, 2)
            _log.info("Render finished", tool=body.request.tool, failure=output.failure, seconds=seconds)
            return web.json_response(text=output.model_dump_json())

    async def report_health(_: web.Request) -> web.Response:
        return web.Response(text="ok\n")

    app = web.Application(client_max_size=MAX_BODY_BYTES)
    app.add_routes(
        [web.post(RENDER_PATH, render), web.get("/healthz", report_health), web.get("/readyz", report_health)]
    )
    return app
