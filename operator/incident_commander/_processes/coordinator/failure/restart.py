"""Set aside what was decided for an earlier failure, and diagnose the current one. Pure."""

from incident_commander._facts.intake.correlate import AFTERMATH, MAX_ALERT_SPREAD
from incident_commander._fixes.guards.past_attempts import may_have_written
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.phases.again import reopen_incident
from incident_commander._processes.coordinator.phases.execution import current_attempt
from incident_commander._processes.coordinator.phases.vote import discard_round
from incident_commander._processes.coordinator.relations.failure import find_lasting_recovery
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.formatting.story import opened_at
from incident_commander.api.conditions import ConditionType
from incident_commander.api.failure import CurrentFailure, FailureIdentity
from incident_commander.api.incident import MAX_ROUNDS, CheckResult, Incident, Outcome, Phase
from incident_commander.api.reasons import Reason


def restart_diagnosis(view: View, identity: FailureIdentity, change: str) -> Transition:
    """Return to Diagnosing for a different failure. Applied changes stay, and pending plans are withdrawn."""
    incident, spec, status = view.incident, view.incident.spec, view.incident.status
    message, consensus = f"{change}; diagnosing again", status.consensus
    earlier = status.failure.outage_changed_at if status.failure else None
    failure = CurrentFailure(
        identity=identity,
        changed_at=view.now,
        outage_changed_at=earlier if _continues_outage(view, identity) else view.now,
        after_round=consensus.round,
        earlier_claim=spec.claim.at if spec.claim else None,
        earlier_snooze=spec.snooze.until if spec.snooze else None,
    )
    newest = max(list_firing(incident), key=lambda alert: alert.starts_at, default=None)
    draft = Draft(incident, view.now).set(
        failure=failure,
        alert=newest.name[:256] if newest else status.alert,
        hypotheses=[],
        cause="",
        confidence=None,
        story="",
        related=None,
        rejected_plans=None,
        conditions=[c for c in status.conditions if c.type in (ConditionType.CLAIMED, ConditionType.RESOLVED)],
    )
    # The executor and the guards still read a plan that was executed or rejected.
    if current_attempt(incident) is None and status.outcome is not Outcome.REJECTED:
        draft.set(plan=None, action="", votes="", approval=None)
        if status.phase is Phase.AWAITING_APPROVAL:
            draft.set(consensus=discard_round(view, message))
    if status.phase is Phase.VERIFYING and status.verification is not None:
        result = {"result": CheckResult.INCONCLUSIVE, "message": change}
        draft.set(verification=status.verification.model_copy(update=result))
    return reopen_incident(view, draft.record(Reason.FAILURE_CHANGED, message, warning=True), message)


def _continues_outage(view: View, identity: FailureIdentity) -> bool:
    """Return True if the new failure is the next stage of the outage that on-call is dealing with.

    That is what a fix leaves behind or a writer brings back, and what later alerts add without a release.
    """
    incident, failure, now = view.incident, view.incident.status.failure, view.now
    has_returned = find_lasting_recovery(incident, now) or (view.symptoms and view.symptoms.hidden_outage)
    if failure is None or has_returned or incident.current_claim or incident.current_snooze:
        return False
    if any(may_have_written(a) and now - a.started_at <= MAX_ALERT_SPREAD for a in incident.status.execution.attempts):
        return True
    known, began = failure.identity, failure.outage_changed_at or opened_at(incident) or now
    limit = AFTERMATH if identity.mode.rank > known.mode.rank else MAX_ALERT_SPREAD
    is_released = identity.revision not in (known.revision, failure.fix_revision)
    return not (is_released or (view.symptoms and view.symptoms.released_backend)) and now - began <= limit


def defer_failure(view: View, failure: CurrentFailure, change: str) -> Transition:
    """Record a different failure whose fix has to wait, because a running Job is never abandoned."""
    claim, snooze = view.incident.spec.claim, view.incident.spec.snooze
    update = {"suspected": None, "earlier_claim": claim and claim.at, "earlier_snooze": snooze and snooze.until}
    update["outage_changed_at"] = view.now
    draft = Draft(view.incident, view.now).set(failure=failure.model_copy(update=update))
    return draft.record(Reason.FAILURE_CHANGED, change, event=False).build(0.0)


def has_deferred_failure(incident: Incident) -> bool:
    """Return True if a different failure was recorded during a Job, and the diagnosis has not restarted since."""
    changes = [entry for entry in incident.status.timeline if entry.reason == Reason.FAILURE_CHANGED]
    return any(entry.phase is None for entry in changes[-1:])


def is_withdrawing_request(incident: Incident) -> bool:
    """Return True until the executor has closed the unmerged pull request of an earlier failure."""
    attempts = incident.status.execution.attempts[-1:]
    return any(a.needs_follow_up and not (a.is_mitigation and (a.has_drift or a.is_in_git)) for a in attempts)


def explain_no_further_fix(incident: Incident) -> str:
    """Return why the Incident cannot apply a fix for its new failure, or an empty string."""
    status = incident.status
    if status.consensus.round >= MAX_ROUNDS:
        return f"the Incident has used all {MAX_ROUNDS} voting rounds"
    if not status.current_attempts and any(attempt.needs_follow_up for attempt in status.execution.attempts[-1:]):
        return "the previous fix is not in git yet"
    return ""
