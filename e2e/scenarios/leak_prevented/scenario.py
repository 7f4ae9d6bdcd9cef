"""A forecast leak is restarted before any alert or OOM kill, and the time left grows."""

from __future__ import annotations

import asyncio

from e2e.harness.scanner import run_scanner
from e2e.harness.stage import Stage

LETTER = "3"
_HISTORY_SECONDS = 255
_VERIFICATION_SECONDS = 500


async def play(stage: Stage) -> None:
    await stage.deploy()
    stage.broken("the container leaks 64 KiB/s")
    await asyncio.sleep(_HISTORY_SECONDS)
    restarts = [c["restartCount"] for pod in await stage.pods("sessions") for c in pod["status"]["containerStatuses"]]
    stage.check(not any(restarts), "no container was killed", str(restarts))
    if stage.operator.in_pods:
        name = await stage.predict("Deployment", "sessions", "memory")
    else:
        async with run_scanner(stage):
            name = await stage.incident()
    await stage.phase(name, ("Verifying",))
    incident = await stage.ended(name, "Resolved", "Prevented", seconds=_VERIFICATION_SECONDS)
    stage.diagnosed(incident, "ExhaustionPredicted")
    stage.attempted(incident, "RestartRollout")
    await stage.verified_offline(incident)
