"""Loopback ports for servers that tests start."""

import contextlib
import fcntl
import os
import random
import socket
import tempfile
from functools import cache
from pathlib import Path

# Below NodePorts and the ephemeral range, where any outgoing connection can take a port before its server binds it.
_CANDIDATES = range(22_000, 30_000)
_allocated: set[int] = set()


def free_port() -> int:
    """Return a free port, which no other caller gets until this process exits. Raise OSError if there is none."""
    locks = _open_lock_file()
    for port in random.sample(_CANDIDATES, len(_CANDIDATES)):
        if port in _allocated:
            continue
        with socket.socket() as probe, contextlib.suppress(OSError):
            fcntl.lockf(locks, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
            probe.bind(("127.0.0.1", port))
            _allocated.add(port)
            return port
    raise OSError(f"no free port from {_CANDIDATES[0]} to {_CANDIDATES[-1]}; stop leftover test processes")


@cache
def _open_lock_file() -> int:
    """Open the file that test processes share. A lock on byte N reserves port N."""
    path = Path(tempfile.gettempdir(), f"incident-commander-ports-{os.getuid()}.lock")
    return os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
