"""A kubelet endpoint on loopback that returns an empty log for every container."""

import ssl
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from tests.controlplane.pki import Authority


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response_only(200 if self.path.startswith("/containerLogs/") else 404)
        self.send_header("Content-Length", "0")
        self.end_headers()


@contextmanager
def serve_empty_logs() -> Iterator[int]:
    """Yield the port. The API server does not verify a kubelet's certificate by default."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    with tempfile.TemporaryDirectory() as folder:
        pair = Authority(Path(folder)).pair
        context.load_cert_chain(pair.certificate, pair.key)
    with ThreadingHTTPServer(("127.0.0.1", 0), _Handler) as server:
        server.socket.listen(1024)  # the default backlog of 5 drops connections during a wave
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, name="empty-logs", daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()
