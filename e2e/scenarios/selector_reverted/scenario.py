"""An edited Service selector matches no pod and callers fail: the edit is reverted."""

import json

from e2e.harness.commands import run
from e2e.harness.stage import Stage

LETTER = "g"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    ports, app = [{"port": 80, "targetPort": "http"}], {"app": "web"}
    service = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "web"},
        "spec": {"selector": app, "ports": ports},
    }
    await run("kubectl", "--namespace", stage.namespace, "apply", "--filename=-", stdin=json.dumps(service))
    await stage.add("caller.yaml")
    await stage.available("caller")
    path = f"/api/v1/namespaces/{stage.namespace}/services/web"
    await stage.change(path, {"spec": {"selector": {"tier": "front"}}})
    incident = await stage.ended(await stage.incident(), "Resolved", "Remediated")
    stage.diagnosed(incident, "ServiceSelectsNothing")
    stage.attempted(incident, "RevertChange")
    selector = (await stage.api.get(path))["spec"]["selector"]
    stage.check(selector == app, "the selector is restored", str(selector))
    await stage.available("caller")
