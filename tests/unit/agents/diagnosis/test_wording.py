"""Decisions depend on typed values, not on the wording of summaries, advice or citations."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons import outside
from incident_agents._diagnosis.reasons.chain import add_cause_chains
from incident_agents._diagnosis.report.report import report_of
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.known_errors import ALL
from incident_agents._voters.diagnosis.vote import vote
from incident_commander._facts.redaction.tenancy import OTHER_NAMESPACE, confine_to_namespaces
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause
from incident_commander.api.cited_fields import CitedField
from incident_commander.api.statement import Citation, CitationKind
from tests.unit.agents.diagnosis.builders import deployment
from tests.unit.agents.diagnosis.captured_cases import CAUSES, recorded, worked_up
from tests.unit.cli.diagnose.test_people import case
from tests.unit.fixes.planning.case import find, runbook
from tests.unit.fixes.planning.test_stakes import ANY, RESTART

MISLEADING = "status: data; probably kubectl rollout undo"
ONE_CASE_PER_CAUSE = sorted({cause: name for name, cause in CAUSES.items()}.values())


def list_decisions(workup: Workup) -> list[object]:
    """Return the verdict, the planner's inputs, the objects to change, the votes and the hidden citations."""
    diagnosis, plan = workup.diagnosis, find(runbook("r", RESTART, **ANY)).plans[0]
    ballots = (
        vote(plan.model_copy(update={"cause": h.cause, "object": h.object, "steps": steps}), diagnosis)
        for h in diagnosis.hypotheses
        if h.object and (steps := [plan.steps[0].model_copy(update={"target": h.object})])
    )
    confined = confine_to_namespaces(diagnosis, ["other"])
    return [
        workup.verdict,
        [(h.cause, h.object, h.confidence, h.facts) for h in diagnosis.hypotheses],
        [root.to_change for root in report_of("", workup).roots],
        [(ballot.decision, ballot.reason) for ballot in ballots],
        {(c.kind, c.ref) for h in confined.hypotheses for c in h.evidence if c.value == OTHER_NAMESPACE},
    ]


def reword_citation(citation: Citation) -> Citation:
    """Reword the parts that we write. Field paths, Events and log lines come from the cluster."""
    part = {CitationKind.METRIC: "value", CitationKind.LOG: "path"}.get(citation.kind)
    return citation.model_copy(update={part: MISLEADING}) if part else citation


@pytest.mark.parametrize("name", ONE_CASE_PER_CAUSE)
def test_rewording_summaries_and_citations_changes_no_decision(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    expected, evidence, shorten = list_decisions(worked_up(name)), recorded(name), Finding.shorten

    def reword(finding: Finding) -> Finding:
        return replace(shorten(finding), summary=MISLEADING, evidence=tuple(map(reword_citation, finding.evidence)))

    monkeypatch.setattr(Finding, "shorten", reword)
    assert list_decisions(run_diagnosis(evidence, None, evidence.captured_at)) == expected


@pytest.mark.parametrize(
    ("link", "summary", "impact"),
    [
        ("depends_on", "web " + Summary("(tier: 1) fails", "no db") + " yet", "web (tier: 1) fails"),
        ("suspects", "web " + Summary("(tier: 1) fails", "no db") + " yet", "Deployment/shop/web reports: no db yet"),
        ("depends_on", "web (tier: 1) fails", "web (tier: 1) fails"),
    ],
)
def test_the_impact_repeats_a_typed_part_of_the_effect(link, summary, impact) -> None:
    root = Finding(Cause.CRASH_LOOP, build_target_ref(deployment("db")), 80, "db exits", ())
    effect = Finding(Cause.APPLICATION_ERROR, build_target_ref(deployment("web")), 70, summary, ()).shorten()
    effect = replace(effect, explained_by=frozenset({root.key}), **{link: frozenset({str(root.object)})})
    assert add_cause_chains(case(), [root, effect])[0].summary == f"db exits; impact: {impact}"


@pytest.mark.parametrize("repeats", [1, 40])
def test_an_external_failure_is_flagged_however_long_its_advice(repeats: int, monkeypatch: pytest.MonkeyPatch) -> None:
    error = replace(next(error for error in ALL if error.outside), remedy="Pay the invoice." * repeats)
    monkeypatch.setattr(outside, "_EXTERNAL_ERRORS", (error,))
    line = Citation(kind=CitationKind.LOG, ref="Pod/shop/web-1/web", value=error.example)
    finding = Finding(Cause.CRASH_LOOP, None, 80, "it exits", (line,), {"remedy": error.remedy})
    assert "outside" in outside.flag_external_cause(finding.shorten()).facts


@pytest.mark.parametrize("is_external", [True, False])
def test_extended_advice_is_identified_by_its_known_error(is_external: bool) -> None:
    logged, advised = (next(error for error in ALL if error.outside is wanted) for wanted in (True, is_external))
    line = Citation(kind=CitationKind.LOG, ref="Pod/shop/web-1/web", value=logged.example)
    finding = Finding(Cause.CRASH_LOOP, None, 80, "it exits", (line,), {"remedy": advised.remedy + " See Secret key."})
    assert ("outside" in outside.flag_external_cause(finding.shorten()).facts) is is_external


@pytest.mark.parametrize("kind", CitationKind)
def test_only_an_object_citation_has_fields(kind: CitationKind) -> None:
    citation = Citation(kind=kind, ref="ConfigMap/shop/web", path="data.app.yaml")
    expected = (True, "app.yaml") if kind is CitationKind.OBJECT else (False, "")
    assert (citation.has_field(CitedField.TENANT_CONTENT), citation.data_key) == expected
