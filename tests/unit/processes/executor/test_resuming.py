"""An attempt whose intent is stored ends as what it did, whoever ends it, and never as if it had done nothing."""

import asyncio
from datetime import timedelta
from typing import Any

import pytest

from incident_commander._core.consensus.keys import SigningKey
from incident_commander._processes.executor import journal, record
from incident_commander.api import kinds
from incident_commander.api.incident import Phase, StepOutcome
from incident_commander.errors import Conflict, Unavailable
from incident_rehearsal._simulator.faults import Crash
from tests.unit.processes.executor.stage import EXECUTOR, Stage
from tests.unit.processes.executor.test_drain import Node
from tests.unit.processes.executor.test_executor import carry_out


async def votes_ran_out(stage: Stage) -> None:
    await stage.settle(601)


async def an_agent_was_added(stage: Stage) -> None:
    now = stage.world.clock.now()
    key = SigningKey.from_seed(b"x" * 32).public_key(now - timedelta(days=1), now + timedelta(days=1))
    body = {"metadata": {"name": "another"}, "spec": {"role": "diagnosis", "publicKeys": [key.to_json()]}}
    stage.world.apply(kinds.AGENT, None, stage.of(kinds.AGENT, body))


async def an_agent_was_removed(stage: Stage) -> None:
    await stage.admin.delete(kinds.AGENT, None, "prediction")


@pytest.mark.parametrize("spoil", [votes_ran_out, an_agent_was_added, an_agent_was_removed])
@pytest.mark.parametrize("written", [False, True])
async def test_what_was_written_before_the_certificate_ceased_to_count_is_applied(spoil: object, written: bool) -> None:
    stage = Stage()
    await stage.prepare()
    before = await stage.template()
    stage.world.faults.crash(EXECUTOR, at_write=2, after=written)
    with pytest.raises(Crash):
        await stage.executor().reconcile("shop", "inc")
    await spoil(stage)  # type: ignore[operator]
    await carry_out(stage)
    assert (await stage.attempt()).outcome is (StepOutcome.APPLIED if written else StepOutcome.REFUSED)
    assert stage.workload_writes() == written
    await stage.status(phase=Phase.ROLLING_BACK.value)
    await carry_out(stage)
    assert await stage.template() == before


async def test_a_half_drained_node_is_partly_applied_when_the_votes_run_out() -> None:
    node = Node()
    await node.prepare()
    node.start_error = "exec: not found"
    await node.executor().reconcile(node.home, "inc")
    assert (await node.attempt()).outcome is StepOutcome.INTENDED
    await node.settle(601)
    await carry_out(node)
    attempt = await node.attempt()
    assert (attempt.outcome, attempt.reason) == (StepOutcome.FAILED, "PartlyApplied")
    await node.status(phase=Phase.ROLLING_BACK.value)
    await carry_out(node)
    assert await node.cordoned() is None


@pytest.mark.parametrize("phase", [Phase.ESCALATED, Phase.ROLLING_BACK, None])
async def test_what_changed_while_it_waited_for_its_turn_is_read_again(phase: Phase | None) -> None:
    stage = Stage()
    await stage.prepare(seconds=3000)
    stage.world.faults.inject(lambda: Unavailable("away"), user=EXECUTOR, resource="deployments.apps", writes=True)
    executor = stage.executor()
    with pytest.raises(Unavailable):
        await executor.reconcile("shop", "inc")
    async with executor._gate:
        waiting = asyncio.create_task(executor.reconcile("shop", "inc"))
        for _ in range(30):
            await asyncio.sleep(0)
        await stage.settle(60)
        if phase is not None:
            await stage.status(phase=phase.value)
    await waiting
    assert stage.workload_writes() == (phase is None)


async def test_an_outcome_outlives_changes_of_the_rest_but_not_the_word_of_another_executor() -> None:
    stage = Stage()
    plan = await stage.prepare()
    read = await stage.incident()
    now = stage.world.clock.now()
    mine = record.finish(record.new_attempt(read, plan, now), StepOutcome.APPLIED, "Applied", "", now)
    cluster = stage.world.cluster(EXECUTOR)
    await stage.status(message="changed meanwhile")
    await journal.store_outcome(cluster, read, record.with_attempt(read.status.execution, mine))
    assert (await stage.attempt()).outcome is StepOutcome.APPLIED
    theirs = record.finish(mine, StepOutcome.UNDONE, "Undone", "", now)
    with pytest.raises(Conflict):
        await journal.store_outcome(cluster, read, record.with_attempt(read.status.execution, theirs))
    assert (await stage.attempt()).outcome is StepOutcome.APPLIED


async def test_an_incident_that_a_newer_version_wrote_is_left_alone() -> None:
    stage = Stage()
    await stage.prepare()

    class Newer:
        def __getattr__(self, name: str) -> object:
            return getattr(stage.world.cluster(EXECUTOR), name)

        async def get(self, kind: kinds.Kind, namespace: str | None, name: str) -> object:
            found = await stage.world.cluster(EXECUTOR).get(kind, namespace, name)
            return {**found, "status": {"phase": "Dreaming"}} if kind == kinds.INCIDENT else found

    assert await stage.executor(Newer()).reconcile("shop", "inc") is None  # type: ignore[arg-type]
    assert stage.world.audit.writes(user=EXECUTOR) == []


@pytest.mark.parametrize(("about", "writes"), [("billing", 1), ("shop", 0)])
async def test_a_policy_of_a_newer_version_forbids_all_that_it_may_be_about_and_nothing_else(
    about: str, writes: int
) -> None:
    stage = Stage()
    await stage.prepare()
    newer = {
        "metadata": {"name": "newer"},
        "spec": {"mode": "Auto", "match": {"namespaces": [about]}, "actions": ["New"]},
    }

    cluster = stage.world.cluster(EXECUTOR)

    class Newer:
        """An API server whose CRD knows an action that this version does not."""

        def __getattr__(self, name: str) -> Any:
            return getattr(cluster, name)

        async def list(self, kind: kinds.Kind, *args: Any, **named: Any) -> list[dict[str, Any]]:
            return [
                *await cluster.list(kind, *args, **named),
                *([newer] if kind == kinds.REMEDIATION_POLICY else []),
            ]

    await stage.executor(Newer()).reconcile("shop", "inc")  # type: ignore[arg-type]
    assert stage.workload_writes() == writes
