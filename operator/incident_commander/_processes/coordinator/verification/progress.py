"""Record a poll that does not end the verification."""

from incident_commander._core.tables.verdict.facts import Window
from incident_commander._fixes.verification.cause import is_cause_check_requested
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY, Observation
from incident_commander._fixes.verification.outage.assess import Assessment
from incident_commander._fixes.verification.outage.recovery import report_recovery
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.verification.fix import can_recover, find_last_attempt, get_crash_period
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import CheckResult, Verification
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason


def record_progress(view: View, verification: Verification, plan: Plan, assessment: Assessment) -> Transition:
    """Store interim checks when the pods' health changes, ignoring failures during the settling time."""
    incident, draft, observation = view.incident, Draft(view.incident, view.now), view.observation or Observation(())
    if view.overdue and not is_cause_check_requested(verification):
        draft.set(deadline=view.now + assessment.remaining)
    track_recovery(draft, plan, verification, observation)
    health, recorded = (seen.result(WORKLOAD_HEALTHY) for seen in (observation, Observation((*verification.checks,))))
    if health not in (None, recorded) and (
        assessment.state.window is not Window.SETTLING or health is CheckResult.PASS
    ):
        verification = verification.model_copy(update={"checks": list(observation.checks)[:16]})
    if verification != incident.status.verification:
        draft.set(verification=verification)
    was_outlasted = incident.status.verification and incident.status.verification.outlasted_at
    return draft.build(0.0 if verification.outlasted_at and not was_outlasted else assessment.poll_seconds)


def track_recovery(draft: Draft, plan: Plan, verification: Verification, observation: Observation) -> None:
    """Set or withdraw the condition Recovered. After a relapse, only the verdict sets it again."""
    status, attempt = draft.incident.status, find_last_attempt(draft.incident)
    healthy_for = draft.now - (verification.well_since or draft.now) - get_crash_period(draft.incident)
    report = report_recovery(observation, attempt.before if attempt else None, healthy_for)
    if report is None or not can_recover(draft.incident, plan) or report.is_recovered == bool(status.recovery):
        return
    started_at = verification.started_at or draft.now
    has_relapsed = any(entry.reason == Reason.RELAPSED and entry.at >= started_at for entry in status.timeline)
    if has_relapsed or (report.is_recovered and observation.changed_since):
        return
    reason, state = (
        (Reason.RECOVERED, "has recovered") if report.is_recovered else (Reason.RELAPSED, "is failing again")
    )
    message = f"the service {state}: {report.message[:900]}. Verification continues"
    draft.condition(ConditionType.RECOVERED, report.is_recovered, reason, report.message)
    draft.record(reason, message, event=False)
