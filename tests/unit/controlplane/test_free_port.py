"""A port stays free between its allocation and the start of its server."""

import socket
import subprocess
import sys
from pathlib import Path

import pytest

from tests import ports

EPHEMERAL_RANGE = Path("/proc/sys/net/ipv4/ip_local_port_range")


@pytest.mark.skipif(not EPHEMERAL_RANGE.exists(), reason="needs Linux")
def test_kernel_never_assigns_an_allocated_port():
    first, last = map(int, EPHEMERAL_RANGE.read_text().split())
    if first <= 22_000:
        pytest.skip("the ephemeral range was widened")
    assert not first <= ports.free_port() <= last


def test_process_never_gets_a_port_twice(monkeypatch):
    monkeypatch.setattr(ports, "_CANDIDATES", [ports.free_port()])
    with pytest.raises(OSError, match="no free port"):
        ports.free_port()


def test_other_process_does_not_get_an_allocated_port():
    script = f"from tests import ports; ports._CANDIDATES = [{ports.free_port()}]; ports.free_port()"
    root = Path(ports.__file__).parents[1]
    result = subprocess.run([sys.executable, "-c", script], cwd=root, capture_output=True, text=True)
    assert "no free port" in result.stderr


def test_port_in_use_is_skipped(monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as server:
        monkeypatch.setattr(ports, "_CANDIDATES", [server.getsockname()[1]])
        with pytest.raises(OSError, match="no free port"):
            ports.free_port()
