"""One connection for many questions, and a new one where the old one is of no use."""

import http.server
import ssl
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.controlplane.connections import Connections
from tests.controlplane.pki import Authority


class Server:
    """An HTTPS server on loopback that counts who connects."""

    def __init__(self, folder: Path) -> None:
        authority = Authority(folder)
        pair = authority.issue("server", "server", alternative_names=["IP:127.0.0.1"])
        connected = self.connected = []

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def setup(self) -> None:
                super().setup()
                connected.append(self.client_address)

            def do_GET(self) -> None:
                if self.path == "/breaks":
                    self.close_connection = True
                    return
                self.send_response(200)
                self.send_header("Content-Length", "2")
                self.end_headers()
                self.wfile.write(b"ok")

            def log_message(self, *_: object) -> None:
                pass

        self.http = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pair.certificate, pair.key)
        self.http.socket = tls.wrap_socket(self.http.socket, server_side=True)
        threading.Thread(target=self.http.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()
        trust = ssl.create_default_context(cafile=str(authority.certificate))
        self.connections = Connections(self.http.server_port, trust)

    def ask(self, path: str = "/") -> tuple[int, str]:
        return self.connections.exchange("GET", path, None, "application/json")


@pytest.fixture
def server(tmp_path: Path) -> Iterator[Server]:
    found = Server(tmp_path)
    yield found
    found.connections.close()
    found.http.shutdown()
    found.http.server_close()


def test_a_thread_asks_again_on_the_same_connection_and_others_on_their_own(server: Server) -> None:
    assert [server.ask() for _ in range(3)] == [(200, "ok")] * 3
    assert len(server.connected) == 1
    other = threading.Thread(target=server.ask)
    other.start()
    other.join()
    assert len(server.connected) == 2


def test_after_a_restart_or_an_answer_that_did_not_come_it_is_a_new_one(server: Server) -> None:
    server.ask()
    server.connections.renew()
    server.ask()
    assert len(server.connected) == 2
    with pytest.raises(OSError, match="without response"):
        server.ask("/breaks")
    assert server.ask() == (200, "ok")
    assert len(server.connected) == 3
