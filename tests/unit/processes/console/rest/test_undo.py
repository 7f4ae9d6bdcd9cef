"""A user's undo, and what the console shows afterwards."""

import pytest

from incident_commander._reporting.views.summary import build_summary
from incident_commander.api.incident import Incident, Phase, StepOutcome
from tests.unit.cli.stage import PLAN, Stage, applied, incident
from tests.unit.core.consensus.council import NOW, UID
from tests.unit.processes.console.rest.harness import PATH, Identity, connect, read_problem


@pytest.mark.parametrize("was_verified", [False, True])
@pytest.mark.parametrize("recovery", ["webhook", "health check"])
def test_an_undone_fix_needs_attention_until_the_outage_ends(was_verified: bool, recovery: str) -> None:
    stored = incident(Phase.CLOSED, outcome="RolledBack", execution=applied(StepOutcome.UNDONE)).to_json()
    stored["spec"]["undo"] = {"planDigest": PLAN.digest, "requester": "ann"}
    if was_verified:
        stored["status"]["timeline"][-1]["outcome"] = "Remediated"
    summary = build_summary(Incident.model_validate(stored))
    assert (summary.needs_attention, summary.is_open) == (True, True)
    if recovery == "webhook":
        stored["spec"]["alerts"][0] |= {"status": "resolved", "endsAt": NOW}
    else:
        stored["status"]["problem"] = {"healthySince": NOW, "recoveredAt": NOW}
    assert not build_summary(Incident.model_validate(stored)).is_open


async def test_an_undo_does_not_overwrite_a_newer_release() -> None:
    cluster = Stage.of(incident(Phase.RESOLVED, execution=applied())).cluster
    cluster.objects["deployments.apps", "shop", "web"]["spec"]["template"]["spec"]["containers"][0]["image"] = "web:3"
    response = await connect(Identity(cluster)).post(f"{PATH}/undo", json={"uid": UID, "planDigest": PLAN.digest})
    assert (read_problem(response), cluster.patches) == ((409, "StaleRequest"), [])
