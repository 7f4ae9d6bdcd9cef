"""A typo is patched into a new ConfigMap and the log names it: reverted automatically."""

from e2e.harness.config_map import check_setting, deploy_with_setting, edit_and_restart
from e2e.harness.stage import Stage

LETTER = "g"


async def play(stage: Stage) -> None:
    await deploy_with_setting(stage, "WORKERS", "4", "api")
    await edit_and_restart(stage, "WORKERS", "4x", "api")

    name = await stage.incident()
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "ConfigurationChanged")
    stage.attempted(incident, "RevertChange", "RestartRollout")
    await check_setting(stage, "WORKERS", "4")
    await stage.available("api")
    await stage.verified_offline(incident)
