"""Storage failure: a claim's StorageClass does not exist, and the escalation names it."""

from e2e.harness.stage import Stage

LETTER = "5"
CORE = True


async def play(stage: Stage) -> None:
    await stage.permit()
    await stage.create("workload.yaml")
    incident = await stage.ended(await stage.incident(), "Escalated", "Escalated")
    stage.diagnosed(incident, "VolumeClaimPending", "StorageClassMissing")
    hypotheses = f"{incident['status'].get('hypotheses')}"
    stage.check("fast-replicated" in hypotheses, "the missing class is named", hypotheses)
    stage.attempted(incident)
