"""Scenarios in which the operator aborts a release of a real Argo Rollout."""

from e2e.harness.api import Json, path_of
from e2e.harness.manifests import ROOT, read
from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for
from e2e.harness.workbench import READY_SECONDS
from incident_commander._facts.kube import fields
from incident_commander.api import kinds


async def abort_canary(stage: Stage) -> None:
    """A failing canary is aborted, and the stable revision is scaled up again."""
    await _abort_release(stage, {"canary": {"steps": [{"setWeight": 50}, {"pause": {}}]}}, retained_pods=0)


async def abort_preview(stage: Stage) -> None:
    """abortScaleDownDelaySeconds retains the failing pods, so their alert keeps firing and on-call learns why."""
    strategy = {"blueGreen": {"activeService": "web", "abortScaleDownDelaySeconds": 0}}
    await _abort_release(stage, strategy, retained_pods=2)


async def _abort_release(stage: Stage, strategy: Json, retained_pods: int) -> None:
    (rollout,) = read(ROOT / "e2e/workloads/web.yaml", stage.variables)
    rollout |= {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout"}
    rollout["spec"]["strategy"] = strategy
    service = {"selector": {"app": "web"}, "ports": [{"port": 8080}]}
    await stage.permit()
    await stage.api.apply([kinds.SERVICE.body(metadata=rollout["metadata"], spec=service), rollout])
    await _wait_for_phase(stage, rollout, "Healthy")
    await stage.aged("web")
    await stage.calm()

    (container,) = rollout["spec"]["template"]["spec"]["containers"]
    container["image"] = stage.variables["MISSING_IMAGE"]
    await stage.api.apply([rollout])
    stage.broken(f"released {container['image']}")
    released = await stage.api.get(path_of(rollout))
    phase, outcome = ("Escalated", "Inconclusive") if retained_pods else ("Resolved", "Remediated")
    incident = await stage.ended(await stage.incident(), phase, outcome)
    stage.attempted(incident, "AbortRollout")
    if retained_pods:
        message = incident["status"]["message"]
        stage.check("abortScaleDownDelaySeconds" in message, "the Incident explains the remaining alert", message)
    aborted = await _wait_for_phase(stage, rollout, "Degraded")
    stage.check(aborted["spec"] == released["spec"], "the Rollout's spec is unchanged", str(aborted["spec"]))
    serving, pods = await stage.endpoints("web"), await stage.pods("web")
    claim = f"two stable pods serve, and {retained_pods} failing pods remain"
    stage.check((len(serving), len(pods)) == (2, 2 + retained_pods), claim, f"{len(serving)} of {len(pods)} serve")

    container["image"] = stage.variables["IMAGE"]
    await stage.api.apply([rollout])
    await _wait_for_phase(stage, rollout, "Healthy")
    await stage.api.delete(path_of(rollout))


async def _wait_for_phase(stage: Stage, rollout: Json, phase: str) -> Json:
    async def poll() -> Json:
        live = await stage.api.get(path_of(rollout))
        if fields.text(live, "status", "phase") != phase:
            raise NotYet(fields.text(live, "status", "message"))
        return live

    return await wait_for(f"the Rollout to be {phase}", poll, seconds=READY_SECONDS, say=stage.say)


ROLLOUT_SCENARIOS = {"abort-canary": abort_canary, "abort-preview": abort_preview}
