"""Shared steps for scenarios in which one of three replicas hangs."""

from e2e.harness.api import Json
from e2e.harness.stage import Stage


async def hang_one_pod(stage: Stage, *, min_available: int = 2) -> tuple[Json, list[Json]]:
    """Deploy the shop and make one pod hang. Return that pod and the healthy ones.

    ``min_available`` is set on the PodDisruptionBudget.
    """
    await stage.deploy("shop")
    budget = f"/apis/policy/v1/namespaces/{stage.namespace}/poddisruptionbudgets/shop"
    await stage.api.merge(budget, {"spec": {"minAvailable": min_available}})
    await stage.aged("shop")
    await stage.calm()
    hung, *healthy = await stage.pods("shop")
    await stage.execute(f"pod/{hung['metadata']['name']}", "touch /tmp/wedged")
    return hung, healthy


async def check_pod_replaced(stage: Stage, action: str) -> None:
    """Assert that the action replaces the hung pod and keeps the two healthy ones."""
    hung, healthy = await hang_one_pod(stage)
    before = await stage.snapshot("shop")
    incident = await stage.ended(await stage.incident(), "Resolved", "Remediated")
    stage.diagnosed(incident, "AppNotAnswering")
    stage.attempted(incident, action)
    await stage.available("shop")
    uids = {pod["metadata"]["uid"] for pod in await stage.pods("shop")}
    healthy_uids = {pod["metadata"]["uid"] for pod in healthy}
    stage.check(hung["metadata"]["uid"] not in uids, "the hung pod is removed", str(uids))
    stage.check(
        healthy_uids <= uids and len(uids) == 3, "the two healthy pods are not replaced", f"{healthy_uids} {uids}"
    )
    await stage.untouched("shop", before)
