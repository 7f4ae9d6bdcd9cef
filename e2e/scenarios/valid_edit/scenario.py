"""Pods fail after a valid ConfigMap edit: without a declaration, mode Auto reverts it only after approval."""

from e2e.harness.config_map import check_setting, deploy_with_setting, edit_and_restart
from e2e.harness.stage import Stage

LETTER = "g"
ROLLBACK = None


async def play(stage: Stage) -> None:
    await deploy_with_setting(stage, "REGION", "west")
    await edit_and_restart(stage, "REGION", "east", "api")

    name = await stage.incident()
    await stage.approve(name)
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "ConfigurationChanged")
    stage.attempted(incident, "RevertChange", "RestartRollout")
    await check_setting(stage, "REGION", "west")
    await stage.available("api")
    await stage.verified_offline(incident)
