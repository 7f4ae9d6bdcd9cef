"""A user undoes the rollback of a Helm release; the corrected `helm upgrade` then works without force."""

from e2e.harness.stage import Stage
from e2e.scenarios.helm_upgrade.scenario import check_corrected_upgrade, roll_back_bad_release

LETTER = "H"
ALONE = True
"""Together with other scenarios' undos, this one could trip the cluster's circuit breaker."""


async def play(stage: Stage) -> None:
    name = await roll_back_bad_release(stage)
    await stage.cli("undo", name, "--yes", "--reason", "fixing forward", person=stage.people.approver)
    await stage.outcome(name, "RolledBack")
    await check_corrected_upgrade(stage)
    await stage.calm()
