"""The kubelet and containerd are killed right after the patch: Resolved with one write."""

from e2e.harness import node
from e2e.harness.stage import Stage
from e2e.scenarios.operator_killed.scenario import check_resumes_after

LETTER = "+"
CORE = True
ALONE = True
LOCAL = True


async def play(stage: Stage) -> None:
    await check_resumes_after(stage, lambda stage: node.restart(stage.say))
