"""A larger data set in a ConfigMap causes OOM kills: the limit is raised and the edit is kept."""

from e2e.harness.config_map import check_setting, deploy_with_setting, edit_and_restart
from e2e.harness.stage import Stage

LETTER = "g"


async def play(stage: Stage) -> None:
    await deploy_with_setting(stage, "DATASET_MB", "8")
    await edit_and_restart(stage, "DATASET_MB", "30", "api")

    name = await stage.incident()
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "MemoryLimitTooLow")
    stage.attempted(incident, "SetResources")
    await check_setting(stage, "DATASET_MB", "30")
    await stage.available("api")
    await stage.verified_offline(incident)
