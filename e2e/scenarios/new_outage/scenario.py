"""A bad release after a manual fix opens a new Incident and is rolled back: Resolved."""

from e2e.harness.manifests import ROOT, read
from e2e.harness.stage import Stage

LETTER = "N"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    healthy = await stage.snapshot("web")
    # A policy without RollbackRollout makes the first outage escalate.
    await stage.api.apply(read(ROOT / "e2e" / "scenarios" / "policy_forbids" / "policy.yaml", stage.variables))
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    first = await stage.incident()
    await stage.ended(first, "Escalated", "Escalated")

    await stage.roll_out("web", image=stage.variables["IMAGE"])
    await stage.available("web")
    await stage.calm()
    stage.seen = [first]
    await stage.permit()

    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"] + "-2")
    second = await stage.ended(await stage.incident(), "Resolved", "Remediated")
    stage.attempted(second, "RollbackRollout")
    await stage.as_before("web", healthy, "both releases")
    stage.attempted(await stage.read(first))
