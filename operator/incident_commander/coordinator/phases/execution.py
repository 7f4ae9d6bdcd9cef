"""Phases Executing and RollingBack: follow what the executor records."""

from __future__ import annotations

from datetime import timedelta

from incident_commander.actions.helm_drift import describe_outdated_releases
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import (
    AlertStatus,
    Attempt,
    CheckResult,
    Incident,
    IncidentStatus,
    Outcome,
    Phase,
    StepOutcome,
    Verification,
)
from incident_commander.api.plan import ActionName, VerificationPlan
from incident_commander.api.reasons import Reason
from incident_commander.coordinator.phases.hold import hand_over, held_too_long
from incident_commander.coordinator.phases.outcome import ask_again, escalate
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.guards.past_attempts import wrote
from incident_commander.guards.undone_by_person import describe_external_revert
from incident_commander.planning.tried import OUT_OF_DATE

STALE_REASONS = OUT_OF_DATE


def current_attempt(incident: Incident) -> Attempt | None:
    """The attempt of the present round and plan, if the executor has recorded one."""
    consensus = incident.status.consensus
    return next(
        (
            a
            for a in incident.status.execution.attempts
            if a.round == consensus.round and a.plan_digest == consensus.plan_digest
        ),
        None,
    )


def nothing_written(incident: Incident) -> bool:
    """Whether no attempt ever came as far as a write."""
    return not any(attempt.steps and wrote(attempt) for attempt in incident.status.execution.attempts)


def follow(view: View) -> Transition:
    """Executing: what did the executor record?"""
    incident = view.incident
    draft = Draft(incident, view.now, actor="executor")
    attempt = current_attempt(incident)
    if attempt is None or attempt.outcome is StepOutcome.INTENDED:
        held = held_too_long(view) if attempt is None else None
        plan = incident.status.plan
        if held is not None and plan is not None:
            draft.condition(ConditionType.EXECUTED, False, Reason.GUARD_REFUSED, held[1])
            return hand_over(draft, plan, *held)
        if not view.overdue:
            return draft.done(view.until_deadline())
        waiting = next((g for g in incident.status.execution.guards if not g.allowed), None)
        if attempt is not None:
            message = "the executor recorded its intent but no outcome: the change may or may not have been made"
            message += f" ({attempt.reason}: {attempt.message})" if attempt.reason else ""
        elif waiting is not None:
            message = f"still refused by guard {waiting.guard}: {waiting.message}"
        else:
            message = "the executor did not act in time; nothing was changed"
        draft.condition(ConditionType.EXECUTED, False, Reason.EXECUTION_TIMED_OUT, message)
        return escalate(draft, Reason.EXECUTION_TIMED_OUT, message)
    if attempt.outcome is StepOutcome.APPLIED:
        return _applied(view, draft, attempt)
    if attempt.outcome is StepOutcome.NO_OP:
        message = attempt.message or "there was nothing to change"
        draft.condition(ConditionType.EXECUTED, False, Reason.NO_OP, message)
        draft.tell(Reason.NO_OP, message, warning=True)
        return ask_again(view, draft, Reason.NO_OP, message)
    if attempt.outcome is StepOutcome.REFUSED:
        return _refused(view, draft, attempt)
    message = f"{attempt.reason}: {attempt.message}"
    draft.condition(ConditionType.EXECUTED, False, Reason.EXECUTION_FAILED, message)
    draft.tell(Reason.EXECUTION_FAILED, message, warning=True)
    if attempt.reason == Reason.PARTLY_APPLIED:
        return roll_back(view, draft, message)
    return ask_again(view, draft, Reason.EXECUTION_FAILED, message)


def _refused(view: View, draft: Draft, attempt: Attempt) -> Transition:
    message = f"{attempt.reason}: {attempt.message}"
    draft.condition(ConditionType.EXECUTED, False, Reason.GUARD_REFUSED, message)
    draft.tell(Reason.GUARD_REFUSED, message, warning=True)
    if attempt.reason == Reason.TARGET_REPLACED:
        return target_replaced(view, draft)
    if attempt.reason == Reason.TARGET_DELETED:
        end = (Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.TARGET_DELETED)
        return draft.end(*end, attempt.message, resolved=False).done()
    if attempt.reason in STALE_REASONS:
        return ask_again(view, draft, Reason.PLAN_STALE, message)
    return escalate(draft, Reason.GUARD_REFUSED, message)


def target_replaced(view: View, draft: Draft) -> Transition:
    """Another object has the target's name now. While an alert fires it may be as sick, and was not looked at."""
    message = "the target was replaced by another object of that name meanwhile; "
    message += "nothing was changed" if nothing_written(view.incident) else "see the attempts"
    if all(alert.status is AlertStatus.RESOLVED for alert in view.incident.spec.alerts):
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.TARGET_REPLACED, message, resolved=False).done()
    message += ". Its alert still fires: the new object was not diagnosed, an alert that begins later is about it"
    return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.TARGET_REPLACED, message, resolved=False).done()


def _applied(view: View, draft: Draft, attempt: Attempt) -> Transition:
    started = attempt.finished_at or view.now
    plan = verification_plan(view)
    ends = started + timedelta(seconds=plan.window_seconds)
    draft.set(
        phase=Phase.VERIFYING,
        deadline=ends,
        verification=Verification(attempt_id=attempt.id, started_at=started, deadline=ends),
        message=f"applied: {attempt.message}; measuring for {plan.window_seconds} s"[:1024],
    )
    draft.condition(ConditionType.EXECUTED, True, Reason.APPLIED, attempt.message)
    draft.tell(Reason.APPLIED, attempt.message, event=False)
    status = view.incident.status
    if status.approval is None:
        # The first Event since the alert: it says why, too. Who was asked for approval was told all this before.
        summary = status.plan.summary if status.plan is not None else ""
        draft.announce(Reason.APPLIED, f"{summary} ({status.votes} approve)" if summary else attempt.message)
    return draft.done(min(float(plan.poll_seconds), max(0.1, (ends - view.now).total_seconds())))


def passed(view: View, draft: Draft, message: str) -> Transition:
    """The change helped, as far as it was meant to."""
    plan = view.incident.status.plan
    escalations = [s for s in plan.steps if s.action is ActionName.ESCALATE] if plan else []
    drift = describe_outdated_releases(view.incident)
    if escalations:
        contained = f"contained, not mended: {escalations[0].summary}"
        if drift:
            contained = f"{contained.rstrip('.')}. {drift}"
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.ESCALATED, contained, resolved=False).done()
    if drift:
        message = f"{message}. {drift.rstrip('.')}"
    back = next((s.target for s in plan.steps if s.action is ActionName.ROLLBACK_ROLLOUT), None) if plan else None
    if plan is not None and back is not None:
        why = next((h.summary for h in view.incident.status.hypotheses if h.cause is plan.cause), plan.cause.value)
        message = f"{message}. Mend the cause before {back.short} is released again: {why}"
    outcome = Outcome.PREVENTED if view.incident.spec.predicted else Outcome.REMEDIATED
    return draft.end(Phase.RESOLVED, outcome, Reason.REMEDIATED, message, resolved=True).done()


def roll_back(view: View, draft: Draft, message: str, reason: Reason = Reason.ROLLING_BACK) -> Transition:
    """Ask the executor to take the last attempt back."""
    draft.set(
        phase=Phase.ROLLING_BACK,
        outcome=None,
        finished_at=None,
        deadline=view.after(view.settings.undo_seconds),
        message=f"undoing: {message}"[:1024],
    )
    draft.condition(ConditionType.RESOLVED, False, Reason.ROLLING_BACK, message)
    draft.tell(reason, message, warning=True, event=reason is not Reason.ROLLING_BACK)
    return draft.done(float(view.settings.undo_seconds))


def follow_undo(view: View) -> Transition:
    """RollingBack: was it taken back, and does the target show it? It ends when the executor has answered."""
    incident = view.incident
    draft = Draft(incident, view.now, actor="executor")
    attempts = incident.status.execution.attempts
    if not attempts:
        message = "there is no attempt on record that could be undone"
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.UNDO_FAILED, message, resolved=False).done()
    attempt = attempts[-1]
    if attempt.reason == Reason.NOT_TAKEN_BACK and not incident.undo_asked(attempt):
        message = attempt.message
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.UNDO_FAILED, message, resolved=False).done()
    if attempt.outcome in (StepOutcome.INTENDED, StepOutcome.APPLIED, StepOutcome.UNDOING, StepOutcome.FAILED):
        if not view.overdue:
            return draft.done(view.until_deadline())
        if not undo_missed(incident.status):
            message = "the executor has not undone it in time: is it running? The change stands until then"
            draft.set(phase=Phase.ROLLING_BACK, message=message)
            draft.condition(ConditionType.RESOLVED, False, Reason.UNDO_FAILED, message)
            draft.tell(Reason.UNDO_FAILED, message, warning=True)
        return draft.done(60.0)
    if attempt.outcome is not StepOutcome.UNDONE:
        why = f"{attempt.reason}: {attempt.message}"
        if _stands_proven(incident):
            # Nothing was taken back: what was true before somebody asked for it is true still.
            message = f"the undo was refused, what was done stands: {why}"
            return passed(view, draft.tell(Reason.UNDO_FAILED, message, warning=True), message)
        message = f"{why}; take it back by hand"
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.UNDO_FAILED, message, resolved=False).done()
    if view.undo_seen is None and not view.overdue:
        return draft.done(2.0)
    seen = {True: CheckResult.PASS, False: CheckResult.FAIL, None: CheckResult.INCONCLUSIVE}[view.undo_seen]
    verification = incident.status.verification or Verification(attempt_id=attempt.id)
    draft.set(verification=verification.model_copy(update={"undo_checked": seen}))
    if seen is not CheckResult.PASS:
        message = f"undone, but the target does not show the old values again ({seen})"
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.UNDO_FAILED, message, resolved=False).done()
    waits = f". But {view.undo_waits}" if view.undo_waits else ""
    draft.tell(Reason.UNDONE, f"{attempt.message}; checked{waits}", warning=True)
    undo = incident.spec.undo
    if undo is not None and incident.undo_asked(attempt):
        message = f"undone at the request of {undo.requester}{f': {undo.reason}' if undo.reason else ''}{waits}"
        return draft.end(Phase.CLOSED, Outcome.ROLLED_BACK, Reason.UNDONE, message, resolved=False).done()
    measured = incident.status.verification is not None and incident.status.verification.attempt_id == attempt.id
    message = f"the plan {'did not help' if measured else 'could not be carried out whole'} and was undone"
    message = describe_external_revert(attempt) or message
    return ask_again(view, draft, Reason.VERIFICATION_FAILED, message)


def undo_missed(status: IncidentStatus) -> bool:
    """Whether people were told that the executor does not undo what it was asked to."""
    resolved = find_condition(status.conditions, ConditionType.RESOLVED)
    return status.phase is Phase.ROLLING_BACK and resolved is not None and resolved.reason == Reason.UNDO_FAILED


def _stands_proven(incident: Incident) -> bool:
    """Whether a person asked to take back a change that had proved to help."""
    verification = incident.status.verification
    return incident.spec.undo is not None and verification is not None and verification.result is CheckResult.PASS


def undo_wanted(view: View) -> bool:
    """A person asks to take back a change that stands."""
    attempts = view.incident.status.execution.attempts
    return (
        bool(attempts)
        and attempts[-1].outcome is StepOutcome.APPLIED
        and view.incident.undo_asked(attempts[-1])
        and view.incident.status.phase is not Phase.ROLLING_BACK
    )


def verification_plan(view: View) -> VerificationPlan:
    """The plan's verification, as it was certified (the policy's overrides were merged when it was planned)."""
    plan = view.incident.status.plan
    return plan.verification if plan is not None else VerificationPlan()
