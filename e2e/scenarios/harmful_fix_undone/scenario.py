"""Pods crash with a higher CPU limit: the fix is undone automatically, and the Incident is escalated."""

from e2e.harness.stage import Stage

LETTER = "c"


async def play(stage: Stage) -> None:
    await stage.deploy()
    before = await stage.snapshot("api")
    await stage.execute("api", "echo busy > /tmp/busy")

    incident = await stage.ended(await stage.incident(), "Escalated", "RolledBack")
    stage.attempted(incident, "SetResources")
    verification = incident["status"]["verification"]
    results = [verification.get(name) for name in ("result", "effect", "undoChecked")]
    stage.check(results == ["Fail", "Worse", "Pass"], "the harm is measured and the undo is confirmed", str(results))
    await stage.as_before("api", before, "the fix")
    await stage.available("api")
    await stage.verified_offline(incident)
    # A repeated alert would cause another failed fix, which could trip the circuit breaker for concurrent scenarios.
    await stage.delete("api")
