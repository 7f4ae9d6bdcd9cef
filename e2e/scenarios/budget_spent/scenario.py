"""A pod hangs and its disruption budget is exhausted: no eviction, and the escalation names the budget."""

from e2e.harness.stage import Stage
from e2e.scenarios.pod_evicted.shop import hang_one_pod

LETTER = "r"


async def play(stage: Stage) -> None:
    hung, healthy = await hang_one_pod(stage, min_available=3)
    before = await stage.snapshot("shop")
    incident = await stage.ended(await stage.incident(), "Escalated", "Escalated")
    stage.diagnosed(incident, "AppNotAnswering")
    stage.attempted(incident)
    messages = str(incident["status"]["timeline"]) + incident["status"].get("message", "")
    stage.check("PodDisruptionBudget shop" in messages, "the budget is named", messages)
    uids = {pod["metadata"]["uid"] for pod in await stage.pods("shop")}
    stage.check(uids == {pod["metadata"]["uid"] for pod in [hung, *healthy]}, "no pod was replaced", str(uids))
    await stage.untouched("shop", before)
