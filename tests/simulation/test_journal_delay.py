"""On a busy cluster, an Incident can be planned before the change journals have stored the edit behind it."""

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome
from tests.simulation.test_blast_radius import Shop


async def test_planning_waits_for_the_journals_to_store_a_recent_edit(monkeypatch):
    monkeypatch.setattr("incident_rehearsal._simulator.journals._FLUSH_DELAY_SECONDS", 30.0)
    shop = Shop()
    await shop.break_web_by_edit()
    await shop.wait(20)
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "shop", "name": "web"}
    spec = {"severity": "Warning", "targetRef": target, "description": "web is down"}
    shop.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": "a-manual"}, "spec": spec})
    status = await shop.result()
    assert (status.outcome, shop.timeout) == (Outcome.REMEDIATED, "5"), status.message
