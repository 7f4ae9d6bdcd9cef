"""A repeatable CronJob fails because its input is late: it is rerun once, after approval."""

from e2e.harness.stage import Stage

LETTER = "y"
CORE = True


async def play(stage: Stage) -> None:
    await stage.deploy("import")
    await stage.run_cron_job("import", "import-1")
    await stage.execute("feed", "echo 1,2,3 > /tmp/www/today.csv")
    name = await stage.incident()
    await stage.approve(name)
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "CronJobFailing")
    stage.attempted(incident, "RunJob")
    jobs = await stage.api.items(f"/apis/batch/v1/namespaces/{stage.namespace}/jobs")
    successes = {job["metadata"]["name"]: job["status"].get("succeeded", 0) for job in jobs}
    stage.check(sorted(successes.values()) == [0, 1], "one additional Job ran and succeeded", str(successes))
    cron_job = await stage.api.get(f"/apis/batch/v1/namespaces/{stage.namespace}/cronjobs/import")
    stage.check(not cron_job["spec"].get("suspend"), "the CronJob is not suspended", str(cron_job["spec"]))
