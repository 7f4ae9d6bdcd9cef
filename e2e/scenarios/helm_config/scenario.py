"""A Helm upgrade's pod template and ConfigMap together crash the new pods: both are restored."""

import asyncio
from pathlib import Path

from e2e.harness.chart import helm
from e2e.harness.config_map import JOURNAL_DELAY_SECONDS, check_setting
from e2e.harness.stage import Stage

LETTER = "H"
_CHART = Path(__file__).parent / "chart"


async def play(stage: Stage) -> None:
    await stage.permit()
    await _upgrade(stage, "rows")
    await stage.available("api")
    await asyncio.sleep(JOURNAL_DELAY_SECONDS)
    before = await stage.snapshot("api")
    await _upgrade(stage, "columns")
    stage.broken("helm upgrade to VERSION=2 and LAYOUT=columns")

    await stage.ended(await stage.incident(), "Resolved", "Remediated")
    await stage.as_before("api", before, "the upgrade")
    await check_setting(stage, "LAYOUT", "rows")

    # The corrected release must not conflict with the fields that the executor wrote.
    await _upgrade(stage, "grid")
    await check_setting(stage, "LAYOUT", "grid")
    await stage.available("api")


async def _upgrade(stage: Stage, layout: str) -> None:
    values = f"image={stage.variables['IMAGE']},layout={layout}"
    await helm("upgrade", "--install", "shop", str(_CHART), "--namespace", stage.namespace, "--set", values)
