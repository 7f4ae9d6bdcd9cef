"""A bad Helm release is rolled back; the corrected `helm upgrade` then works without force."""

import json
from pathlib import Path

from e2e.harness.chart import helm
from e2e.harness.stage import Stage

LETTER = "H"
CORE = True
_CHART = Path(__file__).parent / "chart"


async def play(stage: Stage) -> None:
    await roll_back_bad_release(stage)
    await check_corrected_upgrade(stage)


async def roll_back_bad_release(stage: Stage) -> str:
    """Install the chart, release a missing image and wait for the rollback. Returns the Incident's name."""
    await stage.permit()
    await _upgrade(stage, stage.variables["IMAGE"])
    await stage.available("web")
    before = await stage.snapshot("web")
    await _upgrade(stage, stage.variables["MISSING_IMAGE"])
    stage.broken("helm upgrade to a missing image")

    name = await stage.incident()
    incident = await stage.ended(name, "Resolved", "Remediated")
    await stage.as_before("web", before, "the upgrade")
    message = incident["status"]["message"]
    is_warned = "Helm release shop" in message and "still has the wrong values" in message
    stage.check(is_warned, "the outcome says that the release is still wrong", message)
    return name


async def check_corrected_upgrade(stage: Stage) -> None:
    """Upgrade to a third revision, which changes and removes fields that the executor wrote."""
    await _upgrade(stage, stage.variables["IMAGE"])
    await stage.available("web")
    (container,) = json.loads((await stage.snapshot("web")).wanted)["spec"]["template"]["spec"]["containers"]
    env = {variable["name"]: variable.get("value") for variable in container["env"]}
    stage.check(env == {"VERSION": "3", "ONLY_IN_3": "true"}, "Helm changes and removes fields without force", str(env))


async def _upgrade(stage: Stage, image: str) -> None:
    await helm("upgrade", "--install", "shop", str(_CHART), "--namespace", stage.namespace, "--set", f"image={image}")
