"""Somebody takes the Incident over while it is carried out: the next write is refused, what is half done goes back."""

from typing import Any

import pytest

from incident_commander._core.ports import PatchType
from incident_commander.api import kinds
from incident_commander.api.incident import Phase, StepOutcome
from incident_rehearsal._simulator.faults import Call, Crash
from incident_rehearsal._simulator.objects import kube_time
from tests.unit.processes.executor.stage import EXECUTOR, Stage
from tests.unit.processes.executor.test_drain import EVICTION, Node, drained
from tests.unit.processes.executor.test_executor import carry_out


async def claim(stage: Stage, by: str | None = "ann") -> None:
    held = {"by": by, "at": kube_time(stage.world.clock.now())} if by is not None else None
    person = stage.world.cluster(by or "ann")
    await person.patch(kinds.INCIDENT, stage.home, stage.inc, {"spec": {"claim": held}}, patch_type=PatchType.MERGE)


async def test_before_it_begins_nothing_is_written_and_no_attempt_used_up() -> None:
    stage = Stage()
    await stage.prepare()
    await claim(stage)
    await carry_out(stage)
    assert stage.workload_writes() == 0
    execution = (await stage.incident()).status.execution
    assert execution.attempts == []
    assert [guard.reason for guard in execution.guards if not guard.allowed] == ["TakenOver"]


@pytest.mark.parametrize("last_moment", [False, True])
async def test_between_two_writes_the_rest_is_refused_and_the_first_taken_back(last_moment: bool) -> None:
    node = Node()
    await node.prepare()
    await node.executor().reconcile(node.home, "inc")
    written = node.writes()
    assert written == ["patch nodes", EVICTION]
    await node.settle(10)
    if last_moment:
        _when(node, lambda call: call.verb == "create" and call.dry_run)
    else:
        await claim(node)
    await drained(node)
    attempt = await node.attempt()
    assert node.writes() == written
    assert (attempt.outcome, attempt.reason) == (StepOutcome.FAILED, "PartlyApplied")
    assert "ann has claimed this Incident" in attempt.message
    await node.status(phase=Phase.ROLLING_BACK.value)
    await carry_out(node)
    assert (await node.attempt()).outcome is StepOutcome.UNDONE
    assert await node.cordoned() is None


def _when(node: Node, moment: Any) -> None:
    """Take over when the executor makes such a request."""
    strike = node.world.faults.trigger
    done: list[Call] = []

    def watched(call: Call) -> BaseException | None:
        if call.user == EXECUTOR and moment(call) and not done:
            done.append(call)
            spec = node.world.api.get(kinds.INCIDENT, node.home, "inc")["spec"]
            held = {"by": "ann", "at": kube_time(node.world.clock.now())}
            node.world.edit(kinds.INCIDENT, node.home, "inc", spec={**spec, "claim": held})
        return strike(call)

    node.world.faults.trigger = watched  # type: ignore[method-assign]


async def test_what_is_done_whole_stays_unless_a_person_asks_to_undo_it() -> None:
    stage = Stage()
    plan = await stage.prepare()
    before = await stage.template()
    await carry_out(stage)
    done = await stage.template()
    await claim(stage)
    await stage.status(phase=Phase.ROLLING_BACK.value)
    await carry_out(stage)
    attempt = await stage.attempt()
    assert (await stage.template(), attempt.outcome, attempt.reason) == (done, StepOutcome.APPLIED, "NotTakenBack")
    assert "kubectl incident undo inc" in attempt.message
    undo = {"planDigest": plan.digest, "requester": "ann"}
    await stage.world.cluster("ann").patch(
        kinds.INCIDENT, stage.home, stage.inc, {"spec": {"undo": undo}}, patch_type=PatchType.MERGE
    )
    await carry_out(stage)
    assert await stage.template() == before


async def test_what_was_written_whole_and_never_recorded_stays_as_well() -> None:
    stage = Stage()
    await stage.prepare()
    stage.world.faults.crash(EXECUTOR, at_write=2, after=True)
    with pytest.raises(Crash):
        await stage.executor().reconcile("shop", "inc")
    done = await stage.template()
    await claim(stage)
    await stage.status(phase=Phase.ESCALATED.value)
    await carry_out(stage)
    attempt = await stage.attempt()
    assert (await stage.template(), attempt.outcome, attempt.reason) == (done, StepOutcome.APPLIED, "NotTakenBack")
