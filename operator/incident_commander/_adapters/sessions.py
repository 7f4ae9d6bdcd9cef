"""The one place that builds aiohttp sessions: timeouts, reloaded TLS files and recovery from dead connections."""

import asyncio
import socket
import struct
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any
from weakref import WeakKeyDictionary

import aiohttp
from aiohttp.abc import AbstractResolver
from aiohttp.connector import Connection

from incident_commander._adapters.tls import ClientTls
from incident_commander._adapters.trust import load_shared_tls

_MIN_STALL_SECONDS = 2.0
"""A request that is cancelled after waiting this long is treated as timed out: its caller has its own timeout."""
_KEEPALIVE = {"TCP_KEEPIDLE": 10, "TCP_KEEPALIVE": 10, "TCP_KEEPINTVL": 5, "TCP_KEEPCNT": 3}
"""The kernel closes a quiet connection to a dead host after 25 s. macOS calls the idle time TCP_KEEPALIVE."""
_RESET_ON_CLOSE = struct.pack("ii", 1, 0)
"""The value of SO_LINGER that discards unsent data."""


@dataclass(slots=True)
class PoolGeneration:
    """A counter of timeouts. Connections that were opened before the latest one are not reused.

    A node or load balancer that dies takes all its connections with it, and each would cost another timeout.
    """

    number: int = 0


def open_session(
    timeout: aiohttp.ClientTimeout,
    *,
    tls: ClientTls | None = None,
    proxy: str | None = None,
    headers: Mapping[str, str] | None = None,
    keep_cookies: bool = True,
    max_connections: int = 100,
    idle_seconds: float = 15,
    read_buffer_bytes: int | None = None,
    resolver: AbstractResolver | None = None,
    middlewares: Sequence[aiohttp.ClientMiddlewareType] = (),
    generation: PoolGeneration | None = None,
) -> aiohttp.ClientSession:
    """Return a session with its own connections. Without ``tls``, it uses the system trust store.

    The proxy environment variables are ignored; see ``environment_proxy``. Sessions to one server may share a
    ``generation``, so that a timeout in one also discards the idle connections of the others.
    """
    connector = _Connector(
        generation or PoolGeneration(),
        ssl=tls or load_shared_tls(),
        limit=max_connections,
        keepalive_timeout=idle_seconds,
        resolver=resolver,
        socket_factory=_create_socket,
    )
    buffer: dict[str, Any] = {} if read_buffer_bytes is None else {"read_bufsize": read_buffer_bytes}
    return aiohttp.ClientSession(
        connector=connector,
        timeout=timeout,
        proxy=proxy,
        headers=headers,
        cookie_jar=None if keep_cookies else aiohttp.DummyCookieJar(),
        middlewares=(*middlewares, connector.supervise_request),
        **buffer,
    )


class _Connector(aiohttp.TCPConnector):
    """A connection pool that resets abandoned connections, and does not reuse those that predate a timeout."""

    def __init__(self, generation: PoolGeneration, **options: Any) -> None:
        super().__init__(**options)
        self._generation = generation
        self._opened_in: WeakKeyDictionary[Any, int] = WeakKeyDictionary()
        self._in_flight: dict[aiohttp.ClientRequest, asyncio.Transport | None] = {}

    async def connect(self, req: aiohttp.ClientRequest, *arguments: Any, **options: Any) -> Connection:
        """Return a new connection, or an idle one of the current generation."""
        while True:
            connection = await super().connect(req, *arguments, **options)
            transport = connection.transport
            if self._opened_in.setdefault(connection.protocol, self._generation.number) == self._generation.number:
                if req in self._in_flight:
                    self._in_flight[req] = transport
                return connection
            _reset_connection(transport)
            connection.close()

    async def supervise_request(
        self, request: aiohttp.ClientRequest, send: aiohttp.ClientHandlerType
    ) -> aiohttp.ClientResponse:
        """Send a request, and reset its connection if it is abandoned before the response arrives."""
        clock = asyncio.get_running_loop().time
        started = clock()
        self._in_flight[request] = None
        try:
            return await send(request)
        except (TimeoutError, asyncio.CancelledError) as error:
            if (transport := self._in_flight.get(request)) is not None:
                _reset_connection(transport)
                if isinstance(error, TimeoutError) or clock() - started >= _MIN_STALL_SECONDS:
                    self._generation.number += 1
            raise
        finally:
            del self._in_flight[request]


def _reset_connection(transport: asyncio.Transport | None) -> None:
    """Close with a TCP reset.

    After an orderly close, the kernel keeps retransmitting, and delivers an abandoned write when a partition ends.
    """
    # If the peer has just closed the connection, asyncio may have released the socket or the TLS protocol.
    with suppress(OSError, AttributeError):
        if transport is not None:
            transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET_ON_CLOSE)
            transport.abort()


def _create_socket(address: aiohttp.AddrInfoType) -> socket.socket:
    """Create a socket with TCP keep-alive, which ends a watch whose server has died silently."""
    family, kind, protocol, _, _ = address
    sock = socket.socket(family, kind, protocol)
    with suppress(OSError):  # Some sandboxed kernels lack these options.
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for name, value in _KEEPALIVE.items():
            if hasattr(socket, name):
                sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)
    return sock
