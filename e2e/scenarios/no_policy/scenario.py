"""No policy matches: Recommended, nothing patched."""

from e2e.harness.stage import Stage
from e2e.scenarios.observe.scenario import check_recommendation

LETTER = "d"
CORE = True


async def play(stage: Stage) -> None:
    await check_recommendation(stage)
