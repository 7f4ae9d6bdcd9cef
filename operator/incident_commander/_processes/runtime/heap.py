"""Return freed memory to the operating system.

glibc retains it, so each peak, such as a journal's rotation or a large list, would raise a process's usage permanently.
"""

import asyncio
import ctypes
import sys

TRIM_INTERVAL_SECONDS = 60.0


def trim_heap() -> None:
    """Release the C heap's free pages, which takes about a millisecond. Do nothing without glibc."""
    if sys.platform == "linux" and (trim := getattr(ctypes.CDLL(None), "malloc_trim", None)):
        trim(ctypes.c_size_t(0))


async def trim_heap_periodically() -> None:
    """Call ``trim_heap`` until cancelled."""
    while True:
        await asyncio.sleep(TRIM_INTERVAL_SECONDS)
        trim_heap()
