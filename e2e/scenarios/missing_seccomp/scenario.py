"""A release needs a seccomp profile that the node lacks: rolled back, because no pod was ever ready.

The pod stays in CreateContainerError, which provides that series for the check of the chart's alert rules.
"""

from e2e.harness.stage import Stage

LETTER = "h"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    before = await stage.snapshot("web")
    profile = {"type": "Localhost", "localhostProfile": "profiles/missing.json"}
    await stage.roll_out("web", securityContext={"seccompProfile": profile})
    name = await stage.incident()
    stage.attempted(await stage.ended(name, "Resolved", "Remediated"), "RollbackRollout")
    labels = f'namespace="{stage.namespace}",reason="CreateContainerError"'
    query = f"last_over_time(kube_pod_container_status_waiting_reason{{{labels}}}[5m])"
    stage.check(await stage.monitoring.has_series(query), "Prometheus recorded CreateContainerError", query)
    await stage.as_before("web", before, "the rollout")
