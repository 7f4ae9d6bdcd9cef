"""Keep a diagnosed Incident from acting while Helm or a canary controller is at work. Pure.

A fix would let a waiting Helm command see ready pods, run the failed release's hooks and report success.
"""

from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.detection import are_all_detected, get_awaited_tool
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.reasons import Reason

_POLL_SECONDS = 5.0


def start_rollback_wait(view: View, draft: Draft) -> Transition | None:
    """Return to Pending until the tool has finished, or return None. A team's alert without a fix pages instead."""
    alerts, plans = view.incident.spec.alerts, view.proposal.plans[:1] if view.proposal else []
    if tool := get_awaited_tool(alerts):
        message = f"waiting for {tool}, which may still roll the release back"
    elif view.running_helm_release and (are_all_detected(alerts) or any(not plan.only_asks for plan in plans)):
        message = (
            f"waiting for Helm, which may still be upgrading release {view.running_helm_release[:53]} or roll it back"
        )
    else:
        return None
    draft.set(phase=Phase.PENDING, deadline=view.after(view.settings.hold_seconds), message=message)
    draft.condition(ConditionType.PLANNED, None, Reason.AWAITING_ROLLBACK, message)
    return draft.record(Reason.AWAITING_ROLLBACK, message, warning=True).build(_POLL_SECONDS)


def continue_rollback_wait(view: View) -> Transition | None:
    """Stay in Pending, or return None to diagnose again."""
    is_awaited = view.running_helm_release or get_awaited_tool(view.incident.spec.alerts)
    is_waiting = view.incident.status.deadline and not view.overdue and is_awaited
    return Draft(view.incident, view.now).build(_POLL_SECONDS) if is_waiting else None


def is_awaiting_rollback(incident: Incident) -> bool:
    """Return True if the Incident is in this wait."""
    planned = find_condition(incident.status.conditions, ConditionType.PLANNED)
    return incident.status.phase is Phase.PENDING and planned is not None and planned.reason == Reason.AWAITING_ROLLBACK
