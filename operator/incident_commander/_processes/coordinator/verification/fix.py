"""Collect what an Incident's status says about the fix that is being verified."""

from datetime import datetime, timedelta

from incident_commander._core.tables.verdict.facts import Basis, Failure
from incident_commander._fixes.planning.prevention import is_preventive
from incident_commander._fixes.planning.stakes import MIN_ACTION_CONFIDENCE
from incident_commander._fixes.verification.cause import is_cause_check_requested
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY, Observation
from incident_commander._fixes.verification.outage.assess import MIN_HEALTHY_TIME, Fix, get_crash_soak
from incident_commander._fixes.verification.outage.follow_up import Findings, read_follow_up
from incident_commander._fixes.verification.outage.signals import AGAINST_FIX, read_checks
from incident_commander._processes.coordinator.failure.rule import has_failing_release
from incident_commander._processes.coordinator.fix_proposals.transitions import has_undiagnosed_alert
from incident_commander._processes.coordinator.view import View
from incident_commander.api.incident import Attempt, CheckResult, Incident, Verification
from incident_commander.api.plan import ActionName, Plan, Verb
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Diagnosis


def update_record(view: View, verification: Verification, plan: Plan, observation: Observation) -> Verification:
    """Record the service before the fix, and since when the pods are healthy unless they fail again soon."""
    health, since = observation.result(WORKLOAD_HEALTHY), verification.well_since
    if since is None and health is CheckResult.PASS and not observation.scaled_to_zero:
        since = view.now
    elif health is CheckResult.FAIL and not _has_stayed_healthy(view, since):
        since = None
    before = verification.before or observation.service_before
    # The attempt has the pods, so only a proposer needs a measure without requests.
    is_useful = before is not None and (plan.fix_proposal or any(workload.requests for workload in before.workloads))
    update = {"well_since": since, "before": before if is_useful else None}
    return verification.model_copy(update=update | {"outlasted_at": _date_outlasting(view, verification, observation)})


def _date_outlasting(view: View, verification: Verification, observation: Observation) -> datetime | None:
    """Return since when measurements have shown the failure with the fix, unless the fix is gone or does harm."""
    if not observation.is_complete:
        return verification.outlasted_at
    is_against = observation.changed_since or read_checks(observation.checks) & AGAINST_FIX
    return (verification.outlasted_at or view.now) if observation.has_outage_outlasted_fix and not is_against else None


def find_follow_up(
    view: View, verification: Verification, plan: Plan, observation: Observation
) -> tuple[Findings, str | None]:
    """Return the findings of the follow-up diagnosis, and its evidence of a migration."""
    bodies = (statement.body for statement in view.statements.values())
    diagnosis = next((b for b in bodies if isinstance(b, Diagnosis) and b.after == verification.check_id), None)
    if not is_cause_check_requested(verification) or (diagnosis is None and not view.overdue):
        return Findings(), None
    earlier, has_new_pod = view.incident.status.hypotheses, observation.has_new_ready_pod
    findings = read_follow_up(plan, diagnosis, earlier, MIN_ACTION_CONFIDENCE, has_new_ready_pod=has_new_pod)
    return findings, diagnosis.migration if diagnosis else None


def describe_fix(view: View, verification: Verification, plan: Plan, started_at: datetime, findings: Findings) -> Fix:
    """Return the inputs of the assessment that no poll shows."""
    incident, attempt, healthy_since = view.incident, find_last_attempt(view.incident), verification.well_since
    basis = Basis.UNDIAGNOSED if plan.is_proposed_fix else Basis.DIAGNOSED
    return Fix(
        plan.verification,
        started_at,
        attempt.before if attempt else None,
        attempt.steps if attempt else (),
        Basis.CONTAINMENT if _has_escalation(plan) else basis,
        patches=sum(step.verb is Verb.PATCH for step in plan.steps),
        follow_up=findings.follow_up,
        were_pods_healthy=_has_stayed_healthy(view, healthy_since),
        has_recovered=any(e.reason == Reason.RECOVERED and e.at >= started_at for e in incident.status.timeline),
        has_same_cause=findings.has_same_cause,
        soaks_until=healthy_since and healthy_since + _get_soak_time(incident, plan),
        failure=_assess_failure(view),
    )


def find_last_attempt(incident: Incident) -> Attempt | None:
    """Return the attempt that is being verified."""
    return next(iter(incident.status.execution.attempts[-1:]), None)


def can_recover(incident: Incident, plan: Plan) -> bool:
    """Return False if nothing had failed yet, or the plan only contains the failure."""
    return not (is_preventive(incident, plan) or incident.spec.predicted or _has_escalation(plan))


def get_crash_period(incident: Incident) -> timedelta:
    """Return how long pods ran between crashes before a FixProposal. Any rollout makes them look healthy that long."""
    attempt = find_last_attempt(incident)
    before = attempt.before if attempt and attempt.fix_proposal else None
    return timedelta(seconds=(before.seconds_until_crash or 0) if before else 0)


def _assess_failure(view: View) -> Failure:
    if has_failing_release(view):
        return Failure.NEW_RELEASE
    status = view.incident.status
    is_new = status.fix_proposal and status.failure and has_undiagnosed_alert(view.incident)
    return Failure.NEW_ALERT if is_new else Failure.KNOWN


def _has_stayed_healthy(view: View, since: datetime | None) -> bool:
    return since is not None and view.now - since >= MIN_HEALTHY_TIME + get_crash_period(view.incident)


def _get_soak_time(incident: Incident, plan: Plan) -> timedelta:
    """Return how long pods must stay healthy after a fix, so that a pause in their failure does not pass."""
    attempt = find_last_attempt(incident)
    if soak := get_crash_soak(attempt.before if attempt else None):
        return soak
    were_failing = attempt and attempt.fix_proposal and attempt.before and attempt.before.failure
    keeps_pods = not any(step.changes_pod_template or step.target.kind in ("Pod", "ConfigMap") for step in plan.steps)
    return timedelta(seconds=plan.verification.window_seconds if were_failing and keeps_pods else 0)


def _has_escalation(plan: Plan) -> bool:
    """Return True if the plan includes an Escalate step, so it only mitigates the problem."""
    return any(step.action is ActionName.ESCALATE for step in plan.steps)
