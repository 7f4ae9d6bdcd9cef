"""Decide whether an Incident may become Critical, and record that it has. Pure."""

from dataclasses import replace

from incident_commander._core.tables.page.facts import POLL_INTERVAL
from incident_commander._processes.coordinator.failure.baseline import is_failure_followed
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.paging.unconfirmed import is_awaiting_start
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.paging import Problem
from incident_commander.api.severe_harm import SevereHarm
from incident_commander.api.statement import Severity


def add_severe_harm(view: View, step: Transition) -> Transition:
    """Return the step with the measured harm, or with a poll while harm would make the Incident Critical."""
    harm = SevereHarm(at=view.now, message=view.severe_harm[:1024]) if view.severe_harm else step.status.severe_harm
    status = step.status.model_copy(update={"severe_harm": harm})
    step = replace(step, status=status)
    is_watched = may_escalate(view.incident.model_copy(update={"status": status}))
    if is_watched and not view.has_fresh_harm and view.target_object is not None and _asks_for_user(view, step):
        return replace(step, lacks=step.lacks or Read.SEVERE_HARM)
    return step.requeue_within(POLL_INTERVAL.total_seconds()) if is_watched else step


def _asks_for_user(view: View, step: Transition) -> bool:
    phase = step.status.phase
    return phase is not view.incident.status.phase and (phase.awaits_user or phase.terminal)


def may_escalate(incident: Incident) -> bool:
    """Return True while an alert fires about a failure that is not Critical, claimed, silenced or recovered."""
    status, problem = incident.status, incident.status.problem or Problem()
    if status.cause == Cause.EXHAUSTION_PREDICTED:
        return False  # The gateway opens another Incident for an outage.
    if is_awaiting_start(incident):
        return False
    is_ongoing = bool(list_firing(incident)) and (not status.phase.terminal or is_failure_followed(incident))
    is_handled = incident.current_claim is not None or problem.silenced_since is not None
    return is_ongoing and not is_handled and incident.severity is not Severity.CRITICAL
