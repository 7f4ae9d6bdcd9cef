"""Cancellation and error reporting for the command line of every suite."""

import asyncio
import signal
import sys
from collections.abc import Awaitable

from e2e.cluster.parts.layout import ClusterError
from e2e.harness.waiting import Failure


def run_suite(work: Awaitable[int], *, error_code: int = 1, name: str = "e2e") -> int:
    """Run the work and return its exit code. SIGTERM and Ctrl-C cancel it with an orderly clean-up."""
    try:
        return asyncio.run(_run_cancellable(work, name))
    except (Failure, ClusterError) as error:
        print(f"{name}: {error}", file=sys.stderr)
        return error_code
    except KeyboardInterrupt, asyncio.CancelledError:
        print(f"{name}: interrupted; clean-up finished", file=sys.stderr)
        return 130


async def _run_cancellable(work: Awaitable[int], name: str) -> int:
    me = asyncio.current_task()
    assert me is not None

    def stop() -> None:
        print(f"{name}: interrupted; cleaning up", file=sys.stderr, flush=True)
        if not me.cancelling():
            me.cancel()

    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop)
    return await work
