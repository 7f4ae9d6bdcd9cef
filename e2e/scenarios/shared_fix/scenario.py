"""An invalid ConfigMap crashes two Deployments: it is reverted once and both recover."""

from e2e.harness.config_map import check_setting, deploy_with_setting, edit_and_restart
from e2e.harness.stage import Stage

LETTER = "g"


async def play(stage: Stage) -> None:
    await deploy_with_setting(stage, "WORKERS", "4", "api")
    await stage.deploy()
    await edit_and_restart(stage, "WORKERS", "4x", "api", "worker")

    names = [await stage.incident(), await stage.incident()]
    statuses = [(await stage.phase(name, ["Resolved", "Closed"]))["status"] for name in names]
    for status in statuses:
        is_shared = any(condition["reason"] == "FixedByOtherIncident" for condition in status["conditions"])
        stage.check(status["outcome"] == "Remediated" or is_shared, "the outcome credits the fix", status["message"])
    # Depending on timing, the Incident that waited for the fix ends as a dependant of the other.
    stage.seen[:] = [name for name, status in zip(names, statuses, strict=True) if "cascade" not in status]
    attempts = [attempt for status in statuses for attempt in status.get("execution", {}).get("attempts", [])]
    applied = [step["action"] for attempt in attempts for step in attempt["steps"] if step["outcome"] == "Applied"]
    stage.check(applied.count("RevertChange") == 1, "the ConfigMap is reverted once", str(applied))
    await check_setting(stage, "WORKERS", "4")
    await stage.available("api")
    await stage.available("worker")
