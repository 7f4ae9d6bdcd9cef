"""A release's node selector matches no node: rolled back, and on-call is notified."""

from e2e.harness.api import deployment
from e2e.harness.stage import Stage

LETTER = "k"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    before = await stage.snapshot("web")
    selector = {"spec": {"template": {"spec": {"nodeSelector": {"disktype": "nvme"}}}}}
    await stage.change(deployment(stage.namespace, "web"), selector)
    incident = await stage.ended(await stage.incident(), "Resolved", "Remediated")
    stage.diagnosed(incident, "UnschedulableAffinity")
    stage.attempted(incident, "RollbackRollout")
    await stage.as_before("web", before, "the rollout")
