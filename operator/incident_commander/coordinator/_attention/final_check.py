"""Act on the check just before an escalation: wait if the failure has ended, or record what looked better. Pure."""

from __future__ import annotations

from dataclasses import replace

from incident_commander.api._attention import FinalCheck, FinalCheckResult
from incident_commander.api._cited_fields import CitedField
from incident_commander.api.causes import Cause
from incident_commander.api.incident import CheckResult, IncidentStatus, Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import CitationKind, Hypothesis
from incident_commander.coordinator._approval.withdrawal import MAX_ALERT_WAIT
from incident_commander.coordinator._failure.identity import list_firing
from incident_commander.coordinator._relations.failure import find_current_entry
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.history.attention import get_phase_serial
from incident_commander.verification.observation import ALERT_RESOLVED, WORKLOAD_HEALTHY

_POLL_SECONDS = 15.0
_BEFORE_REQUEST = (Phase.DIAGNOSING, Phase.PLANNING, Phase.VOTING)


def await_lingering_alerts(view: View, step: Transition) -> Transition:
    """Postpone an escalation while the failure is measured to have ended. The alerts' end closes the Incident."""
    is_escalating = view.incident.status.phase in _BEFORE_REQUEST and step.status.phase is Phase.ESCALATED
    if not (view.has_failure_ended and is_escalating) or step.lacks or step.quarantines:
        return step
    draft, wait = Draft(view.incident, view.now), find_current_entry(view.incident, Reason.HARM_ENDED)
    if wait is None:
        message = "the failure has ended; waiting for its alerts to resolve"
        return draft.set(message=message).record(Reason.HARM_ENDED, message).build(_POLL_SECONDS)
    return draft.build(_POLL_SECONDS) if view.now - wait.at < MAX_ALERT_WAIT else step


def add_final_check(view: View, step: Transition) -> Transition:
    """Return the step with ``status.finalCheck``, which lasts until the next phase is announced."""
    if get_phase_serial(step.status) == get_phase_serial(view.incident.status):
        return step
    check = _assess(view, step.status) if view.is_final_check and step.status.phase is Phase.ESCALATED else None
    return replace(step, status=step.status.model_copy(update={"final_check": check}))


def _assess(view: View, status: IncidentStatus) -> FinalCheck | None:
    checks = {check.name: check for check in view.observation.checks} if view.observation is not None else {}
    health, alert = checks.get(WORKLOAD_HEALTHY), checks.get(ALERT_RESOLVED)
    top = next(iter(status.hypotheses), None)
    if health is None or health.result is not CheckResult.PASS or alert is None or (top and _affects_ready_pods(top)):
        return None
    is_firing = alert.result is CheckResult.FAIL or bool(list_firing(view.incident))
    if is_firing and top is not None and top.cause is Cause.UNKNOWN:
        return None  # The pods were probably ready all along.
    result = FinalCheckResult.READY if is_firing else FinalCheckResult.HEALTHY
    return FinalCheck(result=result, pods=health.message, alerts=alert.message)


def _affects_ready_pods(top: Hypothesis) -> bool:
    """Return True if ready pods can have the cause: a memory leak, a full volume, or one invisible to Kubernetes."""
    is_reported = any(
        citation.kind is CitationKind.EVENT or citation.has_field(CitedField.STATUS) for citation in top.evidence
    )
    return top.cause in (Cause.MEMORY_LEAK, Cause.VOLUME_FULL) or not (is_reported or top.cause is Cause.UNKNOWN)
