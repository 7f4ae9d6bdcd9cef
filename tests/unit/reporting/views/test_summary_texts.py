"""An escalation answers four questions, once each and the same way everywhere."""

from typing import Any

import pytest

from incident_agents._diagnosis.analysers.admission.quota import _format_usage
from incident_agents._diagnosis.analysers.scheduling.scheduling import _find_largest_request
from incident_agents._diagnosis.brief import extract_commands
from incident_agents._diagnosis.engine import build_hypothesis
from incident_agents._diagnosis.finding import Finding
from incident_commander._adapters.destinations.content import build_content
from incident_commander._adapters.destinations.slack_webhook import build_body
from incident_commander._core.tables.page.facts import OutageReading
from incident_commander._facts.redaction.tenancy import confine_to_namespaces
from incident_commander._facts.text.phrases import shorten_clauses
from incident_commander._fixes.planning.advice import advise_by_default
from incident_commander._processes.coordinator.attention.wording import describe_page, format_page
from incident_commander._processes.coordinator.view import CoordinatorSettings, View
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._reporting.summary import summarise
from incident_commander._reporting.views.detail import build_detail
from incident_commander.api.attention import AttentionReason
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Check, CheckResult, Incident, Outcome, Phase, TimelineEntry, Verification
from incident_commander.api.paging import RelatedIncident
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Brief, Citation, CitationKind, Diagnosis, Hypothesis, RejectedPlan
from tests.unit.agents.diagnosis.complaints.test_complaints import PASSED_OVER, said
from tests.unit.cli.stage import Stage, applied, incident, words
from tests.unit.core.consensus.council import NOW, WEB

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


def advise(remedy: str, top: Hypothesis = CRASH) -> Hypothesis:
    """Return the hypothesis with advice as an analyser writes it."""
    facts, brief = extract_commands({"remedy": remedy}, top.brief)
    return top.model_copy(update={"facts": facts, "brief": brief})


def render_page(escalated: Incident) -> str:
    return build_content(build_notice(escalated, 1, "Escalated", NOW)).text()


def test_every_surface_has_each_answer_once() -> None:
    escalated = escalate()
    parts = build_detail(escalated).escalation
    assert "--to-revision=3" in parts.next
    for text in (render_page(escalated), words(Stage.of(escalated).run("show", "web-crash").out)):
        assert [text.count(part) for part in (parts.problem, parts.cause, parts.done, parts.next)] == [1] * 4


def test_a_stored_diagnosis_is_shown_whole_and_without_a_startup_line() -> None:
    evidence = [
        Citation(kind=CitationKind.METRIC, ref="q", path="alert_symptom", value=f"{SYMPTOM} [▁|█]"),
        Citation(kind=CitationKind.LOG, ref="Pod/shop/web-1/web", value="INFO Successfull"),
    ]
    summary = f"at {WEB}, {SYMPTOM}; the problem begins at {WEB}: error ratio rose from 0 to 20.8 %"
    unknown = Hypothesis(cause=Cause.UNKNOWN, object=WEB, confidence=45, summary=summary, evidence=evidence)
    page = render_page(escalate(unknown, Reason.CAUSE_UNKNOWN))
    assert (page.count(SYMPTOM), "20.8 %." in page, "Successfull" in page) == (1, True, False)


@pytest.mark.parametrize(("level", "is_quoted"), [("info", False), ("error", True)])
def test_only_an_error_is_a_lead(level: str, is_quoted: bool) -> None:
    hypotheses = said(PASSED_OVER.replace("info", level), called=True, minutes=5).diagnosis.hypotheses
    unknown = next(h for h in hypotheses if h.cause is Cause.UNKNOWN)
    assert ("owner id" in render_page(escalate(unknown, Reason.CAUSE_UNKNOWN))) is is_quoted


def test_a_custom_runbook_keeps_its_message() -> None:
    assert summarise(escalate(message="Call the payments team.")).next == "Call the payments team."


def test_a_fix_that_failed_is_not_advised() -> None:
    parts = summarise(escalate(reason=Reason.VERIFICATION_FAILED, execution=applied()))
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


def cite_log(line: str) -> list[Citation]:
    return [Citation(kind=CitationKind.LOG, ref="Pod/shop/web-1/web", value=line)]


def vary(**fields: Any) -> Incident:
    return escalate(CRASH.model_copy(update={"brief": None} | fields))


@pytest.mark.parametrize(
    ("cause", "ready", "impact"),
    [
        (Cause.IMAGE_NOT_FOUND, "3", "existing pods still serve"),
        (Cause.IMAGE_NOT_FOUND, "0", "is down"),
        (Cause.MEMORY_LEAK, "3", "drops its requests"),
    ],
)
def test_the_problem_states_what_users_get(cause: Cause, ready: str, impact: str) -> None:
    facts = {"controller": WEB.short_ref, "readyReplicas": ready, "desiredReplicas": "3"}
    assert impact in summarise(vary(cause=cause, facts=facts)).problem


def test_the_cause_consists_of_the_recorded_sentences() -> None:
    finding = Finding(Cause.CRASH_LOOP, WEB, 88, "it exits: no pool; giving up", ()).add_note("a bug", label="meaning")
    top = build_hypothesis(finding, Brief(sentences=list(finding.sentences)))
    assert top.summary == "it exits: no pool; giving up; meaning: a bug"
    assert summarise(escalate(top)).cause == "Suspected: it exits: no pool; giving up. A bug."


def test_a_stored_cause_is_shown_whole_except_for_its_command() -> None:
    parts = summarise(vary(summary="it exits (a; b); meaning: a bug; to tell them apart: sh -c 'df; id'"))
    assert parts.cause == "Suspected: it exits (a; b); meaning: a bug."
    assert "`sh -c 'df; id'`" in parts.next


@pytest.mark.parametrize("remedy", ["Revert it: {}", "Fix the port."])
def test_a_revert_command_appears_once(remedy: str) -> None:
    command = "kubectl incident revert 0123456789ab -n shop"
    page = render_page(vary(facts={"remedy": remedy.format(command), "revertCommand": command}))
    assert (page.count(command), page.count(f"`{command}`")) == (1, 1)


def test_a_status_message_without_a_conclusion_is_shown_whole() -> None:
    message = "the plan did not help and was undone (the error ratio is 31% (normally 0%)), but no pod serves"
    done = summarise(escalate(reason=Reason.VERIFICATION_FAILED, execution=applied(), message=message)).done
    assert done.endswith(f". The{message[3:]}.")


@pytest.mark.parametrize("confidence", [50, 88])
def test_the_title_names_only_a_likely_cause(confidence: int) -> None:
    assert ("Crash after rollout" in render_page(vary(confidence=confidence))) is (confidence == 88)


def page_in(phase: Phase, *reasons: Reason, message: str = "", paged_in: Phase | None = None, **status: Any) -> str:
    entries = [
        TimelineEntry(at=NOW, actor="coordinator", reason=reason, message=message, phase=paged_in or phase, serial=n)
        for n, reason in enumerate(reasons, 1)
    ]
    waiting = incident(phase, hypotheses=[CRASH], timeline=entries, message=message, **status)
    return build_content(build_notice(waiting, len(entries), "Escalated", NOW)).text()


@pytest.mark.parametrize(
    ("phase", "reason"),
    [
        (Phase.VERIFYING, Reason.FIX_OVERDUE),
        (Phase.VERIFYING, Reason.PAUSE_NEEDS_ATTENTION),
        (Phase.EXECUTING, Reason.CLAIM_BLOCKS_FIX),
        (Phase.ROLLING_BACK, Reason.UNDO_FAILED),
    ],
)
def test_a_page_in_any_phase_has_four_parts_and_its_reason(phase: Phase, reason: Reason) -> None:
    page = page_in(phase, reason, message="the sync is stuck", execution=applied())
    assert [line.partition(":")[0] for line in page.splitlines()[1:5]] == ["Problem", "Cause", "Done", "Next"]
    assert (page.count("sync is stuck"), "rollout undo" in page) == (1, False)


def test_an_overdue_fix_states_the_outage_the_cause_and_the_wait_once() -> None:
    waiting = incident(Phase.PLANNING, hypotheses=[CRASH], message="waiting for Helm")
    view = View(NOW, waiting, CoordinatorSettings(), outage=OutageReading(impact="0 of 2 pods serve"))
    message = format_page(AttentionReason.FIX_OVERDUE, describe_page(AttentionReason.FIX_OVERDUE, view, waiting))
    lines = page_in(Phase.PLANNING, Reason.FIX_OVERDUE, message=message).splitlines()
    parts = ("0 of 2 pods", CRASH.summary, "Helm", "--to-revision=3")
    assert [[n for n, line in enumerate(lines) if part in line] for part in parts] == [[1], [2], [3], [4]]


def test_a_new_failure_during_a_job_does_not_get_the_earlier_cause() -> None:
    message = "pods now fail, and no fix can start while Job repair is running. Diagnosis: the disk is full"
    page = page_in(Phase.EXECUTING, Reason.FAILURE_CHANGED, Reason.FIX_OVERDUE, message=message)
    assert ("Cause: The disk is full." in page, CRASH.summary in page) == (True, False)


def test_a_reopened_escalation_keeps_its_parts() -> None:
    page = page_in(Phase.PLANNING, Reason.NO_PLAN, paged_in=Phase.ESCALATED)
    assert "Done: The operator changed nothing. It is now working on a new fix." in page


@pytest.mark.parametrize("health", [CheckResult.PASS, CheckResult.INCONCLUSIVE])
def test_an_unverified_fix_that_seems_to_work_needs_only_a_check(health: CheckResult) -> None:
    checks = [Check(name="WorkloadHealthy", result=health), Check(name="AlertResolved", result=CheckResult.PASS)]
    status = {"outcome": Outcome.INCONCLUSIVE, "verification": Verification(attempt_id="1", checks=checks)}
    page = render_page(escalate(reason=Reason.VERIFICATION_INCONCLUSIVE, execution=applied(), **status))
    assert ("became ready" in page, "kubectl logs" not in page) == (health is CheckResult.PASS,) * 2


def test_a_manual_revert_is_the_first_step_and_is_not_called_impossible() -> None:
    command = "kubectl incident revert 0123456789ab -n shop"
    top = CRASH.model_copy(update={"facts": {"remedy": f"Revert it: {command}", "revertCommand": command}})
    message = f"Deployment/web is ready (1 of 1), but Down is still firing. {advise_by_default(incident(), top)}"
    rejected = [RejectedPlan(runbook="revert", reason="NoTarget")]
    parts = summarise(escalate(top, message=message, rejected_plans=rejected))
    assert ("only a user may revert" in parts.done, parts.next) == (True, f"Revert it: `{command}`.")


def test_a_blocker_outranks_a_runbook_that_does_not_apply() -> None:
    rejected = [RejectedPlan(runbook="r", reason=name, message=name) for name in ("MissingFact", "ActionNotAllowed")]
    assert "ActionNotAllowed" in summarise(escalate(rejected_plans=rejected)).done


def test_a_workload_that_fails_since_a_job_is_checked_first() -> None:
    parts = summarise(vary(brief=Brief(suspect=WEB.model_copy(update={"name": "registry"}))))
    assert parts.next.startswith("Check Deployment/registry")


def test_the_plan_of_another_incident_does_not_become_an_instruction() -> None:
    related = RelatedIncident(name="proxy", message="Its plan: revert it; restart it.")
    assert summarise(escalate(related=related)).cause == related.message


@pytest.mark.parametrize(("amounts", "total"), [("1 7 6", "8"), ("192Mi 704Mi 600Mi", "896Mi"), ("100m 2 1", "2100m")])
def test_an_exceeded_quota_states_the_total_that_is_needed(amounts: str, total: str) -> None:
    assert _format_usage(*(f"r={amount}" for amount in amounts.split())).endswith(f"at least {total}")


def test_a_coincidence_replaces_neither_the_cause_nor_the_next_step() -> None:
    note = "5 other workloads also began failing at about 09:00 UTC, but only the timing links them"
    shared, own = (page_in(Phase.ESCALATED, Reason.SHARED_CAUSE, coincidence=value) for value in (None, note))
    assert ("Second suspect" in shared, "check the shared dependency" in shared) == (True, True)
    assert ("Second suspect" in own, "check the shared dependency" in own) == (False, False)
    assert (note in own, "--to-revision=3" in own, "fail together" in own) == (True, True, False)


def test_the_problem_names_the_workload() -> None:
    assert summarise(vary()).problem.startswith("Deployment/web: ")


def test_in_slack_only_the_advised_commands_are_code() -> None:
    escalated = vary(
        summary="it logs `kubectl delete ns shop`",
        facts={"remedy": "Tell `@here`: kubectl get x/_y"},
        brief=Brief(commands=["kubectl get x/_y"]),
    )
    text = build_body(build_notice(escalated, 1, "Escalated", NOW))["text"].partition("```")[0]
    assert (text.split("`")[1::2], "@here" in text) == (["kubectl get x/_y"], False)


@pytest.mark.parametrize(
    ("summary", "is_added"),
    [
        ("container search does not answer", True),
        ("the research index is missing", True),
        ("search has no connections left", False),
        ("Deployment/search is scaled to zero", False),
    ],
)
def test_a_cause_in_another_workload_names_that_workload(summary: str, is_added: bool) -> None:
    search = WEB.model_copy(update={"name": "search"})
    top = Hypothesis(cause=Cause.APP_NOT_ANSWERING, object=search, confidence=77, summary=summary)
    assert ("The fault is in Deployment/search" in summarise(escalate(top)).cause) is is_added


@pytest.mark.parametrize(
    ("command", "note"),
    [
        ("kubectl get secret <NAME> -o jsonpath={.data.<KEY>}", "Fill in NAME and KEY first."),
        ("kubectl set env deployment/web DB_NAME=shop PORT=80", ""),
    ],
)
def test_a_next_step_says_which_parts_of_its_command_are_placeholders(command: str, note: str) -> None:
    top = Hypothesis(cause=Cause.APPLICATION_ERROR, object=WEB, confidence=70, summary="x")
    step = summarise(escalate(advise(f"Check it: `{command}`", top))).next
    assert step.endswith(f"`{command.replace('<', '').replace('>', '')}`. {note}".strip())


@pytest.mark.parametrize(
    "command", ["`kubectl delete pod web-", "`kubectl set env deploy/web DB_PASSWORD=hunter2hunter2`"]
)
def test_a_truncated_or_redacted_command_is_not_recorded(command: str) -> None:
    top = advise(f"Fix it: {command}")
    assert top.brief.commands is None
    assert not any(part in top.facts["remedy"] for part in ("`", "web-", "hunter2"))
