"""Traffic flood: a crawler overloads a service at its HPA maximum, which is raised so that others are served."""

from e2e.harness.stage import Stage

LETTER = "2"
ADDONS = ("metrics-server",)
OUTAGE_IMAGE = True
ALONE = True  # Needs all of the machine's CPU.


async def play(stage: Stage) -> None:
    await stage.deploy("search")
    await stage.add("autoscaler.yaml")
    await stage.execute("honest", "touch /tmp/go")
    await stage.execute("crawler", "touch /tmp/go")
    incident = await stage.ended(await stage.incident(), "Resolved", "Remediated")
    stage.diagnosed(incident, "HPAAtMaximum")
    stage.attempted(incident, "PatchHPA")
    scaler = f"/apis/autoscaling/v2/namespaces/{stage.namespace}/horizontalpodautoscalers/search"
    max_replicas = (await stage.api.get(scaler))["spec"]["maxReplicas"]
    stage.check(2 < max_replicas <= 5, f"maxReplicas is {max_replicas}", str(max_replicas))
    results = await stage.execute("honest", "cat /tmp/last")
    served = results.split().count("ok")
    stage.check(served >= 18, f"{served} of the regular client's last 20 requests were served within a second", results)
