"""A triggered Incident whose target looks healthy stays in Diagnosing until it has been investigated. Pure."""

from incident_commander._processes.coordinator.phases.again import reopen_incident
from incident_commander._processes.coordinator.phases.outcome import escalate
from incident_commander._processes.coordinator.phases.recovery import describe_healthy_target
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.history.triggered import is_triggered
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.investigation import Investigation
from incident_commander.api.reasons import Reason
from incident_commander.api.role import Role
from incident_commander.api.statement import Diagnosis

_POLL_SECONDS = 5.0
_STAGES = (Reason.RECEIVED, Reason.INVESTIGATING, Reason.CAUSE_UNKNOWN, Reason.FAILURE_CHANGED)
"""The entries that begin and end a wait."""
_WAITING = "the rules found no failure, so a language model investigates the reported problem"


def is_awaiting_investigation(incident: Incident) -> bool:
    """Return True if the current diagnosis has been handed to the investigator."""
    reasons = [entry.reason for entry in incident.status.timeline if entry.reason in _STAGES]
    return incident.status.phase is Phase.DIAGNOSING and reasons[-1:] == [Reason.INVESTIGATING]


def follow_healthy_target(view: View, draft: Draft) -> Transition | None:
    """Close an Incident whose target is healthy, after an investigation if one is due. Otherwise return None."""
    incident, summary = view.incident, describe_healthy_target(view)
    if is_awaiting_investigation(incident):
        return _follow_investigation(view, draft, summary)
    if not summary:
        return None
    has_waited = any(entry.reason == Reason.INVESTIGATING for entry in incident.status.timeline)
    if view.settings.investigation_seconds and is_triggered(incident) and not has_waited:
        return draft.set(message=_WAITING).record(Reason.INVESTIGATING, _WAITING, event=False).build(_POLL_SECONDS)
    if has_waited and is_triggered(incident):
        return _conclude(view, draft, summary)
    return _close(draft, f"{summary}; no action is needed")


def _follow_investigation(view: View, draft: Draft, summary: str) -> Transition:
    incident, status = view.incident, view.incident.status
    waited = (view.now - (status.started_at or view.now)).total_seconds()
    if is_triggered(incident) and status.investigation is None and waited < view.settings.investigation_seconds:
        return draft.build(_POLL_SECONDS)
    if not (summary and is_triggered(incident)):
        message = "the target may no longer be healthy; diagnosing again"
        return reopen_incident(view, draft.record(Reason.RECEIVED, message, event=False), message)
    return _conclude(view, draft, summary)


def _conclude(view: View, draft: Draft, summary: str) -> Transition:
    """Escalate with the model's finding, which also lets its proposed fix start, or else close the Incident."""
    investigation = view.incident.status.investigation
    if investigation is None or not (finding := _describe_finding(investigation)):
        is_complete = investigation is not None and not investigation.partial
        result = "found no cause either" if is_complete else "did not finish"
        return _close(draft, f"a language model's investigation {result}; {summary}")
    if diagnosis := view.get_statement(Role.DIAGNOSIS, Diagnosis):
        draft.set(hypotheses=diagnosis.hypotheses, gaps=diagnosis.gaps)
    message = f"the rules found no failure, but a language model (unchecked) {finding}"
    draft.set(cause=Cause.UNKNOWN.value, proposals_enabled=view.settings.fix_proposals or None)
    draft.condition(ConditionType.DIAGNOSED, None, Reason.CAUSE_UNKNOWN, message)
    return escalate(draft, Reason.CAUSE_UNKNOWN, message)


def _describe_finding(investigation: Investigation) -> str:
    parts = [
        f"suspects {investigation.cause.object}" if investigation.cause else "",
        f"proposed fix {investigation.fix_proposal}" if investigation.fix_proposal else "",
        "has advice" if investigation.advice else "",
    ]
    return " and ".join(filter(None, parts))


def _close(draft: Draft, message: str) -> Transition:
    return draft.end(Phase.CLOSED, Outcome.SELF_HEALED, Reason.HEALTHY, message, resolved=True).build()
