"""The policy is in Observe mode: the fix is recommended but not applied. A manual rollback then agrees."""

import json

from e2e.harness.commands import run
from e2e.harness.incident_report import wait_for_impact
from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for

LETTER = "d"
CORE = True


async def play(stage: Stage) -> None:
    name = await check_recommendation(stage)
    await run("kubectl", "--namespace", stage.namespace, "rollout", "undo", "deployment/web")
    await wait_for_impact(stage, name, seconds=240)
    follow_up = (await stage.read(name))["status"].get("followUp", {})
    stage.check(follow_up.get("result") == "SameChange", "kubectl rollout undo is the same change", str(follow_up))
    await stage.cli("feedback", name, "right", person=stage.people.approver)

    async def read_rated_actions() -> list[tuple[str, bool]]:
        scores = json.loads((await stage.cli("scorecard", "--output", "json")).out)["namespaces"]
        if not scores or not scores[0]["diagnosesRight"]:
            raise NotYet(str(scores))
        return [(row["action"], row["agreed"] > 0) for row in scores[0]["actions"]]

    rows = await wait_for("the rating to reach the scorecard", read_rated_actions, seconds=60, say=stage.say)
    stage.check(rows == [("RollbackRollout", True)], "the scorecard counts an agreement", str(rows))


async def check_recommendation(stage: Stage) -> str:
    await stage.deploy("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    before = await stage.snapshot("web")

    name = await stage.incident()
    incident = await stage.ended(name, "Closed", "Recommended")

    plan = incident["status"].get("plan") or {}
    actions = [step["action"] for step in plan.get("steps", [])]
    stage.check(actions == ["RollbackRollout"], "RollbackRollout is recommended", str(actions))
    certificate = incident["status"]["consensus"].get("certificate")
    stage.check(certificate is not None, "the plan has a quorum certificate", "no certificate")
    attempts = incident["status"].get("execution", {}).get("attempts", [])
    stage.check(not attempts, "the executor attempted nothing", str(attempts))
    await stage.untouched("web", before)
    return name
