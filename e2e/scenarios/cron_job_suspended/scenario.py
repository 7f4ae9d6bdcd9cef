"""A CronJob keeps failing: suspended after approval, and escalated."""

from e2e.harness.stage import Stage

LETTER = "z"


async def play(stage: Stage) -> None:
    await stage.deploy("import")
    path = f"/apis/batch/v1/namespaces/{stage.namespace}/cronjobs/import"
    before = (await stage.api.get(path))["spec"]
    await stage.run_cron_job("import", "import-1", "import-2")
    name = await stage.incident()
    await stage.approve(name)
    incident = await stage.ended(name, "Escalated", "Escalated")
    stage.diagnosed(incident, "CronJobFailing")
    stage.attempted(incident, "SuspendCronJob")
    after = (await stage.api.get(path))["spec"]
    stage.check(after == {**before, "suspend": True}, "only spec.suspend changed", str(after))
    jobs = await stage.api.items(f"/apis/batch/v1/namespaces/{stage.namespace}/jobs")
    stage.check(len(jobs) == 2, "no Job was run", str(len(jobs)))
