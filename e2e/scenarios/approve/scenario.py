"""A plan needs approval: unauthorised users are rejected, and the fix runs after approval."""

import asyncio

from e2e.harness.stage import Stage

LETTER = "e"
CORE = True
WAIT_SECONDS = 10


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    healthy = await stage.snapshot("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    broken = await stage.snapshot("web")
    name = await stage.incident()
    await stage.phase(name, ["AwaitingApproval"])

    await asyncio.sleep(WAIT_SECONDS)
    await stage.untouched("web", broken)
    await stage.phase(name, ["AwaitingApproval"])

    stranger = await stage.cli("approve", name, "--yes", person=stage.people.stranger, check=False)
    stage.check(stranger.code != 0, "a user without permission cannot approve", stranger.said)
    digest = (await stage.read(name))["status"]["plan"]["digest"]
    approval = {"planDigest": digest, "decision": "Approve", "approver": stage.people.approver_name}
    forged = await stage.people.patch_spec(stage.namespace, name, {"approval": approval}, stage.people.colleague)
    stage.check(forged.code != 0, "a user cannot approve on behalf of another", forged.said)
    await stage.untouched("web", broken)
    await stage.phase(name, ["AwaitingApproval"])

    await stage.cli("approve", name, "--yes", person=stage.people.approver)
    incident = await stage.ended(name, "Resolved", "Remediated")
    approver = incident["status"]["approval"].get("decidedBy")
    stage.check(approver == stage.people.approver_name, f"decided by {approver}", f"decided by {approver}")
    await stage.as_before("web", healthy, "the rollout")
    await stage.available("web")
    await stage.verified_offline(incident)
