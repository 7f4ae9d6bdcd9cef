"""People get their message, though the receiver is away and the coordinator is killed meanwhile."""

import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import pytest

from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import House
from tests.functional.operator.case import ENDED, Case

DESTINATIONS = "INCIDENT_COMMANDER_NOTIFY_DESTINATIONS_FILE"


class Chat(ThreadingHTTPServer):
    """A webhook of this machine. Answers 503 until it is ``open``."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.open = False
        self.namespace = ""
        self.refused: list[str] = []
        self.got: list[tuple[str, dict[str, Any]]] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()


class _Handler(BaseHTTPRequestHandler):
    server: Chat

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        key = self.headers["Idempotency-Key"]
        is_other_test = body["namespace"] != self.server.namespace  # the operator is shared
        if self.server.open and not is_other_test:
            self.server.got.append((key, body))
        elif not is_other_test:
            self.server.refused.append(key)
        self.send_response(200 if self.server.open or is_other_test else 503)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def chat(house: House) -> Iterator[Chat]:
    chat = Chat()
    file = house.folder / "destinations.json"
    file.write_text(json.dumps({"webhook": {"type": "webhook", "url": f"http://127.0.0.1:{chat.server_port}/hook"}}))
    house.settings[DESTINATIONS] = str(file)
    house.kill("coordinator")
    house.start("coordinator")
    yield chat
    del house.settings[DESTINATIONS]
    house.kill("coordinator")
    house.start("coordinator")
    chat.shutdown()
    chat.server_close()


def test_a_message_survives_both(house: House, prometheus: StubPrometheus, chat: Chat) -> None:
    case = Case(house, prometheus, mode="Observe")
    chat.namespace = case.namespace
    case.fire()
    ended = case.await_phase(*ENDED)
    house.wait("a first try", lambda: chat.refused)
    house.kill("coordinator")
    chat.open = True
    house.start("coordinator")
    house.wait("the message", lambda: chat.got, seconds=90)
    case.mend()
    ((key, body),) = chat.got
    assert {key} == set(chat.refused), "it is the same message"
    assert (body["event"], body["uid"]) == ("Recommended", ended["metadata"]["uid"])
    assert body["message"] == ended["status"]["hypotheses"][0]["summary"] + " (confirmed)"

    def recorded() -> bool:
        found = house.incident(case.namespace) or {}
        return bool(found["status"]["delivered"]["webhook"] == found["status"]["timeline"][-1]["serial"])

    house.wait("the record", recorded)
