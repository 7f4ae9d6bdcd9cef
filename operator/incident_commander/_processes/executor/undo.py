"""Undo of an attempt from its pre-image, last step first, without overwriting later changes by other clients."""

from datetime import datetime, timedelta

import structlog

from incident_commander._core.consensus.digest import plan_digest
from incident_commander._core.ports import ChangeHistory, Clock, Cluster, Object
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._fixes.actions.authorship import find_reverting_manager, last_writer
from incident_commander._fixes.actions.json_patch import is_target
from incident_commander._fixes.actions.send import fetch_object, send
from incident_commander._fixes.actions.write import build_undo_request, is_undone, written_address
from incident_commander._fixes.guards.breaker import get_scope_breaker
from incident_commander._fixes.guards.claim import describe_claim
from incident_commander._fixes.guards.gather import read_breaker
from incident_commander._fixes.guards.past_attempts import WRITE_NOT_FOUND
from incident_commander._fixes.guards.undo_barrier import explain_forbidden_undo
from incident_commander._fixes.planning.fix_proposals.withdrawal import REVERT_NEEDS_APPROVER, is_applied_revert
from incident_commander._fixes.verification.observation import was_reverted
from incident_commander._processes.executor import journal, record
from incident_commander._processes.executor.clearance import Clearance
from incident_commander._processes.executor.handover import release_fields
from incident_commander._processes.executor.leftovers import LeftoverRemoval
from incident_commander._processes.executor.undo_check import explain_unsafe_undo, is_spent_restart
from incident_commander._processes.executor.write import already_written
from incident_commander._reporting.formatting.plans import describe_manual_undo
from incident_commander._reporting.history.attempts import is_revert
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixProposal
from incident_commander.api.incident import NOTHING_TO_UNDO, Attempt, CheckResult, Incident, StepOutcome, StepRecord
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Verb, VerificationPlan
from incident_commander.api.reasons import Reason
from incident_commander.errors import AlreadyExists, Conflict, Forbidden, Invalid, NotFound, Refusal

_log = structlog.get_logger(__name__)

UNDO_TRIES = 5
_SPENT_RESTART = "nothing to undo, because the restart has replaced every pod"
_WITHDRAWAL_PERIOD = timedelta(hours=1)
UNDO_GRACE_PERIOD = timedelta(minutes=5)
"""How long after verification an automatic undo is still allowed, to cover restarts and leader changes."""


async def undo_last_attempt(
    cluster: Cluster, clock: Clock, incident: Incident, clearance: Clearance | None = None
) -> list[StepRecord]:
    """Undo the Incident's last attempt if it is still applied, and return the updated step records.

    The RollingBack phase and the pre-image are the stored intent. The phase alone does not authorise the undo: that
    takes a user's request or a recent attempt (``explain_late_undo``). A multi-step undo is marked started so it is
    always completed. The deny list is not checked again, because nothing on it can have been written.
    With ``clearance``, the failing pods of an undone rollout are then removed.

    Raises ``ClusterError`` if an API request fails; progress is then rediscovered from the cluster.
    """
    attempts = incident.undo_attempts
    if not attempts or not is_still_applied(attempts[-1]):
        return []
    attempt, now = attempts[-1], clock.now()
    if attempt.is_in_git:
        message = "git now has the fix or a newer change; revert that commit instead"
        attempt = record.finish(attempt, StepOutcome.UNDO_FAILED, "OwnedByGitOps", message, now)
        await journal.store_outcome(cluster, incident, record.with_attempt(incident.status.execution, attempt))
        return []
    refusal = await _explain_unauthorised_undo(cluster, incident, attempt, now)
    if attempt.outcome is StepOutcome.INTENDED:
        attempt = await _recover_outcomes(cluster, attempt, now)
    if barrier := await _explain_barrier(cluster, attempt, clearance):
        refusal = f"the change was not undone because {barrier}, so it must be fixed forward"
    if barrier and incident.undo_asked(attempt):
        attempt = record.finish(attempt, StepOutcome.UNDO_FAILED, Reason.ROLLBACK_FORBIDDEN.value, refusal, now)
    refusal = refusal or await explain_kept_fix(cluster, incident, attempt, now, clearance)
    if refusal and is_still_applied(attempt):
        attempt = attempt.model_copy(update={"reason": Reason.NOT_TAKEN_BACK.value, "message": refusal})
    if refusal or not is_still_applied(attempt):
        if attempt != attempts[-1]:
            _log.warning(attempt.message, incident=incident.key, step="undo", reason=attempt.reason)
            await journal.store_outcome(cluster, incident, record.with_attempt(incident.status.execution, attempt))
        return []
    if attempt.outcome is not StepOutcome.UNDOING and len(_list_written_steps(attempt)) > 1:
        attempt = attempt.model_copy(update={"outcome": StepOutcome.UNDOING})
        try:
            incident = await journal.store(cluster, incident, record.with_attempt(incident.status.execution, attempt))
        except Conflict:
            return []
    attempt, undo_records = await _undo_steps(
        cluster, clock, incident, attempt, clearance.history if clearance else None
    )
    # The cleanup takes seconds, during which a user may already re-enable remediation with `allowed-since`.
    undone_at = clock.now()
    if clearance is not None:  # Only now, so that new pods start with every value restored.
        removal = LeftoverRemoval(cluster, clock, clearance, incident, attempt)
        await removal.run()
        incident, attempt = removal.incident, removal.attempt
    attempt = _finish_undo(incident, attempt, undone_at)
    await journal.store_outcome(cluster, incident, record.with_attempt(incident.status.execution, attempt))
    return undo_records


async def _undo_steps(
    cluster: Cluster, clock: Clock, incident: Incident, attempt: Attempt, history: ChangeHistory | None
) -> tuple[Attempt, list[StepRecord]]:
    """Undo the written steps. Return the updated attempt, and their records in the order of the undo."""
    undo_records: list[StepRecord] = []
    is_spent = not incident.undo_asked(attempt) and await is_spent_restart(cluster, attempt)
    for index in _order_undo(attempt):
        step = attempt.steps[index]
        if rollback := _find_remaining_rollback(undo_records):
            outcome, reason, reverter = StepOutcome.UNDO_FAILED, rollback.reason, None
            message = f"left unchanged because the rollback of {rollback.target} could not be undone"
        elif is_spent:
            outcome, reason, message, reverter = StepOutcome.UNDONE, NOTHING_TO_UNDO, _SPENT_RESTART, None
        else:
            outcome, reason, message, reverter = await _undo_step(
                cluster,
                step,
                was_reverted(incident.status.verification, attempt),
                history,
                is_requested=incident.undo_asked(attempt),
            )
        _log.info(message, incident=incident.key, step=step.name, outcome=outcome.value, reason=reason)
        attempt = record.with_step(
            attempt,
            index,
            outcome=outcome,
            reason=reason,
            message=message[:1024],
            reverted_by=reverter,
            finished_at=clock.now(),
        )
        undo_records.append(attempt.steps[index])
    return attempt, undo_records


async def _explain_unauthorised_undo(cluster: Cluster, incident: Incident, attempt: Attempt, now: datetime) -> str:
    """Return why no user's request, verification or withdrawal authorises the undo, or an empty string."""
    late, verification = explain_late_undo(incident, attempt, now), incident.status.verification
    if incident.undo_asked(attempt) or not await _is_withdrawn(cluster, incident, attempt, now):
        return late
    with require_fresh_reads():
        if not await is_applied_revert(cluster, incident.status.plan, attempt):
            return ""
    has_failed = verification and (verification.attempt_id, verification.result) == (attempt.id, CheckResult.FAIL)
    if has_failed or attempt.outcome is not StepOutcome.APPLIED:
        return late  # This undo is due with or without the withdrawal.
    return _describe_kept_fix(incident, REVERT_NEEDS_APPROVER)


async def _explain_barrier(cluster: Cluster, attempt: Attempt, clearance: Clearance | None) -> str:
    """Return why not even a user's request allows the undo. One that has begun is always completed."""
    if attempt.outcome is StepOutcome.UNDOING:
        return ""
    with require_fresh_reads():
        return await explain_forbidden_undo(cluster, attempt, clearance.history if clearance else None)


async def _is_withdrawn(cluster: Cluster, incident: Incident, attempt: Attempt, now: datetime) -> bool:
    """Return True if a proposed fix's author has withdrawn it in time. Its undo must still pass the gate."""
    if (ref := attempt.fix_proposal) is None or attempt.reason == Reason.NOT_TAKEN_BACK:
        return False
    try:
        proposal = FixProposal.model_validate(await cluster.get(FIX_PROPOSAL, incident.metadata.namespace, ref.name))
    except NotFound, Forbidden:
        return False
    return (
        proposal.metadata.uid == ref.uid and proposal.spec.withdrawn and now - attempt.started_at <= _WITHDRAWAL_PERIOD
    )


def _order_undo(attempt: Attempt) -> list[int]:
    """Return the written steps' indexes, last first.

    A proposed fix's ConfigMap data comes before all others, because undoing a restart starts pods that read it.
    """
    indexes, steps = _list_written_steps(attempt)[::-1], attempt.steps
    is_proposed = attempt.fix_proposal or any(s.action is ActionName.PATCH_OBJECT for s in steps)
    if not is_proposed or any(s.action is ActionName.ROLLBACK_ROLLOUT for s in steps):
        return indexes
    return sorted(indexes, key=lambda index: (steps[index].target.kind, steps[index].verb) != ("ConfigMap", Verb.PATCH))


def _find_remaining_rollback(steps: list[StepRecord]) -> StepRecord | None:
    """Return a rollback whose undo failed. Its pods depend on the earlier steps, such as a reverted ConfigMap."""
    failed = (step for step in steps if step.outcome is StepOutcome.UNDO_FAILED)
    return next((step for step in failed if step.action is ActionName.ROLLBACK_ROLLOUT), None)


def explain_late_undo(incident: Incident, attempt: Attempt, now: datetime) -> str:
    """Return why it is too late for an automatic undo, or an empty string if the undo is allowed.

    An automatic undo is part of verification, which lasts at most two windows. After that only a user can request one;
    otherwise a forged phase could reintroduce every old fault. An undo in progress is always completed.
    """
    if incident.undo_asked(attempt) or attempt.outcome is StepOutcome.UNDOING:
        return ""
    if attempt.reason == Reason.NOT_TAKEN_BACK:
        return attempt.message
    plan = incident.status.plan
    certified = plan is not None and plan_digest(plan) == attempt.plan_digest
    verification = plan.verification if plan is not None and certified else VerificationPlan()
    deadline = (attempt.finished_at or attempt.started_at) + timedelta(seconds=2 * verification.window_seconds)
    if now <= deadline + UNDO_GRACE_PERIOD:
        return ""
    return (
        f"the change made at {attempt.started_at:%Y-%m-%d %H:%M} UTC remains applied: the window for an automatic "
        f"undo closed at {deadline:%H:%M}; to revert it, run {incident.undo_command}"
    )


def explain_claim_block(incident: Incident, attempt: Attempt) -> str:
    """Return why a claim prevents the automatic undo of a fully applied attempt, or an empty string."""
    claim = incident.spec.claim
    if claim is None or attempt.outcome is not StepOutcome.APPLIED or incident.undo_asked(attempt):
        return ""
    return f"{describe_claim(claim)}; to revert the fix, run {incident.undo_command}"


async def explain_kept_fix(
    cluster: Cluster, incident: Incident, attempt: Attempt, now: datetime, clearance: Clearance | None
) -> str:
    """Return why only a user may undo the attempt, whatever it wrote, or an empty string."""
    if attempt.outcome is StepOutcome.UNDOING or incident.undo_asked(attempt):
        return ""
    claim = incident.spec.claim if explain_claim_block(incident, attempt) else None
    with require_fresh_reads():
        hold = describe_claim(claim) if claim else await _describe_stop(cluster, incident, attempt, clearance)
        history = clearance.history if clearance else None
        obstacle = await explain_unsafe_undo(cluster, incident, attempt, now, history, hold)
    return obstacle and _describe_kept_fix(incident, obstacle)


def _describe_kept_fix(incident: Incident, obstacle: str) -> str:
    return f"the change was not undone because {obstacle[:300]}; to revert it, run {incident.undo_command}"


async def _describe_stop(cluster: Cluster, incident: Incident, attempt: Attempt, clearance: Clearance | None) -> str:
    """Describe an emergency stop that covers the undo. A breaker that failed fixes have tripped does not."""
    if clearance is None or not any(step.undo_possible for step in attempt.steps):
        return ""
    breaker, _ = await read_breaker(cluster, clearance.operator_namespace)
    scopes = (None, incident.metadata.namespace, *(step.target.namespace for step in attempt.steps))
    stops = (stop for scope in scopes for stop in get_scope_breaker(breaker, scope).stops if stop.by)
    return next((f"of an emergency stop by {stop.by} ({stop.reason})" for stop in stops), "")


async def _recover_outcomes(cluster: Cluster, attempt: Attempt, now: datetime) -> Attempt:
    """Recover from the cluster the step outcomes that a crashed executor did not record."""
    for index, step in enumerate(attempt.steps):
        if step.outcome is not StepOutcome.INTENDED or step.verb is Verb.NONE:
            continue
        message = f"{step.target} does not have the change, so there is nothing to undo"
        not_written = {"outcome": StepOutcome.REFUSED, "reason": WRITE_NOT_FOUND, "message": message}
        values = await already_written(cluster, step) or not_written
        attempt = record.with_step(attempt, index, finished_at=now, **values)
    return record.conclude(attempt, now)


async def note_undone(cluster: Cluster, clock: Clock, incident: Incident) -> None:
    """Record an undo that succeeded but was not stored before the coordinator timed out.

    The target's values are not changed, because the Incident has already been escalated.
    """
    attempt = incident.status.execution.attempts[-1]
    for index in _list_written_steps(attempt):
        step = attempt.steps[index]
        try:
            current = await fetch_object(cluster, written_address(step))
            undo_result = _check_undone(step, current)
        except Refusal:
            return
        if undo_result is None:
            return
        reason, message, reverter = undo_result
        message += await release_fields(cluster, step, current)
        attempt = record.with_step(
            attempt,
            index,
            outcome=StepOutcome.UNDONE,
            reason=reason,
            message=message[:1024],
            reverted_by=reverter,
            finished_at=clock.now(),
        )
    await journal.store_outcome(
        cluster, incident, record.with_attempt(incident.status.execution, _finish_undo(incident, attempt, clock.now()))
    )


def is_still_applied(attempt: Attempt) -> bool:
    """Return True if any part of the attempt may have been written and has not been undone."""
    if attempt.outcome in (StepOutcome.APPLIED, StepOutcome.UNDOING, StepOutcome.INTENDED):
        return True
    return attempt.outcome is StepOutcome.FAILED and any(s.outcome is StepOutcome.APPLIED for s in attempt.steps)


def _list_written_steps(attempt: Attempt) -> list[int]:
    """Return the indexes of the steps that may have been written and have not been undone."""
    not_applied = (StepOutcome.UNDONE, StepOutcome.NO_OP, StepOutcome.REFUSED)
    return [n for n, step in enumerate(attempt.steps) if step.outcome not in not_applied and step.verb is not Verb.NONE]


def _finish_undo(incident: Incident, attempt: Attempt, now: datetime) -> Attempt:
    """Return the attempt as UndoFailed if any step's undo failed, otherwise as Undone."""
    failed = [s for s in attempt.steps if s.outcome is StepOutcome.UNDO_FAILED]
    if failed:
        message = "; ".join(f"{s.target}: {s.message.removeprefix(f'{s.target}: ')}" for s in failed)
        return record.finish(attempt, StepOutcome.UNDO_FAILED, failed[0].reason, message, now)
    undone = [s for s in attempt.steps if s.outcome is StepOutcome.UNDONE]
    message = "; ".join(f"{s.target}: {s.message}" for s in undone) or "there was nothing to undo"
    reason = Reason.LIFTED if incident.is_lift_requested(attempt) else Reason.UNDONE
    return record.finish(attempt, StepOutcome.UNDONE, reason.value, message, now)


def _check_undone(
    step: StepRecord, current: Object | None, reverted_earlier: bool = False
) -> tuple[str, str, str | None] | None:
    """Return the reason, message and external reverter (if any) of a step that is undone, otherwise None.

    ``reverted_earlier`` means that verification saw the revert before the undo was requested. This is needed because a
    client that removes a field, as ``kubectl uncordon`` does, leaves no entry in managedFields.
    """
    undo_result = is_undone(step, current)
    if undo_result is None:
        return None
    if current is None or step.verb is not Verb.PATCH or step.is_trigger or not is_target(step, current):
        return *undo_result, None
    has_manager = last_writer(current, [operation.path for operation in step.operations])[0]
    # A patch can add a list item, and the list's other items keep their managers when a client removes it.
    anonymous = reverted_earlier and (step.action is ActionName.PATCH_OBJECT or not has_manager)
    writer = find_reverting_manager(step, current)
    if writer is None and not anonymous:
        return *undo_result, None
    reverter = writer.manager[:256] if writer is not None else "another client"
    return Reason.CHANGED_BACK, f"{writer or reverter} reverted the change", reverter


async def _undo_step(
    cluster: Cluster,
    step: StepRecord,
    reverted_earlier: bool,
    history: ChangeHistory | None,
    *,
    is_requested: bool = True,
) -> tuple[StepOutcome, str, str, str | None]:
    """Undo one step, retrying on conflicts. Return the outcome, reason, message and any external reverter.

    Unless a user has requested the undo, its failure never advises applying a reverted change again.
    """
    current = None
    try:
        ref = written_address(step)
        for _ in range(UNDO_TRIES):
            current = await fetch_object(cluster, ref)
            if (undo_result := _check_undone(step, current, reverted_earlier)) is not None:
                reason, message, reverter = undo_result
                return StepOutcome.UNDONE, reason, message + await release_fields(cluster, step, current), reverter
            try:
                await send(
                    cluster,
                    build_undo_request(step, current),
                    dry_run=False,
                    field_manager=FIELD_MANAGER_EXECUTOR,
                    history=history,
                )
            except Conflict, NotFound, AlreadyExists:
                continue
    except Refusal as refusal:
        is_advised = refusal.reason == Reason.CHANGED_SINCE and (is_requested or not is_revert(step))
        advice = describe_manual_undo([(step, current)]) if is_advised else ""
        return StepOutcome.UNDO_FAILED, refusal.reason, f"{refusal}. {advice}".removesuffix(". "), None
    except (Invalid, Forbidden) as error:
        return StepOutcome.UNDO_FAILED, error.reason, str(error), None
    return StepOutcome.UNDO_FAILED, "TargetBusy", f"undo failed after {UNDO_TRIES} write conflicts", None
