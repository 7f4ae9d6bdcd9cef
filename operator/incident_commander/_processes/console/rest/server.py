"""The console's HTTP server."""

import socket
from collections import OrderedDict

import uvicorn
from starlette.types import ASGIApp

from incident_commander._adapters.clock import SystemClock
from incident_commander._processes.console.stream.routes import UVICORN_OPTIONS
from incident_commander._processes.gateway.alerts.request_log import RefusalLog
from incident_commander._processes.gateway.server import BoundedConnection
from incident_commander._processes.gateway.tls import Certificate
from incident_commander.errors import ConfigurationError

_MAX_CONNECTIONS = 8192
_KEEP_ALIVE_SECONDS = 75
"""Longer than the 60 s for which nginx and AWS load balancers reuse an idle connection."""
_SHUTDOWN_SECONDS = 3


def open_listener(host: str, port: int) -> socket.socket:
    """Bind the listening socket. Raises ``ConfigurationError``."""
    try:
        listener = socket.create_server((host, port), family=socket.AF_INET6 if ":" in host else socket.AF_INET)
    except OSError as error:
        raise ConfigurationError(f"cannot listen: {error.strerror}; choose another --host or --port") from error
    # Accepted connections inherit this. asyncio only sets it on sockets that were created with an explicit protocol.
    listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return listener


def build_server(app: ASGIApp, certificate: Certificate | None = None) -> uvicorn.Server:
    """Build a server with the gateway's connection limits. It has no access log, because URLs hold login codes."""

    class Connection(BoundedConnection):
        most_connections = _MAX_CONNECTIONS
        silent: OrderedDict[BoundedConnection, None] = OrderedDict()
        refusals = RefusalLog(SystemClock())

        def data_received(self, data: bytes | memoryview) -> None:
            super().data_received(data)
            if self.transport.get_protocol() is not self:  # Upgraded to a WebSocket.
                self._stop_awaiting_headers()

    config = uvicorn.Config(
        app,
        http=Connection,
        log_config=None,
        access_log=False,
        server_header=False,
        proxy_headers=False,
        lifespan="off",
        timeout_keep_alive=_KEEP_ALIVE_SECONDS,
        timeout_graceful_shutdown=_SHUTDOWN_SECONDS,
        ssl_context_factory=(lambda *_: certificate.context) if certificate is not None else None,
        **UVICORN_OPTIONS,
    )
    return uvicorn.Server(config)
