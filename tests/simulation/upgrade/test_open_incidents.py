"""Incidents that were stored without a failure identity continue after an upgrade."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome
from tests.simulation.upgrade.snapshots import PHASES, BadRelease


@pytest.mark.parametrize("case", PHASES)
async def test_an_open_incident_finishes_with_its_plan_and_without_a_page(case):
    release = BadRelease(case)
    await release.restore()
    (stored,) = release.system.incidents()
    assert stored.status.failure is None
    await release.run(seconds=100)
    (adopted,) = release.system.incidents()
    assert adopted.status.failure is not None
    assert adopted.status.timeline == stored.status.timeline

    if case == "approval":
        approval = {"planDigest": stored.status.plan.digest, "decision": "Approve", "approver": "ann"}
        spec = stored.spec.to_json() | {"approval": approval}
        release.world.edit(kinds.INCIDENT, "shop", stored.metadata.name, spec=spec)
        await release.run(seconds=20)
    await release.send_alert("resolved")
    await release.run(seconds=220)
    if release.git:
        assert release.system.incidents()[0].status.execution.attempts[0].active_pause
        release.git.merge(1)
        await release.run(seconds=90)

    (incident,) = release.system.incidents()
    (attempt,) = incident.status.execution.attempts
    assert incident.status.outcome is Outcome.REMEDIATED, incident.status.message
    assert (attempt.plan_digest, attempt.active_pause) == (stored.status.plan.digest, None)
    assert release.pager.pages_opened == 0


async def test_a_plan_is_applied_with_the_votes_that_the_previous_release_signed():
    release = BadRelease("certified")
    await release.restore()
    (stored,) = release.system.incidents()
    approval = {"planDigest": stored.status.plan.digest, "decision": "Approve", "approver": "ann"}
    release.world.edit(
        kinds.INCIDENT, "shop", stored.metadata.name, spec=stored.spec.to_json() | {"approval": approval}
    )
    await release.run(seconds=20)
    status = release.system.incidents()[0].status
    assert [attempt.outcome for attempt in status.execution.attempts] == ["Applied"]
    assert status.consensus.certificate == stored.status.consensus.certificate
