"""An edit breaks one reader of a ConfigMap while another may have reloaded it: not reverted, Escalated."""

import json

from e2e.harness.commands import run
from e2e.harness.stage import Stage

LETTER = "g"


async def play(stage: Stage) -> None:
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": {"WORKERS": "4"}}
    await run("kubectl", "--namespace", stage.namespace, "apply", "--filename=-", stdin=json.dumps(config))
    await stage.deploy()
    path = f"/api/v1/namespaces/{stage.namespace}/configmaps/settings"
    await stage.change(path, {"data": {"WORKERS": "auto"}})
    await run("kubectl", "--namespace", stage.namespace, "delete", "pods", "--selector=app=api", "--wait=false")
    incident = await stage.ended(await stage.incident(), "Escalated", "Escalated")
    message = str(incident["status"].get("rejectedPlans"))
    stage.check("OthersRelyOnIt" in message and "/reader" in message, "the other reader is named", message)
    workers = (await stage.api.get(path))["data"]["WORKERS"]
    stage.check(workers == "auto", "the edit remains", workers)
