"""Loopback port allocation."""

from __future__ import annotations

import socket


def free_port() -> int:
    """Return a currently free port. It is not reserved."""
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port: int = probe.getsockname()[1]
        return port
