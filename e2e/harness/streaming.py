"""Runs commands with live output."""

import asyncio

from e2e.harness.waiting import Failure


async def stream(*command: str, seconds: float) -> int:
    """Run a command with inherited output and return its exit code. Raises ``Failure`` on timeout."""
    # A separate session lets the suite handle Ctrl-C by sending SIGTERM and waiting for clean-up.
    process = await asyncio.create_subprocess_exec(*command, stdin=asyncio.subprocess.DEVNULL, start_new_session=True)
    try:
        return await asyncio.wait_for(process.wait(), seconds)
    except TimeoutError:
        raise Failure(f"`{' '.join(command)}` timed out after {seconds:.0f} s") from None
    finally:
        if process.returncode is None:
            process.terminate()
            await process.wait()
