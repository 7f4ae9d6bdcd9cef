"""A leak approaches the memory limit: the workload is restarted before an OOM kill, and escalated."""

from e2e.harness.stage import Stage

LETTER = "3"


async def play(stage: Stage) -> None:
    await stage.deploy()
    stage.broken("the container leaks 64 KiB/s")
    incident = await stage.ended(await stage.incident(780), "Escalated", "Escalated")
    stage.diagnosed(incident, "MemoryLeak")
    stage.attempted(incident, "RestartRollout")
    killed = [
        status
        for pod in await stage.pods("sessions")
        for status in pod["status"].get("containerStatuses", [])
        if status["restartCount"]
    ]
    stage.check(not killed, "no container was killed", str(killed))
    message = incident["status"].get("message", "")
    stage.check("leak" in message, "the escalation reports the leak", message)
