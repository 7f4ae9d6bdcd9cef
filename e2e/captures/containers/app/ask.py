"""A worker that asks an address each second, and serves `/healthz` itself. `--breaker`: gives up for a while."""

import argparse
import logging
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

import pybreaker
import requests

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
log = logging.getLogger("orders")

parser = argparse.ArgumentParser()
parser.add_argument("url")
parser.add_argument("--timeout", type=float, default=2)
parser.add_argument("--pause", type=float, default=1)
parser.add_argument("--breaker", default="")
options = parser.parse_args()


class Health(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()

    def log_message(self, form: str, *values: object) -> None:
        """Nobody wants to read of probes."""


threading.Thread(target=HTTPServer(("", 8080), Health).serve_forever, daemon=True).start()


def ask() -> None:
    requests.get(options.url, timeout=options.timeout).raise_for_status()


if options.breaker:
    ask = pybreaker.CircuitBreaker(fail_max=3, reset_timeout=60, name=options.breaker)(ask)
order = 4711
while True:
    order += 1
    try:
        ask()
        log.info("order %d is done", order)
    except (requests.RequestException, pybreaker.CircuitBreakerError) as error:
        log.error("order %d failed: %s: %s", order, type(error).__name__, error)
    time.sleep(options.pause)
