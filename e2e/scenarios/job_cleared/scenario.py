"""A repeatable Job fails: deleted after approval, and escalated; an undo recreates it suspended."""

from e2e.harness.stage import Stage

LETTER = "x"
CORE = True


async def play(stage: Stage) -> None:
    await stage.deploy()
    job = f"/apis/batch/v1/namespaces/{stage.namespace}/jobs/export"
    before = await stage.api.get(job)
    stage.broken("a Job that fails")
    name = await stage.incident()
    await stage.approve(name)
    incident = await stage.ended(name, "Escalated", "Escalated")
    stage.diagnosed(incident, "JobFailed")
    stage.attempted(incident, "DeleteJob")
    stage.check(await stage.api.find(job) is None, "the Job is deleted", "it still exists")
    other_job = await stage.api.find(f"/apis/batch/v1/namespaces/{stage.namespace}/jobs/report")
    stage.check(other_job is not None, "the other Job still exists", "it was deleted")

    await stage.cli("undo", name, "--yes", "--reason", "needed for debugging", person=stage.people.approver)
    await stage.outcome(name, "RolledBack")
    recreated = await stage.api.get(job)
    stage.check(recreated["spec"].get("suspend") is True, "the Job is recreated suspended", str(recreated["spec"]))
    pod_specs = [version["spec"]["template"]["spec"] for version in (before, recreated)]
    stage.check(pod_specs[0] == pod_specs[1], "the recreated Job has the same pod spec", str(pod_specs))
