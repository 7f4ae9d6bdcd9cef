"""A client leaks PostgreSQL transactions: that client is restarted, not the clients that it starves."""

from e2e.harness.stage import Stage

LETTER = "1"
OUTAGE_IMAGE = True


async def play(stage: Stage) -> None:
    await stage.deploy()
    before = {app: await _list_pod_uids(stage, app) for app in ("orders-api", "orders-db")}
    await stage.execute("reports", "touch /tmp/yearly-report")
    incident = await stage.ended(await stage.incident(), "Escalated", "Escalated")
    stage.diagnosed(incident, "DatabaseConnectionsExhausted")
    stage.attempted(incident, "RestartRollout")
    await stage.available("orders-api")
    after = {app: await _list_pod_uids(stage, app) for app in before}
    stage.check(after == before, "the database and the starved client keep their pods", str(after))
    message = incident["status"].get("message", "")
    stage.check("Deployment reports" in message, "the escalation names the leaking client", message)


async def _list_pod_uids(stage: Stage, app: str) -> list[str]:
    return [pod["metadata"]["uid"] for pod in await stage.pods(app)]
