"""The message of an escalated Incident, which `show`, the console and all notifications share. Pure."""

from __future__ import annotations

import re
from functools import partial

from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.evaluation import is_measured
from incident_commander.api.incident import AlertStatus, CheckResult, Incident, Phase, TimelineEntry
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE, Hypothesis
from incident_commander.api.stored_text import (
    parse_overdue_fix,
    read_brief,
    strip_check_names,
    strip_shared_cause_advice,
)
from incident_commander.guards._blockers import SOURCES
from incident_commander.history._current import describe_correction, list_rejected_plans
from incident_commander.history.reports.verdicts import get_closure, get_outage_end, has_changes, is_mitigated
from incident_commander.history.words._next_step import find_suspect
from incident_commander.history.words.headline import describe_operator_change
from incident_commander.history.words.text import join_sentences, shorten_clauses
from incident_commander.planning._advice import advise_by_default
from incident_commander.ports.destination import Escalation
from incident_commander.verification.cause import SERVICE_RESTORED
from incident_commander.views._escalation.clauses import read_cause, read_verdict, split_clauses
from incident_commander.views._escalation.impact import describe_impact, has_unverified_recovery
from incident_commander.views._escalation.steps import list_manual_steps, list_next_steps, list_open_reverts
from incident_commander.views.blockers import describe_blocker

_MAX_PROBLEM_LENGTH, MAX_PART_LENGTH, _MAX_STEPS_LENGTH = 400, 700, 1000
_BROAD_CAUSES = (Cause.APP_NOT_ANSWERING, Cause.MEMORY_LEAK)
"""Causes that are inferred from behaviour. A remedy means that a more exact reason was found."""
_RESULTS = (ConditionType.VERIFIED, ConditionType.EXECUTED, ConditionType.CONSENSUS_REACHED)
_EXPLANATIONS: dict[str, str] = {
    Reason.APPROVAL_EXPIRED: "its plan was not approved in time",
    Reason.SHARED_CAUSE: "it does not fix one workload while several fail together",
    Reason.SHARED_APPROVAL: "another Incident already asks for approval of the same fix",
}


def build_escalation(incident: Incident, program: str = "kubectl incident") -> Escalation | None:
    """Return the unredacted message, or None if the Incident is not escalated or a user has closed it."""
    status = incident.status
    if status.phase is not Phase.ESCALATED or get_closure(incident) is not None:
        return None
    reason = next((entry.reason for entry in reversed(status.timeline) if entry.phase), "")
    render = partial(_render, incident)
    cause, done = render(_describe_cause(incident, reason)), render(_describe_work(incident, reason))
    advice, *steps = filter(None, list_next_steps(incident, reason, program, done))
    return Escalation(
        problem=render(_describe_problem(incident), _MAX_PROBLEM_LENGTH),
        cause=cause,
        done=done,
        next=render([_strip_repeated_cause(advice, cause), *steps], _MAX_STEPS_LENGTH),
        subject=_select_subject(incident, reason),
    )


def build_handover(incident: Incident, entry: TimelineEntry, request: str) -> Escalation:
    """Return the message of a page outside the phase Escalated, such as one for an overdue fix.

    ``entry`` is the timeline entry that paged, and ``request`` is the first step for on-call.
    """
    status, subject = incident.status, _select_subject(incident, entry.reason)
    problem, cause = _describe_problem(incident), _describe_cause(incident, entry.reason)
    steps, progress = [_strip_repeated_cause(step, " ".join(cause)) for step in list_manual_steps(incident)], ""
    if entry.reason == Reason.FIX_OVERDUE:
        checks = status.verification.checks if status.verification else []
        outage, progress, diagnosis = parse_overdue_fix(strip_check_names(entry.message, checks))
        problem = [outage] if status.execution.attempts else [problem[0], outage]
        if not progress:  # Only a page about an applied fix names no wait.
            cause = ["possibly the fix itself", f"the diagnosis before the fix was: {cause[0]}"]
        elif any(e.reason == Reason.FAILURE_CHANGED and e.at == entry.at for e in status.timeline):
            # The hypotheses still describe the earlier failure.
            cause, steps, subject = [diagnosis or "not identified"], [], status.alert
    elif entry.reason == Reason.PAUSE_NEEDS_ATTENTION:
        if any(attempt.active_pause for attempt in status.execution.attempts):
            problem = ["GitOps reconciliation is paused for a fix, so new commits are not deployed"]
    elif entry.phase is Phase.ESCALATED:
        progress = f"it is now working on {'a proposed' if status.fix_proposal else 'a new'} fix"
    elif entry.reason != Reason.CLAIM_BLOCKS_FIX:  # Its message is the request.
        progress = entry.message
    return Escalation(
        problem=_render(incident, problem),
        cause=_render(incident, cause),
        done=_render(incident, [_describe_change(incident), progress]),
        next=_render(incident, [request, *steps], _MAX_STEPS_LENGTH),
        subject=subject,
    )


def _strip_repeated_cause(advice: str, cause: str) -> str:
    opening, _, rest = advice.partition(". ")
    return rest if rest and opening.lower() in cause.lower() else advice


def _render(incident: Incident, sentences: list[str], limit: int = MAX_PART_LENGTH) -> str:
    own_namespace = rf"\b([A-Z][a-z][A-Za-z]*)/{re.escape(incident.metadata.namespace or '')}/"
    return shorten_clauses(re.sub(own_namespace, r"\1/", join_sentences(sentences)), limit)


def _describe_problem(incident: Incident) -> list[str]:
    """State the measured symptom, or else the alert."""
    spec, status = incident.spec, incident.status
    symptom = next(filter(None, (read_brief(hypothesis).symptom for hypothesis in status.hypotheses)), "")
    impact = describe_impact(incident, is_measured=bool(symptom))
    alert = min(spec.alerts, key=lambda alert: alert.status is not AlertStatus.FIRING, default=None)
    if not symptom and alert is not None:
        text = (
            alert.annotations.get("summary")
            or alert.annotations.get("description")
            or f"{alert.name or 'an alert'} fired"
        )
        symptom = f"{text.strip().rstrip('.')} (alert at {alert.starts_at:%H:%M}Z)"
    symptom = symptom or spec.description.partition("\n")[0] or "this Incident was opened without an alert"
    # After a failed fix, a resolved alert may only be the pause before a relapse.
    has_failed_fix = has_changes(incident) and not is_mitigated(incident)
    if end := (status.problem and status.problem.recovered_at) or (not has_failed_fix and get_outage_end(incident)):
        return [symptom, f"the symptom ended at {end:%H:%M}Z"]
    if has_unverified_recovery(incident):
        impact = "after the fix, the workload became ready and the original alert resolved"
    return [symptom, impact]


def _select_subject(incident: Incident, reason: str) -> str:
    """Return the cause's name for the title only if the message presents it as likely, and otherwise the alert."""
    status, suspect = incident.status, find_suspect(incident.status.hypotheses)
    if suspect is None or status.related or reason == Reason.SHARED_CAUSE or describe_correction(incident):
        return status.alert
    is_refined = suspect.cause in _BROAD_CAUSES and "remedy" in suspect.facts
    return status.alert if is_refined or suspect.confidence < MIN_CONFIDENCE else suspect.cause.value


def _describe_cause(incident: Incident, reason: str) -> list[str]:
    status, alerts = incident.status, incident.spec.alerts
    if correction := describe_correction(incident):
        return [correction]
    if status.related is not None and reason != Reason.SHARED_APPROVAL:
        return [status.related.message]
    suspect = find_suspect(status.hypotheses)
    if reason == Reason.SHARED_CAUSE:
        planned = find_condition(status.conditions, ConditionType.PLANNED)
        shared = strip_shared_cause_advice(planned.message if planned else status.message)
        return [shared, *(_explain(incident, suspect, "second suspect") if suspect else ())]
    if alerts and incident.spec.target_ref is None and not any(map(is_measured, alerts)):
        return ["the alert's query failed or returned no data, so its data source may be down"]
    if suspect is not None:
        certainty = "possible" if suspect.confidence < MIN_CONFIDENCE else "likely"
        return _explain(incident, suspect, f"{certainty} ({suspect.confidence}%)")
    unknown = (read_brief(hypothesis) for hypothesis in status.hypotheses if hypothesis.cause is Cause.UNKNOWN)
    return ["not identified", *(lead for brief in unknown for lead in split_clauses(brief.cause))]


def _explain(incident: Incident, hypothesis: Hypothesis, label: str) -> list[str]:
    """Return the cause, with its object if neither the text nor the Incident's target names it."""
    (first, *rest), _ = read_cause(hypothesis)
    ref = hypothesis.object
    if ref is None or ref.short_ref == incident.status.target or ref.name in first:
        return [f"{label}: {first}", *rest]
    is_named = any(clause.startswith((f"{ref} ", f"{ref.short_ref} ")) for clause in rest)
    return [f"{label}: {first}", "" if is_named else f"the fault is in {ref}", *rest]


def _describe_change(incident: Incident) -> str:
    change = describe_operator_change(incident, "", with_fields=True) or "the operator changed nothing"
    return change.replace("://", "[:]//")  # A proposer chose the values, so they must not become links.


def _describe_work(incident: Incident, reason: str) -> list[str]:
    """State what the operator changed, and why it stopped."""
    status, change = incident.status, _describe_change(incident)
    if reason == Reason.ESCALATED and has_changes(incident):
        return [change, "that contains the problem, but does not fix its cause"]
    if reason == Reason.CAUSE_REMAINS:
        checks = status.verification.checks if status.verification else []
        if any(check.name == SERVICE_RESTORED and check.result is CheckResult.FAIL for check in checks):
            return [change, "that fix stays applied, but the service is not restored"]
        return [change, "that fix stays applied and the symptom stopped, but a lasting recovery is not confirmed"]
    if reason in _EXPLANATIONS:
        return [change, _EXPLANATIONS[reason]]
    if reason not in (Reason.ESCALATION_PLANNED, Reason.NO_PLAN, Reason.CAUSE_UNKNOWN):
        advice = "".join(advise_by_default(incident, top) for top in status.hypotheses[:1])
        return [change, *read_verdict(incident, advice)]
    for condition in filter(None, (find_condition(status.conditions, name) for name in _RESULTS)):
        if condition.status == "False":
            is_unverified = condition.type == ConditionType.VERIFIED
            return [change, *(["the fix failed verification"] if is_unverified else split_clauses(condition.message))]
    if has_changes(incident) or describe_blocker(incident):
        return [change]
    if rejected := max(list_rejected_plans(incident), key=lambda plan: plan.reason in SOURCES, default=None):
        if rejected.reason == "NoTarget" and list_open_reverts(incident):
            return [f"{change}, because only a user may revert this change"]
        return [change, f"Runbook {rejected.runbook} was ruled out: {rejected.message}"]
    why = "it is not sure of the cause" if reason == Reason.CAUSE_UNKNOWN else "it has no fix that it may apply"
    return [f"{change}, because {why}"]
