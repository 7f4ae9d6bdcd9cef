"""Pods fail after a valid ConfigMap edit: reverted only after approval, even in mode Auto."""

from __future__ import annotations

import asyncio

from e2e.harness.commands import run
from e2e.harness.stage import Stage

LETTER = "g"
JOURNAL_DELAY_SECONDS = 5


async def play(stage: Stage) -> None:
    kubectl = ("kubectl", "--namespace", stage.namespace)
    await run(*kubectl, "create", "configmap", "settings", "--from-literal=REGION=west")
    await stage.deploy()
    await asyncio.sleep(JOURNAL_DELAY_SECONDS)
    await run(*kubectl, "patch", "configmap", "settings", "--patch", '{"data": {"REGION": "east"}}')
    await run(*kubectl, "rollout", "restart", "deployment/api")
    stage.broken("REGION=east, then a restart")

    name = await stage.incident()
    await stage.phase(name, ["AwaitingApproval"])
    await stage.cli("approve", name, "--yes", person=stage.people.approver)
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "ConfigurationChanged")
    stage.attempted(incident, "RevertChange", "RestartRollout")
    data = (await stage.api.get(f"/api/v1/namespaces/{stage.namespace}/configmaps/settings"))["data"]
    stage.check(data == {"REGION": "west"}, "REGION is west", str(data))
    await stage.available("api")
    await stage.verified_offline(incident)
