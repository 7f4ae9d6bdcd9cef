"""notify: who would be told is shown without telling anybody, and a test says that it is one."""

import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any, get_args

import pytest

from incident_commander._cli.commands.notify import Sample
from incident_commander._processes.runtime.destinations import CONFIG_MAP, FILE
from incident_commander.api import kinds
from incident_commander.api.incident import DestinationStatus
from incident_commander.api.notification_policy import NotificationEvent
from incident_commander.errors import NotFound
from incident_commander.settings import PREFIX
from tests.unit.cli.stage import FakeCluster, Stage, incident, words
from tests.unit.core.consensus.council import NOW

OURS = "incident-commander"
SETTING = f"{PREFIX}NOTIFY_DESTINATIONS_FILE"
LINKS = f"{PREFIX}NOTIFY_LINKS"
LADDER = {"notify": [{"destination": "chat"}], "escalation": [{"after": "5m", "destinations": ["lead"]}]}


def stage(*policies: dict[str, Any]) -> Stage:
    pod = {
        "containers": [
            {
                "env": [
                    {"name": SETTING, "value": "/run/destinations.yaml"},
                    {"name": LINKS, "value": "Wiki=https://w/{alert}"},
                ]
            }
        ]
    }
    deployment = {"kind": "Deployment", "metadata": {"namespace": OURS, "name": "coordinator"}}
    file = {"kind": "ConfigMap", "metadata": {"namespace": OURS, "name": CONFIG_MAP}}
    stored = [
        {"kind": "NotificationPolicy", "metadata": {"name": f"policy-{number}"}, "spec": spec}
        for number, spec in enumerate(policies)
    ]
    return Stage(
        FakeCluster(
            incident().to_json() | {"kind": "Incident"},
            deployment | {"spec": {"template": {"spec": pod}}},
            file | {"data": {FILE: "chat: {type: slack}\nlead: {type: slack}"}},
            *stored,
        )
    )


def test_a_dry_run_shows_who_hears_of_it_and_when_and_what_it_says() -> None:
    ran = stage(LADDER).run("notify", "--dry-run", "--sample", "Escalated", "-n", "shop")
    out = words(ran.out)
    assert ran.code == 0
    assert "immediately chat Escalated NotificationPolicy policy-0" in out
    assert "after 5m lead Escalated NotificationPolicy policy-0" in out
    assert "Action required: Example, Deployment/example in shop" in out
    assert "https://w/Example" in out
    unruled = words(stage().run("notify", "--dry-run", "--sample", "Escalated", "-n", "shop").out)
    assert "immediately chat Escalated no policy matches immediately lead Escalated" in unruled


def test_reminders_are_shown_once_with_how_many_follow() -> None:
    often = {"notify": [{"destination": "chat", "remindEvery": "30m"}], "escalation": LADDER["escalation"]}
    out = words(stage(often).run("notify", "--dry-run", "--sample", "Escalated", "-n", "shop", columns=120).out)
    assert "after 30m chat Reminder NotificationPolicy policy-0, 47 more within a day" in out
    assert out.count("Reminder") == 1


def test_it_says_what_is_wrong_with_a_policy_and_when_nobody_hears() -> None:
    where = stage({"notify": [{"destination": "caht"}]})
    ran = where.run("notify", "--dry-run", "--sample", "Opened", "-n", "shop")
    out = words(ran.out)
    assert ran.code == 7, "a pipeline that checks policies stops"
    assert "policy-0: unknown destination caht: add it to the chart's notifications.destinations" in out
    assert "No notifications would be sent." in out
    missing = words(where.run("notify", "--dry-run", "--sample", "Escalated", "-n", "shop", columns=200).out)
    assert "immediately caht Escalated NotificationPolicy policy-0, but there is no such destination" in missing
    assert "Action required: Example" in missing
    assert "no event to notify about yet" in words(where.run("notify", "--dry-run", "web-crash", "-n", "shop").out)


def test_a_policy_is_tried_before_it_is_applied_and_before_anything_is_installed(tmp_path: Path) -> None:
    file = tmp_path / "policy.yaml"

    def tried(where: Stage, spec: dict[str, Any]) -> tuple[int, str]:
        file.write_text(json.dumps({"kind": "NotificationPolicy", "metadata": {"name": "policy-0"}, "spec": spec}))
        ran = where.run("notify", "--dry-run", "--sample", "Escalated", "-n", "shop", "-f", str(file))
        return ran.code, words(ran.out + ran.err)

    code, out = tried(stage({"notify": [{"destination": "chat"}]}), {"notify": [{"destination": "lead"}]})
    assert (code, "immediately lead" in out, "immediately chat" in out) == (0, True, False), (
        "it replaces that of its name"
    )
    assert tried(stage(), {"notify": [{"destination": "caht"}]})[0] == 7
    code, out = tried(stage(), {"notify": [{"events": ["Ended"]}]})
    assert (code, "spec.notify.0.destination" in out) == (7, True)
    bare = Stage(FakeCluster())
    bare.cluster.refuse["list", kinds.NOTIFICATION_POLICY.resource] = NotFound("no such resource")
    code, out = tried(bare, LADDER)
    assert (code, "after 5m lead" in out) == (0, True)
    file.write_text("{kind: NotificationPolicy, metadata: shop}")
    assert stage().run("notify", "--dry-run", "--sample", "Ended", "-f", str(file)).code == 7
    file.write_text("kind: Pod")
    assert stage().run("notify", "--dry-run", "--sample", "Ended", "-f", str(file)).code == 2


def test_there_is_a_sample_of_everything_that_people_are_told_of() -> None:
    assert get_args(Sample) == tuple(NotificationEvent)


def test_the_page_of_an_incident_says_who_was_told() -> None:
    told = {"chat": DestinationStatus(at=NOW), "lead": DestinationStatus(missed=2)}
    where = Stage(FakeCluster(incident(told=told).to_json() | {"kind": "Incident"}))
    out = words(where.run("show", "web-crash", "-n", "shop", "-o", "wide").out)
    assert f"Notifications chat {NOW:%Y-%m-%d %H:%M:%S}Z lead delivery failed" in out


@pytest.mark.parametrize("arguments", [(), ("--dry-run",), ("--dry-run", "--test", "chat"), ("web-crash",)])
def test_what_is_meant_must_be_said(arguments: tuple[str, ...]) -> None:
    ran = stage().run("notify", *arguments)
    assert (ran.code, "or --test DESTINATION" in words(ran.err)) == (2, True)


class Chat(HTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.got: list[dict[str, Any]] = []
        threading.Thread(target=self.serve_forever, daemon=True, kwargs={"poll_interval": 0.01}).start()


class Handler(BaseHTTPRequestHandler):
    server: Chat

    def do_POST(self) -> None:
        self.server.got.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def chat() -> Iterator[Chat]:
    chat = Chat()
    yield chat
    chat.shutdown()
    chat.server_close()


def test_a_test_sends_one_message_that_says_what_it_is(
    chat: Chat, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    where = stage()
    elsewhere = where.run("notify", "--test", "audit")
    assert (elsewhere.code, "kubectl exec" in words(elsewhere.err)) == (3, True)
    file = tmp_path / "destinations.yaml"
    file.write_text(f"audit: {{type: webhook, url: 'http://127.0.0.1:{chat.server_port}'}}")
    monkeypatch.setenv(SETTING, str(file))
    ran = where.run("notify", "--test", "audit")
    assert (ran.code, words(ran.out).strip()) == (0, "audit accepted the message.")
    (message,) = chat.got
    assert (message["event"], "test notification" in message["message"]) == ("Test", True)
    assert where.run("notify", "--test", "audit", "--sample", "ApprovalRequired").code == 0
    looks = chat.got[-1]
    assert (looks["event"], looks["test"], looks["decisions"][0]) == ("ApprovalRequired", True, "Approve")
    assert looks["message"].startswith("This is a test, and nothing is wrong.")
