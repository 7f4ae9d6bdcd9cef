"""An Incident that a user opens for a problem that no alert shows. Every model here is scripted."""

from functools import partial

import pytest

from incident_commander._processes.coordinator.reconciler import Coordinator
from incident_commander._processes.coordinator.view import CoordinatorSettings
from incident_commander._processes.user_requests.trigger import build_manual_incident
from incident_commander._reporting.formatting.investigation import describe_investigation
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.policy import Mode
from incident_commander.api.statement import Severity
from tests.simulation.test_fix_proposals import Shop
from tests.simulation.test_investigator_fixes import DONE, reconcile, try_mode
from tests.unit.agents.investigation.harness import ScriptedModel, cite

WAIT_SECONDS = 540
READ = ("read_manifests", {"objects": "cm/settings"})
CAUSE = {"object": "ConfigMap/settings", "symptom": "S1", "sentence": "COLOUR is red."}
ANSWER = ("answer", {"claims": [cite("COLOUR is red.", "R1.1")], "cause": CAUSE})


@pytest.fixture
def _investigator(monkeypatch):
    settings = CoordinatorSettings(investigation_seconds=WAIT_SECONDS)
    monkeypatch.setattr("incident_rehearsal._simulator.system.Coordinator", partial(Coordinator, settings=settings))


async def trigger(mode=Mode.APPROVE):
    shop = await Shop(mode).wait(600)
    target = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
    body = build_manual_incident(target, "shop", "the buttons have the wrong colour", Severity.WARNING, "alice")
    shop.world.apply(kinds.INCIDENT, "shop", body)
    return await shop.wait(90)


@pytest.mark.parametrize("is_enabled", [True, False])
async def test_the_first_page_says_that_an_investigation_is_running(monkeypatch, is_enabled):
    settings = CoordinatorSettings(investigation_seconds=WAIT_SECONDS * is_enabled, investigator_proposes=True)
    monkeypatch.setattr("incident_rehearsal._simulator.system.Coordinator", partial(Coordinator, settings=settings))
    shop = await Shop().escalate()
    assert ("A language model is investigating" in shop.pager.notices[0].summary.done) is is_enabled
    await reconcile(shop, ScriptedModel(READ, ANSWER))
    assert shop.incident.status.investigation
    assert shop.incident.status.investigation_due_at is None


async def test_without_an_investigator_it_closes_as_healthy():
    assert (await trigger()).incident.status.outcome is Outcome.SELF_HEALED


@pytest.mark.usefixtures("_investigator")
async def test_its_cause_is_kept_and_its_fix_reaches_an_approver():
    shop = await trigger()
    assert (shop.incident.status.phase, shop.pager.open) == (Phase.DIAGNOSING, {})
    await reconcile(shop, model := ScriptedModel(READ, *try_mode("safe")[:2], ANSWER))
    assert "the wrong colour" in model.questions[0].evidence
    cause = shop.incident.status.investigation.cause
    assert (cause.object, "no cited row" in cause.caution) == ("ConfigMap/shop/settings", True)
    await shop.until(lambda: shop.incident.status.phase is Phase.AWAITING_APPROVAL)
    shop.decide("Approve")
    await shop.finish(shop.incident.status.investigation.fix_proposal)
    assert (shop.mode, shop.pager.pages_opened, shop.pager.open) == ("safe", 1, {})


@pytest.mark.usefixtures("_investigator")
async def test_without_fix_tools_it_says_why_and_escalates_with_the_cause():
    shop = await trigger(Mode.OBSERVE)
    await reconcile(shop, model := ScriptedModel(READ, ANSWER))
    status = (await shop.wait(30)).incident.status
    assert (status.phase, status.final_check) == (Phase.ESCALATED, None)
    assert "ConfigMap/shop/settings" in status.message
    assert "Approve or Auto" in dict(describe_investigation(status.investigation))["Model's fix"]
    assert "fixTools" in model.questions[0].evidence


@pytest.mark.usefixtures("_investigator")
@pytest.mark.parametrize(("is_answered", "text"), [(True, "found no cause"), (False, "did not finish")])
async def test_without_a_finding_it_closes_as_healthy_and_pages_no_one(is_answered, text):
    shop = await trigger()
    if is_answered:
        await reconcile(shop, ScriptedModel(DONE))
    status = (await shop.wait(10 if is_answered else WAIT_SECONDS)).incident.status
    assert (status.outcome, shop.pager.pages_opened) == (Outcome.SELF_HEALED, 0)
    assert text in status.message


@pytest.mark.usefixtures("_investigator")
async def test_an_outage_does_not_wait_for_the_investigation():
    shop = await trigger()
    shop.has_fault = True
    await shop.wait(300)
    assert shop.pager.open
    assert all(incident.status.phase is Phase.ESCALATED for incident in shop.system.incidents() if incident.spec.alerts)
