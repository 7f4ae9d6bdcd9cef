"""The Incident transitions that start, withdraw and finish a proposed fix. The ordinary phases lie in between. Pure."""

from dataclasses import replace

from incident_commander._fixes.actions.deployers.leftovers import append_leftovers, list_leftovers
from incident_commander._fixes.guards.claim import describe_claim
from incident_commander._fixes.planning.fix_proposals.steps import build_reference
from incident_commander._fixes.planning.fix_proposals.withdrawal import REVERT_NEEDS_APPROVER
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.fix_proposals.limits import GUARD_HOLDS
from incident_commander._processes.coordinator.fix_proposals.result import find_written_attempt, judge_run
from incident_commander._processes.coordinator.phases.claim import record_claim
from incident_commander._processes.coordinator.phases.execution import (
    current_attempt,
    describe_lost_pods,
    is_reversible,
    roll_back,
)
from incident_commander._processes.coordinator.phases.outcome import escalate, request_plans
from incident_commander._processes.coordinator.phases.vote import discard_round
from incident_commander._processes.coordinator.results.hypotheses import has_lost_suspect
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType
from incident_commander.api.fix_proposal import LABEL_FIX_PROPOSAL, UNDO_REFUSED, FixProposal, FixVerdict
from incident_commander.api.incident import (
    Attempt,
    FixRun,
    Incident,
    IncidentStatus,
    Outcome,
    Phase,
    StepOutcome,
    TimelineEntry,
)
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_KEPT_ENDS = (
    Reason.UNDONE,
    Reason.LIFTED,
    Reason.UNDO_FAILED,
    Reason.SELF_HEALED,
    Reason.TARGET_DELETED,
    Reason.TARGET_REPLACED,
    Reason.VERIFICATION_INCONCLUSIVE,
)
"""Reasons that end the Incident itself, although the proposed fix was not applied."""


def start_fix(view: View, proposal: FixProposal) -> Transition:
    """Ask the agents to plan the FixProposal, and record the state to return to."""
    incident, status, reference = view.incident, view.incident.status, build_reference(proposal)
    message = f"{reference.author} proposed fix {reference.name}"
    interrupted = _find_phase_entry(status)
    run = FixRun(
        name=reference.name,
        uid=reference.uid,
        after_round=status.consensus.round,
        interrupted=interrupted and interrupted.model_copy(update={"phase": status.phase, "outcome": status.outcome}),
        earlier_plan=status.plan if status.phase.terminal else None,
        paged_at=status.get_page_time(interrupted) if interrupted else None,
    )
    draft = Draft(incident, view.now).set(fix_proposal=reference, fix_run=run, outcome=None, finished_at=None)
    if status.phase is Phase.AWAITING_APPROVAL:
        draft.set(consensus=discard_round(view, message), plan=None, action="", votes="")
    if status.phase is Phase.PENDING and incident.spec.target_ref is not None:
        draft.set(started_at=view.now, target=incident.spec.target_ref.short_ref[:256])
    for condition in (ConditionType.CONSENSUS_REACHED, ConditionType.APPROVED, ConditionType.RESOLVED):
        draft.condition(condition, False, Reason.FIX_PROPOSED, message)
    draft.set(approval=None).record(Reason.FIX_PROPOSED, message)
    return request_plans(view, draft, Reason.FIX_PROPOSED, message)


def await_start(view: View) -> Transition:
    """Keep an Incident that was opened for a FixProposal from being diagnosed, and close it if that never starts."""
    draft, age = Draft(view.incident, view.now), view.now - (view.incident.metadata.creation_timestamp or view.now)
    if (remaining := view.settings.execution_seconds - age.total_seconds()) > 0:
        return draft.build(remaining)
    message = "the proposed fix did not start; nothing was changed"
    return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.FIX_WITHDRAWN, message, resolved=False).build()


def cancel_fix(view: View, reason: Reason, message: str) -> Transition | None:
    """Finish the proposed fix, or return None if the executor has begun it."""
    phase = view.incident.status.phase
    if phase.before_acting or (phase is Phase.EXECUTING and current_attempt(view.incident) is None):
        return finish_fix(view, escalate(Draft(view.incident, view.now), reason, message))
    return None


def yield_to_alert(view: View) -> Transition | None:
    """Cancel a change to a healthy workload if an alert fires before it is applied, so that the alert is diagnosed."""
    if not has_undiagnosed_alert(view.incident):
        return None
    message = f"alert {list_firing(view.incident)[0].name} began to fire; propose the fix again if it still applies"
    return cancel_fix(view, Reason.FAILURE_CHANGED, message)


def yield_to_claim(view: View) -> Transition | None:
    """Cancel a fix that a recorded claim has returned to Planning."""
    claim = view.incident.spec.claim
    is_suspended = view.incident.status.phase is Phase.PLANNING and record_claim(view) is None
    return cancel_fix(view, Reason.CLAIMED, describe_claim(claim)) if claim and is_suspended else None


def withdraw_fix(view: View, proposal: FixProposal, run: FixRun, *, is_revert: bool) -> Transition | None:
    """Cancel the fix or request its undo. Return None to wait, and raise ``Refusal`` if it has to stay applied.

    ``is_revert`` means that the fix removed an earlier change, whose harm may not have shown yet.
    """
    incident, status = view.incident, view.incident.status
    message, attempt = f"{proposal.spec.author} withdrew the fix", find_written_attempt(status, run)
    if attempt is None:
        return cancel_fix(view, Reason.FIX_WITHDRAWN, message) if status.fix_proposal else None
    if run.is_withdrawn or attempt.effective_outcome is StepOutcome.UNDONE:
        return None
    if status.fix_proposal is not None:
        # Only the verdict shows whether undoing the fix of an outage would bring the outage back.
        may_help = is_revert or run.interrupted or (attempt.before and attempt.before.failure)
        if status.phase is not Phase.VERIFYING or may_help or attempt.is_in_git or not is_reversible(incident):
            return None
    elif run.verdict is FixVerdict.REMEDIATED:
        raise Refusal(UNDO_REFUSED, "it ended the outage, which an undo would bring back")
    elif attempt.is_in_git:
        raise Refusal(UNDO_REFUSED, "git now has the fix or a newer change")
    elif attempt != current_attempt(incident) or not status.phase.terminal:
        raise Refusal(UNDO_REFUSED, "the Incident has moved on to another plan")
    elif is_revert:
        raise Refusal(UNDO_REFUSED, REVERT_NEEDS_APPROVER)
    elif attempt.outcome is not StepOutcome.APPLIED or attempt.reason == Reason.NOT_TAKEN_BACK:
        raise Refusal(UNDO_REFUSED, f"an undo was already tried ({attempt.message})")
    run = run.model_copy(update={"is_withdrawn": True})
    draft = Draft(incident, view.now).set(fix_proposal=build_reference(proposal), fix_run=run)
    return roll_back(view, draft, message, Reason.FIX_WITHDRAWN)


def finish_fix(view: View, step: Transition) -> Transition:
    """Continue a step that leaves the proposed fix's phases: record the verdict, and end or resume the Incident."""
    run, end = view.incident.status.fix_run, step.ending
    if run is None or (end is None and step.status.phase is not Phase.DIAGNOSING):
        return step
    run, attempt = judge_run(step.status, run, end), find_written_attempt(step.status, run)
    if end is None and (seen := view.observation) and seen.manual_undo:
        message = f"{run.message}. The fix was not undone because {seen.changed_since}. {seen.manual_undo}"
        run = run.model_copy(update={"message": message[:1024]})
    if attempt is not None and list_leftovers([attempt]):
        run = run.model_copy(update={"message": append_leftovers(run.message, view.incident)})
    update = {"fix_proposal": None, "fix_run": run, "phase": end.phase if end else step.status.phase}
    if all(entry.reason != Reason.PROPOSER_REPLACED for entry in step.status.timeline):
        update["proposer"] = None  # The standby only gave a second opinion.
    status = step.status.model_copy(update=update)
    step = replace(step, status=status, ending=None)
    if end is None:
        return step
    view = replace(view, incident=view.incident.model_copy(update={"status": status}))
    if _resumes_incident(view, run, attempt, end.reason):
        resumed = _resume_incident(view, run, end.reason)
        return replace(
            step, status=resumed.status, announcements=resumed.announcements, requeue_seconds=0.0, ending=None
        )
    draft = Draft(view.incident, view.now, end.actor, announcements=[*step.announcements])
    ended = draft.end(end.phase, end.outcome, end.reason, end.message, resolved=end.is_resolved).build()
    return replace(step, status=ended.status, announcements=ended.announcements)


def _resumes_incident(view: View, run: FixRun, attempt: Attempt | None, reason: Reason) -> bool:
    """Return True if the proposed fix left no lasting change, so that its end is not the end of the Incident."""
    if attempt is None:
        return reason not in _KEPT_ENDS
    if attempt.outcome is StepOutcome.UNDONE:
        return reason is Reason.VERIFICATION_FAILED and not describe_lost_pods(view, attempt)
    if run.reason == Reason.APPROVAL_EXPIRED:
        return run.interrupted is not None
    return run.reason == UNDO_REFUSED and run.verdict is FixVerdict.NO_HARM


def _resume_incident(view: View, run: FixRun, reason: Reason) -> Transition:
    """Return the Incident to the work or the outcome that the proposed fix interrupted."""
    incident, status, earlier = view.incident, view.incident.status, run.interrupted
    draft, consensus = Draft(incident, view.now), status.consensus
    is_written = find_written_attempt(status, run) is not None and reason is not Reason.APPROVAL_EXPIRED
    message = f"proposed fix {run.name}{'' if is_written else ' was not applied'}: {run.message}"[:1024]
    reason = (
        Reason.FIX_WITHDRAWN
        if run.is_withdrawn
        else reason
        if is_written or run.verdict is FixVerdict.REJECTED
        else Reason.FIX_NOT_APPLIED
    )
    if run.verdict is FixVerdict.NO_HARM:
        return draft.end(Phase.RESOLVED, Outcome.NO_HARM, reason, message, resolved=True).build()
    is_round_closed = current_attempt(incident) or any(past.round == consensus.round for past in consensus.history)
    if consensus.round > run.after_round and not is_round_closed:
        draft.set(consensus=discard_round(view, message), approval=None)
    was_held = earlier is not None and earlier.phase is Phase.PLANNING and earlier.reason in GUARD_HOLDS
    had_plan = was_held or (earlier is not None and earlier.phase is Phase.AWAITING_APPROVAL)
    if had_plan and not (is_written and has_lost_suspect(incident)):
        draft.condition(ConditionType.CONSENSUS_REACHED, False, reason, message)  # Ends the proposed fix's own hold.
        return request_plans(view, draft.record(reason, message, warning=True), reason, message)
    if LABEL_FIX_PROPOSAL in incident.metadata.labels and not list_firing(incident) and not _is_escalation(earlier):
        unwritten = Outcome.REJECTED if reason is Reason.REJECTED else Outcome.INCONCLUSIVE
        outcome = Outcome.ROLLED_BACK if is_written else unwritten
        return draft.end(Phase.CLOSED, outcome, reason, message, resolved=False).build()
    if is_written:
        escalated = escalate(draft, reason, message)
        # Alerts that began with the fix remain new, so they are diagnosed if they outlast its undo.
        handled = 0 if has_undiagnosed_alert(incident) else escalated.status.handled_alerts
        return replace(escalated, status=escalated.status.model_copy(update={"handled_alerts": handled}))
    if not any(attempt.round > run.after_round for attempt in status.execution.attempts):
        plan = run.earlier_plan
        draft.set(plan=plan, action=plan.steps[0].action.value if plan else "", votes="")
    if earlier is None or earlier.phase is None or earlier.outcome is None:
        return draft.set(phase=Phase.PENDING, deadline=None).record(reason, message, warning=True).build()
    # A refused plan must not appear as the operator's recommendation.
    if "plan" not in draft.fields:
        return escalate(draft, reason, message)
    draft.end(earlier.phase, earlier.outcome, reason, message, resolved=False).set(handled_alerts=status.handled_alerts)
    if (last := _find_phase_entry(status)) is None or last.serial != earlier.serial:
        return draft.build()  # Users were asked for approval, so they are notified of the result.
    draft.condition(ConditionType.RESOLVED, False, Reason(earlier.reason), earlier.message)
    draft.is_quiet = True
    return draft.set(message=earlier.message, finished_at=earlier.at).build()


def _is_escalation(entry: TimelineEntry | None) -> bool:
    return entry is not None and entry.phase is Phase.ESCALATED


def has_undiagnosed_alert(incident: Incident) -> bool:
    """Return True if an alert fires on an Incident that was opened for a proposed fix."""
    run = incident.status.fix_run
    return run is not None and run.interrupted is None and bool(list_firing(incident))


def _find_phase_entry(status: IncidentStatus) -> TimelineEntry | None:
    return next((entry for entry in reversed(status.timeline) if entry.phase), None)
