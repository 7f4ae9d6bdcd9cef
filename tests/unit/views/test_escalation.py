"""An escalation answers four questions, once each and the same way everywhere."""

from __future__ import annotations

from typing import Any

import pytest

from incident_agents.diagnosis.analysers.scheduling.scheduling import _find_largest_request
from incident_commander.adapters.destinations.content import build_content
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Outcome, Phase, TimelineEntry
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Brief, Citation, CitationKind, Diagnosis, Hypothesis
from incident_commander.evidence.redaction.tenancy import confine_to_namespaces
from incident_commander.history.words.text import shorten_clauses
from incident_commander.notifier.messages import build_notice
from incident_commander.planning._advice import advise_by_default
from incident_commander.views._escalation import build_escalation
from incident_commander.views.detail import build_detail
from tests.unit.cli.stage import Stage, applied, incident, words
from tests.unit.consensus.council import NOW, WEB
from tests.unit.diagnosis.test_complaints import PASSED_OVER, said

SYMPTOM = "the error ratio rose from 0% to 34% at 13:28Z"
CRASH = Hypothesis(
    cause=Cause.CRASH_AFTER_ROLLOUT,
    object=WEB,
    confidence=88,
    summary="the newest revision exits",
    facts={"recentRollout": "true", "servedRevision": "3"},
    brief=Brief(symptom=SYMPTOM),
)


def escalate(top: Hypothesis = CRASH, reason: Reason = Reason.ESCALATION_PLANNED, **status: Any) -> Incident:
    entry = TimelineEntry(at=NOW, actor="coordinator", reason=reason, message="", phase=Phase.ESCALATED, serial=1)
    status = {"message": advise_by_default(incident(), top), "plan": None, "outcome": Outcome.ESCALATED} | status
    return incident(Phase.ESCALATED, hypotheses=[top], timeline=[entry], **status)


def render_page(escalated: Incident) -> str:
    return build_content(build_notice(escalated, 1, "Escalated", NOW)).text()


def test_every_surface_has_each_answer_once() -> None:
    escalated = escalate()
    parts = build_detail(escalated).escalation
    assert "--to-revision=3" in parts.next
    for text in (render_page(escalated), words(Stage.of(escalated).run("show", "web-crash").out)):
        assert [text.count(part) for part in (parts.problem, parts.cause, parts.done, parts.next)] == [1] * 4


def test_a_stored_diagnosis_gives_one_figure_and_no_startup_line() -> None:
    evidence = [
        Citation(kind=CitationKind.METRIC, ref="q", path="alert_symptom", value=f"{SYMPTOM} [▁|█]"),
        Citation(kind=CitationKind.LOG, ref="Pod/shop/web-1/web", value="INFO Successfull"),
    ]
    summary = f"at {WEB}, {SYMPTOM}; the problem begins at {WEB}: error ratio rose from 0 to 20.8 %"
    unknown = Hypothesis(cause=Cause.UNKNOWN, object=WEB, confidence=45, summary=summary, evidence=evidence)
    page = render_page(escalate(unknown, Reason.CAUSE_UNKNOWN))
    assert (page.count("%"), page.count("Deployment/"), "Successfull" in page) == (2, 1, False)


@pytest.mark.parametrize(("level", "is_quoted"), [("info", False), ("error", True)])
def test_only_an_error_is_a_lead(level: str, is_quoted: bool) -> None:
    hypotheses = said(PASSED_OVER.replace("info", level), called=True).diagnosis.hypotheses
    unknown = next(h for h in hypotheses if h.cause is Cause.UNKNOWN)
    assert ("owner id" in render_page(escalate(unknown, Reason.CAUSE_UNKNOWN))) is is_quoted


def test_a_custom_runbook_keeps_its_message() -> None:
    assert build_escalation(escalate(message="Call the payments team.")).next == "Call the payments team."


def test_a_fix_that_failed_is_not_advised() -> None:
    parts = build_escalation(escalate(reason=Reason.VERIFICATION_FAILED, execution=applied()))
    assert ("rolled Deployment/web back" in parts.done, "rollout undo" in parts.next) == (True, False)


@pytest.mark.parametrize("enabled", [True, None])
def test_propose_is_offered_only_if_enabled(enabled: bool | None) -> None:
    assert ("incident propose" in render_page(escalate(proposals_enabled=enabled))) is bool(enabled)


def test_the_brief_hides_the_log_of_another_namespace() -> None:
    line = Citation(kind=CitationKind.LOG, ref="Pod/bank/db-0/db", value="account 4711 is overdrawn")
    top = CRASH.model_copy(update={"evidence": [line], "brief": Brief(cause=f"it reports {line.value}")})
    assert "overdrawn" not in str(confine_to_namespaces(Diagnosis(hypotheses=[top]), {"shop"}))


def test_a_long_text_loses_whole_clauses_and_commands() -> None:
    assert shorten_clauses("Check the disk first. Run `sync; reboot now`.", 40) == "Check the disk first."


def test_a_memory_request_in_millibytes_is_readable() -> None:
    spec = {"containers": [{"resources": {"requests": {"memory": "50755776020480m"}}}]}
    assert _find_largest_request({"kind": "Pod", "metadata": {"name": "web"}, "spec": spec}, "memory")[0] == "47.3Gi"
