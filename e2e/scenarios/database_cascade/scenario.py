"""Database cascade: PostgreSQL runs out of connections and its callers fail, but only one Incident escalates."""

from e2e.harness.stage import ENDED_SECONDS, FIRING_SECONDS, Stage
from e2e.harness.waiting import NotYet, wait_for

LETTER = "1"
OUTAGE_IMAGE = True


async def play(stage: Stage) -> None:
    await stage.deploy()
    await stage.execute("reports", "touch /tmp/yearly-report")
    incident = await stage.read(await stage.incident(FIRING_SECONDS + ENDED_SECONDS, phase="Escalated"))
    stage.diagnosed(incident, "DatabaseConnectionsExhausted")
    top = incident["status"]["hypotheses"][0]
    object_name = (top.get("object") or {}).get("name", "")
    stage.check(object_name == "orders-db", "the database is named, not its callers", str(top))
    stage.attempted(incident)

    async def list_escalated() -> list[str]:
        statuses = {i["metadata"]["name"]: i.get("status", {}) for i in await stage.incidents()}
        escalated = [name for name, status in statuses.items() if status.get("phase") == "Escalated"]
        undecided = [name for name, status in statuses.items() if name not in escalated and not status.get("cascade")]
        if undecided or len(statuses) == 1:
            raise NotYet(f"{len(statuses)} Incidents, {len(undecided)} without a root")
        return escalated

    escalated = await wait_for("the callers to join the cascade", list_escalated, seconds=FIRING_SECONDS, say=stage.say)
    stage.check(len(escalated) == 1, "only one Incident is escalated", ", ".join(escalated))
