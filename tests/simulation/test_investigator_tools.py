"""The fixes that a scripted model can preview and propose, what it learns of earlier work, and its second opinion."""

import json
from types import SimpleNamespace

import pytest

from incident_agents._investigation.scope import Sources, open_live_scope
from incident_commander._adapters.destinations.content import build_content
from incident_commander._processes.notifier.insights import InsightDelivery
from incident_commander._processes.runtime.fix_previews import responder
from incident_commander._processes.user_requests.fix_proposals.investigator import InvestigatorFixSession
from incident_commander._reporting.summary import summarise
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FixVerdict
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.test_deliberate_edits import merge
from tests.simulation.test_fix_proposals import Shop
from tests.simulation.test_investigator_fixes import AUTHOR, DONE, PROPOSE, preview, reconcile, settle, try_mode
from tests.simulation.test_proposed_fix_verdicts import Store
from tests.simulation.test_working_offers import add_canary
from tests.unit.agents.investigation.harness import ScriptedModel, cite


def read_opening(model):
    text = model.questions[0].evidence
    return json.JSONDecoder().raw_decode(text, text.index("{"))[0]


def read_result(model, turn):
    return json.loads(model.questions[-1].turns[turn].results[0])


def edit(shop, name="web", **spec):
    shop.world.api.change(kinds.DEPLOYMENT, "shop", name, lambda old: merge(old, {"spec": spec}), manager="kubectl")


def set_env(shop, **env):
    container = shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]["spec"]["containers"][0]
    variables = [{"name": name, "value": value} for name, value in env.items()]
    edit(shop, template={"spec": {"containers": [container | {"env": variables}]}})


@pytest.mark.parametrize(("name", "replicas"), [("api", 2), ("canary", 0)])
async def test_a_start_from_zero_and_a_canarys_removal_reach_the_approver(name, replicas):
    store = Store("ok", "web")
    caller = Behaviour(upstreams=("api",))
    Service(store.world, "shop", "web", lambda _: caller, ("1",), 2, env={"API": "api:80"}).deploy()
    await store.wait(420)
    edit(store, "api", replicas=0) if replicas else add_canary(store)
    assert await store.system.engine.run(seconds=900, until=store.system.incidents)
    await store.wait(120)
    cluster, incident = store.world.cluster(AUTHOR), store.system.incidents()[0]
    clock = SimpleNamespace(now=store.world.clock.now, sleep=store.wait)
    scope = await open_live_scope(Sources(cluster), clock, "shop", incident)
    session = InvestigatorFixSession(cluster, clock, AUTHOR, incident, scope.scrubber)
    for call in (preview({"spec": {"replicas": replicas}}, f"deployment/{name}"), PROPOSE):
        status, result = await session.call(*call)
        assert status == "Ok", result
    await store.wait(60)
    (status,) = [i.status for i in store.system.incidents() if i.status.fix_proposal]
    assert status.phase is Phase.AWAITING_APPROVAL


async def test_a_preview_shows_what_a_patch_or_a_revert_would_set():
    shop = await Shop().wait(60)
    set_env(shop, MODE="fast", GREETING="swordfish", LIMIT="7")
    await shop.wait(60)
    set_env(shop, MODE="fast", GREETING="hello", LIMIT="9")
    await (await shop.wait(4000)).escalate()

    class Reverting(ScriptedModel):
        async def ask(self, question):
            if len(question.turns) == 2:
                change = json.loads(question.turns[1].results[0])["rows"][0]["changeId"]
                self.turns += (("preview_fix", {"steps": [{"target": "deployment/web", "revert": change}]}), DONE)
            return await super().ask(question)

    path = "/spec/template/spec/containers/0/env/1/value"
    patch = preview([{"op": "replace", "path": path, "value": "own words"}])
    await reconcile(shop, model := Reverting(patch, ("list_recent_changes", {"name": "web"})))
    patched, reverted = (str(read_result(model, turn)["steps"][0]["sets"]) for turn in (0, 2))
    assert ('env[GREETING].value: "own words"' in patched, 'env[LIMIT].value: "7"' in reverted) == (True, True)
    assert ("hello" in patched, "swordfish" in str(read_result(model, 2))) == (False, False)
    schema = model.questions[0].tools[0].schema["properties"]["steps"]["items"]["properties"]["patch"]
    assert {"object", "array"} <= {variant["type"] for variant in schema["anyOf"]}


async def test_a_throttled_preview_does_not_stop_the_proposal(monkeypatch):
    monkeypatch.setattr(responder, "MAX_PREVIEWS_PER_MINUTE", 0)
    shop = await Shop().escalate()
    assert len(await reconcile(shop, model := ScriptedModel(*try_mode("safe")))) == 1
    assert "propose_fix" in read_result(model, 0)["next"]
    assert await settle(shop) is FixVerdict.REMEDIATED


async def await_wrong_plan(mode=Mode.AUTO):
    """A harmless edit precedes the fault, so the rules offer to revert it."""
    shop = await Shop(mode).wait(600)
    set_env(shop, MODE="fast", LIMIT="9")
    await shop.wait(150)
    shop.has_fault = True
    shop.world.kubelet.reconsider(shop.web.repository)
    await shop.until(lambda: shop.system.incidents() and shop.incident.status.phase is Phase.AWAITING_APPROVAL)
    return await shop.wait(5)


SENTENCE = "MODE=fast crashes it: kubectl logs shows `giving up`, as does evil.example."
OPINION = (
    *try_mode("safe")[:2],
    (
        "answer",
        {
            "claims": [cite("It crashes.", "R0.1")],
            "cause": {"object": "Deployment/web", "symptom": "S1", "sentence": SENTENCE},
        },
    ),
)


async def test_a_second_opinion_informs_the_approver_and_its_fix_waits_for_a_rejection():
    shop = await await_wrong_plan()
    before = shop.incident.status
    await reconcile(shop, model := ScriptedModel(DONE))
    assert (bool(shop.pager.open), model.questions) == (True, []), "it is opt-in, and the page does not wait"

    assert await reconcile(shop, model := ScriptedModel(*OPINION), reviews=True) == []
    assert "ran healthily" in read_opening(model)["pendingPlan"]["doubt"]
    await reconcile(shop, model := ScriptedModel(DONE), reviews=True)
    status = shop.incident.status
    assert not model.questions, "it runs once for each plan"
    assert (status.plan, status.approval, status.timeline) == (before.plan, before.approval, before.timeline)
    opinion = dict(summarise(shop.incident).rows)["Opinion"]
    assert [text for text in ("Deployment/web", "MODE=fast", '"safe"', "not submitted") if text not in opinion] == []
    assert "`" not in opinion

    await shop.wait(20)
    chat, route = Pager(), SimpleNamespace(insights=True)
    delivery = InsightDelivery("pager", chat, shop.world.cluster(), shop.world.clock, lambda: None)
    delivery._list_routes = lambda *_: [route]
    for _ in range(2):
        await delivery.reconcile("shop", shop.incident.metadata.name)
    (text,) = (build_content(notice).text() for notice in chat.notices)
    assert ("MODE=fast" in text, "not submitted" in text, "evil.example" in text) == (True, True, False)

    shop.decide("Reject")
    await shop.wait(10)
    assert summarise(shop.incident).opinion is None
    assert len(await reconcile(shop, model := ScriptedModel(*try_mode("safe")), reviews=True)) == 1
    assert "safe" in read_opening(model)["earlierInvestigation"]["heldFix"]
    assert (shop.incident.status.phase, shop.mode) == (Phase.AWAITING_APPROVAL, "fast")
    assert not list_foreign_writes(shop.system)
    assert await settle(shop) is FixVerdict.REMEDIATED


async def test_a_rejection_is_final_if_the_second_opinion_had_no_fix():
    shop = await await_wrong_plan()
    await reconcile(shop, ScriptedModel(DONE), reviews=True)
    shop.decide("Reject")
    await shop.wait(10)
    assert await reconcile(shop, ScriptedModel(*try_mode("safe")), reviews=True) == []


async def test_after_the_rules_fix_fails_the_model_learns_of_it_and_of_its_own_opinion():
    shop = await await_wrong_plan()
    await reconcile(shop, ScriptedModel(*OPINION), reviews=True)
    runbook = shop.incident.status.plan.runbook
    shop.decide("Approve")
    await shop.until(lambda: shop.incident.status.phase is Phase.ESCALATED)
    await reconcile(shop, model := ScriptedModel(DONE), reviews=True)
    opening = read_opening(model)
    assert opening["earlierFixes"][0]["author"] == f"Runbook {runbook}"
    assert "MODE=fast" in opening["earlierInvestigation"]["cause"]


async def test_a_proven_plan_gets_no_second_opinion():
    shop = await Shop().wait(600)
    shop.web.roll_out(tag="1.1")
    await shop.until(lambda: shop.system.incidents() and shop.incident.status.phase is Phase.AWAITING_APPROVAL)
    await reconcile(shop, model := ScriptedModel(DONE), reviews=True)
    assert not model.questions
