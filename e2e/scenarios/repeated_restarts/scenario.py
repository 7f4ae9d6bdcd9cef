"""Three manual restarts and an unrelated release follow a ConfigMap typo: the typo is reported and reverted."""

from e2e.harness.config_map import check_setting, deploy_with_setting, edit_and_restart
from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for

LETTER = "g"
MESSAGES = True


async def play(stage: Stage) -> None:
    channels = stage.channels
    assert channels is not None
    await stage.deploy("web")
    await deploy_with_setting(stage, "WORKERS", "4", "api")
    await edit_and_restart(stage, "WORKERS", "4x", "api")
    crashed: set[str] = set()
    for _ in range(2):
        crashed.add(await _wait_for_crash(stage, crashed))
        await stage.kubectl("rollout", "restart", "deployment/api")
    await stage.roll_out("web", env=[{"name": "BANNER", "value": "sale"}])

    name = await stage.incident()
    incident = await stage.phase(name, ["AwaitingApproval"])
    stage.diagnosed(incident, "ConfigurationChanged")

    async def read_last_change() -> str:
        for page in channels.read(stage.namespace)["pagerduty"]:
            if "Last change: " in page:
                return page.partition("Last change: ")[2].partition("\nEvidence: ")[0]
        raise NotYet("no page names a change")

    change = await wait_for("the approval request", read_last_change, seconds=30, say=stage.say)
    stage.check("web" not in change and "BANNER" not in change, "Last change omits the unrelated Deployment", change)
    stage.check("WORKERS" in change, "Last change names the edited key", change)
    await stage.cli("approve", name, "--yes", person=stage.people.approver)
    stage.attempted(await stage.ended(name, "Resolved", "Remediated"), "RevertChange", "RestartRollout")
    await check_setting(stage, "WORKERS", "4")


async def _wait_for_crash(stage: Stage, known: set[str]) -> str:
    """Wait until a pod that is not in ``known`` has crashed, and return its name."""

    async def find_pod() -> str:
        for pod in await stage.pods("api"):
            name: str = pod["metadata"]["name"]
            if name not in known and any(c["restartCount"] for c in pod["status"].get("containerStatuses", [])):
                return name
        raise NotYet("no new pod has crashed")

    return await wait_for("the restarted pod to crash", find_pod, seconds=90, say=stage.say)
