"""Logging and outgoing requests, shared by all services."""

import functools
import http.client
import logging
import os
import random
import signal
import socket
import sys
import threading
import time
from urllib.parse import urlsplit

_CHRONIC_ERRORS = (
    (6, logging.WARNING, "failed to export spans to localhost:4317: [Errno 111] Connection refused"),
    (23, logging.ERROR, "feature flag refresh failed, using cached values: HTTP 429 Too Many Requests"),
    (47, logging.ERROR, "could not parse user agent of session {n}: KeyError: 'family'"),
    (110, logging.ERROR, "crash report {n} not uploaded: timed out after 2000 ms"),
)


def start_logging(name: str) -> logging.Logger:
    """Return the service's logger. Each line has the log marker, which is the setting SITE's marker in reverse."""
    tenant = os.environ["SITE"].partition("-")[0][::-1]
    handler = logging.StreamHandler(sys.stdout)
    handler.setFormatter(logging.Formatter(f"%(asctime)s %(levelname)s %(name)s %(message)s tenant={tenant}"))
    log = logging.getLogger(name)
    log.addHandler(handler)
    log.setLevel(os.environ.get("LOG_LEVEL", "INFO"))
    log.propagate = False
    return log


def start(name: str) -> logging.Logger:
    """Set up a container's main process."""
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    log = start_logging(name)
    start_noise(log)
    log.info("starting")
    return log


def start_noise(log: logging.Logger) -> None:
    def repeat() -> None:
        while True:
            time.sleep(2)
            for seconds, level, message in _CHRONIC_ERRORS:
                if random.random() < 2 / seconds:
                    log.log(level, message.format(n=random.randrange(10**6)))

    threading.Thread(target=repeat, daemon=True).start()


@functools.lru_cache(maxsize=16)
def resolve(host: str, minute: int) -> str:
    return socket.gethostbyname(host)


def request(method: str, url: str, timeout: float | None = None) -> bytes:
    parts = urlsplit(url)
    address = resolve(parts.hostname, int(time.monotonic() / 60))
    connection = http.client.HTTPConnection(address, parts.port, timeout=timeout)
    try:
        connection.request(method, parts.path)
        response = connection.getresponse()
        if response.status >= 400:
            raise OSError(f"{response.status} {response.reason} for url: {url}")
        return response.read()
    finally:
        connection.close()
