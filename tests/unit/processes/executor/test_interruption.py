"""An interrupted attempt is reported as uncertain only if its write may have happened."""

import pytest

from incident_commander._core.ports import PatchType
from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander.api import kinds
from incident_commander.api.incident import Phase, StepOutcome
from incident_commander.api.meta import format_time
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_rehearsal._simulator.faults import Crash
from tests.unit.processes.executor.stage import EXECUTOR, Stage
from tests.unit.processes.executor.test_drain import Node
from tests.unit.processes.executor.test_executor import carry_out


async def stop_and_resume(stage: Stage) -> None:
    await stage.settle(30)
    data = {"state": "Closed", "resetAt": format_time(stage.world.clock.now())}
    stage.world.set_config(OPERATOR_NAMESPACE, BREAKER_CONFIG_MAP, data)


async def test_a_stop_and_resume_between_steps_refuses_the_next_step() -> None:
    node = Node()
    await node.prepare()
    executor = node.executor()
    await executor.reconcile(node.home, "inc")
    writes = node.writes()
    await stop_and_resume(node)
    await executor.reconcile(node.home, "inc")
    attempt = await node.attempt()
    assert (attempt.steps[2].outcome, attempt.steps[2].reason) == (StepOutcome.REFUSED, "PlanStale")
    assert (attempt.reason, node.writes()) == ("PartlyApplied", writes)


@pytest.mark.parametrize(("is_edited", "reason"), [(False, "PlanStale"), (True, "UnsureAfterRestart")])
async def test_only_a_changed_target_is_uncertain_after_a_crash(is_edited: bool, reason: str) -> None:
    stage = Stage(action="SetResources", parameters={"container": "web", "memory": "128Mi"})
    await stage.prepare()
    stage.world.faults.crash(EXECUTOR, at_write=1, after=True)
    with pytest.raises(Crash):
        await stage.executor().reconcile(stage.home, "inc")
    if is_edited:
        template = await stage.template()
        template["spec"]["containers"][0]["resources"] = {"limits": {"memory": "96Mi"}}
        await stage.edit(template=template)
    await stop_and_resume(stage)
    await stage.executor().reconcile(stage.home, "inc")
    assert ((await stage.attempt()).reason, stage.workload_writes()) == (reason, 0)


async def test_a_fix_that_a_stop_interrupts_is_undone_only_on_request() -> None:
    node = Node()
    await node.prepare()
    await node.executor().reconcile(node.home, "inc")
    await node.settle(30)
    node.world.set_config(OPERATOR_NAMESPACE, BREAKER_CONFIG_MAP, {"state": "Tripped", "trippedBy": "ann"})
    await node.executor().reconcile(node.home, "inc")
    await node.status(phase=Phase.ROLLING_BACK.value)
    await carry_out(node)
    attempt = await node.attempt()
    assert (attempt.outcome, attempt.is_left_applied, await node.cordoned()) == (StepOutcome.FAILED, True, True)
    request = {"spec": {"undo": {"planDigest": attempt.plan_digest, "requester": "ann"}}}
    await node.world.cluster("ann").patch(kinds.INCIDENT, node.home, node.inc, request, patch_type=PatchType.MERGE)
    await carry_out(node)
    assert await node.cordoned() is None
