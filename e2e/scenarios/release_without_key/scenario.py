"""A release reads a key that its ConfigMap does not have: rolled back, Resolved."""

from e2e.harness.stage import Stage

LETTER = "g"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    await stage.add("settings.yaml")
    before = await stage.snapshot("web")
    key = {"configMapKeyRef": {"name": "web-settings", "key": "region"}}
    await stage.roll_out("web", env=[{"name": "REGION", "valueFrom": key}])
    incident = await stage.ended(await stage.incident(), "Resolved", "Remediated")
    stage.diagnosed(incident, "ConfigMissing")
    stage.attempted(incident, "RollbackRollout")
    await stage.as_before("web", before, "the rollout")
    await stage.available("web")
