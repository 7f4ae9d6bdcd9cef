"""Ended Incidents are asked about once each, after the end, and nothing but the answers is written."""

import asyncio
import io
import json
from collections.abc import Sequence
from datetime import timedelta
from typing import Any

import pytest
from rich.console import Console

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Phase
from incident_commander.cli.render.incident import incident_page
from incident_commander.cli.render.why import why_page
from incident_commander.coordinator.explanations import AGAIN, BUSY_SECONDS, PATIENCE, Explanations
from incident_commander.errors import NotAnswered
from incident_commander.llm.comparison import COMPARISON
from incident_commander.llm.explanation import EXPLANATION
from incident_commander.llm.inquiries import INQUIRIES
from incident_commander.llm.inquiry import Inquiry
from incident_commander.llm.models import Models
from incident_commander.llm.playback import played_back
from incident_commander.ports import Object, Question, Reply
from tests.unit.cli.stage import FakeCluster
from tests.unit.consensus.council import NOW
from tests.unit.coordinator.test_accounts import Clock
from tests.unit.gateway.harness import Bench
from tests.unit.llm.ended import LOG, ended
from tests.unit.llm.scripted import Scripted, ledger

ANSWER = (
    '{"claims": [{"sentence": "The upstream closes connections.", "facts": [1]}, {"sentence": "Mars!", "facts": [77]}]}'
)
HYPOTHESES = json.dumps(
    {"hypotheses": [{"cause": "DependencyDown", "confidence": 99, "sentence": "It is away.", "facts": [1]}]}
)
SUMMARY = json.dumps({"sentences": [{"part": "Summary", "sentence": "Web was down.", "facts": [1]}]})
ONE = (EXPLANATION,)


def explanations(
    cluster: FakeCluster, model: Scripted, late: timedelta = timedelta(0), asked: Sequence[Inquiry[Any]] = ONE
) -> Explanations:
    bench = Bench()
    bench.clock.advance_to(NOW + late)
    models = Models({"small": model}, {}, ledger(bench=bench))
    return Explanations(cluster, Clock(NOW + late), models, asked, language="de")


def stored(cluster: FakeCluster) -> Incident:
    return Incident.model_validate(cluster.objects[(kinds.INCIDENT.resource, "shop", "web-crash")])


async def finish(of: Explanations) -> float | None:
    """Go on until there is nothing to do at once."""
    while (again := await of.reconcile("shop", "web-crash")) == 0.0:
        pass
    return again


async def test_it_is_explained_once_and_shown_with_its_source_and_cost() -> None:
    cluster, model = FakeCluster(ended().to_json()), Scripted(ANSWER, ANSWER, model="nova")
    for _ in range(2):
        assert await finish(explanations(cluster, model)) is None
    assert len(model.asked) == 1
    [(_, _, patch)] = cluster.patches
    assert patch["status"].keys() == {"explanation"}
    found = stored(cluster).status.explanation
    assert found is not None
    assert [(claim.text, claim.evidence) for claim in found.claims] == [("The upstream closes connections.", [LOG])]
    assert (found.dropped, found.model, found.prompt, found.cost) == (1, "nova", "explain/3", "0.001100")
    console = Console(width=120, record=True, file=io.StringIO())
    console.print(incident_page(stored(cluster), now=NOW, wide=True))
    text = console.export_text()
    assert "A model says  The upstream closes connections." in text
    assert "a language model wrote this, and nobody checked it" in text
    assert "by nova (explain/3), 1000 + 100 tokens, 0.001100 US dollars; sentences dropped" in text


@pytest.mark.parametrize("of", [ended("Diagnosed"), ended(phase=Phase.DIAGNOSING)])
async def test_nobody_is_asked_where_the_rules_know_a_cause_or_are_at_work(of: Incident) -> None:
    cluster, model = FakeCluster(of.to_json()), Scripted()
    assert await explanations(cluster, model).reconcile("shop", "web-crash") is None
    assert (model.asked, cluster.patches) == ([], [])


async def test_without_an_answer_it_is_tried_again_and_not_for_ever() -> None:
    cluster, model = FakeCluster(ended().to_json()), Scripted(NotAnswered("busy"))
    assert await finish(explanations(cluster, model)) == AGAIN.total_seconds()
    late = PATIENCE + timedelta(seconds=1)
    assert await explanations(cluster, model, late).reconcile("shop", "web-crash") is None
    assert (len(model.asked), len(cluster.patches)) == (1, 1)


async def test_a_task_without_a_model_is_not_asked_and_not_complained_about(
    capsys: pytest.CaptureFixture[str],
) -> None:
    class Near(Scripted):
        embeds = True

    cluster, model = FakeCluster(ended().to_json()), Near()
    await finish(explanations(cluster, model, asked=INQUIRIES))
    assert (model.asked, cluster.patches, capsys.readouterr().out) == ([], [], "")


async def test_what_the_guardrail_read_and_held_back_is_not_brought_to_it_again() -> None:
    class Strict:
        async def objection(self, text: str, *, answer: bool) -> str:
            return "an attack"

    cluster, models = FakeCluster(ended().to_json()), Models({"small": Scripted()}, {}, ledger(), Strict())
    assert await finish(Explanations(cluster, Clock(NOW), models, ONE)) == PATIENCE.total_seconds()


async def test_each_question_is_on_record_with_what_it_cost_whatever_came_of_it() -> None:
    cluster, model = FakeCluster(ended().to_json()), Scripted('{"claims": "none"}', '{"claims": []', ANSWER)
    for again in range(2):
        assert await finish(explanations(cluster, model, late=again * AGAIN)) == AGAIN.total_seconds()
    found = stored(cluster).status.explanation
    assert found is not None
    (asked,) = found.unanswered
    assert (asked.prompt, asked.model, asked.result, asked.times) == ("explain/3", "small", "Misshapen", 2)
    assert (found.answers, found.cost, asked.cost) == ([], "0.002200", "0.002200")
    assert await finish(explanations(cluster, model, late=2 * AGAIN)) is None
    found = stored(cluster).status.explanation
    assert found is not None
    assert (len(found.claims), len(found.unanswered), found.model, found.cost) == (1, 1, "scripted", "0.003300")
    console = Console(width=120, record=True, file=io.StringIO())
    console.print(why_page(stored(cluster), played_back(stored(cluster))))
    text = console.export_text()
    assert "by small (explain/3)" in text
    assert "explain/3  small (scripted)" in text
    assert "Misshapen, 2 times" in text
    assert "explain/3 small: the response does not match the requested schema" in text


async def test_nobody_waits_inside_while_a_model_thinks() -> None:
    answers = asyncio.Event()

    class Slow(Scripted):
        async def ask(self, question: Question) -> Reply:
            await answers.wait()
            return await super().ask(question)

    of = explanations(FakeCluster(ended().to_json()), Slow(ANSWER))
    first = asyncio.create_task(of.reconcile("shop", "web-crash"))
    await asyncio.sleep(0)
    assert await of.reconcile("shop", "another") == BUSY_SECONDS
    answers.set()
    assert await first == 0.0


async def test_where_the_crd_is_older_and_drops_it_no_more_money_is_spent() -> None:
    class Older(FakeCluster):
        async def patch(self, *where: Any, **more: Any) -> Object:
            stored = await super().patch(*where, **more)
            del self.objects[(kinds.INCIDENT.resource, "shop", "web-crash")]["status"]["explanation"]
            del stored["status"]["explanation"]
            return stored

    model = Scripted(ANSWER, ANSWER)
    of = explanations(Older(ended().to_json()), model)
    assert await finish(of) is None
    assert len(model.asked) == 1


async def test_all_is_asked_one_after_the_other_and_can_be_played_back_without_a_model() -> None:
    cluster = FakeCluster(ended().to_json())
    model = Scripted(ANSWER, NotAnswered("busy"), SUMMARY, '{"sentences": ["Kein Platzhalter {1}", "x"]}', HYPOTHESES)
    written = [one for one in INQUIRIES if one is not COMPARISON]
    of = explanations(cluster, model, asked=written)
    assert await finish(of) == AGAIN.total_seconds()
    assert [question.task for question in model.asked] == ["explain", "hypotheses", "summary", "translate"]
    again = explanations(cluster, model, late=AGAIN, asked=written)
    assert await finish(again) is None
    found = stored(cluster).status.explanation
    assert found is not None
    assert found.cost == "0.004400"
    assert [(answer.prompt, answer.used, len(answer.dropped)) for answer in found.answers] == [
        ("explain/3", 1, 1),
        ("summary/3", 1, 0),
        ("translate/1", 0, 1),
        ("hypotheses/3", 1, 0),
    ]
    assert played_back(stored(cluster)) == found


async def test_what_an_alert_without_a_target_is_about_counts_where_the_rules_find_it_unwell() -> None:
    nameless = ended()
    nameless = nameless.model_copy(update={"spec": nameless.spec.model_copy(update={"target_ref": None})})
    meta = {"namespace": "shop", "uid": "u", "generation": 1}
    status = {"observedGeneration": 1, "replicas": 2, "updatedReplicas": 2}
    sick = {
        **kinds.DEPLOYMENT.body(
            metadata={**meta, "name": "web"}, spec={"replicas": 2, "selector": {"matchLabels": {}}}
        ),
        "status": status,
    }
    well = {
        **sick,
        "metadata": {**meta, "name": "cart"},
        "status": {**status, "readyReplicas": 2, "availableReplicas": 2},
    }
    for number, name in ((1, "web"), (2, "cart")):
        cluster = FakeCluster(nameless.to_json(), sick, well)
        model = Scripted(json.dumps({"workload": number}))
        asked = [one for one in INQUIRIES if one.task.name == "classify"]
        assert await finish(explanations(cluster, model, asked=asked)) is None
        found = stored(cluster).status.explanation
        assert found is not None
        assert found.answers[0].context == ["de", "Deployment/shop/web", "Deployment/shop/cart"]
        assert (found.guess.target.name if found.guess else "") == ("" if name == "cart" else "web")
        assert stored(cluster).spec.target_ref is None
        assert played_back(stored(cluster)) == found
