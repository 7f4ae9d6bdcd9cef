"""One of three replicas hangs: it is removed from its Service for inspection, and a user undoes that."""

from e2e.harness.stage import Stage
from e2e.scenarios.pod_evicted.shop import hang_one_pod

LETTER = "s"
ISOLATED = "incidentcommander.io/isolated"


async def play(stage: Stage) -> None:
    hung, healthy = await hang_one_pod(stage)
    before = await stage.snapshot("shop")
    name = await stage.incident()
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "AppNotAnswering")
    stage.attempted(incident, "IsolatePod")
    await stage.available("shop")
    path = f"/api/v1/namespaces/{stage.namespace}/pods/{hung['metadata']['name']}"
    isolated = await stage.api.get(path)
    stage.check(
        isolated["metadata"]["uid"] == hung["metadata"]["uid"], "the hung pod still exists", str(isolated["metadata"])
    )
    stage.check(
        isolated["metadata"]["labels"].get(ISOLATED) == "true",
        f"the pod is labelled {ISOLATED}",
        str(isolated["metadata"]),
    )
    endpoints = await stage.endpoints("shop")
    stage.check(
        hung["metadata"]["name"] not in endpoints
        and len(endpoints) == 3
        and {p["metadata"]["name"] for p in healthy} <= endpoints,
        "the Service has three endpoints, excluding the hung pod",
        str(endpoints),
    )

    await stage.execute(f"pod/{hung['metadata']['name']}", "rm /tmp/wedged")
    await stage.cli("undo", name, "--yes", "--reason", "inspection finished", person=stage.people.approver)
    incident = await stage.outcome(name, "RolledBack")
    outcomes = [attempt["outcome"] for attempt in incident["status"]["execution"]["attempts"]]
    stage.check(outcomes == ["Undone"], "the attempt is Undone", str(outcomes))
    labels = (await stage.api.find(path) or hung)["metadata"]["labels"]
    stage.check(labels == hung["metadata"]["labels"], "the pod's labels are restored", str(labels))
    await stage.available("shop")
    await stage.untouched("shop", before)
