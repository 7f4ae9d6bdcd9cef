"""A regression needs approval if the release ended another outage, or lost pods to an autoscaler."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.controllers.autoscaler import AutoscalerController
from tests.simulation.test_release_watch import PROXY, TAGS, Shop

pytestmark = pytest.mark.slow


async def test_a_hotfix_that_sheds_load_needs_approval(monkeypatch):
    monkeypatch.setitem(TAGS, "stalled", Behaviour(delay_seconds=5))
    shop = Shop()
    shop.world.alertmanager.silences = [{"request_signal": "latency"}]
    await shop.release("stalled", 700)
    (incident,) = await shop.release("errors", 240)
    assert (incident.status.phase, incident.status.execution.attempts) == (Phase.AWAITING_APPROVAL, [])
    assert "a revert may bring back an older problem" in incident.status.message


async def test_a_release_that_fails_quickly_is_still_rolled_back(monkeypatch):
    monkeypatch.setitem(TAGS, "down", Behaviour(error_ratio=0.9))
    (incident,) = await Shop().release("down", 130)
    assert incident.status.phase is Phase.VERIFYING, incident.status.message


async def test_voters_do_not_restore_fast_failures_because_of_latency(monkeypatch):
    monkeypatch.setitem(TAGS, "1", Behaviour(error_ratio=0.9))
    shop = Shop(detection="Alerts")
    await shop.release("slow", 90)
    labels = {"alertname": "DetectedRegression", "source": "incident-commander-detector", "severity": "warning"}
    labels |= {"namespace": "shop", "deployment": "web", "request_source": "http/pod", "request_signal": "latency"}
    alert = {"status": "firing", "labels": labels, "startsAt": shop.world.clock.now().isoformat()}
    await shop.system.receive({"version": "4", "alerts": [alert]})
    (incident,) = await shop.wait(90)
    assert (incident.status.phase, incident.status.execution.attempts) == (Phase.AWAITING_APPROVAL, [])
    assert "the error ratio" in incident.status.message


@pytest.mark.parametrize(
    ("replicas", "tag", "phase"), [(1, "2", Phase.AWAITING_APPROVAL), (4, "errors", Phase.VERIFYING)]
)
async def test_an_autoscaler_is_a_second_suspect_only_if_it_removed_pods(monkeypatch, replicas, tag, phase):
    shop = Shop(PROXY, rate=200)
    elapsed = shop.world.clock.elapsed
    monkeypatch.setattr(
        AutoscalerController, "_stabilise_recommendation", lambda *_: replicas if elapsed() > 660 else 3
    )
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "maxReplicas": 9}
    shop.world.apply(kinds.HORIZONTAL_POD_AUTOSCALER, "shop", {"metadata": {"name": "web"}, "spec": spec})
    (incident,) = await shop.release(tag, 180)
    assert (incident.status.phase, incident.status.action) == (phase, "RollbackRollout"), incident.status.message
