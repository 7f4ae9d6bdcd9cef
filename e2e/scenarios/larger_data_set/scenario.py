"""A larger data set in a ConfigMap causes OOM kills: the limit is raised and the edit is kept."""

from __future__ import annotations

import asyncio

from e2e.harness.commands import run
from e2e.harness.stage import Stage

LETTER = "g"
JOURNAL_DELAY_SECONDS = 5


async def play(stage: Stage) -> None:
    kubectl = ("kubectl", "--namespace", stage.namespace)
    await run(*kubectl, "create", "configmap", "settings", "--from-literal=DATASET_MB=8")
    await stage.deploy()
    await asyncio.sleep(JOURNAL_DELAY_SECONDS)
    await run(*kubectl, "patch", "configmap", "settings", "--patch", '{"data": {"DATASET_MB": "30"}}')
    await run(*kubectl, "rollout", "restart", "deployment/api")
    stage.broken("DATASET_MB=30, then a restart")

    name = await stage.incident()
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "MemoryLimitTooLow")
    stage.attempted(incident, "SetResources")
    data = (await stage.api.get(f"/api/v1/namespaces/{stage.namespace}/configmaps/settings"))["data"]
    stage.check(data == {"DATASET_MB": "30"}, "DATASET_MB is 30", str(data))
    await stage.available("api")
    await stage.verified_offline(incident)
