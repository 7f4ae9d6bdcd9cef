"""One of three replicas hangs and the policy allows only DeletePod: that pod is deleted."""

from e2e.harness.stage import Stage
from e2e.scenarios.pod_evicted.shop import check_pod_replaced

LETTER = "t"


async def play(stage: Stage) -> None:
    await check_pod_replaced(stage, "DeletePod")
