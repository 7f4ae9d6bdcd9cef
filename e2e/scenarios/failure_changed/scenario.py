"""Another bad release arrives while a plan awaits approval: it is diagnosed, approved and rolled back."""

from e2e.harness.stage import ENDED_SECONDS, Stage
from e2e.harness.waiting import NotYet, wait_for

LETTER = "N"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    healthy = await stage.snapshot("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    name = await stage.incident()
    first = (await stage.phase(name, ["AwaitingApproval"]))["status"]["plan"]["digest"]

    await stage.roll_out("web", image=stage.variables["IMAGE"], command=["/srv/start"])
    broken = await stage.snapshot("web")

    async def require_new_failure() -> None:
        status = (await stage.read(name))["status"]
        if "changedAt" not in status["failure"]:
            raise NotYet(f"{status['phase']}: {status.get('message', '')[:100]}")

    await wait_for("the new failure to be noticed", require_new_failure, seconds=ENDED_SECONDS, say=stage.say)
    offered = await stage.phase(name, ["AwaitingApproval"])
    stage.diagnosed(offered, "BadCommand")
    stage.check(offered["status"]["plan"]["digest"] != first, "the first plan is withdrawn", first)
    await stage.untouched("web", broken)

    await stage.cli("approve", name, "--yes", person=stage.people.approver)
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.attempted(incident, "RollbackRollout")
    await stage.as_before("web", healthy, "both releases")
    await stage.verified_offline(incident)
