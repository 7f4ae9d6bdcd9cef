"""Pod Security rejects a release's privileged pods: rolled back."""

from e2e.harness.stage import Stage

LETTER = "a"
CORE = True


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    enforced = {"pod-security.kubernetes.io/enforce": "baseline"}
    await stage.api.merge(f"/api/v1/namespaces/{stage.namespace}", {"metadata": {"labels": enforced}})
    before = await stage.snapshot("web")
    await stage.roll_out("web", securityContext={"privileged": True})
    incident = await stage.ended(await stage.incident(), "Resolved", "Remediated")
    stage.diagnosed(incident, "PodSecurityRefused")
    stage.attempted(incident, "RollbackRollout")
    await stage.as_before("web", before, "the rollout")
    await stage.available("web")
    message = incident["status"].get("message", "")
    stage.check("privileged" in message, "the outcome names the rejected setting", message)
