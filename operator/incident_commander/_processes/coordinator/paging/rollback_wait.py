"""Keep a diagnosed Incident from acting while Helm or a canary controller may roll back by itself. Pure."""

from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType
from incident_commander.api.detection import get_awaited_tool
from incident_commander.api.incident import Phase
from incident_commander.api.reasons import Reason

_POLL_SECONDS = 5.0


def start_rollback_wait(view: View, draft: Draft) -> Transition | None:
    """Return to Pending until the detector reports that the tool's time is up. Return None if no tool is awaited."""
    if not (tool := get_awaited_tool(view.incident.spec.alerts)):
        return None
    message = f"waiting for {tool}, which may still roll the release back"
    draft.set(phase=Phase.PENDING, deadline=view.after(view.settings.hold_seconds), message=message)
    draft.condition(ConditionType.PLANNED, None, Reason.AWAITING_ROLLBACK, message)
    return draft.record(Reason.AWAITING_ROLLBACK, message, warning=True).build(_POLL_SECONDS)


def continue_rollback_wait(view: View) -> Transition | None:
    """Stay in Pending, or return None to diagnose again."""
    is_waiting = view.incident.status.deadline and not view.overdue and get_awaited_tool(view.incident.spec.alerts)
    return Draft(view.incident, view.now).build(_POLL_SECONDS) if is_waiting else None
