"""Freed memory goes back to the operating system."""

import os
import platform

import pytest

from bench.proc import anonymous_mib
from incident_commander._processes.runtime.heap import trim_heap


@pytest.mark.skipif(platform.libc_ver()[0] != "glibc", reason="needs glibc's allocator")
def test_free_pages_between_live_allocations_are_released():
    blocks = [b"x" * (32 * 1024 + number % 2) for number in range(1000)]
    del blocks[::2]
    before = anonymous_mib(os.getpid())
    trim_heap()
    assert before - anonymous_mib(os.getpid()) > 8
