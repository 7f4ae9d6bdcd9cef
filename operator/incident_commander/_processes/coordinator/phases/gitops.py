"""The waits of a plan that goes through git: for its repository change, for the merge, and for a pause to end."""

from datetime import datetime, timedelta

from incident_commander._fixes.gitops.plans import attach_change, convert_to_proposal
from incident_commander._fixes.gitops.wording import describe_git_task, get_change
from incident_commander._fixes.planning.prevention import may_restart_automatically
from incident_commander._fixes.planning.preventive_revert import is_preventive_revert
from incident_commander._processes.coordinator.phases.again import reopen_incident
from incident_commander._processes.coordinator.phases.outcome import escalate
from incident_commander._processes.coordinator.phases.vote import open_round
from incident_commander._processes.coordinator.relations.transitions import turn_into_offer
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.gitops import (
    FORGE_UNAVAILABLE,
    HEALTH_CHECK_RUNNING,
    Delivery,
    ForgeOutage,
    Pause,
    PullRequestState,
)
from incident_commander.api.incident import (
    AlertStatus,
    Attempt,
    CheckResult,
    Incident,
    Outcome,
    Phase,
    StepOutcome,
    Verification,
)
from incident_commander.api.plan import Plan, VerificationPlan
from incident_commander.api.reasons import Reason

PREPARATION_SECONDS = 120
RESUME_CHECKS = VerificationPlan(window_seconds=600, alert_resolved=False)
_POLL_SECONDS = 30.0
_MAX_FORGE_RETRIES = 3
_MAX_HEALTH_CHECK_WAIT = timedelta(hours=1)
_MAX_FORGE_WAIT_SECONDS = 60
_MIN_REVIEW_SECONDS = 3600


def recommend_proposal(draft: Draft, plan: Plan) -> Transition:
    """Close the Incident with a change that a user must make in git."""
    message = f"{plan.proposal_reason}; proposed: {plan.summary}"
    draft.set(plan=plan, action=plan.steps[0].action.value)
    return draft.end(Phase.CLOSED, Outcome.RECOMMENDED, Reason.GITOPS_PROPOSAL, message, resolved=False).build()


def await_change(view: View, draft: Draft, plan: Plan) -> Transition:
    """Open the vote once the executor has computed the repository change, or fall back to a proposal."""
    is_unmerged_revert = plan.delivery is Delivery.PULL_REQUEST and is_preventive_revert(plan)
    if is_unmerged_revert and may_restart_automatically(view.incident, view.policy, view.target_object):
        reason = "make the change in git, because an open pull request would block the automatic restart"
        return recommend_proposal(draft, convert_to_proposal(plan, reason))
    status = view.incident.status
    prepared, waiting = status.execution.preparation, find_condition(status.conditions, ConditionType.CONSENSUS_REACHED)
    if prepared is not None and prepared.plan_digest == plan.digest:
        if prepared.change is not None:
            draft.record(Reason.PLANNED, plan.summary)
            return open_round(view, draft, turn_into_offer(view, draft, attach_change(plan, prepared.change)))
        problem = prepared.problem
    elif waiting is None or waiting.reason != Reason.READING_REPOSITORY or status.phase is not Phase.PLANNING:
        message = "the executor is computing the repository change"
        draft.set(phase=Phase.PLANNING, deadline=view.after(PREPARATION_SECONDS), message=message)
        draft.condition(ConditionType.CONSENSUS_REACHED, False, Reason.READING_REPOSITORY, message)
        return draft.record(Reason.READING_REPOSITORY, message, event=False).build(PREPARATION_SECONDS)
    elif not view.overdue:
        return draft.build(view.until_deadline())
    else:
        problem = "the repository could not be read in time; check the forge and the executor's log"
    reason = f"make the change in git, because no pull request could be prepared: {problem}"
    return recommend_proposal(draft, convert_to_proposal(plan, reason))


def retry_after_outage(view: View) -> Transition | None:
    """Reopen an Incident that got only a proposal because its forge was down. Otherwise return None."""
    incident, status = view.incident, view.incident.status
    prepared = status.execution.preparation
    if prepared is None or prepared.forge_outage is not ForgeOutage.ENDED or status.outcome is not Outcome.RECOMMENDED:
        return None
    if status.plan is None or status.plan.digest != prepared.plan_digest:
        return None
    proposals = sum(entry.reason == Reason.GITOPS_PROPOSAL for entry in status.timeline)
    is_firing = any(alert.status is AlertStatus.FIRING for alert in incident.spec.alerts)
    has_recovered = status.problem is not None and status.problem.recovered_at is not None
    if proposals > _MAX_FORGE_RETRIES or has_recovered or not is_firing or incident.spec.claim or incident.spec.closure:
        return None
    draft = Draft(incident, view.now).set(hypotheses=[], plan=None)
    return reopen_incident(view, draft, "the forge is available again; planning the fix again")


def follow_request(view: View, attempt: Attempt) -> Transition | None:
    """Wait for the forge or an open pull request, or finish after a closed one. Return None in any other state."""
    status, request = view.incident.status, attempt.pull_request
    draft = Draft(view.incident, view.now, actor="executor")
    if attempt.is_mitigation:
        return None
    if request is None:
        return _await_forge(view, draft, attempt)
    if attempt.outcome is StepOutcome.INTENDED and attempt.reason == HEALTH_CHECK_RUNNING:
        return _await_health_check(view, draft, attempt)
    if request.state is PullRequestState.CLOSED:
        message = f"{request.url} was closed without a merge; nothing was changed"
        draft.condition(ConditionType.EXECUTED, False, Reason.REJECTED, message)
        return draft.end(Phase.CLOSED, Outcome.REJECTED, Reason.REJECTED, message, resolved=False).build()
    if request.state is not PullRequestState.OPEN or attempt.outcome is not StepOutcome.INTENDED:
        return None
    if status.phase is not Phase.AWAITING_MERGE:
        message = f"review and merge {request.url} or close it to reject the fix{_advise_sync(view, attempt)}"
        message += f". The cluster was not patched: {attempt.patch_problem}" if attempt.patch_problem else ""
        draft.set(phase=Phase.AWAITING_MERGE, outcome=None, finished_at=None, deadline=None, message=message[:1024])
        draft.condition(ConditionType.EXECUTED, False, Reason.PULL_REQUEST_OPENED, message)
        draft.record(Reason.PULL_REQUEST_OPENED, message)
    return draft.build(_POLL_SECONDS)


def _advise_sync(view: View, attempt: Attempt) -> str:
    change = get_change(view.incident, attempt)
    return f". Sync {change.manual_sync} manually to deploy the merge" if change and change.manual_sync else ""


def _await_health_check(view: View, draft: Draft, attempt: Attempt) -> Transition | None:
    """Keep extending the deadline of a merge that waits behind a Flux health check, up to a limit."""
    status, seconds = view.incident.status, view.settings.execution_seconds
    merges = (entry.at for entry in reversed(status.timeline) if entry.reason == Reason.PULL_REQUEST_MERGED)
    if view.now - next(merges, attempt.started_at) > _MAX_HEALTH_CHECK_WAIT:
        return None
    if status.message != attempt.message or (status.deadline or view.now) < view.after(seconds // 2):
        draft.set(deadline=view.after(seconds), message=attempt.message)
    return draft.build(_POLL_SECONDS)


def follow_escalation(view: View) -> Transition | None:
    """Continue an escalated Incident once its pull request is found or deployed. Otherwise return None."""
    incident, status = view.incident, view.incident.status
    attempt, plan, check = next(iter(status.current_attempts[-1:]), None), status.plan, status.verification
    if status.phase is not Phase.ESCALATED or incident.spec.closure or attempt is None or plan is None:
        return None
    if (
        (request := attempt.pull_request) is None
        or plan.digest != attempt.plan_digest
        or status.has_request_expired(attempt)
    ):
        return None
    if not attempt.is_mitigation:
        return follow_request(view, attempt) if attempt.open_request else None
    if request.deployed_at is None or (check and (check.is_after_merge or check.result is CheckResult.PASS)):
        return None
    ended_at = next(
        (entry.at for entry in status.timeline if entry.outcome and entry.at >= attempt.started_at), view.now
    )
    if attempt.outcome is StepOutcome.APPLIED and request.deployed_at < ended_at:
        return None  # The verification has already covered the merge.
    deadline = view.after(plan.verification.window_seconds)
    check = Verification(attempt_id=attempt.id, started_at=view.now, deadline=deadline, is_after_merge=True)
    message = f"pull request #{request.number} was merged and deployed; verifying the fix"
    draft = Draft(incident, view.now, actor="executor").set(outcome=None, finished_at=None, message=message)
    draft.set(phase=Phase.VERIFYING, deadline=deadline, verification=check)
    draft.condition(ConditionType.EXECUTED, True, Reason.PULL_REQUEST_MERGED, message)
    return draft.record(Reason.PULL_REQUEST_MERGED, message).build(0.0)


def _await_forge(view: View, draft: Draft, attempt: Attempt) -> Transition | None:
    """Escalate once a forge outage has kept the pull request from opening for a minute.

    A new plan could open a second request, because the response to the first may have been lost.
    """
    if attempt.outcome is not StepOutcome.INTENDED or attempt.reason != FORGE_UNAVAILABLE:
        return None
    if (remaining := _MAX_FORGE_WAIT_SECONDS - (view.now - attempt.started_at).total_seconds()) > 0:
        return draft.build(remaining)
    message = f"make the planned change in git, because no pull request could be opened: {attempt.message}"[:1024]
    draft.condition(ConditionType.EXECUTED, False, Reason.EXECUTION_TIMED_OUT, message)
    return escalate(draft, Reason.EXECUTION_TIMED_OUT, message)


def await_merge(view: View) -> Transition:
    """Advance an Incident in phase AwaitingMerge."""
    draft = Draft(view.incident, view.now, actor="executor")
    if not (attempts := view.incident.status.execution.attempts):
        return escalate(draft, Reason.EXECUTION_FAILED, "no pull request is recorded")
    attempt, request = attempts[-1], attempts[-1].pull_request
    if attempt.pause is not None:
        return report_pause(view) or _restore_outcome(view, draft)
    if (transition := _expire_request(view, attempt) or follow_request(view, attempt)) is not None:
        return transition
    if request is None or request.state is not PullRequestState.MERGED:
        return escalate(draft, Reason.EXECUTION_FAILED, attempt.message)
    message, seconds = (
        f"pull request #{request.number} was merged; waiting for the sync{_advise_sync(view, attempt)}",
        view.settings.execution_seconds,
    )
    draft.set(phase=Phase.EXECUTING, deadline=view.after(seconds), message=message[:1024])
    return draft.record(Reason.PULL_REQUEST_MERGED, message).build(float(seconds))


def _expire_request(view: View, attempt: Attempt) -> Transition | None:
    """End a proposed fix whose pull request is not merged in time, because it blocks all other fixes for the workload.

    ``finish_fix`` then resumes the Incident, unless it was opened for the fix.
    """
    status, request = view.incident.status, attempt.open_request
    if request is None or status.fix_proposal is None:
        return None
    seconds = max(_MIN_REVIEW_SECONDS, view.policy.spec.approval.expires_after_seconds if view.policy else 0)
    if (view.now - attempt.started_at).total_seconds() < seconds:
        return None
    draft, message = Draft(view.incident, view.now), f"{request.url} was not merged within {seconds // 60} minutes"
    draft.condition(ConditionType.EXECUTED, False, Reason.APPROVAL_EXPIRED, message)
    return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.APPROVAL_EXPIRED, message, resolved=False).build()


def is_unmerged(incident: Incident) -> bool:
    """Return True if the Incident waits for a pull request and has changed nothing in the cluster."""
    return incident.status.phase is Phase.AWAITING_MERGE and any(
        attempt.pause is None and not attempt.is_in_git for attempt in incident.status.execution.attempts[-1:]
    )


def report_pause(view: View) -> Transition | None:
    """Page, and reopen a finished Incident, if its pause needs attention. Otherwise return None."""
    status, draft = view.incident.status, Draft(view.incident, view.now, actor="executor")
    attempt = status.execution.attempts[-1] if status.execution.attempts else None
    if attempt is None or (pause := attempt.active_pause) is None or not pause.problem:
        return None
    step = describe_git_task(view.incident) or "correct that first"
    message = f"{pause.reconciler} is still paused: {pause.problem}. Resuming redeploys the fault, so {step}"
    if status.phase is Phase.VERIFYING:
        if [entry.reason for entry in status.timeline if entry.phase][-1:] == [Reason.PAUSE_NEEDS_ATTENTION]:
            return None
        return draft.page(Reason.PAUSE_NEEDS_ATTENTION, message).build(0.0)
    draft.set(message=message[:1024])
    if status.phase.terminal:
        draft.set(phase=Phase.AWAITING_MERGE, outcome=None, finished_at=None)
        draft.condition(ConditionType.RESOLVED, False, Reason.PAUSE_NEEDS_ATTENTION, message)
        draft.record(Reason.PAUSE_NEEDS_ATTENTION, message, warning=True)
    return draft.build()


def find_unverified_resume(incident: Incident, now: datetime) -> Pause | None:
    """Return a resolved Incident's pause if a revision from git has replaced the fix within the last few minutes."""
    pause = next((attempt.pause for attempt in incident.status.execution.attempts[-1:]), None)
    if incident.status.phase is not Phase.RESOLVED or pause is None or not pause.revision or pause.ended_at is None:
        return None
    return pause if now < pause.ended_at + timedelta(seconds=RESUME_CHECKS.window_seconds) else None


def verify_resume(view: View) -> Transition | None:
    """Escalate if the pods of the revision that ended a pause keep failing. Return None if there is none to verify."""
    if (pause := find_unverified_resume(view.incident, view.now)) is None:
        return None
    draft = Draft(view.incident, view.now)
    if view.observation is None or not view.observation.failed_permanently:
        return draft.build(_POLL_SECONDS)
    failure = "; ".join(check.message for check in view.observation.checks)
    message = f"the workload fails since the pause ended at revision {pause.revision[:7]}; fix it in git: {failure}"
    draft.condition(ConditionType.VERIFIED, False, Reason.VERIFICATION_FAILED, message)
    return escalate(draft, Reason.VERIFICATION_FAILED, message)


def _restore_outcome(view: View, draft: Draft) -> Transition:
    """Finish the Incident as it had finished before its pause needed attention."""
    end = next((entry for entry in reversed(view.incident.status.timeline) if entry.outcome is not None), None)
    if end is None or end.phase is None or end.outcome is None:
        return escalate(draft, Reason.ESCALATED, "the outcome before the pause is not recorded; check the target")
    draft.end(end.phase, end.outcome, Reason(end.reason), end.message, resolved=end.phase is Phase.RESOLVED)
    return draft.set(finished_at=end.at).build()
