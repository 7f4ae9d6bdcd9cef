"""Connections leak: who keeps a database's sessions in transactions is restarted, not who gets none."""

from __future__ import annotations

from e2e.harness.stage import Stage

LETTER = "1"
OUTAGE_IMAGE = True


async def play(stage: Stage) -> None:
    await stage.deploy()
    before = {app: await _pods(stage, app) for app in ("orders-api", "orders-db")}
    await stage.execute("reports", "touch /tmp/yearly-report")
    incident = await stage.ended(await stage.incident(), "Escalated", "Escalated")
    stage.diagnosed(incident, "DatabaseConnectionsExhausted")
    stage.attempted(incident, "RestartRollout")
    await stage.available("orders-api")
    after = {app: await _pods(stage, app) for app in before}
    stage.check(after == before, "the database and who waited for it keep their pods", str(after))
    told = incident["status"].get("message", "")
    stage.check("Deployment reports" in told, "people are told who leaks", told)


async def _pods(stage: Stage, app: str) -> list[str]:
    return [pod["metadata"]["uid"] for pod in await stage.pods(app)]
