"""Incidents that were stored by an earlier release continue after an upgrade."""

import pytest

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander.api.incident import Outcome, Phase
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from tests.simulation.upgrade.snapshots import PHASES, UNANSWERED, Outage


@pytest.mark.parametrize(
    ("case", "is_policy_updated"), [*((case, True) for case in PHASES), ("verifying", False), ("paused", False)]
)
async def test_an_open_incident_finishes_with_its_plan_and_without_a_page(case, is_policy_updated):
    outage = Outage(case)
    await outage.restore()
    if not is_policy_updated:
        outage.store_policy()
    (stored,) = outage.system.incidents()
    assert stored.status.failure is None
    await outage.run(seconds=100)
    (adopted,) = outage.system.incidents()
    assert adopted.status.failure is not None
    assert adopted.status.timeline == stored.status.timeline

    if case == "approval":
        outage.approve()
        await outage.run(seconds=20)
    await outage.send_alert("resolved")
    await outage.run(seconds=220)
    if outage.git:
        assert outage.system.incidents()[0].status.execution.attempts[0].active_pause
        outage.git.merge(1)
        await outage.run(seconds=90)

    (incident,) = outage.system.incidents()
    (attempt,) = incident.status.execution.attempts
    assert incident.status.outcome is Outcome.REMEDIATED, incident.status.message
    assert (attempt.plan_digest, attempt.active_pause) == (stored.status.plan.digest, None)
    assert outage.pager.pages_opened == 0


async def test_a_plan_is_applied_with_the_votes_that_the_previous_release_signed():
    outage = Outage("certified")
    await outage.restore()
    (stored,) = outage.system.incidents()
    outage.approve()
    await outage.run(seconds=20)
    status = outage.system.incidents()[0].status
    assert [attempt.outcome for attempt in status.execution.attempts] == ["Applied"]
    assert status.consensus.certificate == stored.status.consensus.certificate


@pytest.mark.parametrize("is_policy_updated", [True, False])
async def test_a_plan_that_skipped_approval_rules_is_not_written_and_pages(is_policy_updated):
    outage = Outage("automatic")
    await outage.restore()
    if not is_policy_updated:
        outage.store_policy()
    (stored,) = outage.system.incidents()
    autonomy = stored.status.plan.autonomy
    assert (stored.status.phase, autonomy.decision, autonomy.with_safe_fixes) == (Phase.EXECUTING, "Apply", "Ask")
    await outage.run(seconds=300)
    assert list_foreign_writes(outage.system) == []
    assert [*outage.pager.open.values()] == [Stage.CALL]


@pytest.mark.parametrize("case", UNANSWERED)
async def test_a_page_whose_wait_has_passed_authorises_no_write_and_stays_open(case):
    outage = Outage(case)
    await outage.restore()
    (stored,) = outage.system.incidents()
    assert stored.status.approval.applies_at <= outage.world.clock.now()
    assert stored.status.told["pager"].page.is_open
    outage.pager.open[stored.metadata.uid] = Stage.CALL
    await outage.run(seconds=1200)
    assert list_foreign_writes(outage.system) == []
    assert outage.system.incidents()[0].status.phase is Phase.ESCALATED
    assert [*outage.pager.open.values()] == [Stage.CALL]


@pytest.mark.parametrize(("case", "raised_to"), [("approval", []), ("recommended", []), ("overdue", ["Critical"])])
async def test_an_open_page_is_sent_again_only_for_severe_harm_and_resolves_only_with_the_recovery(case, raised_to):
    outage = Outage(case)
    await outage.restore()
    (stored,) = outage.system.incidents()
    assert stored.status.attention is None
    assert stored.status.told["pager"].page.is_open
    outage.pager.open[stored.metadata.uid] = Stage.CALL
    await outage.run(seconds=150)
    assert [*outage.pager.open.values()] == [Stage.CALL]

    outage.web.roll_out(tag="1.0")
    await outage.send_alert("resolved")
    assert await outage.run(seconds=800, until=lambda: not outage.pager.open)
    calls = [notice for notice in outage.pager.notices if classify_notice(notice)[1] is Stage.CALL]
    assert [call.severity for call in calls] == raised_to
    assert outage.system.incidents()[0].status.attention.state == "Ended"
