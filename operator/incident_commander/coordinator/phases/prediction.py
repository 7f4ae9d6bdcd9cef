"""Follow a predicted Incident: close it when the risk passes, and plan again when a change becomes worthwhile."""

from __future__ import annotations

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.reasons import Reason
from incident_commander.coordinator.phases.again import reopen_incident
from incident_commander.coordinator.phases.execution import nothing_written
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import TargetState, View
from incident_commander.planning.prevention import OBSTACLE, allows_prevention, size_prevention

_MIN_POLL_SECONDS, _MAX_POLL_SECONDS = 30.0, 300.0
_POLLS_PER_RUNWAY = 20
_MAX_PLANNING_SERIAL = 8
"""Stops reopening if the agents keep disagreeing with the coordinator's forecast."""


def is_forecast_followed(incident: Incident) -> bool:
    """Return True if the next decision depends on a fresh forecast."""
    spec, status = incident.spec, incident.status
    if spec.prediction is None or not nothing_written(incident):
        return False
    predicted = spec.is_forecast_only or status.cause == Cause.EXHAUSTION_PREDICTED
    waiting = status.phase in (Phase.PLANNING, Phase.AWAITING_APPROVAL, Phase.ESCALATED)
    return status.phase is Phase.DIAGNOSING or (predicted and waiting)


def follow_forecast(view: View, draft: Draft) -> Transition | None:
    """Return the transition that the forecast calls for, or None. An Incident with alerts closes when they resolve."""
    runway, spec, status = view.runway, view.incident.spec, view.incident.status
    if runway is None:
        return None
    if view.superseded_by and spec.claim is None and spec.approval is None:
        message = f"continued in Incident {view.superseded_by}, which an alert opened for the same resource"
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.SUPERSEDED, message, resolved=False).done()
    forecast = runway.to_forecast()
    if spec.is_forecast_only and runway.has_passed:
        message = f"{forecast.message}; nothing was changed"
        return draft.end(Phase.CLOSED, Outcome.SELF_HEALED, Reason.RISK_PASSED, message, resolved=True).done()
    if status.phase is not Phase.ESCALATED:
        return None
    if spec.is_forecast_only and view.target in (TargetState.MISSING, TargetState.REPLACED):
        message = "the target was deleted; nothing was changed"
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.TARGET_DELETED, message, resolved=False).done()
    if _may_plan_again(view) and OBSTACLE not in size_prevention(runway):
        return reopen_incident(view, draft, "the forecast now justifies a preventive change")
    seconds = (forecast.exhaustion_seconds or runway.horizon_seconds) / _POLLS_PER_RUNWAY
    return draft.done(min(max(seconds, _MIN_POLL_SECONDS), _MAX_POLL_SECONDS))


def _may_plan_again(view: View) -> bool:
    status = view.incident.status
    was_premature = any(OBSTACLE in top.facts or top.cause is Cause.UNKNOWN for top in status.hypotheses[:1])
    return (
        was_premature
        and allows_prevention(view.policy)
        and view.incident.spec.claim is None
        and status.planning_serial < _MAX_PLANNING_SERIAL
        and (view.now - (status.finished_at or view.now)).total_seconds() >= _MIN_POLL_SECONDS
    )
