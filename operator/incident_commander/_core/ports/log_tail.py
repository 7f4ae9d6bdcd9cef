"""Read the end of a container's log from a kubelet, whose byte limit drops the newest lines."""

from collections.abc import Awaitable, Callable

_HEADROOM = 8
"""How many times the wanted size is requested. Most tails then take one request."""
_TARGET = 3
"""How many times the wanted size a further request aims for."""


async def read_tail(request: Callable[[int, int], Awaitable[bytes]], tail_lines: int, limit_bytes: int) -> bytes:
    """Return the last ``limit_bytes`` of the last ``tail_lines`` lines. ``request`` sends these two options.

    The kubelet seeks back ``tailLines``, writes forwards and stops at ``limitBytes``. If it stops, this bisects for a
    number of lines that fits. They must also fill ``limit_bytes``, because a shorter result looks like a whole log.
    """
    max_bytes = limit_bytes * _HEADROOM
    truncated = await request(tail_lines, max_bytes)
    if len(truncated) < max_bytes:
        return truncated[-limit_bytes:]
    too_few, too_many, newest = 0, tail_lines, b""
    while too_many - too_few > 1:
        lines = (too_few + too_many) // 2
        if not too_few:
            lines = min(lines, max(1, truncated.count(b"\n") * _TARGET // _HEADROOM))
        content = await request(lines, max_bytes)
        if len(content) >= max_bytes:
            too_many, truncated = lines, content
        elif len(content) < limit_bytes:
            too_few, newest = lines, content
        else:
            return content[-limit_bytes:]
    # The line before the newest ones is too long for any response, so only its start is available.
    return (truncated.partition(b"\n")[0] + b"\n" + newest)[-limit_bytes:]
