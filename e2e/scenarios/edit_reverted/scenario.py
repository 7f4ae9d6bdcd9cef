"""A ConfigMap edit crashes new pods: the edit is reverted."""

import json

from e2e.harness.commands import run
from e2e.harness.stage import Stage

LETTER = "g"
CORE = True
SETTINGS = {"WORKERS": "4", "REGION": "west"}


async def play(stage: Stage) -> None:
    config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": SETTINGS}
    await run("kubectl", "--namespace", stage.namespace, "apply", "--filename=-", stdin=json.dumps(config_map))
    await stage.deploy()
    path = f"/api/v1/namespaces/{stage.namespace}/configmaps/settings"
    await stage.change(path, {"data": {"WORKERS": "many"}})
    for pod in await stage.pods("api"):
        await stage.api.delete(f"/api/v1/namespaces/{stage.namespace}/pods/{pod['metadata']['name']}")
    incident = await stage.ended(await stage.incident(), "Resolved", "Remediated")
    stage.diagnosed(incident, "ConfigurationChanged")
    stage.attempted(incident, "RevertChange", "RestartRollout")
    data = (await stage.api.get(path))["data"]
    stage.check(data == SETTINGS, "the ConfigMap is restored", str(data))
    await stage.available("api")
