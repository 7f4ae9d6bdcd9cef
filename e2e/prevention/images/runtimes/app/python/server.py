"""Serve one of the services over HTTP. Usage: python server.py MODULE NAME."""

import importlib
import logging
import os
import signal
import sys
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer

from prometheus_client import Counter, start_http_server

REQUESTS = Counter("http_requests", "Requests served.", ["code"])
logger = logging.getLogger("server")


class Server(HTTPServer):
    """A synchronous worker, which handles one request at a time."""

    request_queue_size = 128
    service: Callable[[], object]


class Handler(BaseHTTPRequestHandler):
    server: Server
    timeout = 2

    def do_GET(self) -> None:
        status = 200
        if self.path != "/healthz":
            try:
                self.server.service()
            except Exception:
                logger.exception("request failed")
                status = 500
            REQUESTS.labels(status).inc()
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        """Write no access log."""


def main() -> None:
    logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")
    module, name = sys.argv[1:]
    version = os.environ["APP_VERSION"]
    address = os.environ.get("BIND_ADDRESS", "0.0.0.0")
    service = getattr(importlib.import_module(module), f"create_{name}")(version)
    start_http_server(int(os.environ["METRICS_PORT"]), address)
    server = Server((address, int(os.environ["PORT"])), Handler)
    server.service = service
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    logger.info("%s %s is listening", name, version)
    server.serve_forever(poll_interval=5)


if __name__ == "__main__":
    main()
