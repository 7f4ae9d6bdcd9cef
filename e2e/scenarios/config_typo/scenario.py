"""A typo is patched into a new ConfigMap and the log names it: reverted automatically."""

from __future__ import annotations

import asyncio

from e2e.harness.commands import run
from e2e.harness.stage import Stage

LETTER = "g"
JOURNAL_DELAY_SECONDS = 5


async def play(stage: Stage) -> None:
    kubectl = ("kubectl", "--namespace", stage.namespace)
    await run(*kubectl, "create", "configmap", "settings", "--from-literal=WORKERS=4")
    await stage.deploy()
    await asyncio.sleep(JOURNAL_DELAY_SECONDS)
    await run(*kubectl, "patch", "configmap", "settings", "--patch", '{"data": {"WORKERS": "4x"}}')
    await run(*kubectl, "rollout", "restart", "deployment/api")
    stage.broken("WORKERS=4x, then a restart")

    name = await stage.incident()
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "ConfigurationChanged")
    stage.attempted(incident, "RevertChange", "RestartRollout")
    data = (await stage.api.get(f"/api/v1/namespaces/{stage.namespace}/configmaps/settings"))["data"]
    stage.check(data == {"WORKERS": "4"}, "WORKERS is 4", str(data))
    await stage.available("api")
    await stage.verified_offline(incident)
