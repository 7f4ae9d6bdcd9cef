"""Keep an Incident from paging or acting while the detector's finding may be no fault. Pure.

Any other alert, such as one of the team's, ends these exceptions.
"""

from datetime import datetime, timedelta

from incident_commander._processes.coordinator.phases.execution import nothing_written
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.detection import AlertDoubt, is_only_stalled_start, is_unconfirmed
from incident_commander.api.incident import AlertStatus, Incident, Outcome, Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.start import SILENT_START_GRACE, START_STATE, StartState
from incident_commander.api.statement import Hypothesis

_POLL_SECONDS, _DIAGNOSIS_INTERVAL_SECONDS = 5.0, 30
_MAX_WARM_UP = timedelta(minutes=3)
"""From the alert. It includes the minute or more that the detector needs to see a recovery."""
_REPORTED_AFTER = timedelta(seconds=60)
"""The detector reports a stalled start no earlier than this after the release."""
_GRACES = {
    StartState.PROGRESSING: timedelta(minutes=20),
    StartState.RESTARTING: 2 * (SILENT_START_GRACE - _REPORTED_AFTER),
    StartState.SILENT: SILENT_START_GRACE - _REPORTED_AFTER,
}
"""From the alert. A restarting container gets the time for its dependency's start, and then for its own."""
_MESSAGES = {
    StartState.PROGRESSING: "waiting for the new pods, which are making progress",
    StartState.RESTARTING: "waiting for the new pods, which keep exiting and may need a pod that is still starting",
    StartState.SILENT: "waiting for the new pods, which show neither progress nor an error",
}
_BEFORE_REQUEST = (Phase.DIAGNOSING, Phase.PLANNING, Phase.VOTING)


def continue_start_wait(view: View) -> Transition | None:
    """Stay in Pending during a possible warm-up, or between two diagnoses of a start. Return None to diagnose."""
    incident, draft = view.incident, Draft(view.incident, view.now)
    if is_unconfirmed(incident.spec.alerts, AlertDoubt.WARM_UP) and view.now < _get_alert_time(incident) + _MAX_WARM_UP:
        message = "waiting for another scrape, because the new pods may only be warming up"
        if incident.status.message != message:
            draft.set(phase=Phase.PENDING, message=message)
        return draft.build(_POLL_SECONDS)
    is_waiting = is_only_stalled_start(incident.spec.alerts) and incident.status.deadline and not view.overdue
    return draft.build(_POLL_SECONDS) if is_waiting and _was_left_to_start(incident) else None


def begin_start_wait(view: View, draft: Draft, best: Hypothesis | None) -> Transition | None:
    """Return to Pending if the diagnosis found a start that may yet succeed. Otherwise return None."""
    incident, stated = view.incident, best.facts.get(START_STATE) if best else None
    if not is_only_stalled_start(incident.spec.alerts) or stated == StartState.FAILING:
        return None
    state = next((state for state in _GRACES if state == stated), StartState.SILENT)
    if (remaining := (_get_alert_time(incident) + _GRACES[state] - view.now).total_seconds()) <= 0:
        return None
    seconds = min(_DIAGNOSIS_INTERVAL_SECONDS, int(remaining) + 1)
    draft.set(phase=Phase.PENDING, deadline=view.after(seconds), message=_MESSAGES[state])
    draft.condition(ConditionType.PLANNED, None, Reason.AWAITING_START, _MESSAGES[state])
    return draft.record(Reason.AWAITING_START, _MESSAGES[state], event=not _was_left_to_start(incident)).build(
        _POLL_SECONDS
    )


def is_awaiting_start(incident: Incident) -> bool:
    """Return True while the only failure is a start or warm-up that has not been found to be more than that."""
    alerts, phase = incident.spec.alerts, incident.status.phase
    if is_unconfirmed(alerts, AlertDoubt.WARM_UP):
        return phase is Phase.PENDING
    return is_only_stalled_start(alerts) and phase in (Phase.PENDING, Phase.DIAGNOSING)


def may_be_harmless(incident: Incident) -> bool:
    """Return True if the Incident has no page deadline: it awaits a start, or its client errors may be intended."""
    return is_awaiting_start(incident) or is_unconfirmed(incident.spec.alerts, AlertDoubt.INTENDED)


def close_if_unconfirmed(view: View, step: Transition) -> Transition:
    """Replace the escalation of a doubtful finding without a fix by a closure, which pages no one."""
    incident, after = view.incident, step.status
    is_doubtful = is_unconfirmed(incident.spec.alerts, AlertDoubt.INTENDED, AlertDoubt.LATE_ONSET)
    is_escalating = incident.status.phase in _BEFORE_REQUEST and after.phase is Phase.ESCALATED
    if not (is_doubtful and is_escalating and nothing_written(incident)):
        return step
    unannounced = {"timeline": incident.status.timeline, "phase": incident.status.phase}
    draft = Draft(incident.model_copy(update={"status": after.model_copy(update=unannounced)}), view.now)
    message = f"no alert or probe of the team confirms a fault, so no one is paged: {after.message}"[:1000]
    return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.UNCONFIRMED, message, resolved=False).build()


def _was_left_to_start(incident: Incident) -> bool:
    planned = find_condition(incident.status.conditions, ConditionType.PLANNED)
    return planned is not None and planned.reason == Reason.AWAITING_START


def _get_alert_time(incident: Incident) -> datetime:
    return max(alert.starts_at for alert in incident.spec.alerts if alert.status is AlertStatus.FIRING)
