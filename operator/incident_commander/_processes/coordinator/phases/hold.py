"""Plans that a guard blocks temporarily: wait before the vote, or finish immediately if the wait is too long."""

from datetime import datetime

from incident_commander._processes.coordinator.phases.outcome import escalate
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hold


def defer_vote(view: View, draft: Draft, plan: Plan, hold: Hold) -> Transition:
    """Defer the vote until the guard allows the plan, and report the wait once.

    Votes must reflect current state. If the wait would exceed ``hold_seconds``, the Incident finishes immediately.
    """
    status = view.incident.status
    condition = find_condition(status.conditions, ConditionType.CONSENSUS_REACHED)
    existing_deadline = (
        status.deadline
        if condition is not None and condition.reason in (Reason.FREEZE_WINDOW, Reason.HELD_UP)
        else None
    )
    deadline = existing_deadline or view.after(view.settings.hold_seconds)
    if hold.until > deadline or view.now >= deadline:
        return finish_blocked(draft, plan, hold.reason, hold.message)
    message = f"waiting: {hold.message}"
    if existing_deadline is not None and condition is not None and condition.message == message[:1024]:
        return draft.build(view.until_deadline())
    reason = _get_hold_reason(hold.reason)
    draft.condition(ConditionType.CONSENSUS_REACHED, False, reason, message)
    draft.set(phase=Phase.PLANNING, deadline=deadline, message=message[:1024])
    draft.record(reason, message, warning=True)
    return draft.build(min(60.0, (deadline - view.now).total_seconds()))


def finish_blocked(draft: Draft, plan: Plan, reason: str, message: str) -> Transition:
    """Finish a blocked Incident: with a recommendation during a freeze window, otherwise with an escalation."""
    if reason == Reason.FREEZE_WINDOW:
        recommendation = f"{message}; the plan was not applied. Recommended: {plan.summary or plan.steps[0].summary}"
        draft.condition(ConditionType.CONSENSUS_REACHED, False, Reason.FREEZE_WINDOW, message)
        return draft.end(
            Phase.CLOSED, Outcome.RECOMMENDED, Reason.FREEZE_WINDOW, recommendation, resolved=False
        ).build()
    return escalate(
        draft, Reason.HELD_UP, f"the fix is blocked for too long: {message}. Review the plan and apply it manually"
    )


def find_overdue_hold(view: View) -> tuple[str, str] | None:
    """Return the reason and message of a guard that blocks execution past the deadline or certificate expiry."""
    status = view.incident.status
    until, certificate = status.execution.waiting_until, status.consensus.certificate
    if until is None or status.deadline is None:
        return None
    deadline: datetime = min(status.deadline, certificate.expires_at) if certificate is not None else status.deadline
    guard = next((g for g in status.execution.guards if not g.allowed), None)
    return (guard.reason, guard.message) if guard is not None and until > deadline else None


def report_blocking_claim(draft: Draft, message: str) -> Draft:
    """Page once while a claim that was made for another failure stops the fix."""
    status = draft.incident.status
    if [entry.reason for entry in status.timeline if entry.phase][-1:] == [Reason.CLAIM_BLOCKS_FIX]:
        return draft
    return draft.set(message=message[:1024]).page(Reason.CLAIM_BLOCKS_FIX, message)


def _get_hold_reason(guard: str) -> Reason:
    return Reason.FREEZE_WINDOW if guard == Reason.FREEZE_WINDOW else Reason.HELD_UP
