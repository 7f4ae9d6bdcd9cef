"""Whether an automatic investigation is due, so that the first page can say so. Pure."""

from dataclasses import replace

from incident_commander._fixes.planning.stakes import STAKES
from incident_commander._processes.coordinator.failure.investigated import is_investigated, shows_no_failure
from incident_commander._processes.coordinator.fix_proposals.investigator import explain_no_proposal
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.triggered import is_awaiting_investigation
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.history.triggered import is_triggered
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode


def needs_investigation(incident: Incident) -> bool:
    """Return True if the Incident ended unresolved, with a cause that is unknown or too uncertain for a plan.

    A triggered Incident without a plan is investigated whatever the rules found.
    """
    status = incident.status
    if is_awaiting_investigation(incident):
        return not is_investigated(incident)
    is_handed_over = status.phase is Phase.ESCALATED or status.outcome in (Outcome.RECOMMENDED, Outcome.INCONCLUSIVE)
    if not is_handed_over or not status.hypotheses or is_investigated(incident):
        return False
    top = status.hypotheses[0]
    has_fix = status.plan is not None and any(step.action is not ActionName.ESCALATE for step in status.plan.steps)
    is_doubted = is_triggered(incident) or top.confidence < max(s.min_confidence for s in STAKES)
    return top.cause is Cause.UNKNOWN or (not has_fix and is_doubted)


def add_investigation_deadline(view: View, step: Transition) -> Transition:
    """Return the step with the time by which the investigation of an escalated Incident should have ended."""
    seconds, due_at = view.settings.investigation_seconds, None
    if seconds and _is_due(view.incident.model_copy(update={"status": step.status}), view):
        due_at = step.status.investigation_due_at or view.after(seconds)
    if due_at == step.status.investigation_due_at:
        return step
    return replace(step, status=step.status.model_copy(update={"investigation_due_at": due_at}))


def _is_due(incident: Incident, view: View) -> bool:
    if incident.status.phase is not Phase.ESCALATED or shows_no_failure(incident) or is_investigated(incident):
        return False
    may_propose = view.settings.investigator_proposes and incident.status.mode != Mode.OBSERVE
    return needs_investigation(incident) or (may_propose and not explain_no_proposal(incident))
