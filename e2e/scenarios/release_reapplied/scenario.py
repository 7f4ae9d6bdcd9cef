"""CI re-applies a release that was rolled back: Escalated, with a page that says so."""

from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for

LETTER = "R"
MESSAGES = True


async def play(stage: Stage) -> None:
    channels = stage.channels
    assert channels is not None
    await stage.deploy("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    await stage.ended(await stage.incident(), "Resolved", "Remediated")

    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    reapplied = await stage.snapshot("web")
    incident = await stage.ended(await stage.incident(), "Escalated", "Escalated")
    stage.attempted(incident)
    await stage.untouched("web", reapplied)

    async def read_pages() -> list[str]:
        if channels.pagerduty.alerts.get(incident["metadata"]["uid"]) != "trigger":
            raise NotYet("no open page")
        return channels.read(stage.namespace)["pagerduty"]

    pages = await wait_for("a page", read_pages, seconds=30, say=stage.say)
    stage.check("re-applied the release" in pages[-1], "the page says that the release was re-applied", str(pages))
