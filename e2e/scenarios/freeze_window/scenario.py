"""A release fails during a freeze window: the fix is recommended but not applied."""

from e2e.harness.stage import Stage

LETTER = "p"
CORE = True


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    before = await stage.snapshot("web")
    incident = await stage.ended(await stage.incident(), "Closed", "Recommended")
    stage.diagnosed(incident, "ImageNotFound")
    stage.attempted(incident)
    messages = str(incident["status"]["timeline"]) + incident["status"].get("message", "")
    stage.check("planned-maintenance" in messages, "the window is named", messages)
    await stage.untouched("web", before)
