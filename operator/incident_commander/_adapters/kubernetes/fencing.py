"""Writes that end before another process can take over the Lease."""

import asyncio
from collections.abc import Awaitable, Callable

from incident_commander.errors import Unavailable


async def write_while_leader[Result](
    request: str, write: Callable[[], Awaitable[Result]], seconds_left: Callable[[], float]
) -> Result:
    """Run a write for as long as the Lease is renewed. Raises ``Unavailable`` if it is not held, or expires."""
    if seconds_left() <= 0:
        raise Unavailable(f"{request}: not sent, because this process does not hold its Lease", reason="NotInCharge")
    loop = asyncio.get_running_loop()
    timer: asyncio.TimerHandle

    def check_lease() -> None:
        nonlocal timer
        if (seconds := seconds_left()) > 0:
            timer = loop.call_later(seconds, check_lease)
        else:
            deadline.reschedule(loop.time())

    timer = loop.call_later(seconds_left(), check_lease)
    try:
        async with asyncio.timeout(None) as deadline:
            return await write()
    except TimeoutError as error:
        message = f"{request}: aborted, because this process lost its Lease; the outcome is unknown"
        raise Unavailable(message, status=0, reason="Timeout") from error
    finally:
        timer.cancel()
