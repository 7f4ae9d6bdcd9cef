"""Polling with deadlines and progress messages, and background tasks."""

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine

_TELL_EVERY_SECONDS = 5.0


class Failure(Exception):
    """A failed check. The message gives the expected and the actual state."""


class WaitTimeout(Failure):
    """A wait reached its deadline."""


class SetupTimeout(Failure):
    """A workload did not start in time, before the scenario injected a fault or asserted anything."""


class NotYet(Exception):
    """The awaited condition is not met yet. The message gives the current state."""


class Teller:
    """Prints progress lines with the elapsed time and a source name."""

    def __init__(self, who: str = "", since: float | None = None) -> None:
        self._who = who
        self._since = time.monotonic() if since is None else since

    def named(self, who: str) -> Teller:
        """Return a printer with the same start time and another name."""
        return Teller(who, self._since)

    def elapsed(self) -> float:
        """Return the seconds since the start."""
        return time.monotonic() - self._since

    def __call__(self, text: str) -> None:
        who = f"{self._who}: " if self._who else ""
        print(f"[{self.elapsed():6.1f} s] {who}{text}", flush=True)


async def wait_for[T](
    what: str, ask: Callable[[], Awaitable[T]], *, seconds: float, say: Teller, every: float = 1.0
) -> T:
    """Poll ``ask`` until it stops raising ``NotYet`` and return its result, logging progress.

    Raises ``WaitTimeout`` after ``seconds``.
    """
    began = told = time.monotonic()
    while True:
        try:
            return await ask()
        except NotYet as error:
            seen = str(error)
        now = time.monotonic()
        if now - began >= seconds:
            raise WaitTimeout(f"waited {seconds:.0f} s for {what}; found: {seen}")
        if now - told >= _TELL_EVERY_SECONDS:
            say(f"waiting for {what} ({now - began:.0f} of {seconds:.0f} s): {seen}")
            told = now
        await asyncio.sleep(every)


@contextlib.asynccontextmanager
async def meanwhile(work: Coroutine[object, object, None]) -> AsyncIterator[asyncio.Task[None]]:
    """Run a background task for the duration of the context. Its exception, if any, is raised on exit."""
    task = asyncio.create_task(work)
    try:
        yield task
    finally:
        task.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await task
