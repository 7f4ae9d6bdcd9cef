"""No REST response contains a planted secret or another tenant's names."""

import pytest

from incident_commander._fixes.actions import steps
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.leaks import find_leaks
from tests.simulation.test_secrets import USER, Outage
from tests.unit.processes.console.rest.harness import VIEWS, Identity, connect


@pytest.mark.parametrize("has_literal_values", [False, True], ids=["current plan", "plan of an earlier release"])
async def test_no_canary_reaches_a_response(has_literal_values, monkeypatch):
    outage = Outage(1, Mode.AUTO)
    await outage.release()
    with monkeypatch.context() as patches:
        if has_literal_values:
            patches.setattr(steps, "protect_step", lambda step, _: step)
        await outage.system.engine.run(
            seconds=900, until=lambda: any(i.status.phase is Phase.VOTING for i in outage.system.incidents())
        )
    await outage.settle()
    assert any(canary in outage.incident.model_dump_json() for canary in outage.canaries) == has_literal_values
    paths = [f"incidents/shop/{outage.incident.metadata.name}{view}" for view in (*VIEWS, "/report")]
    async with connect(Identity(outage.world.cluster(USER)), outage.world.clock.now) as client:
        for path in (*paths, "agents", "policies", "status", "statistics"):
            response = await client.get(f"/api/v1/{path}")
            assert response.status_code == 200, response.text
            assert not find_leaks([*outage.canaries, "other-tenant"], response.text), path
