"""Act on the check just before a page: wait if the failure has ended, or record what looked better. Pure."""

from dataclasses import replace

from incident_commander._fixes.verification.observation import ALERT_RESOLVED, WORKLOAD_HEALTHY
from incident_commander._processes.coordinator.approval.revote import is_revote
from incident_commander._processes.coordinator.approval.withdrawal import MAX_ALERT_WAIT, withdraw_plan
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.phases.execution import nothing_written
from incident_commander._processes.coordinator.relations.failure import find_current_entry
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.history.attention import get_phase_serial
from incident_commander.api.attention import AttentionState, FinalCheck, FinalCheckResult
from incident_commander.api.causes import Cause
from incident_commander.api.cited_fields import CitedField
from incident_commander.api.incident import CheckResult, Incident, IncidentStatus, Outcome, Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import CitationKind, Hypothesis

_POLL_SECONDS = 15.0
_MESSAGE = "the failure has ended; waiting for its alerts to resolve"
_BEFORE_REQUEST = (Phase.DIAGNOSING, Phase.PLANNING, Phase.VOTING)


def await_lingering_alerts(view: View, step: Transition) -> Transition:
    """Postpone a page while the failure is measured to have ended. The alerts' end closes the Incident."""
    incident, wait = view.incident, find_current_entry(view.incident, Reason.HARM_ENDED)
    is_overdue = wait is not None and view.now - wait.at >= MAX_ALERT_WAIT
    if not _leads_to_page(incident, step.status, has_waited=wait is not None) or is_overdue or step.quarantines:
        return step
    if view.has_failure_ended is None:
        return replace(step, lacks=step.lacks if step.lacks not in (None, Read.HOLD) else Read.FAILURE_END)
    if not view.has_failure_ended or step.lacks:
        return step
    draft = Draft(incident, view.now)
    if step.status.phase is not Phase.ESCALATED:
        return withdraw_plan(view, draft)
    if wait is None:
        draft.set(message=_MESSAGE).record(Reason.HARM_ENDED, _MESSAGE)
    return draft.build(_POLL_SECONDS)


def _leads_to_page(incident: Incident, after: IncidentStatus, *, has_waited: bool) -> bool:
    """Return True for a request or an escalation before any fix of this failure, and for the vote that ends a wait."""
    before = incident.status
    if before.phase not in _BEFORE_REQUEST or after.phase is before.phase or before.fix_proposal or is_revote(before):
        return False
    is_page = after.phase in (Phase.ESCALATED, Phase.AWAITING_APPROVAL) or after.outcome is Outcome.RECOMMENDED
    is_unfixed = nothing_written(incident) or not before.current_attempts
    return is_unfixed and bool(list_firing(incident)) and (is_page or (has_waited and after.phase is Phase.VOTING))


def check_namespace(view: View, step: Transition) -> Transition:
    """Ask whether the namespace is being deleted, if the step is stored while a user is needed."""
    attention = step.status.attention
    is_needed = attention is not None and attention.state is AttentionState.NEEDED
    is_due = is_needed and view.is_namespace_deleted is None and step.status != view.incident.status
    return replace(step, lacks=step.lacks or Read.NAMESPACE) if is_due else step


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
