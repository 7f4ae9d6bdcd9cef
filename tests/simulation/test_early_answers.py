"""A diagnosis without a cause ends when the agents have answered, unless the failure may be brief."""

from datetime import timedelta

from incident_agents._voters.evidence_source import EvidenceSource
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.statement import Diagnosis, Hypothesis
from tests.simulation.test_common_cause import Tenants
from tests.simulation.test_ready_pod_outages import Teams


def measure_wait(incident):
    page = next(entry for entry in incident.status.timeline if entry.phase is Phase.ESCALATED)
    return page.at - incident.metadata.creation_timestamp


async def test_a_lasting_failure_without_a_cause_pages_at_once_and_only_once():
    teams = Teams(shop="", for_seconds=180)
    await teams.fail(700)
    await teams.fail(400, shop=0.4)
    (incident,) = teams.system.incidents()
    assert measure_wait(incident) < timedelta(seconds=12)
    assert teams.pager.events == ["Escalated"]


async def test_a_blip_still_pages_nobody():
    teams = Teams(shop="", for_seconds=30)
    await teams.fail(700)
    await teams.fail(30, shop=0.4)
    await teams.fail(200, shop=0)
    assert [incident.status.outcome for incident in teams.system.incidents()] == [Outcome.SELF_HEALED]
    assert not any(e.phase is Phase.ESCALATED for e in teams.system.incidents()[0].status.timeline)


async def test_a_cause_that_shows_after_the_page_still_leads_to_a_plan(monkeypatch):
    tenants, diagnose = Tenants([""]), EvidenceSource.diagnosis

    async def miss_cause_until_page(*arguments, **options):
        evidence, diagnosis = await diagnose(*arguments, **options)
        top = diagnosis.hypotheses[0]
        unknown = Hypothesis(cause="Unknown", confidence=20, summary="unready", object=top.object, facts=top.facts)
        return evidence, diagnosis if tenants.count_escalations() else Diagnosis(hypotheses=[unknown])

    monkeypatch.setattr(EvidenceSource, "diagnosis", miss_cause_until_page)
    await tenants.run_outage([], 700)
    await tenants.run_outage(["alpha"], 280)
    (incident,) = tenants.system.incidents()
    assert measure_wait(incident) < timedelta(seconds=12)
    assert (incident.status.phase, incident.status.plan.steps[0].action) == (Phase.AWAITING_APPROVAL, "RestartRollout")
