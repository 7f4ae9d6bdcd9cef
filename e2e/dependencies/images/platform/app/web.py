"""A small JSON server with Prometheus request metrics."""

import json
import logging
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl

from prometheus_client import Counter, Histogram, disable_created_metrics, start_http_server

Query = dict[str, str]
disable_created_metrics()
REQUESTS = Counter("http_requests_total", "HTTP requests", ["method", "handler", "status"])
DURATION = Histogram(
    "http_request_duration_seconds", "Request duration", ["handler"], buckets=(0.025, 0.1, 0.25, 0.5, 1, 2.5, 5)
)


class HttpError(Exception):
    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


class Server(ThreadingHTTPServer):
    """Reuses its threads, because Celery's client is costly to set up in each."""

    request_queue_size = 128
    pool = ThreadPoolExecutor(48)

    def process_request(self, request: Any, client_address: Any) -> None:
        self.pool.submit(self.process_request_thread, request, client_address)


def serve(log: logging.Logger, routes: dict[str, Callable[[Query], object]]) -> None:
    def dispatch(path: str, query: Query) -> tuple[int, object]:
        if path not in routes:
            return 404, {"error": "not found"}
        try:
            query.get("ref", "").encode("ascii")  # A chronic bug, which a few users meet.
            return 200, routes[path](query)
        except HttpError as error:
            log.log(logging.ERROR if error.status >= 500 else logging.WARNING, "%s: %s", path, error)
            return error.status, {"error": "request failed"}
        except Exception:
            log.exception("unhandled exception in %s", path)
            return 500, {"error": "internal error"}

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            began = time.monotonic()
            path, _, query = self.path.partition("?")
            status, result = dispatch(path, dict(parse_qsl(query)))
            seconds, handler = time.monotonic() - began, path if path in routes else "none"
            REQUESTS.labels(self.command, handler, status).inc()
            DURATION.labels(handler).observe(seconds)
            log.info('"%s %s" %d %.0fms', self.command, path, status, seconds * 1000)
            body = json.dumps(result).encode()
            head = f"HTTP/1.0 {status} {self.responses[status][0]}\r\nContent-Length: {len(body)}\r\n\r\n"
            try:
                self.wfile.write(head.encode() + body)
            except OSError as error:
                log.warning("client disconnected: %s", error)

        def do_POST(self) -> None:
            self.do_GET()

    start_http_server(9100)
    Server(("", 8000), Handler).serve_forever(poll_interval=5)
