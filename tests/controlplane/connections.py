"""Keep-alive connections, which save a TLS handshake each time a test polls the API server."""

import http.client
import ssl
import threading
import time

_IDLE_SECONDS = 30.0
"""An API server closes what was idle for 90 s (``IdleTimeout`` of apiserver's ``secure_serving.go``)."""


class Connections:
    """One connection per thread to a loopback port."""

    def __init__(self, port: int, tls: ssl.SSLContext) -> None:
        self._port = port
        self._tls = tls
        self._mine = threading.local()
        self._open: set[http.client.HTTPSConnection] = set()
        self._restarted = 0.0

    def exchange(self, method: str, path: str, body: str | None, content_type: str) -> tuple[int, str]:
        """Return the response's status and body. Raises OSError or HTTPException; never retries."""
        connection = self._connection()
        try:
            connection.request(method, path, body, {"Content-Type": content_type, "Accept": "application/json"})
            answer = connection.getresponse()
            status, text = answer.status, answer.read().decode()
        except BaseException:
            self._end(connection)
            raise
        self._mine.used = time.monotonic()
        return status, text

    def renew(self) -> None:
        """Make every thread reconnect after an API server restart."""
        self._restarted = time.monotonic()

    def close(self) -> None:
        """Close all connections. No request may be in flight."""
        for connection in list(self._open):
            self._end(connection)

    def _connection(self) -> http.client.HTTPSConnection:
        found: http.client.HTTPSConnection | None = getattr(self._mine, "connection", None)
        if found is not None and found in self._open:
            if self._mine.used > max(self._restarted, time.monotonic() - _IDLE_SECONDS):
                return found
            self._end(found)
        made = http.client.HTTPSConnection("127.0.0.1", self._port, timeout=30, context=self._tls)
        self._open.add(made)
        self._mine.connection = made
        return made

    def _end(self, connection: http.client.HTTPSConnection) -> None:
        self._open.discard(connection)
        connection.close()
