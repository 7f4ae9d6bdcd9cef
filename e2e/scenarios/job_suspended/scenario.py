"""An export Job takes all database connections: suspended after approval, and escalated."""

from e2e.harness.stage import Stage

LETTER = "x"


async def play(stage: Stage) -> None:
    await stage.deploy()
    await stage.add("export.yaml")
    stage.broken("a Job that takes all connections")
    name = await stage.incident()
    await stage.approve(name)
    incident = await stage.ended(name, "Escalated", "Escalated")
    stage.diagnosed(incident, "DatabaseConnectionsExhausted")
    stage.attempted(incident, "SuspendJob")
    job = await stage.api.get(f"/apis/batch/v1/namespaces/{stage.namespace}/jobs/export")
    stage.check(job["spec"]["suspend"] is True, "the Job is suspended", str(job["spec"]))
    await stage.available("shop")
