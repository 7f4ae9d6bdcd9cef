"""An answer that comes in parts is read whole, up to the size that it may have."""

import asyncio

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer as Server

from incident_commander._adapters.http_body import read_body


async def in_parts(request: web.Request) -> web.StreamResponse:
    answer = web.StreamResponse()
    await answer.prepare(request)
    for part in (b"abc", b"def"):
        await answer.write(part)
        await asyncio.sleep(0.02)
    return answer


@pytest.mark.parametrize(("largest", "body"), [(100, b"abcdef"), (4, b"abcd")])
async def test_what_comes_later_is_waited_for(largest: int, body: bytes) -> None:
    app = web.Application()
    app.router.add_get("/", in_parts)
    async with Server(app) as server, aiohttp.ClientSession() as session, session.get(server.make_url("/")) as answer:
        assert await read_body(answer, largest) == body
