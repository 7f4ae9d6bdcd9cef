"""A ResourceQuota blocks a scale-up: the escalation names the quota."""

from e2e.harness.api import deployment
from e2e.harness.stage import Stage

LETTER = "j"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    await stage.create("quota.yaml")
    await stage.change(deployment(stage.namespace, "web"), {"spec": {"replicas": 5}})
    incident = await stage.ended(await stage.incident(), "Escalated", "Escalated")
    stage.diagnosed(incident, "QuotaExceeded")
    stage.attempted(incident)
