"""An alert fires for a healthy workload: nothing is changed, although the policy allows it."""

from e2e.harness.stage import Stage

LETTER = "o"
CORE = True


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    before = await stage.snapshot("web")
    await stage.create("trigger.yaml")
    name = await stage.incident()
    incident = await stage.phase(name, ["Escalated", "Closed"])
    stage.attempted(incident)
    await stage.untouched("web", before)
    cause, confidence = incident["status"].get("cause", ""), incident["status"].get("confidence", 0)
    stage.check(
        cause in ("", "Unknown") or confidence < 50, "no cause is reported with confidence", f"{cause} {confidence}%"
    )
