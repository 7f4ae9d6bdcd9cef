"""A web service: answers `/healthz`; all else after `--delay` seconds, and after whom it `--asks`, with `--status`."""

import argparse
import logging
import ssl
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import prometheus_client
import requests

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
log = logging.getLogger("serve")

parser = argparse.ArgumentParser()
parser.add_argument("--address", default="")
parser.add_argument("--port", type=int, default=8080)
parser.add_argument("--delay", type=float, default=0)
parser.add_argument("--status", type=int, default=200)
parser.add_argument("--asks", action="append", default=[], help="an address without whose answer there is none")
parser.add_argument("--patience", type=float, default=5, help="seconds that they may take")
parser.add_argument("--size", type=int, default=0, help="bytes of an answer")
parser.add_argument("--knows", help="the only path below which there is anything")
parser.add_argument("--hang-after", type=float, help="seconds after which nothing is answered any more")
parser.add_argument("--unwell-after", type=float, help="seconds after which /healthz answers 503")
parser.add_argument("--common-log", action="store_true", help="log requests as web servers do")
parser.add_argument("--certificate", help="a PEM file with certificate and key")
options = parser.parse_args()
started = time.monotonic()
answered = prometheus_client.Counter("http_requests", "Requests that were answered.", ["code"])
took = prometheus_client.Summary("http_request_duration_seconds", "What answers took.")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path == "/metrics":
            self.send_response(200)
            self.send_header("Content-Type", prometheus_client.CONTENT_TYPE_LATEST)
            self.end_headers()
            self.wfile.write(prometheus_client.generate_latest())
            return
        with took.time():
            self.answer()

    def answer(self) -> None:
        age, status = time.monotonic() - started, options.status
        if options.hang_after is not None and age > options.hang_after:
            time.sleep(3600)
        if self.path == "/healthz":
            status = 503 if options.unwell_after is not None and age > options.unwell_after else 200
        elif options.knows and not self.path.startswith(options.knows):
            status = 404
        else:
            time.sleep(options.delay)
            try:
                for url in options.asks:
                    requests.get(url, timeout=options.patience).raise_for_status()
            except requests.RequestException as error:
                log.error("%s: %s", type(error).__name__, error)
                status = 502
        answered.labels(status).inc()
        self.send_response(status)
        self.end_headers()
        self.wfile.write(b"ok\n" + b"." * options.size if status < 400 else b"unavailable\n")

    def log_message(self, form: str, *values: object) -> None:
        if options.common_log:
            super().log_message(form, *values)
        else:
            log.info("%s %s", self.client_address[0], form % values)


server = ThreadingHTTPServer((options.address, options.port), Handler)
if options.certificate:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(options.certificate)
    server.socket = context.wrap_socket(server.socket, server_side=True)
log.info("listening on port %d", options.port)
server.serve_forever()
