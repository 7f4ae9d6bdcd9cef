"""The Incident state machine: a pure function from a view to a transition.

The handlers for each phase are in ``phases/``.
"""

from dataclasses import replace

from incident_commander._fixes.guards.recent_verdict import is_verdict_outdated
from incident_commander._fixes.planning.change_steps import blames_deletion
from incident_commander._processes.coordinator.approval.revote import is_revote_requested
from incident_commander._processes.coordinator.attention.decision import add_attention
from incident_commander._processes.coordinator.attention.final_check import (
    add_final_check,
    await_lingering_alerts,
    check_namespace,
)
from incident_commander._processes.coordinator.failure.baseline import add_baseline
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.failure.rule import follow_failure
from incident_commander._processes.coordinator.fix_proposals.limits import is_awaiting_proposal
from incident_commander._processes.coordinator.fix_proposals.transitions import (
    await_start,
    finish_fix,
    yield_to_alert,
    yield_to_claim,
)
from incident_commander._processes.coordinator.investigation_due import add_investigation_deadline
from incident_commander._processes.coordinator.paging.unconfirmed import close_if_unconfirmed
from incident_commander._processes.coordinator.phases import (
    again,
    claim,
    diagnosis,
    execution,
    gitops,
    verification,
    vote,
)
from incident_commander._processes.coordinator.phases.outcome import has_pending_request
from incident_commander._processes.coordinator.phases.prediction import await_preventive_approval, follow_forecast
from incident_commander._processes.coordinator.phases.recovery import has_symptom_cleared
from incident_commander._processes.coordinator.relations.intent import find_intent
from incident_commander._processes.coordinator.relations.transitions import apply_hold, close_after_shared_fix
from incident_commander._processes.coordinator.resumption.decision import resume_incident
from incident_commander._processes.coordinator.resumption.interruption import add_interruption
from incident_commander._processes.coordinator.severity.decision import add_severe_harm
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.triggered import follow_healthy_target
from incident_commander._processes.coordinator.view import TargetState, View
from incident_commander._reporting.reports.verdicts import get_applied_attempt
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Outcome, Phase, StepOutcome
from incident_commander.api.plan import Verb
from incident_commander.api.reasons import Reason
from incident_commander.api.role import Role
from incident_commander.api.statement import Diagnosis


def _follow_execution(view: View) -> Transition:
    """Follow the executor, unless the plan has gone stale or its votes have aged before the write."""
    status, draft = view.incident.status, Draft(view.incident, view.now)
    if view.stale:
        return vote.replace_stale_plan(view, draft, view.stale)
    if status.plan is not None and execution.current_attempt(view.incident) is None and is_revote_requested(status):
        return vote.vote_again(view, draft, status.plan, "the write has waited")
    return execution.follow(view)


def _follow_undo(view: View) -> Transition:
    """Follow the undo, unless the executor has asked for a new verdict."""
    status = view.incident.status
    if not (status.verification and status.execution.waiting_until):
        return execution.follow_undo(view)
    if not is_verdict_outdated(view.incident, status.execution.waiting_until):
        return execution.follow_undo(view)
    message = "the undo has waited, so the service is measured again"
    unjudged = status.verification.model_copy(update={"result": None, "effect": None, "conclusion": None})
    draft = Draft(view.incident, view.now, is_quiet=True)
    draft.set(phase=Phase.VERIFYING, verification=unjudged, deadline=unjudged.deadline, message=message)
    return draft.record(Reason.VERDICT_OUTDATED, message, event=False).build(0.0)


_PHASE_HANDLERS = {
    Phase.PENDING: diagnosis.begin,
    Phase.DIAGNOSING: diagnosis.diagnose,
    Phase.PLANNING: diagnosis.plan_again,
    Phase.VOTING: vote.count,
    Phase.AWAITING_APPROVAL: await_preventive_approval,
    Phase.EXECUTING: _follow_execution,
    Phase.AWAITING_MERGE: gitops.await_merge,
    Phase.VERIFYING: verification.verify,
    Phase.ROLLING_BACK: _follow_undo,
}


def decide(view: View) -> Transition:
    """Return the Incident's next transition. If it ``lacks`` data, the caller reads that and decides again.

    The phase's step decides the phase, outcome and message. Each later part adds only a status field of its own.
    """
    step = _choose_step(view)
    step = await_lingering_alerts(view, replace(step, lacks=step.lacks or _find_missing_read(view, step)))
    step = add_baseline(view, add_final_check(view, add_interruption(view, step)))
    step = add_investigation_deadline(view, step)
    return check_namespace(view, add_attention(view, add_severe_harm(view, step)))


def _choose_step(view: View) -> Transition:
    if is_awaiting_proposal(view.incident):
        return await_start(view)
    if view.incident.status.fix_proposal is None:
        return close_if_unconfirmed(view, _advance(view))
    return yield_to_alert(view) or yield_to_claim(view) or finish_fix(view, _advance(view))


def _find_missing_read(view: View, step: Transition) -> Read | None:
    """Return the first costly read that could change the step."""
    incident, before, after = view.incident, view.incident.status, step.status
    if view.has_reused_samples and after.phase is not Phase.VERIFYING:
        return Read.FRESH_SERIES
    if (before.phase, after.phase) == (Phase.PENDING, Phase.DIAGNOSING) and view.predecessors is None:
        return Read.PREDECESSORS
    is_judged = before.phase is Phase.VERIFYING and after.phase is not Phase.VERIFYING
    if is_judged and view.reverted_edits is None and before.hypotheses and before.plan and before.plan.is_proposed_fix:
        return Read.REVERTED_EDITS
    is_finishing = after.phase.terminal and not before.phase.terminal
    if is_finishing and not view.has_read_reverts and get_applied_attempt(incident):
        return Read.PARTIAL_REVERTS
    if before.fix_proposal is None and not view.is_final_check and escalates_without_changes(incident, step):
        return Read.FINAL_CHECK
    return Read.HOLD if view.hold is None and find_intent(view, step) else None


def escalates_without_changes(incident: Incident, transition: Transition) -> bool:
    """Return True if the transition escalates an Incident whose target was never modified.

    The coordinator then checks the target's health again, in case it was fixed externally.
    """
    is_open = not incident.status.phase.terminal and incident.spec.target_ref is not None
    has_new_entry = transition.status.timeline != incident.status.timeline
    return (
        is_open and has_new_entry and transition.status.phase is Phase.ESCALATED and execution.nothing_written(incident)
    )


def _advance(view: View) -> Transition:
    """Choose the next transition, handling claims, undo requests and new failures before the current phase."""
    phase = view.incident.status.phase
    draft = Draft(view.incident, view.now)
    if view.is_namespace_deleted:
        message = "the namespace is being deleted"
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.TARGET_DELETED, message, resolved=False).build()
    if (claim_change := claim.record_claim(view)) is not None:
        return claim_change
    if execution.is_undo_requested(view):
        undo = view.incident.spec.undo
        requester = undo.requester if undo else ""
        request = (
            "a lift" if view.incident.is_lift_requested(view.incident.status.execution.attempts[-1]) else "an undo"
        )
        return execution.roll_back(view, draft, f"{requester} requested {request}", Reason.UNDO_REQUESTED)
    if (changed := follow_failure(view)) is not None:
        return changed
    if (phase.terminal or phase is Phase.VERIFYING) and (
        followed := gitops.report_pause(view) or gitops.retry_after_outage(view) or gitops.follow_escalation(view)
    ):
        return followed
    has_recurred = again.has_recurred(view.incident) and not again.is_harm_fading(view.incident, view.now)
    if has_recurred and not (phase is Phase.ESCALATED and has_pending_request(view.incident)):
        return again.reopen_incident(view, draft)
    if phase is Phase.ESCALATED and execution.nothing_written(view.incident) and has_symptom_cleared(view):
        if (remaining := again.quiet_seconds_left(view.incident, view.now)) > 0:
            return draft.build(remaining)
        return _close_recovered(view, draft, "; it recovered without automatic remediation")
    if (followed := follow_forecast(view, draft)) is not None:
        return followed
    if phase.terminal:
        return gitops.verify_resume(view) or resume_incident(view, apply_hold(view, draft) or draft.build())
    if phase is not Phase.PENDING and (ended := _finish_if_obsolete(view, draft)) is not None:
        return ended
    return _PHASE_HANDLERS[phase](view)


def _finish_if_obsolete(view: View, draft: Draft) -> Transition | None:
    """Finish the Incident if its target was deleted, was replaced or has recovered. Otherwise return None."""
    phase = view.incident.status.phase
    is_unmerged = gitops.is_unmerged(view.incident)
    is_pending = phase.before_acting or is_unmerged
    acted = not is_unmerged and not execution.nothing_written(view.incident)
    if is_pending and view.target is TargetState.MISSING and not _may_report_deletion(view):
        detail = "see the attempts for earlier changes" if acted else "nothing was changed"
        message = f"the target was deleted; {detail}"
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.TARGET_DELETED, message, resolved=False).build()
    if is_pending and view.target is TargetState.REPLACED:
        return execution.finish_replaced_target(view, draft)
    gone = view.target in (TargetState.MISSING, TargetState.REPLACED)
    if phase is Phase.VERIFYING and gone and not _was_deleted_by_plan(view.incident):
        message = "the fix cannot be verified because the target was deleted or replaced after the change"
        reason = Reason.TARGET_DELETED
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, reason, message, resolved=False).build()
    # The claimant may have fixed the target manually after an earlier attempt.
    is_untouched = not (acted and view.incident.status.current_attempts)
    if is_pending and (is_untouched or view.incident.spec.claim is not None) and has_symptom_cleared(view):
        if again.may_still_recur(view):
            return None
        return again.wait_for_next_crash(view, draft) or _close_recovered(
            view, draft, "; see the attempts for earlier changes" if acted else "; nothing was changed"
        )
    return follow_healthy_target(view, draft) if phase is Phase.DIAGNOSING else None


def _may_report_deletion(view: View) -> bool:
    """Return True while the diagnosis is due, or if it attributes the alerts to the target's deletion."""
    if view.incident.status.phase is not Phase.DIAGNOSING or not list_firing(view.incident):
        return False
    diagnosis = view.get_statement(Role.DIAGNOSIS, Diagnosis)
    return not view.overdue if diagnosis is None else blames_deletion(diagnosis.hypotheses)


def _close_recovered(view: View, draft: Draft, detail: str) -> Transition:
    """Close an Incident whose symptom is gone: as SelfHealed, or Inconclusive if the cause may remain."""
    if view.observation is not None and view.observation.scaled_to_zero:
        caveat = "the workload was scaled to zero, so its health is unknown until a pod starts"
    elif view.incident.status.cause == Cause.MEMORY_LEAK:
        caveat = "a restart only frees the leaked memory, so the leak may recur"
    else:
        message = f"the alert is resolved and the workload is healthy{detail}"
        healed = (Phase.CLOSED, Outcome.SELF_HEALED, Reason.SELF_HEALED)
        return close_after_shared_fix(view, draft) or draft.end(*healed, message, resolved=True).build()
    end = (Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.VERIFICATION_INCONCLUSIVE)
    return draft.end(*end, f"the alert is resolved, but {caveat}", resolved=False).build()


def _was_deleted_by_plan(incident: Incident) -> bool:
    """Return True if the plan deleted the target and does not verify workload health."""
    attempts, plan = incident.status.execution.attempts, incident.status.plan
    if not attempts or plan is None or plan.verification.workload_healthy:
        return False
    return any(step.verb is Verb.DELETE and step.outcome is StepOutcome.APPLIED for step in attempts[-1].steps)
