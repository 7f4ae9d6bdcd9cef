"""Size-limited reading of HTTP responses."""

import asyncio

lazy import aiohttp


async def read_body(response: aiohttp.ClientResponse, largest: int) -> bytes:
    """Read up to ``largest`` bytes of the body. ``content.read(n)`` would return only the bytes received so far."""
    try:
        return await response.content.readexactly(largest)
    except asyncio.IncompleteReadError as end:
        return end.partial
