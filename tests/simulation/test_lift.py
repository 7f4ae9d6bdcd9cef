"""A lift ends a temporary fix by the undo's path, without the undo's penalties."""

import pytest

from incident_commander._core.ports import PatchType
from incident_commander._fixes.guards.attempt_record import from_text, past_attempts, to_text
from incident_commander._fixes.guards.guard import Breaker
from incident_commander._processes.executor.breaker import BreakerRule, find_trips
from incident_commander._reporting.views.decision_tree import build_decision_tree
from incident_commander.api import kinds
from incident_commander.api.incident import CheckResult
from incident_commander.api.outcomes import Tone
from incident_commander.api.plan import ACTION_TRAITS, ActionName
from incident_rehearsal._demo import simulation
from incident_rehearsal._demo.outages import OUTAGES
from incident_rehearsal._demo.visitor import VISITOR, VisitorCluster
from tests.simulation.test_console_demo import Demo


async def play(monkeypatch, name):
    monkeypatch.setattr(simulation, "OUTAGES", {key: OUTAGES[key] for key in (name, "bad-release")})
    demo = Demo([])
    await demo.controls.reset()
    await demo.post(f"demo/scenarios/{name}")
    await demo.run_until_idle()
    if name == "ddos":
        await demo.decide(OUTAGES[name].team, "approve")
        await demo.run_until_idle()
    return demo, demo.find_planned(OUTAGES[name].team)


def reread(demo, incident):
    meta = incident.metadata
    return incident.model_validate(demo.world.api.store.get(kinds.INCIDENT, meta.namespace, meta.name))


def test_every_action_describes_itself():
    assert set(ACTION_TRAITS) == set(ActionName)


async def test_a_lifted_block_is_removed_and_remains_a_success(monkeypatch):
    demo, incident = await play(monkeypatch, "ddos")
    path, (attempt,) = f"incidents/{incident.key}", incident.status.execution.attempts
    before = await demo.get(path)
    assert before["plan"]["blastRadius"].startswith("creates NetworkPolicy/limit-search")
    for result in (None, CheckResult.FAIL, CheckResult.INCONCLUSIVE):
        verification = incident.status.verification.model_copy(update={"result": result})
        status = incident.status.model_copy(update={"verification": verification})
        assert not incident.model_copy(update={"status": status}).is_liftable(attempt)
    (block,) = demo.world.api.store.scan(kinds.NETWORK_POLICY, "search")
    await demo.decide("payments", "lift", 403)
    await demo.post(f"{path}/lift", 409, uid=incident.metadata.uid, planDigest="sha256:" + "0" * 64)

    await demo.decide("search", "lift")
    await demo.run_until_idle()

    assert demo.world.api.store.get(kinds.NETWORK_POLICY, "search", block["metadata"]["name"]) is None
    after = await demo.get(path)
    assert (after["summary"]["outcome"], after["summary"]["needsAttention"]) == ("Remediated", False)
    assert after["recovery"] == before["recovery"]
    (node,) = (node for node in build_decision_tree(reread(demo, incident)) if node.stage == "execution")
    assert (node.label, node.tone) == (f"{attempt.runbook}: Lifted", Tone.GOOD)
    assert {check["passed"] for check in (await demo.get(f"{path}/votes"))["checks"]} == {True}
    assert (await demo.get("statistics"))["totals"]["failedFixes"] == 0
    (row,) = (await demo.get("scorecard?namespace=search"))["namespaces"][0]["actions"]
    assert list(row["results"]) == ["Verified"]
    now = demo.world.clock.now()
    (past,) = from_text(to_text(past_attempts(reread(demo, incident).to_json())[0], now))
    assert not past.undone_by
    assert not find_trips([past], Breaker(), now=now, rule=BreakerRule(failures=1))


@pytest.mark.slow
async def test_the_lift_field_does_not_excuse_the_undo_of_another_fix(monkeypatch):
    demo, incident = await play(monkeypatch, "api-overload")
    meta = incident.metadata
    await demo.decide(meta.namespace, "lift", 409)
    patch = {"spec": {"undo": {"planDigest": incident.status.plan.digest, "requester": VISITOR, "lift": True}}}
    await VisitorCluster(demo.world).patch(kinds.INCIDENT, meta.namespace, meta.name, patch, patch_type=PatchType.MERGE)
    await demo.run_until_idle()
    undone = reread(demo, incident)
    assert undone.status.outcome == "RolledBack"
    assert past_attempts(undone.to_json())[0][0].undone_by == VISITOR


@pytest.mark.slow
async def test_the_outage_after_an_undo_refers_to_it(monkeypatch):
    demo, _ = await play(monkeypatch, "ddos")
    await demo.decide("search", "undo")
    await demo.controls.simulation.advance(900)
    assert "an earlier fix was undone" in (await demo.get("incidents?namespace=search"))["items"][0]["headline"]


@pytest.mark.slow
async def test_a_refused_lift_is_not_a_failed_fix(monkeypatch):
    demo, incident = await play(monkeypatch, "ddos")
    (block,) = demo.world.api.store.scan(kinds.NETWORK_POLICY, "search")
    edit = {"metadata": {"labels": {"ticket": "42"}}}
    demo.world.api.patch(kinds.NETWORK_POLICY, "search", block["metadata"]["name"], edit, PatchType.MERGE, manager="k")
    lift = {"spec": {"undo": {"planDigest": incident.status.plan.digest, "requester": VISITOR, "lift": True}}}
    name = incident.metadata.name
    await VisitorCluster(demo.world).patch(kinds.INCIDENT, "search", name, lift, patch_type=PatchType.MERGE)
    await demo.run_until_idle()
    refused = reread(demo, incident)
    assert refused.status.execution.attempts[-1].outcome == "UndoFailed"
    (past,), _ = past_attempts(refused.to_json())
    assert not past.undone_by
    assert not find_trips([past], Breaker(), now=demo.world.clock.now(), rule=BreakerRule(failures=1))
