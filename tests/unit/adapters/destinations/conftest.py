"""Every message of these tests goes to a product on loopback; whatever would go elsewhere fails before it is sent."""

import socket
from typing import Any

import pytest

_HERE = ("127.0.0.1", "localhost", "::1")


@pytest.fixture(autouse=True)
def nothing_leaves_this_machine(monkeypatch: pytest.MonkeyPatch) -> None:
    look_up = socket.getaddrinfo

    def look_up_here(host: Any, *more: Any, **options: Any) -> Any:
        if host not in _HERE:
            raise OSError(f"a test would have asked for {host}")
        return look_up(host, *more, **options)

    connect = socket.socket.connect

    def connect_here(own: socket.socket, address: Any) -> None:
        if own.family in (socket.AF_INET, socket.AF_INET6) and address[0] not in _HERE:
            raise OSError(f"a test would have called {address[0]}")
        connect(own, address)

    monkeypatch.setattr(socket, "getaddrinfo", look_up_here)
    monkeypatch.setattr(socket.socket, "connect", connect_here)
    monkeypatch.setenv("NO_PROXY", "*")
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
