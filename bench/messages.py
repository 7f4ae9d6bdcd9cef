"""A loopback webhook that measures notification latency."""

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from incident_commander.api import kinds
from incident_commander.settings import PREFIX

GOAL_P95_SECONDS = 2.0
POLICY = kinds.NOTIFICATION_POLICY.body(
    metadata={"name": "bench"},
    spec={"notify": [{"destination": "bench", "events": ["Opened"], "followUp": False}]},
)
"""One notification per Incident, sent while the other components are busy. Each costs one API write."""


class Inbox(ThreadingHTTPServer):
    """A webhook server that records the seconds from each event to its notification."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.seconds: list[float] = []

    def settings(self, folder: Path) -> dict[str, str]:
        """Return coordinator settings that send notifications to this server."""
        file = folder / "destinations.yaml"
        file.write_text(f"bench: {{type: webhook, url: 'http://127.0.0.1:{self.server_port}'}}\n")
        return {f"{PREFIX}NOTIFY_DESTINATIONS_FILE": str(file)}


class _Handler(BaseHTTPRequestHandler):
    server: Inbox

    def do_POST(self) -> None:
        now = datetime.now(UTC)
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.seconds.append((now - datetime.fromisoformat(message["at"])).total_seconds())
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        """Suppress request logging."""


@contextmanager
def inbox() -> Iterator[Inbox]:
    """Serve the webhook for the duration of the context."""
    with Inbox() as opened:
        threading.Thread(target=opened.serve_forever, daemon=True).start()
        yield opened
        opened.shutdown()
