"""Recurrence of an alert on an escalated or unfixed Incident. On-call is not notified again for the same cause."""

from __future__ import annotations

from datetime import datetime

from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import AlertStatus, Incident, Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hypothesis
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.intake.correlate import AFTERMATH, RECURRENCE_WINDOW
from incident_commander.intake.known import NOT_IN_EFFECT, REOPENABLE_OUTCOMES
from incident_commander.planning.prevention import OBSTACLE

_REOPENED_MESSAGE = "the alert is firing again; checking whether the cause is the same"


def has_recurred(incident: Incident) -> bool:
    """Return True if a new alert should reopen an Incident that ended with no fix in effect.

    Alerts that start soon after the end are ignored if they may be after-effects of the same outage or of an undo.
    """
    status, spec = incident.status, incident.spec
    reopenable = status.phase is Phase.ESCALATED or status.outcome in REOPENABLE_OUTCOMES
    if not reopenable or status.finished_at is None or spec.storm:
        return False
    firing = [alert.starts_at for alert in spec.alerts if alert.status is AlertStatus.FIRING]
    if attempts := status.execution.attempts:
        # An undo replaces pods, so new alerts right after it are expected.
        recurs = any(start > status.finished_at + AFTERMATH for start in firing)
        return recurs and all(attempt.outcome in NOT_IN_EFFECT for attempt in attempts)
    return bool(firing) and (min(firing) > status.finished_at or max(firing) > status.finished_at + AFTERMATH)


def reopen_incident(view: View, draft: Draft, message: str = _REOPENED_MESSAGE) -> Transition:
    """Reopen the Incident for diagnosis, without a notification."""
    seconds = view.settings.diagnosis_seconds
    draft.set(
        phase=Phase.DIAGNOSING,
        outcome=None,
        finished_at=None,
        started_at=view.now,
        deadline=view.after(seconds),
        planning_serial=view.incident.status.planning_serial + 1,
        message=message,
    )
    return draft.condition(ConditionType.RESOLVED, False, Reason.RECEIVED, message).build(float(seconds))


def restore_previous_outcome(view: View, draft: Draft, best: Hypothesis) -> Transition | None:
    """Restore the previous outcome of a reopened Incident. Return None if there is a new cause or fix to report."""
    status = view.incident.status
    end = next((entry for entry in reversed(status.timeline) if entry.outcome is not None), None)
    previous = status.hypotheses[0] if status.hypotheses else None
    if end is None or previous is None:
        return None
    same_cause = (previous.cause, str(previous.object)) == (best.cause, str(best.object))
    still_fires = view.incident.spec.is_forecast_only or any(
        alert.status is AlertStatus.FIRING for alert in view.incident.spec.alerts
    )
    if still_fires and (not same_cause or _may_have_new_fix(view)):
        return None
    if best.cause is Cause.EXHAUSTION_PREDICTED and same_cause:
        if still_fires and OBSTACLE in previous.facts and OBSTACLE not in best.facts:
            return None  # The change is due now, so report what blocks it.
        draft.set(hypotheses=[best])  # Its facts decide whether the forecast reopens the Incident again.
    draft.set(phase=end.phase, outcome=end.outcome, message=end.message, finished_at=view.now, deadline=None)
    return draft.condition(ConditionType.RESOLVED, False, Reason(end.reason), end.message).build()


def _may_have_new_fix(view: View) -> bool:
    """Return True if no fix was available before, and one is proposed now or the proposal is still due."""
    earlier = view.incident.status.plan
    if view.incident.spec.target_ref is None or (earlier is not None and not earlier.only_asks):
        return False
    if view.proposal is None:
        return not view.overdue
    return earlier is not None and any(not plan.only_asks for plan in view.proposal.plans[:1])


def quiet_seconds_left(incident: Incident, now: datetime) -> float:
    """Return the seconds left in the quiet period after the last alert resolved; zero or less once it has passed."""
    ends = [alert.ends_at for alert in incident.spec.alerts if alert.ends_at is not None]
    return (max(ends) + RECURRENCE_WINDOW - now).total_seconds() if ends else 0.0
