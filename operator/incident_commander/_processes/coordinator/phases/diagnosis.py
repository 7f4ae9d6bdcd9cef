"""Phases Pending, Diagnosing and Planning: from the alert to a round with one plan."""

from datetime import datetime, timedelta

from incident_commander._facts.collect.release_growth import build_forecast
from incident_commander._facts.redaction.structured import truncate_middle
from incident_commander._facts.text.phrases import format_count
from incident_commander._fixes.planning.change_steps import NEXT_REMEDY
from incident_commander._fixes.planning.stakes import MIN_ACTION_CONFIDENCE
from incident_commander._processes.coordinator.approval.withdrawal import await_alerts
from incident_commander._processes.coordinator.diagnosis_queue import wait_for_turn
from incident_commander._processes.coordinator.failure.restart import explain_no_further_fix, is_withdrawing_request
from incident_commander._processes.coordinator.paging.rollback_wait import continue_rollback_wait, start_rollback_wait
from incident_commander._processes.coordinator.paging.unconfirmed import begin_start_wait, continue_start_wait
from incident_commander._processes.coordinator.phases.again import reopen_incident, restore_previous_outcome
from incident_commander._processes.coordinator.phases.claim import wait_for_release
from incident_commander._processes.coordinator.phases.gitops import await_change, recommend_proposal
from incident_commander._processes.coordinator.phases.hold import defer_vote
from incident_commander._processes.coordinator.phases.outcome import escalate, escalate_as_planned, is_acceptable
from incident_commander._processes.coordinator.phases.proposer import (
    quarantine_forger,
    replace_failed_proposer,
    request_second_opinion,
)
from incident_commander._processes.coordinator.phases.vote import open_round
from incident_commander._processes.coordinator.relations.failure import get_planning_reason, is_waiting
from incident_commander._processes.coordinator.relations.transitions import (
    apply_hold,
    stop_waiting,
    turn_into_offer,
    wait_for_root,
)
from incident_commander._processes.coordinator.results.hypotheses import add_refuted
from incident_commander._processes.coordinator.results.successors import inherit_failed_reverts
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import TargetState, View
from incident_commander._reporting.summary import suggest_manual_fix
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import (
    describe_certainty,
)
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.evaluation import is_measured
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.api.role import Role
from incident_commander.api.statement import AlertState, Assessment, Diagnosis, Forecast, Proposal

_MAX_MESSAGE_LENGTH = 1000


def begin(view: View) -> Transition:
    """Move from Pending to Diagnosing, unless the Incident is queued or waits for the Incident that caused it."""
    if view.waits_seconds:
        return wait_for_turn(view)
    if (waits := continue_rollback_wait(view) or continue_start_wait(view) or wait_for_root(view)) is not None:
        return waits
    incident = view.incident
    spec = incident.spec
    names = sorted({alert.name for alert in spec.alerts if alert.name})
    draft = Draft(incident, view.now)
    target = spec.target_ref.short_ref if spec.target_ref is not None else ""
    alert = names[0] + (f" (+{len(names) - 1})" if len(names) > 1 else "") if names else ""
    draft.set(
        phase=Phase.DIAGNOSING,
        started_at=view.now,
        deadline=view.after(view.settings.diagnosis_seconds),
        planning_serial=incident.status.planning_serial + 1,
        target=target[:256],
        alert=alert[:256],
        # For display only. The policy is read again when the round opens.
        mode=view.mode.value,
        policy=view.policy.metadata.name[:256] if view.policy else "",
        message="gathering evidence",
        failed_reverts=inherit_failed_reverts(view),
    )
    stop_waiting(view, draft)
    draft.condition(ConditionType.RESOLVED, False, Reason.RECEIVED, "in progress")
    count = len(spec.alerts) + spec.omitted_alerts
    source = "a forecast" if spec.is_forecast_only else format_count(count, "alert")
    draft.record(Reason.RECEIVED, f"{source} about {target or 'an unidentified object'}", event=False)
    return draft.build(requeue_seconds=float(view.settings.diagnosis_seconds))


def diagnose(view: View) -> Transition:
    """Wait for the diagnosis and the first proposal, then record both in one write."""
    draft = Draft(view.incident, view.now)
    assessment = view.get_statement(Role.DETECTION, Assessment)
    diagnosis = view.get_statement(Role.DIAGNOSIS, Diagnosis)
    if diagnosis is None:
        if not view.overdue:
            return draft.build(view.until_deadline())
        settings = view.settings
        if not _is_deadline_final(view):
            draft.set(deadline=view.after(settings.start_seconds), message="waiting for the diagnosis agent to start")
            return draft.build(float(settings.start_seconds))
        waited = settings.diagnosis_seconds + settings.start_seconds
        message = f"no valid diagnosis within {waited} s{_explain_missing_statement(view, Role.DIAGNOSIS)}"
        draft.condition(ConditionType.DIAGNOSED, False, Reason.DIAGNOSIS_TIMED_OUT, message)
        return apply_hold(view, draft) or escalate(draft, Reason.DIAGNOSIS_TIMED_OUT, message)
    best = diagnosis.hypotheses[0] if diagnosis.hypotheses else None
    proposal = view.proposal
    # Low-risk plans need less confidence, and the planner has already applied that threshold.
    has_symptom_fix = _has_symptom_fix(view)
    has_fix = proposal is not None and any(not plan.only_asks for plan in proposal.plans[:1]) and not has_symptom_fix
    min_confidence = MIN_ACTION_CONFIDENCE if has_fix else view.settings.min_confidence
    has_cause = best is not None and best.cause is not Cause.UNKNOWN and best.confidence >= min_confidence
    if has_cause and proposal is not None and proposal.provisional:
        proposal = None
    is_answered = has_cause or has_symptom_fix or _is_settled(view, diagnosis, assessment)
    if (not is_answered or is_withdrawing_request(view.incident)) and not view.overdue:
        return draft.build(view.until_deadline())
    if best is not None and (ended := restore_previous_outcome(view, draft, best)) is not None:
        return ended
    alerts = view.incident.spec.alerts
    no_data = bool(alerts) and view.incident.spec.target_ref is None and not any(map(is_measured, alerts))
    if (has_cause or has_symptom_fix or view.has_symptom_runbook) and not no_data:
        remaining = _get_planning_seconds_left(view)
        if (replaced := replace_failed_proposer(view, timed_out=remaining <= 0)) is not None:
            return replaced
        if proposal is None and remaining > 0:
            return draft.build(remaining)
    reported = view.get_statement(Role.PREDICTION, Forecast)
    forecast = build_forecast(view.runway, view.release_growth) if view.runway is not None else reported
    draft.set(
        assessment=assessment,
        hypotheses=add_refuted(view.incident, diagnosis.hypotheses),
        gaps=diagnosis.gaps,
        rule_matches=diagnosis.rule_matches,
        forecast=forecast,
        proposals_enabled=view.settings.fix_proposals or None,
        cause=best.cause.value if best else Cause.UNKNOWN.value,
        confidence=best.confidence if best else 0,
    )
    if best is None or not has_cause:
        message = best.summary if best else "no hypothesis"
        draft.condition(ConditionType.DIAGNOSED, None, Reason.CAUSE_UNKNOWN, message)
        return (
            start_rollback_wait(view, draft)
            or begin_start_wait(view, draft, best)
            or apply_hold(view, draft)
            or (_handle_proposal(view, draft, proposal) if has_symptom_fix else _escalate_unknown(view, draft, message))
        )
    if no_data:
        message = (
            f"alert {alerts[0].name} fired because its query failed or returned no data; check the data source. "
            f"Possibly related: {best.summary}"
        )
        draft.condition(ConditionType.DIAGNOSED, None, Reason.CAUSE_UNKNOWN, message)
        return apply_hold(view, draft) or escalate(draft, Reason.CAUSE_UNKNOWN, message)
    message = f"{best.cause} ({describe_certainty(best)}): {best.summary}"
    draft.condition(ConditionType.DIAGNOSED, True, Reason.DIAGNOSED, message)
    draft.record(Reason.DIAGNOSED, message)
    wait = start_rollback_wait(view, draft) or begin_start_wait(view, draft, best)
    return wait or apply_hold(view, draft) or _handle_proposal(view, draft, proposal)


def _is_settled(view: View, diagnosis: Diagnosis, assessment: Assessment | None) -> bool:
    """Return True if the agents agree that the failure persists, and that neither a cause nor a plan is to be expected.

    A provisional proposal with a message names a Runbook whose conditions may still come true.
    """
    has_no_plan = view.proposal is not None and not (view.proposal.plans or view.proposal.message)
    return bool(diagnosis.settled) and has_no_plan and assessment is not None and assessment.state is AlertState.FIRING


def is_diagnosis_due_again(view: View, diagnosed_at: datetime) -> bool:
    """Return True at the deadline of a diagnosis that ended early without a cause, to look for one once more."""
    status = view.incident.status
    diagnosed = find_condition(status.conditions, ConditionType.DIAGNOSED)
    if diagnosed is None or diagnosed.reason != Reason.CAUSE_UNKNOWN or not (status.started_at and status.finished_at):
        return False
    deadline = status.started_at + timedelta(seconds=view.settings.diagnosis_seconds)
    return max(diagnosed_at, status.finished_at) < deadline <= view.now


def is_next_suspect_due(view: View, diagnosed_at: datetime) -> bool:
    """Return True if a revert has failed since the last diagnosis, which suspected a second change too."""
    status = view.incident.status
    has_failed = any(diagnosed_at < revert.measured_at for revert in status.failed_reverts or ())
    return has_failed and status.phase is Phase.ESCALATED and any(NEXT_REMEDY in h.facts for h in status.hypotheses)


def _has_symptom_fix(view: View) -> bool:
    return view.proposal is not None and any(plan.is_symptom_only for plan in view.proposal.plans[:1])


def _escalate_unknown(view: View, draft: Draft, summary: str) -> Transition:
    message = f"no cause was identified with enough confidence for an automatic fix: {summary}"
    if view.proposal is not None and view.proposal.provisional and view.proposal.message:
        message = f"the alert's Runbook was not started ({truncate_middle(view.proposal.message, 400)}), and {message}"
        draft.set(rejected_plans=view.proposal.rejected)
        _record_rejected_plans(draft, view.proposal.message)
    step = suggest_manual_fix(view.incident, draft.fields.get("hypotheses", draft.incident.status.hypotheses))
    message = truncate_middle(message, max(_MAX_MESSAGE_LENGTH // 2, _MAX_MESSAGE_LENGTH - len(step)))
    return escalate(draft, Reason.CAUSE_UNKNOWN, f"{message.rstrip('.')}. {step}" if step else message)


def _resume_planning(view: View) -> Transition:
    """Keep waiting for peers or with a group, or else request a fresh plan."""
    status, draft = view.incident.status, Draft(view.incident, view.now)
    if status.deadline is None and get_planning_reason(view.incident) == Reason.CORRELATING:
        return reopen_incident(view, draft)  # Paused between two crashes, so the diagnosis is outdated.
    if (held := apply_hold(view, draft)) is not None:
        return held
    message = "no shared cause stops this Incident"
    draft.condition(ConditionType.PLANNED, False, Reason.NO_SHARED_CAUSE, message)
    diagnosed = find_condition(status.conditions, ConditionType.DIAGNOSED)
    if diagnosed is not None and diagnosed.reason == Reason.CAUSE_UNKNOWN and not _has_symptom_fix(view):
        return _escalate_unknown(view, draft, diagnosed.message)
    seconds = view.settings.planning_seconds
    draft.set(planning_serial=status.planning_serial + 1, deadline=view.after(seconds), message=message)
    return draft.build(float(seconds))


def _get_planning_seconds_left(view: View) -> float:
    """Return the seconds left for a proposal, counted from the diagnosis, which may have arrived late.

    The start is capped at the deadline, so that repeated statements cannot extend the wait.
    """
    diagnosed_at, deadline = view.get_statement_time(Role.DIAGNOSIS, Diagnosis), view.incident.status.deadline
    if diagnosed_at is None or deadline is None:
        return 0.0
    until = max(deadline, min(diagnosed_at, deadline) + timedelta(seconds=view.settings.planning_seconds))
    return max(0.0, (until - view.now).total_seconds())


def _is_deadline_final(view: View) -> bool:
    """Return True if the diagnosis deadline must not be extended to let the diagnosis agent start.

    It is extended only once, and not after an invalid statement, which shows that the agent is running.
    """
    began, deadline = view.incident.status.started_at, view.incident.status.deadline
    timeout = timedelta(seconds=view.settings.diagnosis_seconds)
    extended = began is None or deadline is None or deadline > began + timeout
    return extended or any(agent == Role.DIAGNOSIS.value for agent, _, _ in view.invalid)


def plan_again(view: View) -> Transition:
    """Wait for the next plan after one was rejected, went stale, was refused or was undone."""
    if is_waiting(view.incident):
        return _resume_planning(view)
    if (replaced := replace_failed_proposer(view, timed_out=view.overdue)) is not None:
        return replaced
    proposal = view.proposal
    draft = Draft(view.incident, view.now)
    if proposal is None and not view.overdue:
        return draft.build(view.until_deadline())
    wait = None if view.incident.status.fix_proposal else start_rollback_wait(view, draft)
    return wait or apply_hold(view, draft) or _handle_proposal(view, draft, proposal)


def _handle_proposal(view: View, draft: Draft, proposal: Proposal | None) -> Transition:
    """Proceed with the first acceptable proposed plan, or escalate if the proposal is missing or invalid."""
    incident = view.incident
    if offence := quarantine_forger(view, draft):
        return escalate(draft, Reason.AGENT_QUARANTINED, f"{incident.status.proposing_role}: {offence}")
    if proposal is None:
        message = (
            f"no valid proposal within {view.settings.planning_seconds} "
            f"s{_explain_missing_statement(view, incident.status.proposing_role)}"
        )
        draft.condition(ConditionType.PLANNED, False, Reason.PROPOSAL_TIMED_OUT, message)
        return escalate(draft, Reason.PROPOSAL_TIMED_OUT, message)
    if proposal.rejected != incident.status.rejected_plans:
        draft.set(rejected_plans=proposal.rejected)
    plans = [plan for plan in proposal.plans if is_acceptable(plan, incident)]
    if all(plan.only_asks for plan in plans[:1]) and (waiting := await_alerts(view, draft, proposal)):
        return waiting
    if not plans:
        return _handle_missing_plan(view, draft, proposal)
    plan = plans[0]
    if obstacle := explain_no_further_fix(incident):
        message = f"no fix is applied because {obstacle}. Recommended: {plan.summary or plan.steps[0].summary}"
        return escalate(draft, Reason.HELD_UP, message)
    _record_rejected_plans(draft, proposal.message)
    draft.condition(ConditionType.PLANNED, True, Reason.PLANNED, plan.summary or plan.steps[0].summary)
    if plan.only_asks:
        return escalate_as_planned(draft, plan, proposal.message, after=_describe_previous_attempt(incident))
    shown = plan if plan.fix_proposal else _prefix_cause(plan, draft)
    draft.set(plan=shown, action=plan.steps[0].action.value)
    if plan.proposal_only:
        return recommend_proposal(draft, turn_into_offer(view, draft, shown))
    if incident.spec.claim is not None:
        return wait_for_release(view, draft, plan)
    if proposal.hold is not None and view.mode is not Mode.OBSERVE:
        return defer_vote(view, draft, shown, proposal.hold)
    if plan.delivery:
        return await_change(view, draft, shown)
    draft.record(Reason.PLANNED, plan.summary or plan.steps[0].summary)
    return open_round(view, draft, turn_into_offer(view, draft, shown))


def _handle_missing_plan(view: View, draft: Draft, proposal: Proposal) -> Transition:
    message = proposal.message or "no runbook matches this cause and target"
    if proposal.provisional and (planned := find_condition(view.incident.status.conditions, ConditionType.PLANNED)):
        is_explained = planned.reason == Reason.PLAN_STALE and proposal.rejected
        message = message if is_explained else f"{planned.message}; {message}"
    draft.condition(ConditionType.PLANNED, False, Reason.NO_PLAN, message)
    return request_second_opinion(view) or escalate(draft, Reason.NO_PLAN, message)


def _describe_previous_attempt(incident: Incident) -> str:
    """Return the result of the attempt that triggered replanning, or an empty string."""
    planned = find_condition(incident.status.conditions, ConditionType.PLANNED)
    attempt_reasons = (Reason.NO_OP, Reason.EXECUTION_FAILED, Reason.VERIFICATION_FAILED)
    return planned.message if planned is not None and planned.reason in attempt_reasons else ""


def _prefix_cause(plan: Plan, draft: Draft) -> Plan:
    """Prefix the plan's summary with the diagnosed cause or the measured symptom, for approvers."""
    hypotheses = draft.fields.get("hypotheses", draft.incident.status.hypotheses)
    cause = next((hypothesis.summary for hypothesis in hypotheses if hypothesis.cause is plan.cause), plan.cause.value)
    if plan.symptom is not None and plan.is_symptom_only:
        cause = plan.symptom.description
    return plan if plan.summary.startswith(cause) else plan.model_copy(update={"summary": f"{cause} → {plan.summary}"})


def _record_rejected_plans(draft: Draft, message: str) -> None:
    """Add a timeline entry for the rejected Runbooks, unless it would repeat the previous one."""
    entry_message = f"not proposed: {message}"[:1024]
    before = [entry.message for entry in draft.incident.status.timeline if entry.reason == Reason.DECLINED]
    if message and before[-1:] != [entry_message]:
        draft.record(Reason.DECLINED, entry_message, event=False)


def _explain_missing_statement(view: View, role: Role) -> str:
    """Return a suffix for a timeout message: why the agent's statement was invalid, or that it sent none."""
    reasons = [f"{agent}: {message}" for agent, _, message in view.invalid if agent == role.value]
    if reasons:
        return f" ({'; '.join(reasons)})"
    if view.target is TargetState.UNKNOWN:
        return f" (the {role.value} agent did not respond)"
    return f" (the {role.value} agent did not respond; check that it is running)"
