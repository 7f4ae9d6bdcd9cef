"""Different targets are mended side by side, one target by one Incident at a time, and limits are exact."""

import asyncio
from typing import Any

import pytest

from incident_commander._processes.executor.locks import Locks
from incident_commander.api import kinds
from incident_commander.api.incident import Phase, StepOutcome
from incident_commander.errors import Unavailable
from tests.unit.processes.executor.stage import EXECUTOR, Stage


class Hanging:
    """The executor's API server, whose answers to writes of one Deployment do not come before ``answer`` is set."""

    def __init__(self, stage: Stage, workload: str, *, dry_run: bool = True) -> None:
        self.cluster, self.workload, self.dry_run = stage.world.cluster(EXECUTOR), workload, dry_run
        self.answer, self.asked = asyncio.Event(), asyncio.Event()

    def __getattr__(self, name: str) -> Any:
        return getattr(self.cluster, name)

    async def patch(self, kind: kinds.Kind, namespace: str, name: str, body: Any, **options: Any) -> Any:
        if (kind, name, bool(options.get("dry_run"))) == (kinds.DEPLOYMENT, self.workload, self.dry_run):
            self.asked.set()
            await self.answer.wait()
        return await self.cluster.patch(kind, namespace, name, body, **options)


async def two(**limits: int) -> tuple[Stage, Stage]:
    """Certified plans of two Incidents, about two Deployments."""
    one = Stage()
    old = one.world.api.get(kinds.REMEDIATION_POLICY, None, "p")["spec"]
    one.world.edit(kinds.REMEDIATION_POLICY, None, "p", spec={**old, "limits": limits})
    other = one.beside("other", "api")
    await one.prepare()
    await other.prepare()
    return one, other


async def outcome(stage: Stage) -> StepOutcome | None:
    attempts = (await stage.incident()).status.execution.attempts
    return attempts[-1].outcome if attempts else None


async def test_a_write_that_hangs_holds_up_no_other_target_and_no_undo() -> None:
    one, other = await two()
    third = one.beside("third", "db")
    await third.prepare()
    await one.executor().reconcile("shop", "third")
    await third.status(phase=Phase.ROLLING_BACK.value)
    await one.vote_again()
    hanging = Hanging(one, "web")
    executor = one.executor(hanging)  # type: ignore[arg-type]
    slow = asyncio.create_task(executor.reconcile("shop", "inc"))
    await hanging.asked.wait()
    await executor.reconcile("shop", "other")
    await executor.reconcile("shop", "third")
    assert await outcome(other) is StepOutcome.APPLIED
    assert await outcome(third) is StepOutcome.UNDONE
    assert await outcome(one) is None
    hanging.answer.set()
    await slow
    assert await outcome(one) is StepOutcome.APPLIED


async def test_the_last_slot_is_given_once_and_passed_on_when_the_fix_is_only_measured() -> None:
    one, other = await two(maxConcurrent=1)
    hanging = Hanging(one, "web")
    executor, woken = one.executor(hanging), []  # type: ignore[arg-type]
    executor.wake = lambda namespace, name: woken.append(f"{namespace}/{name}")
    first = asyncio.create_task(executor.reconcile("shop", "inc"))
    await hanging.asked.wait()
    assert await executor.reconcile("shop", "other")
    waiting = (await other.incident()).status.execution
    assert [g.reason for g in waiting.guards if not g.allowed] == ["TooManyAtOnce"]
    hanging.answer.set()
    await first
    assert woken == ["shop/other"]
    await executor.reconcile("shop", "other")
    assert [await outcome(one), await outcome(other)] == [StepOutcome.APPLIED] * 2


async def test_who_waits_says_so_once() -> None:
    one, _ = await two(maxConcurrent=1)
    hanging = Hanging(one, "web")
    executor = one.executor(hanging)  # type: ignore[arg-type]
    first = asyncio.create_task(executor.reconcile("shop", "inc"))
    await hanging.asked.wait()
    before = len(one.world.audit.writes(user=EXECUTOR))
    for _ in range(3):
        await executor.reconcile("shop", "other")
    assert len(one.world.audit.writes(user=EXECUTOR)) == before + 1
    hanging.answer.set()
    await first


async def test_a_write_that_lands_after_the_coordinator_gave_up_is_taken_back() -> None:
    stage = Stage()
    await stage.prepare()
    before = await stage.template()
    hanging = Hanging(stage, "web", dry_run=False)
    executor = stage.executor(hanging)  # type: ignore[arg-type]
    writing = asyncio.create_task(executor.reconcile("shop", "inc"))
    await hanging.asked.wait()
    await stage.status(phase=Phase.ESCALATED.value)
    undoing = asyncio.create_task(executor.reconcile("shop", "inc"))
    await asyncio.sleep(0)
    hanging.answer.set()
    await asyncio.gather(writing, undoing)
    assert await outcome(stage) is StepOutcome.UNDONE
    assert await stage.template() == before
    assert stage.workload_writes() == 2


async def test_a_simple_fix_costs_few_requests() -> None:
    stage = Stage()
    await stage.prepare()
    executor = stage.executor()
    await executor.sync_ledger()
    before = len(stage.world.audit.entries)
    await executor.reconcile("shop", "inc")
    assert await outcome(stage) is StepOutcome.APPLIED
    asked = [e.call for e in stage.world.audit.entries[before:] if e.call.user == EXECUTOR]
    assert len(asked) <= 19, [f"{c.verb} {c.resource}" for c in asked]


class TestTheLease:
    async def test_nothing_is_written_when_it_is_lost_on_the_way(self) -> None:
        stage = Stage()
        await stage.prepare()
        terms = [1]
        hanging = Hanging(stage, "web")
        executor = stage.executor(hanging, term=lambda: terms[0])  # type: ignore[arg-type]
        task = asyncio.create_task(executor.reconcile("shop", "inc"))
        await hanging.asked.wait()
        terms[0] = 0
        hanging.answer.set()
        with pytest.raises(Unavailable, match="Lease"):
            await task
        assert stage.world.audit.writes(user=EXECUTOR) == []

    async def test_whoever_takes_it_knows_what_was_done_before(self) -> None:
        one, other = await two(maxPerHour=1)
        terms = [1]
        executor = one.executor(term=lambda: terms[0])
        await executor.sync_ledger()
        await one.executor().reconcile("shop", "inc")  # the process that holds the Lease meanwhile
        terms[0] = 2
        assert await executor.reconcile("shop", "other")
        refused = [g.reason for g in (await other.incident()).status.execution.guards if not g.allowed]
        assert refused == ["HourlyBudgetSpent"]


class TestLocks:
    async def test_one_name_is_held_by_one_at_a_time_and_others_do_not_wait(self) -> None:
        locks, log = Locks(), []

        async def work(who: str, *names: str) -> None:
            async with locks.hold(names):
                log.append(f"{who} in")
                await asyncio.sleep(0)
                log.append(f"{who} out")

        await asyncio.gather(work("a", "x", "y"), work("b", "y", "x"), work("c", "z"))
        assert log.index("a out") < log.index("b in")
        assert log.index("c in") < log.index("a out")

    async def test_names_are_forgotten(self) -> None:
        locks = Locks()
        async with locks.hold(["x"]):
            assert len(locks._locks) == 1
        assert len(locks._locks) == 0
