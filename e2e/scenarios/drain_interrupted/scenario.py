"""The operator is killed during a node drain: the drain resumes and evicts no pod twice."""

from e2e.harness.stage import ENDED_SECONDS, Stage
from e2e.harness.waiting import NotYet, wait_for
from e2e.scenarios.node_drained.scenario import check_drain
from e2e.scenarios.operator_killed.scenario import kill_and_start

LETTER = "+"
ALONE = True
ABOUT_NODES = True


async def play(stage: Stage) -> None:
    await check_drain(stage, meanwhile=_kill_after_the_first_write)


async def _kill_after_the_first_write(stage: Stage) -> None:
    node = f"/api/v1/nodes/{stage.nodes[0]}"

    async def require_cordon() -> None:
        if not await stage.cordoned(node):
            raise NotYet("not cordoned")

    await wait_for("the node to be cordoned", require_cordon, seconds=ENDED_SECONDS, say=stage.say, every=0.02)
    stage.say(f"{len(await stage.pods('web'))} pods exist when the operator is killed")
    await kill_and_start(stage)
