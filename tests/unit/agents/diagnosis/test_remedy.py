"""A diagnosis depends on the typed fields of advice, not on its wording."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._diagnosis.finding import Finding, truncate_fact
from incident_agents._diagnosis.reasons.meanings import append_explanation
from incident_agents._diagnosis.reasons.settings import explain_rejected_config
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.report.next_step import next_step
from incident_agents._diagnosis.report.report import report_of
from incident_agents._diagnosis.report.to_change import to_change
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation, CitationKind, Hypothesis
from tests.unit.agents.diagnosis.builders import deployment
from tests.unit.agents.diagnosis.captured_cases import CAUSES, recorded, worked_up
from tests.unit.cli.diagnose.test_people import case


def outcome(workup: Workup) -> list[object]:
    ranking = [(h.cause, h.object, h.confidence) for h in workup.diagnosis.hypotheses]
    return [ranking, [root.to_change for root in report_of("", workup).roots]]


@pytest.mark.parametrize(
    "name", [name for name, cause in CAUSES.items() if cause in (Cause.CONFIG_MISSING, Cause.RBAC_FORBIDDEN)]
)
def test_rewording_every_finding_changes_no_result(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    def reword(finding: Finding) -> Finding:
        advice = {k: Remedy.of(v).with_text("Fix it.") for k, v in finding.facts.items() if k == "remedy"}
        return replace(finding, summary="it fails", facts={**finding.facts, **advice})

    expected, evidence = outcome(worked_up(name)), recorded(name)
    monkeypatch.setattr(Finding, "shorten", reword)
    assert outcome(run_diagnosis(evidence, None, evidence.captured_at)) == expected


@pytest.mark.parametrize(
    ("advice", "expected"),
    [
        (Remedy("Fix the database.", target="Deployment/db"), "Deployment/shop/db"),
        (Remedy("Fix the database.", target="Deployment/db", creates_target=True), "None"),
        ("Correct Deployment db.", "None"),
    ],
)
def test_only_the_target_field_selects_the_object_to_change(advice: str, expected: str) -> None:
    finding = Finding(Cause.CRASH_LOOP, None, 80, "it fails", (), {"remedy": advice})
    hypothesis = Hypothesis(cause=finding.cause, confidence=80, summary=finding.summary, facts=dict(finding.facts))
    assert str(to_change(case(deployment("db")), hypothesis, next_step(hypothesis, finding))) == expected


def test_fields_survive_formatting_and_truncation() -> None:
    template = Remedy("renew it. " * 40, explanation="Token {name} expired:", target="Secret/{name}")
    remedy = Remedy.of(truncate_fact(template.format(name="api")))
    assert (len(remedy), remedy.explanation, remedy.target) == (256, "Token api expired:", "Secret/api")


def test_the_summary_repeats_an_explanation_that_starts_with_any_word() -> None:
    remedy = Remedy("Expand the volume.", explanation="Redis cannot save snapshots.")
    assert append_explanation("writes fail", remedy).endswith(" Redis cannot save snapshots")


def test_a_rejected_config_file_targets_its_config_map() -> None:
    web = deployment("web")
    web["spec"]["template"]["spec"]["volumes"] = [{"name": "config", "configMap": {"name": "main"}}]
    metadata = {"name": "main", "namespace": "shop"}
    config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"app.yaml": "a: b"}}
    line = Citation(kind=CitationKind.LOG, ref="Pod/shop/web-1/web", value="app.yaml: syntax error")
    finding = Finding(Cause.CRASH_LOOP, build_target_ref(web), 80, "it fails", (line,), analyser="crashes")
    reason = explain_rejected_config(case(web, config_map), finding)
    assert reason is not None
    assert Remedy.of(reason.remedy).target == "ConfigMap main"
