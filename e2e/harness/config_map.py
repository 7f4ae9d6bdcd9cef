"""Set-up and assertions for scenarios in which a user edits the ConfigMap ``settings``."""

import asyncio
import json

from e2e.harness.stage import Stage

JOURNAL_DELAY_SECONDS = 5
"""Time for the change journal to record a version before the next edit replaces it."""


async def deploy_with_setting(stage: Stage, key: str, value: str, workload: str | None = None) -> None:
    """Create the ConfigMap without a last-applied annotation, and deploy the workload that reads it."""
    await stage.kubectl("create", "configmap", "settings", f"--from-literal={key}={value}")
    await stage.deploy(workload)
    await asyncio.sleep(JOURNAL_DELAY_SECONDS)


async def edit_and_restart(stage: Stage, key: str, value: str, *deployments: str) -> None:
    """Patch one key of the ConfigMap and restart the Deployments so that they load it."""
    await stage.kubectl("patch", "configmap", "settings", "--patch", json.dumps({"data": {key: value}}))
    await stage.kubectl("rollout", "restart", "deployment", *deployments)
    stage.broken(f"set {key}={value} and restarted {', '.join(deployments)}")


async def check_setting(stage: Stage, key: str, value: str) -> None:
    """Assert that the ConfigMap holds exactly this key and value."""
    data = (await stage.api.get(f"/api/v1/namespaces/{stage.namespace}/configmaps/settings"))["data"]
    stage.check(data == {key: value}, f"{key} is {value}", str(data))
