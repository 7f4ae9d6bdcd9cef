"""False predictions about a sawtooth and a plateau change nothing, even with prevention enabled."""

import asyncio

from e2e.harness.scanner import run_scanner
from e2e.harness.stage import Stage

LETTER = "3"
_HISTORY_SECONDS = 255
_SCAN_SECONDS = 90


async def play(stage: Stage) -> None:
    await stage.deploy()
    snapshots = {name: await stage.snapshot(name) for name in ("sawtooth", "plateau")}
    await asyncio.sleep(_HISTORY_SECONDS)
    if not stage.operator.in_pods:
        async with run_scanner(stage):
            await asyncio.sleep(_SCAN_SECONDS)
        opened = [incident["metadata"]["name"] for incident in await stage.incidents()]
        stage.check(not opened, "the scanner opens no Incident", str(opened))
    incidents = {name: await stage.predict("Deployment", name, "memory") for name in snapshots}
    for name, before in snapshots.items():
        stage.attempted(await stage.outcome(incidents[name], "SelfHealed"))
        await stage.untouched(name, before)
