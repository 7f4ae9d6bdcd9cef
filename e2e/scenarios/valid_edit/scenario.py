"""Pods fail after a valid ConfigMap edit: reverted only after approval, even in Auto mode."""

from e2e.harness.config_map import check_setting, deploy_with_setting, edit_and_restart
from e2e.harness.stage import Stage

LETTER = "g"


async def play(stage: Stage) -> None:
    await deploy_with_setting(stage, "REGION", "west")
    await edit_and_restart(stage, "REGION", "east", "api")

    name = await stage.incident()
    await stage.phase(name, ["AwaitingApproval"])
    await stage.cli("approve", name, "--yes", person=stage.people.approver)
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "ConfigurationChanged")
    stage.attempted(incident, "RevertChange", "RestartRollout")
    await check_setting(stage, "REGION", "west")
    await stage.available("api")
    await stage.verified_offline(incident)
