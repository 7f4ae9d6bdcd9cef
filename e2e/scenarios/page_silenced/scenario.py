"""An escalation step pages; a claim and a silence acknowledge the page, and a manual fix resolves it."""

import asyncio

from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for

LETTER = "M"
MESSAGES = True
REMINDER_SECONDS = 60


async def play(stage: Stage) -> None:
    channels = stage.channels
    assert channels is not None
    await stage.deploy("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    name = await stage.incident()
    uid = (await stage.ended(name, "Escalated", "Expired"))["metadata"]["uid"]

    async def wait_for_page(action: str, seconds: float = 90) -> None:
        async def check() -> None:
            if (last := channels.pagerduty.alerts.get(uid)) != action:
                raise NotYet(f"last event: {last}")

        await wait_for(f"PagerDuty event {action}", check, seconds=seconds, say=stage.say, every=0.5)

    await wait_for_page("trigger")
    await stage.cli("claim", name, "--yes")
    await wait_for_page("acknowledge")
    await stage.cli("claim", name, "--release", "--yes")
    await wait_for_page("trigger")

    async with stage.monitoring.silence(namespace=stage.namespace):
        await wait_for_page("acknowledge")
        await asyncio.sleep(REMINDER_SECONDS + 10)
        page = (await stage.read(name))["status"]["told"]["webhook"].get("page")
        stage.check(page == "Acknowledged", "no reminder is sent during the silence", str(page))
        await stage.roll_out("web", image=stage.variables["IMAGE"])
        await wait_for_page("resolve", seconds=480)
    stage.attempted(await stage.read(name))
