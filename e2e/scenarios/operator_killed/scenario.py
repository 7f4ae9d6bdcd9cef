"""The operator is killed right after its patch: it resumes without writing twice."""

from collections.abc import Awaitable, Callable

from e2e.harness.stage import Stage

LETTER = "+"
CORE = True
ALONE = True


async def play(stage: Stage) -> None:
    await check_resumes_after(stage, kill_and_start)


async def kill_and_start(stage: Stage) -> None:
    """SIGKILL all operator processes, then restart them."""
    await stage.operator.kill(stage.say)
    (name,) = stage.seen
    stage.say(f"phase {(await stage.read(name))['status']['phase']} when the operator was killed")
    await stage.operator.start(stage.say)


async def check_resumes_after(stage: Stage, interruption: Callable[[Stage], Awaitable[None]]) -> None:
    """Interrupt a rollback right after its patch, and assert that it resolves with one write."""
    await stage.deploy("web")
    before = await stage.snapshot("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    broken = await stage.snapshot("web")
    name = await stage.incident()

    await stage.written("web", broken)
    await interruption(stage)

    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.attempted(incident, "RollbackRollout")
    await stage.as_before("web", before, "the rollout")
    await stage.available("web")
    after = await stage.snapshot("web")
    stage.check(
        after.generation == broken.generation + 1,
        "the workload was written to exactly once",
        f"generation went from {broken.generation} to {after.generation}",
    )
    await stage.verified_offline(incident)
