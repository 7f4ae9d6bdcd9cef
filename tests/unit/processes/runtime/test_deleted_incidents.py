"""A long-running process retains nothing about an Incident that has been deleted."""

import pytest

from incident_commander._processes.coordinator import reconciler
from incident_commander._processes.executor.claims import Claims
from incident_commander._processes.notifier.ledger import Ledger, Mark
from incident_commander.api import kinds
from incident_commander.api.incident import DestinationStatus
from incident_commander.errors import Conflict
from incident_rehearsal._simulator.world import World
from tests.unit.processes.executor.stage import Stage


def count_entries(holder):
    """Count the items in all of an object's dictionaries and sets."""
    return sum(len(value) for value in vars(holder).values() if isinstance(value, dict | set))


@pytest.mark.parametrize("claim", [{}, {"claim": {"by": "ann", "at": "2026-01-01T00:00:00Z"}}])
def test_the_executor_retains_only_claimed_incidents(claim):
    claims = Claims()
    incident = {"metadata": {"uid": "u", "namespace": "shop", "name": "inc"}, "spec": claim}
    claims.saw("ADDED", incident)
    assert bool(count_entries(claims)) == bool(claim)
    claims.saw("DELETED", incident)
    assert count_entries(claims) == 0


@pytest.mark.parametrize("is_recreated", [False, True])
async def test_the_notifier_drops_a_cursor_that_it_could_not_store(is_recreated):
    stage = Stage()
    await stage.prepare()
    ledger = Ledger("chat", stage.admin, stage.world.clock)
    ledger.buffer(await stage.incident(), Mark(3, DestinationStatus()))
    stored = await stage.admin.get(kinds.INCIDENT, "shop", "inc")
    await stage.admin.delete(kinds.INCIDENT, "shop", "inc")
    if is_recreated:
        await stage.admin.create(kinds.INCIDENT, "shop", {"metadata": {"name": "inc"}, "spec": stored["spec"]})
    incident = await ledger.read("shop", "inc")
    assert count_entries(ledger) == 0
    assert incident is None or not incident.status.delivered


async def test_the_coordinator_drops_a_transition_whose_write_failed(monkeypatch):
    async def conflict(*_, **__):
        raise Conflict("the Incident has changed")

    monkeypatch.setattr(reconciler, "write_incident_status", conflict)
    world = World(1)
    world.api.store.put(kinds.INCIDENT, {"metadata": {"namespace": "shop", "name": "inc", "uid": "u"}, "spec": {}})
    coordinator = reconciler.Coordinator(cluster=world.cluster(), metrics=None, clock=world.clock)
    await coordinator.reconcile("shop", "inc")
    assert count_entries(coordinator) == 1
    await world.cluster().delete(kinds.INCIDENT, "shop", "inc")
    await coordinator.reconcile("shop", "inc")
    assert count_entries(coordinator) == 0
