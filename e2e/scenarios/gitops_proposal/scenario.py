"""Argo CD manages the broken workload: nothing is changed, and the proposed patch fixes it."""

from e2e.harness.api import deployment
from e2e.harness.stage import Stage

LETTER = "A"
CORE = True


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    annotations = {"argocd.argoproj.io/tracking-id": f"shop:apps/Deployment:{stage.namespace}/web"}
    await stage.settle(deployment(stage.namespace, "web"), {"metadata": {"annotations": annotations}})
    healthy = await stage.snapshot("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    before = await stage.snapshot("web")
    name = await stage.incident()
    incident = await stage.ended(name, "Closed", "Recommended")
    stage.diagnosed(incident, "ImageNotFound")
    stage.attempted(incident)
    steps = [step["action"] for step in incident["status"]["plan"]["steps"]]
    stage.check(steps == ["GitOpsProposal"], "the plan is a proposal", str(steps))
    await stage.untouched("web", before)

    patches = (await stage.cli("proposal", name)).out
    await stage.kustomize(deployment(stage.namespace, "web"), patches)
    await stage.available("web")
    await stage.as_before("web", healthy, "the rollout")
