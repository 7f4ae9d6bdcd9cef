"""Derive a FixProposal's verdict and status from its Incident. Pure."""

from datetime import datetime, timedelta
from typing import Any

from incident_commander._fixes.guards.past_attempts import may_have_written
from incident_commander._processes.coordinator.transition import Ending
from incident_commander._reporting.summary.work import find_objection
from incident_commander.api.fix_proposal import UNDO_REFUSED, FixPhase, FixProposal, FixProposalStatus, FixVerdict
from incident_commander.api.incident import Attempt, CheckResult, FixRun, IncidentStatus, Outcome, Phase, StepOutcome
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import strip_check_names

_MAX_CLOSING_TIME = timedelta(minutes=1)
_PHASES = {
    Phase.AWAITING_APPROVAL: FixPhase.AWAITING_APPROVAL,
    Phase.AWAITING_MERGE: FixPhase.AWAITING_MERGE,
    Phase.EXECUTING: FixPhase.APPLYING,
    Phase.VERIFYING: FixPhase.VERIFYING,
    Phase.ROLLING_BACK: FixPhase.UNDOING,
}
_UNWRITTEN_VERDICTS: dict[str, FixVerdict] = {
    Reason.REJECTED: FixVerdict.REJECTED,
    Reason.APPROVAL_EXPIRED: FixVerdict.REJECTED,
    Reason.FIX_WITHDRAWN: FixVerdict.WITHDRAWN,
}
_WITHDRAWAL_WAITS = {
    Phase.VERIFYING: "the withdrawal waits for verification, which undoes a fix that does not help",
    Phase.AWAITING_MERGE: "close the pull request to complete the withdrawal",
}


def find_written_attempt(status: IncidentStatus, run: FixRun) -> Attempt | None:
    """Return the proposed fix's attempt, if it may have changed anything."""
    own = (a for a in reversed(status.execution.attempts) if a.fix_proposal and a.fix_proposal.uid == run.uid)
    return next(filter(may_have_written, own), None)


def judge_run(status: IncidentStatus, run: FixRun, end: Ending | None) -> FixRun:
    """Add the verdict for the way in which the ordinary phases ended the fix. Without ``end``, they diagnose again."""
    attempt, last = find_written_attempt(status, run), end or status.timeline[-1]
    reason, message = str(last.reason), last.message
    if attempt is None:
        verdict = _UNWRITTEN_VERDICTS.get(reason, FixVerdict.REFUSED)
        reason, message = _find_objection(status, reason) or (reason, message)
        if end is None or reason in (Reason.UNDONE, Reason.LIFTED):
            message = f"the Incident has changed ({message[:800]}); propose the fix again if it still applies"
    elif attempt.effective_outcome is StepOutcome.UNDONE:
        verdict = FixVerdict.UNDONE
        if run.is_withdrawn and reason != Reason.UNDO_FAILED:
            reason, message = Reason.FIX_WITHDRAWN, "the change was undone at its author's request"
    elif run.is_withdrawn:
        is_intact = all(step.effective_outcome is not StepOutcome.UNDONE for step in attempt.steps)
        verdict = run.verdict if run.verdict and is_intact else FixVerdict.UNVERIFIED
        reason, message = UNDO_REFUSED, attempt.message
    elif end is not None and end.phase is Phase.RESOLVED:
        verdict = FixVerdict.NO_HARM if end.outcome is Outcome.NO_HARM else FixVerdict.REMEDIATED
    else:
        verdict = FixVerdict.UNVERIFIED
    message = strip_check_names(message, status.verification.checks if status.verification else ())
    return run.model_copy(update={"verdict": verdict, "reason": str(reason), "message": message[:1024]})


def _find_objection(status: IncidentStatus, reason: str) -> tuple[str, str] | None:
    """Return the reason and message of the guard or the voters behind a general refusal."""
    if reason == Reason.NO_PLAN and status.rejected_plans:
        return status.rejected_plans[0].reason, status.rejected_plans[0].message
    return find_objection(status, reason)


def mirror_status(proposal: FixProposal, status: IncidentStatus, run: FixRun, now: datetime) -> FixProposalStatus:
    """Return the FixProposal's status for the state of its Incident."""
    attempt, check, plan = find_written_attempt(status, run), status.verification, status.plan
    update: dict[str, Any] = {}
    if plan is not None and plan.fix_proposal is not None and plan.fix_proposal.uid == run.uid:
        update["plan_digest"] = plan.digest
    if attempt is not None and check is not None and check.attempt_id == attempt.id and check.result is not None:
        failed = [f"{c.name}: {c.message}"[:1024] for c in check.checks if c.result is not CheckResult.PASS]
        update |= {"before": check.before, "after": check.after, "effect": check.effect, "failed_checks": failed}
    current = proposal.status.model_copy(update=update)
    if status.fix_proposal is not None or run.verdict is None:
        wait = _WITHDRAWAL_WAITS.get(status.phase) if proposal.spec.withdrawn else None
        progress = {"reason": status.timeline[-1].reason, "message": wait or status.message}
        phase = _PHASES.get(status.phase, FixPhase.VOTING)
        return current.model_copy(update={"phase": phase, "verdict": None, "finished_at": None, **progress})
    if attempt is not None and attempt.effective_outcome is StepOutcome.UNDONE and run.verdict is not FixVerdict.UNDONE:
        return finish_status(current, FixVerdict.UNDONE, Reason.UNDONE, attempt.message, now)
    if current.reason == UNDO_REFUSED:
        return current
    if attempt is not None and current.verdict is None and _is_request_closing(status, attempt, now):
        return current
    own = [a for a in status.execution.attempts if a.fix_proposal and a.fix_proposal.uid == run.uid]
    if run.verdict is FixVerdict.UNVERIFIED and own and attempt is None:
        message = f"the fix was not applied ({run.message[:800]}); propose it again if it still applies"
        return finish_status(current, _UNWRITTEN_VERDICTS.get(run.reason, FixVerdict.REFUSED), run.reason, message, now)
    return finish_status(current, run.verdict, run.reason, run.message, now)


def _is_request_closing(status: IncidentStatus, attempt: Attempt, now: datetime) -> bool:
    """Return True while the executor may be closing the fix's pull request. Only that shows whether it was merged."""
    is_unmerged = attempt.outcome is StepOutcome.INTENDED and attempt.open_request is not None
    return is_unmerged and now - status.timeline[-1].at < _MAX_CLOSING_TIME


def finish_status(
    status: FixProposalStatus, verdict: FixVerdict, reason: str, message: str, now: datetime
) -> FixProposalStatus:
    """Return the status with a verdict."""
    result = {"verdict": verdict, "reason": str(reason), "message": message[:1024]}
    return status.model_copy(update={"phase": FixPhase.FINISHED, "finished_at": status.finished_at or now, **result})
