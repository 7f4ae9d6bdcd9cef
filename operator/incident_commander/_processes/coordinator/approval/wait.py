"""Start, cancel and end the wait after which an unanswered request goes ahead. Pure.

All state is in the Incident's status, so a restart neither skips the wait nor starts it again.
"""

from datetime import datetime

from incident_commander._core.tables.hold.table import Decision
from incident_commander._fixes.guards.unanswered import explain_cancelled_wait, has_wait_ended, measure_wait
from incident_commander._processes.coordinator.relations.failure import find_current_entry
from incident_commander._processes.coordinator.transition import Draft
from incident_commander._processes.coordinator.view import View
from incident_commander.api.incident import ApprovalState, Incident
from incident_commander.api.meta import format_deadline
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason

_TOO_LATE = "the request expires before the wait would end"
_UNHELD = (Decision.PROCEED, Decision.MENTION)


def explain_no_wait(view: View, plan: Plan, expires_at: datetime) -> str | None:
    """Return why a new request is an ordinary one. A user's response to an earlier plan applies to this one too."""
    if plan.unanswered_seconds is None:
        return None
    responses = (find_current_entry(view.incident, reason) for reason in (Reason.CLAIMED, Reason.WAIT_CANCELLED))
    if any(responses):
        return "a user has already responded to this failure"
    is_too_late = view.now + measure_wait(plan, view.policy) >= expires_at
    return explain_cancelled_wait(view.incident, plan, view.policy, ()) or (_TOO_LATE if is_too_late else None)


def follow_wait(view: View, draft: Draft, plan: Plan) -> bool:
    """Record the start or the cancellation of the wait in the draft. Return True if the plan now goes ahead."""
    incident, state = view.incident, view.incident.status.approval
    if state is None or state.wait_cancelled or plan.unanswered_seconds is None:
        return False
    cancelled = explain_cancelled_wait(incident, plan, view.policy, view.plan_objects)
    if view.hold is not None and view.hold.decision not in _UNHELD:
        cancelled = cancelled or "other workloads fail too, so the cause may be shared"
    if cancelled:
        _cancel(draft, state, cancelled)
        return False
    if state.applies_at is None and (delivered_at := _find_delivery(incident)):
        applies_at = delivered_at + measure_wait(plan, view.policy)
        if state.expires_at is None or applies_at >= state.expires_at:
            _cancel(draft, state, _TOO_LATE)
        else:
            message = f"the plan is applied at {format_deadline(applies_at, view.now)} unless a user responds"
            draft.set(approval=state.model_copy(update={"applies_at": applies_at}))
            draft.record(Reason.WAIT_STARTED, message, event=False)
    return has_wait_ended(incident, plan, view.policy, view.now)


def _find_delivery(incident: Incident) -> datetime | None:
    """Return when a destination is known to have accepted the current request."""
    request = find_current_entry(incident, Reason.APPROVAL_REQUIRED)
    accepted = (s.at for s in incident.status.told.values() if request and s.requested == (request.serial or 0))
    return min(filter(None, accepted), default=None)


def _cancel(draft: Draft, state: ApprovalState, reason: str) -> None:
    draft.set(approval=state.model_copy(update={"applies_at": None, "wait_cancelled": reason[:1024]}))
    draft.record(Reason.WAIT_CANCELLED, f"the plan now needs an approval, because {reason}")
