"""A Secret is edited before a bad release: its rollback asks, unlike that of a twin whose Secret is unchanged."""

import asyncio

from e2e.harness.stage import Stage

LETTER = "a"
CORE = True
_SERVING_SECONDS = 130
"""The journals record that a revision served after two minutes. Recreate leaves no pod to show that."""


async def play(stage: Stage) -> None:
    await stage.deploy()
    await stage.available("twin")
    await asyncio.sleep(_SERVING_SECONDS)
    healthy = await stage.snapshot("twin")

    # The releases fail one after the other, because simultaneous failures suggest a common cause.
    await stage.roll_out("twin", image=stage.variables["MISSING_IMAGE"])
    twin = await stage.incident()
    status = (await stage.phase(twin, ["Verifying", "AwaitingApproval"]))["status"]
    stage.check(status["phase"] == "Verifying", "an unchanged Secret needs no approval", status["message"])
    await stage.available("twin")

    await stage.change(f"/api/v1/namespaces/{stage.namespace}/secrets/web", {"stringData": {"GREETING": "welcome"}})
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"] + "-2")
    broken = await stage.snapshot("web")
    incident = await stage.phase(await stage.incident(), ["AwaitingApproval"])
    concerns = [concern["code"] for concern in incident["status"]["plan"]["autonomy"].get("concerns", [])]
    stage.check("ChangedSecret" in concerns, "the request has the concern ChangedSecret", str(concerns))

    stage.attempted(await stage.ended(twin, "Resolved", "Remediated"), "RollbackRollout")
    await stage.as_before("twin", healthy, "the rollout")
    await stage.untouched("web", broken)
