"""A release requests more CPU than any node has: rolled back, and on-call is notified."""

from e2e.harness.stage import Stage

LETTER = "l"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    before = await stage.snapshot("web")
    await stage.roll_out("web", resources={"requests": {"cpu": "64"}})
    incident = await stage.ended(await stage.incident(), "Resolved", "Remediated")
    stage.diagnosed(incident, "UnschedulableResources")
    stage.attempted(incident, "RollbackRollout")
    await stage.as_before("web", before, "the rollout")
