"""A Prometheus that knows nothing but which alerts fire: for tests that need the API, not the data. Simulation."""

import json
import math
import re
import threading
import time
import urllib.parse
from collections.abc import Iterable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import TracebackType
from typing import Self


class StubPrometheus:
    """Answers ``up`` with 1 and ``ALERTS`` with what is in ``firing``: (alertname, namespace, deployment).

    A range of ``ALERTS`` also has what fired before. A range query that contains a key of ``ranges`` gets its series.
    ``broken = True`` makes it answer 503, like a Prometheus that is starting.
    """

    def __init__(self) -> None:
        self.firing: set[tuple[str, str, str]] = set()
        self.broken = False
        self.asked: list[str] = []
        self.ranges: dict[str, list[dict[str, object]]] = {}
        self._fired: dict[tuple[str, str, str], float] = {}
        """Of each alert, when it was first and last seen to fire."""
        stub = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"  # connections stay open, as with a real one
            disable_nagle_algorithm = True  # else a body waits until its headers are acknowledged

            def handle(self) -> None:
                with suppress(ConnectionError):  # the client timed out or exited
                    super().handle()

            def do_GET(self) -> None:
                parts = urllib.parse.urlsplit(self.path)
                self._answer(dict(urllib.parse.parse_qsl(parts.query)))

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", "0"))).decode()
                self._answer(dict(urllib.parse.parse_qsl(body)))

            def _answer(self, form: dict[str, str]) -> None:
                query = form.get("query", "")
                stub.asked.append(query)
                stub.look()
                if "step" in form:
                    result = {
                        "resultType": "matrix",
                        "result": stub.history(query, float(form["end"]), float(form["step"])),
                    }
                else:
                    result = {"resultType": "vector", "result": stub.result(query)}
                answer = {"status": "success", "data": result}
                body = json.dumps(answer).encode()
                self.send_response(503 if stub.broken else 200)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, format: str, *args: object) -> None:  # noqa: A002 (the name in the base class)
                """Quiet."""

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self._server.socket.listen(1024)  # the default backlog of 5 drops connections during a wave
        self._server.daemon_threads = True
        self._thread = threading.Thread(target=self._server.serve_forever, name="stub-prometheus", daemon=True)

    @property
    def url(self) -> str:
        """Where it listens."""
        return f"http://127.0.0.1:{self._server.server_address[1]}"

    def result(self, query: str) -> list[dict[str, object]]:
        """The instant vector for a query."""
        now = time.time()
        if query.startswith("sum by (job) (up)"):
            return [{"metric": {"job": "kube-state-metrics"}, "value": [now, "1"]}]
        return [{"metric": _labels(alert), "value": [now, "1"]} for alert in _selected(query, self.firing)]

    def look(self) -> None:
        """Remember what fires."""
        now = time.time()
        for alert in list(self.firing):
            self._fired[alert] = now

    def history(self, query: str, end: float, step: float) -> list[dict[str, object]]:
        """The range vector for a query: the last point at which each alert fired, in whole steps before ``end``."""
        found = [series for key, matrix in list(self.ranges.items()) if key in query for series in matrix]
        for alert in _selected(query, self._fired):
            since = 0 if alert in self.firing else max(1, math.ceil((end - self._fired[alert]) / step))
            found.append({"metric": _labels(alert), "values": [[end - since * step, "1"]]})
        return found

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()


def _selected(query: str, alerts: Iterable[tuple[str, str, str]]) -> list[tuple[str, str, str]]:
    """Those of the alerts that a query of ``ALERTS`` is about; none for any other query."""
    if not query.startswith("ALERTS"):
        return []
    asked = dict(re.findall(r'(\w+)="([^"]*)"', query))
    wanted = [asked.get(label) for label in ("alertname", "namespace", "deployment")]
    return [a for a in sorted(alerts) if all(want in (None, has) for want, has in zip(wanted, a, strict=True))]


def _labels(alert: tuple[str, str, str]) -> dict[str, str]:
    labels = dict(zip(("alertname", "namespace", "deployment"), alert, strict=True))
    return {"__name__": "ALERTS", "alertstate": "firing", **labels}
