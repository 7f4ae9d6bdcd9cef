"""Traffic flood: an approved NetworkPolicy blocks the client that overloads a service, and a user undoes it."""

from e2e.harness.api import Json, deployment
from e2e.harness.network import simulated_plugin
from e2e.harness.stage import Stage

LETTER = "2"
OUTAGE_IMAGE = True
LOCAL = True


async def play(stage: Stage) -> None:
    policies = f"/apis/networking.k8s.io/v1/namespaces/{stage.namespace}/networkpolicies"
    async with simulated_plugin(stage.api, stage.namespace, stage.say):
        await stage.deploy("search")
        await stage.settle(
            deployment(stage.namespace, "search"), _build_resources_patch("search", {"limits": {"cpu": "150m"}})
        )
        before = await stage.snapshot("search")
        await stage.execute("honest", "touch /tmp/go")
        await stage.execute("crawler", "touch /tmp/go")
        name = await stage.incident()
        await stage.approve(name)
        incident = await stage.ended(name, "Resolved", "Remediated")
        stage.attempted(incident, "LimitTraffic")
        created = await stage.api.items(policies)
        stage.check(len(created) == 1, "one NetworkPolicy is created", str([p["metadata"]["name"] for p in created]))
        honest, crawler = [await stage.execute(client, "cat /tmp/last") for client in ("honest", "crawler")]
        served = honest.split().count("ok")
        stage.check(
            served >= 18, f"{served} of the regular client's last 20 requests were served within a second", honest
        )
        stage.check("ok" not in crawler, "the crawler is blocked", crawler)
        await stage.untouched("search", before)

        await stage.delete("crawler")
        await stage.cli("undo", name, "--yes", "--reason", "the crawler is gone", person=stage.people.approver)
        await stage.outcome(name, "RolledBack")
        remaining = await stage.api.items(policies)
        stage.check(not remaining, "the NetworkPolicy is deleted", str([p["metadata"]["name"] for p in remaining]))


def _build_resources_patch(name: str, resources: Json) -> Json:
    return {"spec": {"template": {"spec": {"containers": [{"name": name, "resources": resources}]}}}}
