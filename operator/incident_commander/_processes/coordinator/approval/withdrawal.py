"""Wait for the alerts of a failure that has ended, and plan again in case it returns. Pure."""

from datetime import timedelta

from incident_commander._processes.coordinator.relations.failure import find_current_entry
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Proposal

_REPLAN_INTERVAL = timedelta(seconds=30)
MAX_ALERT_WAIT = timedelta(minutes=15)
"""An alert that still fires after this has another cause than its window."""
_MESSAGE = "the requests are served normally again, so the fix is withdrawn; waiting for the alerts to resolve"


def await_alerts(view: View, draft: Draft, proposal: Proposal) -> Transition | None:
    """Stay in Planning if the plan was withdrawn because its harm has ended. Otherwise return None."""
    entry = find_current_entry(view.incident, Reason.HARM_ENDED)
    is_withdrawn = any(rejected.reason == Reason.HARM_ENDED for rejected in proposal.rejected or ())
    if not is_withdrawn or (entry is not None and view.now - entry.at > MAX_ALERT_WAIT):
        return None
    return withdraw_plan(view, draft)


def withdraw_plan(view: View, draft: Draft) -> Transition:
    """Wait in Planning, with a recent proposal in case the failure returns."""
    status, entry = view.incident.status, find_current_entry(view.incident, Reason.HARM_ENDED)
    if entry is None:
        draft.condition(ConditionType.PLANNED, False, Reason.HARM_ENDED, _MESSAGE).record(Reason.HARM_ENDED, _MESSAGE)
    seconds = view.settings.planning_seconds
    requested_at = (status.deadline or view.now) - timedelta(seconds=seconds)
    if entry is None or status.phase is not Phase.PLANNING or view.now - requested_at >= _REPLAN_INTERVAL:
        draft.set(phase=Phase.PLANNING, message=_MESSAGE)
        draft.set(planning_serial=status.planning_serial + 1, deadline=view.after(seconds))
    return draft.build(_REPLAN_INTERVAL.total_seconds())
