"""A forecast leak is restarted before any alert or OOM kill, and the time left grows."""

from __future__ import annotations

import asyncio

from e2e.harness.stage import Stage

LETTER = "3"
_HISTORY_SECONDS = 255


async def play(stage: Stage) -> None:
    await stage.deploy()
    stage.broken("the container leaks 64 KiB/s")
    await asyncio.sleep(_HISTORY_SECONDS)
    restarts = [c["restartCount"] for pod in await stage.pods("sessions") for c in pod["status"]["containerStatuses"]]
    stage.check(not any(restarts), "no container was killed", str(restarts))
    incident = await stage.outcome(await stage.predict("Deployment", "sessions", "memory"), "Prevented")
    stage.diagnosed(incident, "ExhaustionPredicted")
    stage.attempted(incident, "RestartRollout")
    await stage.verified_offline(incident)
