"""The client of the renderer process, and the messages that both exchange."""

import asyncio
import io
from typing import Any

import aiohttp
from pydantic import BaseModel, ConfigDict, Field, ValidationError

from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.renderer.files import MAX_CHECKOUT_BYTES, check_size
from incident_commander._adapters.sessions import open_session
from incident_commander._core.ports.renderer import Files, RenderFailure, RenderRefusal, RenderRequest

RENDER_PATH = "/v1/render"
MAX_BODY_BYTES = 2 * MAX_CHECKOUT_BYTES
_MAX_CONCURRENT = 2
_TIMEOUT = aiohttp.ClientTimeout(total=90, connect=5)


class RenderInput(BaseModel):
    """The request body. It has all files, so the renderer retains no checkout."""

    model_config = ConfigDict(ser_json_bytes="base64", val_json_bytes="base64")

    files: dict[str, bytes]
    request: RenderRequest = Field(discriminator="tool")


class RenderOutput(BaseModel):
    """The response body: objects, or a failure and its message."""

    objects: list[dict[str, Any]]
    failure: RenderFailure | None = None
    message: str = Field(default="", max_length=1024)


class HttpRenderer:
    """Renders in the process at ``url``."""

    def __init__(self, url: str) -> None:
        self._url = url.rstrip("/")
        self._slots = asyncio.Semaphore(_MAX_CONCURRENT)

    async def render(self, files: Files, request: RenderRequest) -> list[dict[str, Any]]:
        check_size(files, MAX_CHECKOUT_BYTES)
        async with self._slots:
            try:
                body = RenderInput(files=dict(files), request=request).model_dump_json().encode()
            except ValueError:
                raise RenderRefusal(RenderFailure.INVALID, "a path or value of the source is not UTF-8 text") from None
            if len(body) >= MAX_BODY_BYTES:
                raise RenderRefusal(RenderFailure.OVER_LIMIT, "the source's inline values are too large")
            output = await self._post(body)
        if output.failure:
            raise RenderRefusal(output.failure, output.message)
        return output.objects

    async def _post(self, body: bytes) -> RenderOutput:
        try:
            async with (
                open_session(_TIMEOUT) as session,
                session.post(self._url + RENDER_PATH, data=io.BytesIO(body), allow_redirects=False) as response,
            ):
                if response.status == 200:
                    return RenderOutput.model_validate_json(await read_body(response, MAX_BODY_BYTES))
                problem = f"HTTP {response.status}"
        except (aiohttp.ClientError, TimeoutError, ValidationError) as error:
            problem = type(error).__name__
        raise RenderRefusal(
            RenderFailure.UNAVAILABLE, f"the renderer at {self._url} is unavailable ({problem}); check its Deployment"
        )
