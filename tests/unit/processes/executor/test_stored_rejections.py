"""The executor stores a rejection, so that it outlasts its Incident and a restart."""

from incident_commander._processes.executor.ledger import Ledger
from incident_commander.api.meta import format_time
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_rehearsal._simulator.world import World
from tests.unit.fixes.guards.scene import scene


async def test_a_rejection_survives_a_new_plan_and_a_restart():
    world, inputs, digest = World(1), scene(), "sha256:" + "1" * 64
    ledger, restarted = (Ledger(world.cluster(), world.clock, OPERATOR_NAMESPACE) for _ in range(2))
    plan = inputs.plan.to_json() | {"digest": digest, "issuedAt": format_time(world.clock.now())}
    spec = {"approval": {"planDigest": digest, "decision": "Reject", "approver": "ann"}}
    ledger.saw("MODIFIED", inputs.incident.to_json() | {"spec": spec, "status": {"phase": "Closed", "plan": plan}})
    ledger.note(inputs.incident.to_json())
    await ledger.save()
    await restarted.load()
    assert [(past.rejected_by, past.attempt.steps[0].target.name) for past in restarted.history()] == [("ann", "web")]
