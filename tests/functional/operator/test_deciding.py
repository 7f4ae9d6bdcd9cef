"""People decide by buttons in Slack while nine real processes are at it: take over, hand back, approve."""

import asyncio
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import House
from tests.functional.operator.case import Case
from tests.unit.adapters.chat.socket_mode import SocketMode

ANN = "ann@example.com"
RBAC = "/apis/rbac.authorization.k8s.io/v1"


class Slack:
    """The fake, in a thread of its own."""

    def __init__(self) -> None:
        self.mode, self._loop = SocketMode(), asyncio.new_event_loop()
        self._stop, ready = asyncio.Event(), threading.Event()

        async def serve() -> None:
            async with self.mode.serving():
                ready.set()
                await self._stop.wait()

        self._thread = threading.Thread(target=lambda: self._loop.run_until_complete(serve()))
        self._thread.start()
        assert ready.wait(10)

    def press(self, decision: str, incident: dict[str, Any]) -> str:
        """What is told to who pressed."""
        meta, plan = incident["metadata"], incident["status"].get("plan") or {}
        value = f"{meta['namespace']}/{meta['name']}/{plan.get('digest', '')}"

        async def pressed() -> str:
            await self.mode.press(decision, value)
            _, told = await asyncio.wait_for(self.mode.told.get(), 30)
            return told

        return asyncio.run_coroutine_threadsafe(pressed(), self._loop).result(60)

    def close(self) -> None:
        self._loop.call_soon_threadsafe(self._stop.set)
        self._thread.join()
        self._loop.close()


@pytest.fixture
def slack(house: House, tmp_path: Path) -> Iterator[Slack]:
    slack = Slack()
    files = {
        "DESTINATIONS": {"on-call": {"type": "slack-app", **slack.mode.options(tmp_path)}},
        "PEOPLE": [{"user": ANN, "slack": "T1/U1"}],
    }
    for name, content in files.items():
        (tmp_path / name).write_text(yaml.safe_dump(content))
        house.settings[f"INCIDENT_COMMANDER_NOTIFY_{name}_FILE"] = str(tmp_path / name)
    house.kill("coordinator")
    house.start("coordinator")
    yield slack
    house.settings.clear()
    house.kill("coordinator")
    house.start("coordinator")
    slack.close()


def may_decide(house: House, namespace: str) -> None:
    """Ann there, and the coordinator in her name, as the chart says it."""
    rule = {"apiGroups": [""], "resources": ["users"], "resourceNames": [ANN], "verbs": ["impersonate"]}
    house.plane.request("POST", f"{RBAC}/clusterroles", {"metadata": {"name": "deciding"}, "rules": [rule]})
    group = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole"}
    coordinator = {"kind": "ServiceAccount", "name": "coordinator", "namespace": OPERATOR_NAMESPACE}
    ann = {"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": ANN}
    for path, role, subject in (
        (f"{RBAC}/clusterrolebindings", "deciding", coordinator),
        (f"{RBAC}/namespaces/{namespace}/rolebindings", "incident-approver", ann),
    ):
        body = {"metadata": {"name": "deciding"}, "roleRef": {**group, "name": role}, "subjects": [subject]}
        house.plane.request("POST", path, body)


def test_from_taking_over_to_approving(house: House, prometheus: StubPrometheus, slack: Slack) -> None:
    case = Case(house, prometheus, mode="Approve")
    may_decide(house, case.namespace)
    case.fire()
    asked = case.await_phase("AwaitingApproval")
    assert f"{ANN} claimed" in slack.press("claim", asked)
    held = case.await_phase("Planning")
    assert held["status"]["message"].startswith(f"{ANN} has claimed this Incident")
    assert "is released" in slack.press("release", held)
    again = case.await_phase("AwaitingApproval")
    assert "the plan has changed" in slack.press("approve", asked)
    assert "Recorded: Approve" in slack.press("approve", again)
    carried_out = case.await_phase("Verifying")
    assert carried_out["spec"]["approval"]["approver"] == ANN
    case.mend()
