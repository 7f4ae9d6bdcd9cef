"""`show --why` tells of each sentence who says it, what it rests on, and what was dropped."""

import json
from pathlib import Path

from incident_commander.api.incident import Incident, Phase, UndoRequest
from incident_commander.api.statement import Citation, CitationKind, Hypothesis
from tests.unit.cli.stage import HOSTILE, PLAN, FakeCluster, Stage, applied, incident
from tests.unit.reporting.llm.explained import explained


def analysed() -> Incident:
    """With a second cause that an analyser finds as well."""
    once = explained()
    found = Hypothesis(cause="DependencyDown", confidence=45, summary="db does not answer", analyser="dependencies")
    status = once.status.model_copy(update={"hypotheses": [*once.status.hypotheses, found]})
    return once.model_copy(update={"status": status})


def said(text: str, sentence: str) -> str:
    """Who says it."""
    lines = [line.strip() for line in text.splitlines()]
    return lines[lines.index(sentence) + 1].removeprefix("by ")


def test_each_sentence_has_its_source_and_each_model_its_bill() -> None:
    shown = Stage(FakeCluster(analysed().to_json())).run("show", "web-crash", "--why", columns=200).out
    assert said(shown, "db does not answer") == "analyser dependencies: DependencyDown, suspected"
    assert said(shown, "no cause is known") == "diagnosis, no analyser found it: Unknown, not identified"
    assert said(shown, "The upstream closes.") == "model-explain (explain/4)"
    assert said(shown, "Summary: Web was down.") == "model-summary (summary/3)"
    assert said(shown, "It is away.").endswith("DependencyDown, supported by the rules")
    assert "explain/4 model-explain 1000 + 100 0.002000 0.5 s 1 of 2" in " ".join(shown.split())
    assert "explain/4 dropped, cites nothing: Mars!" in shown


def test_facts_of_one_object_stand_together_and_every_line_fits() -> None:
    facts = [("Pod/shop/web-1", "restartCount", "3"), ("Pod/shop/web-2", "phase", "Failed")]
    facts.append(("Pod/shop/web-1", "status.containerStatuses[0].lastState.terminated.reason", "Error"))
    once = analysed()
    cited = [Citation(kind=CitationKind.OBJECT, ref=ref, path=path, value=value) for ref, path, value in facts]
    first = once.status.hypotheses[0].model_copy(update={"evidence": cited})
    status = once.status.model_copy(update={"hypotheses": [first]})
    of = once.model_copy(update={"status": status})
    shown = Stage(FakeCluster(of.to_json())).run("show", "web-crash", "--why", columns=60).out
    lines = [line.strip() for line in shown.splitlines()]
    start = lines.index("Pod/shop/web-1")
    told = ["restartCount: 3", "lastState.terminated.reason: Error", "Pod/shop/web-2: phase: Failed"]
    assert lines[start + 1 : start + 4] == told
    assert max(map(len, shown.splitlines())) <= 60


def test_why_somebody_took_a_change_back_stands_there_and_on_the_page() -> None:
    undo = UndoRequest(plan_digest=PLAN.digest, requester="ann", reason="it breaks the invoices")
    done = incident(Phase.ROLLING_BACK, execution=applied())
    asked = done.model_copy(update={"spec": done.spec.model_copy(update={"undo": undo})})
    where = Stage.of(asked)
    assert said(where.run("show", "web-crash", "--why").out, "Undo requested: it breaks the invoices") == "ann"
    assert "requested by ann: it breaks the invoices" in where.run("show", "web-crash").out


def test_an_exported_one_is_checked_again_without_a_cluster(tmp_path: Path) -> None:
    file = tmp_path / "incident.json"
    file.write_text(json.dumps(explained().to_json()))
    ran = Stage().run("show", "web-crash", "--why", "-f", str(file))
    assert (ran.code, said(ran.out, "The upstream closes.")) == (0, "model-explain (explain/4)")
    assert Stage().run("show", "web-crash", "-f", str(file)).code == 2
    assert Stage().run("show", "another", "--why", "-f", str(file)).code == 2


def test_words_of_a_model_stay_text() -> None:
    once = explained()
    assert once.status.explanation is not None
    claim = once.status.explanation.claims[0].model_copy(update={"text": HOSTILE})
    found = once.status.explanation.model_copy(update={"claims": [claim]})
    hostile = once.model_copy(update={"status": once.status.model_copy(update={"explanation": found})})
    shown = Stage(FakeCluster(hostile.to_json())).run("show", "web-crash", "-n", "shop", "--why").out
    assert "\x1b" not in shown
    assert "[bold red]APPROVED[/]" in shown
