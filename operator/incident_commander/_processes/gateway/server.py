"""The gateway's uvicorn server, with connection limits and graceful shutdown."""

import asyncio
from collections import OrderedDict

import uvicorn
from fastapi import FastAPI
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol

from incident_commander._processes.gateway.alerts.request_log import RefusalLog
from incident_commander._processes.gateway.http_error import HttpRefusal
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander._processes.gateway.tls import Certificate

HEADER_BYTES = 65536
_CONNECTIONS_PER_REQUEST = 2
_LINGER_SECONDS = 1.0
_TOO_MANY = (
    b"HTTP/1.1 503 Service Unavailable\r\nretry-after: %d\r\nconnection: close\r\ncontent-type: application/json\r\n"
    b"content-length: %d\r\n\r\n%s"
)
_TOO_MANY_REASON = "too many connections with a request in flight; send it again later"
_TOO_MANY_BODY = b'{"error":"%s"}' % _TOO_MANY_REASON.encode()
_TOO_LARGE = b"HTTP/1.1 431 Request Header Fields Too Large\r\nconnection: close\r\ncontent-length: 0\r\n\r\n"


class BoundedConnection(HttpToolsProtocol):
    """A connection with limits on header time, header size and connection count.

    uvicorn and httptools do not limit headers, which arrive before authentication. At the connection limit the
    longest-idle connection is closed, so idle connections cannot lock out Alertmanager or probes.
    """

    header_seconds = 10.0
    most_connections = 2048
    retry_after_seconds = 5
    silent: OrderedDict[BoundedConnection, None]
    """The server's connections with no request in flight, longest idle first."""
    refusals: RefusalLog
    _close_timer: asyncio.TimerHandle | None = None
    _header_bytes = 0
    _refused = False

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        """Enforce the connection limit and start the header timeout."""
        super().connection_made(transport)
        if len(self.connections) > self.most_connections:
            if not self.silent:
                self._refuse()
                return
            longest, _ = self.silent.popitem(last=False)
            longest.transport.close()
        self._await_headers()

    def connection_lost(self, exc: Exception | None) -> None:
        """Cancel the header timeout and stop tracking the connection."""
        self._stop_awaiting_headers()
        super().connection_lost(exc)

    def on_response_complete(self) -> None:
        """Mark a keep-alive connection as idle."""
        super().on_response_complete()
        if not self.transport.is_closing() and self.cycle.response_complete:
            self.silent[self] = None

    def data_received(self, data: bytes | memoryview) -> None:
        """Parse incoming bytes, counting them against the header limit until the headers are complete."""
        if self._refused:
            return
        before = self.cycle
        super().data_received(data)
        if self.transport.is_closing():
            return
        if self.cycle is not before or (before is not None and not before.response_complete):
            self._stop_awaiting_headers()
            return
        self._header_bytes += len(data)
        if self._header_bytes > HEADER_BYTES:
            self.transport.write(_TOO_LARGE)
            self._log_refusal(431, f"the headers of a request are larger than {HEADER_BYTES} bytes")
            self.transport.close()
        elif self._close_timer is None:
            self._await_headers()

    def _refuse(self) -> None:
        """Send a 503 and half-close briefly, so that a client that is still sending sees the response."""
        self._refused = True
        self._log_refusal(503, _TOO_MANY_REASON)
        self.transport.write(_TOO_MANY % (self.retry_after_seconds, len(_TOO_MANY_BODY), _TOO_MANY_BODY))
        if len(self.connections) > 2 * self.most_connections:
            self.transport.close()
        else:
            self.transport.write_eof()
            self._close_timer = self.loop.call_later(_LINGER_SECONDS, self.transport.close)

    def _log_refusal(self, status: int, reason: str) -> None:
        self.refusals.refused(HttpRefusal(status, reason), self.client[0] if self.client else "unknown")

    def _await_headers(self) -> None:
        self.silent[self] = None
        self._close_timer = self.loop.call_later(self.header_seconds, self.transport.close)

    def _stop_awaiting_headers(self) -> None:
        self._header_bytes = 0
        self.silent.pop(self, None)
        if self._close_timer is not None:
            self._close_timer.cancel()
            self._close_timer = None


def build_server(app: FastAPI, settings: GatewaySettings, certificate: Certificate | None = None) -> uvicorn.Server:
    """Build a server without starting it. Setting ``should_exit`` stops it after in-flight requests finish."""

    class Connection(BoundedConnection):
        header_seconds = settings.header_seconds
        most_connections = settings.requests_in_flight * _CONNECTIONS_PER_REQUEST
        retry_after_seconds = settings.retry_after_seconds
        silent: OrderedDict[BoundedConnection, None] = OrderedDict()
        refusals = app.state.gateway.refusals

    config = uvicorn.Config(
        app,
        http=Connection,
        host=settings.host,
        port=settings.port,
        log_config=None,
        access_log=False,
        server_header=False,
        date_header=False,
        proxy_headers=False,
        lifespan="off",
        ws="none",
        timeout_keep_alive=int(settings.header_seconds),
        timeout_graceful_shutdown=settings.shutdown_seconds,
        ssl_context_factory=(lambda *_: certificate.context) if certificate is not None else None,
    )
    return uvicorn.Server(config)
