"""A Service in a consenting namespace has no endpoints: the caller's escalation names it."""

from e2e.harness.commands import run
from e2e.harness.stage import Stage
from incident_commander.api.names import ANNOTATION_FOLLOW_CALLS_TO

LETTER = "o"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    bank = f"{stage.namespace}-bank"
    await run("kubectl", "annotate", "namespace", stage.namespace, f"{ANNOTATION_FOLLOW_CALLS_TO}={bank}")
    try:
        await stage.add("bank.yaml")
        await stage.create("caller.yaml")
        incident = await stage.phase(await stage.incident(), ["Escalated"])
    finally:
        await run("kubectl", "delete", "namespace", bank, "--wait=false", "--ignore-not-found")
    stage.diagnosed(incident, "DependencyDown")
    stage.attempted(incident)
    diagnosis = str(incident["status"]["hypotheses"])
    stage.check(
        f"Service ledger in namespace {bank} has no ready endpoint" in diagnosis, "the Service is named", diagnosis
    )
    stage.check("confidential" not in diagnosis, "its selector is not shared", diagnosis)
