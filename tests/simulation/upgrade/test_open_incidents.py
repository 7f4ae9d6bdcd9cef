"""Incidents that were stored by an earlier release continue after an upgrade."""

import pytest

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander.api.incident import Outcome
from tests.simulation.upgrade.snapshots import PAGED, PHASES, BadRelease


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
        release.approve()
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
    release.approve()
    await release.run(seconds=20)
    status = release.system.incidents()[0].status
    assert [attempt.outcome for attempt in status.execution.attempts] == ["Applied"]
    assert status.consensus.certificate == stored.status.consensus.certificate


@pytest.mark.parametrize("case", ["approval", *PAGED])
async def test_an_open_page_is_not_sent_again_and_resolves_only_with_the_recovery(case):
    release = BadRelease(case)
    await release.restore()
    (stored,) = release.system.incidents()
    assert stored.status.attention is None
    assert stored.status.told["pager"].page.is_open
    release.pager.open[stored.metadata.uid] = Stage.CALL
    await release.run(seconds=150)
    assert [*release.pager.open.values()] == [Stage.CALL]

    release.web.roll_out(tag="1.0")
    await release.send_alert("resolved")
    assert await release.run(seconds=800, until=lambda: not release.pager.open)
    assert Stage.CALL not in [classify_notice(notice)[1] for notice in release.pager.notices]
    assert release.system.incidents()[0].status.attention.state == "Ended"
