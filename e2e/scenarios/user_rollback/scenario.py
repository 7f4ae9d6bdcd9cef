"""A user's rollback cannot start at first: the withdrawn release is not restored without approval."""

import asyncio

from e2e.harness.stage import Stage

LETTER = "g"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    await stage.add("settings.yaml")
    old = {"env": [{"name": "RELEASE", "value": "1"}], "envFrom": [{"configMapRef": {"name": "web-settings"}}]}
    new = {"env": [{"name": "RELEASE", "value": "2"}], "envFrom": None}
    for release in (old, new):
        await stage.roll_out("web", **release)
        await stage.available("web")
        await asyncio.sleep(2)  # Kubernetes timestamps have a resolution of one second.

    await stage.api.delete(f"/api/v1/namespaces/{stage.namespace}/configmaps/web-settings")
    await stage.roll_out("web", **old)
    rolled_back = await stage.snapshot("web")
    name = await stage.incident()
    await stage.phase(name, ["AwaitingApproval"])
    reason = (await stage.read(name))["status"]["plan"]["approvalReason"]
    stage.check("withdrawn by a user" in reason, "the request says that the release was withdrawn", reason)

    await stage.add("settings.yaml")
    await stage.available("web")
    await stage.untouched("web", rolled_back)
    stage.attempted(await stage.read(name))
