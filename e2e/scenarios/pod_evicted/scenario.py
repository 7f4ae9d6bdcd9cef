"""One of three replicas hangs: that pod is evicted within its disruption budget."""

from e2e.harness.stage import Stage
from e2e.scenarios.pod_evicted.shop import check_pod_replaced

LETTER = "q"


async def play(stage: Stage) -> None:
    await check_pod_replaced(stage, "EvictPod")
