"""Take an attempt back from its recorded pre-image: last step first, only what still is ours."""

from __future__ import annotations

from datetime import datetime, timedelta

import structlog

from incident_commander.actions.authorship import changed_back_by, last_writer
from incident_commander.actions.json_patch import is_target
from incident_commander.actions.send import look, send
from incident_commander.actions.write import is_undone, shows, to_undo
from incident_commander.api.incident import Attempt, Incident, StepOutcome, StepRecord
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Verb, VerificationPlan
from incident_commander.api.reasons import Reason
from incident_commander.consensus.digest import plan_digest
from incident_commander.errors import AlreadyExists, Conflict, Forbidden, Invalid, NotFound, Refusal
from incident_commander.executor import journal, record
from incident_commander.executor.handover import hand_over
from incident_commander.executor.write import already_written
from incident_commander.guards.claim import held_by
from incident_commander.ports import Clock, Cluster, Object
from incident_commander.verification.observation import reverted

_log = structlog.get_logger(__name__)

UNDO_TRIES = 5
UNDO_PATIENCE = timedelta(minutes=5)
"""How long after the measuring an undo by itself may still come: processes restart, and hand over."""


async def take_back(cluster: Cluster, clock: Clock, incident: Incident) -> list[StepRecord]:
    """Undo the last attempt of the Incident, if it stands, record what became of each step, and answer those.

    Phase RollingBack and the pre-image are the stored intent; whether it may be carried out is asked of a person's own
    word and of our own record (``overdue``), not of the phase. Where more than one step is taken back it is recorded as
    begun, so that half of it is never left. The deny list needs no second look: nothing on it could have been
    written. Raises ``ClusterError`` when the API server does not answer usefully; what was done until then is found
    again by reading.
    """
    attempts = incident.status.execution.attempts
    if not attempts or not stands(attempts[-1]):
        return []
    attempt, now = attempts[-1], clock.now()
    late = overdue(incident, attempt, now)
    if attempt.outcome is StepOutcome.INTENDED:
        attempt = await _found_out(cluster, attempt, now)
    late = late or _left_to_people(incident, attempt)
    if late and stands(attempt):
        attempt = attempt.model_copy(update={"reason": Reason.NOT_TAKEN_BACK.value, "message": late})
    if late or not stands(attempt):
        if attempt != attempts[-1]:
            _log.warning(attempt.message, incident=incident.key, step="undo", reason=attempt.reason)
            await journal.store_outcome(cluster, incident, record.with_attempt(incident.status.execution, attempt))
        return []
    if attempt.outcome is not StepOutcome.UNDOING and len(_written(attempt)) > 1:
        attempt = attempt.model_copy(update={"outcome": StepOutcome.UNDOING})
        try:
            incident = await journal.store(cluster, incident, record.with_attempt(incident.status.execution, attempt))
        except Conflict:
            return []
    taken_back: list[StepRecord] = []
    for index in reversed(_written(attempt)):
        step = attempt.steps[index]
        if rollback := _find_remaining_rollback(taken_back):
            outcome, reason, reverter = StepOutcome.UNDO_FAILED, rollback.reason, None
            message = f"left unchanged because the rollback of {rollback.target} could not be undone"
        else:
            outcome, reason, message, reverter = await _undo_step(
                cluster, step, reverted(incident.status.verification, attempt)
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
        taken_back.append(attempt.steps[index])
    attempt = _conclude(attempt, clock)
    await journal.store_outcome(cluster, incident, record.with_attempt(incident.status.execution, attempt))
    return taken_back


def _find_remaining_rollback(steps: list[StepRecord]) -> StepRecord | None:
    """Return a rollback whose undo failed. Its pods depend on the earlier steps, such as a reverted ConfigMap."""
    failed = (step for step in steps if step.outcome is StepOutcome.UNDO_FAILED)
    return next((step for step in failed if step.action is ActionName.ROLLBACK_ROLLOUT), None)


def overdue(incident: Incident, attempt: Attempt, now: datetime) -> str:
    """Why an undo that no person asks for is too late; empty when it may be carried out.

    An undo by itself belongs to the measuring, which lasts two windows at most (``verification.judge``). Later only a
    person may ask for it: the phase alone could bring back every old fault at once. One that was begun is finished.
    """
    if incident.undo_asked(attempt) or attempt.outcome is StepOutcome.UNDOING:
        return ""
    if attempt.reason == Reason.NOT_TAKEN_BACK:
        return attempt.message
    plan = incident.status.plan
    certified = plan is not None and plan_digest(plan) == attempt.plan_digest
    measured = plan.verification if plan is not None and certified else VerificationPlan()
    ended = (attempt.finished_at or attempt.started_at) + timedelta(seconds=2 * measured.window_seconds)
    if now <= ended + UNDO_PATIENCE:
        return ""
    return (
        f"what was written at {attempt.started_at:%Y-%m-%d %H:%M} UTC stands: the time to measure it and to undo it by"
        f" itself ended at {ended:%H:%M}; kubectl incident undo {incident.metadata.name} takes it back"
    )


def _left_to_people(incident: Incident, attempt: Attempt) -> str:
    """Why what is done whole stays although nobody is late: somebody has taken the Incident over, and did not ask."""
    claim = incident.spec.claim
    if claim is None or attempt.outcome is not StepOutcome.APPLIED or incident.undo_asked(attempt):
        return ""
    return f"{held_by(claim)}; kubectl incident undo {incident.metadata.name} takes back what was done"


async def _found_out(cluster: Cluster, attempt: Attempt, now: datetime) -> Attempt:
    """The attempt with what became of steps whose outcome was never recorded: the executor was lost meanwhile."""
    for index, step in enumerate(attempt.steps):
        if step.outcome is not StepOutcome.INTENDED or step.verb is Verb.NONE:
            continue
        message = f"{step.target} shows no write of ours after the intent, so there is nothing to take back"
        not_written = {"outcome": StepOutcome.REFUSED, "reason": "NotWritten", "message": message}
        values = await already_written(cluster, step) or not_written
        attempt = record.with_step(attempt, index, finished_at=now, **values)
    return record.conclude(attempt, now)


async def note_undone(cluster: Cluster, clock: Clock, incident: Incident) -> None:
    """Record an undo that was asked for and made, and whose record was lost until everybody had given it up.

    No value of the target is changed: what people found there since is theirs to decide about.
    """
    attempt = incident.status.execution.attempts[-1]
    for index in _written(attempt):
        step = attempt.steps[index]
        try:
            found = await look(cluster, shows(step))
            told = _undone(step, found)
        except Refusal:
            return
        if told is None:
            return
        reason, message, reverter = told
        message += await hand_over(cluster, step, found)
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
        cluster, incident, record.with_attempt(incident.status.execution, _conclude(attempt, clock))
    )


def stands(attempt: Attempt) -> bool:
    """Whether something of the attempt may have been written and was not taken back."""
    if attempt.outcome in (StepOutcome.APPLIED, StepOutcome.UNDOING, StepOutcome.INTENDED):
        return True
    return attempt.outcome is StepOutcome.FAILED and any(s.outcome is StepOutcome.APPLIED for s in attempt.steps)


def _written(attempt: Attempt) -> list[int]:
    """The steps, by place, that may have been written and were not taken back."""
    over = (StepOutcome.UNDONE, StepOutcome.NO_OP, StepOutcome.REFUSED)
    return [n for n, step in enumerate(attempt.steps) if step.outcome not in over and step.verb is not Verb.NONE]


def _conclude(attempt: Attempt, clock: Clock) -> Attempt:
    failed = [s for s in attempt.steps if s.outcome is StepOutcome.UNDO_FAILED]
    if failed:
        message = "; ".join(f"{s.target}: {s.message}" for s in failed)
        return record.finish(attempt, StepOutcome.UNDO_FAILED, failed[0].reason, message, clock.now())
    undone = [s for s in attempt.steps if s.outcome is StepOutcome.UNDONE]
    message = "; ".join(f"{s.target}: {s.message}" for s in undone) or "there was nothing to take back"
    return record.finish(attempt, StepOutcome.UNDONE, "Undone", message, clock.now())


def _undone(step: StepRecord, found: Object | None, before_us: bool = False) -> tuple[str, str, str | None] | None:
    """As ``is_undone``, and whether somebody did it by hand. ``before_us``: it was so before the undo was asked for.

    Who removes a field, as ``kubectl uncordon`` does, leaves no name behind.
    """
    told = is_undone(step, found)
    if told is None:
        return None
    if found is None or step.verb is not Verb.PATCH or not is_target(step, found):
        return *told, None
    nameless = before_us and not last_writer(found, [operation.path for operation in step.operations])[0]
    writer = changed_back_by(step, found)
    if writer is None and not nameless:
        return *told, None
    reverter = writer.manager[:256] if writer is not None else "somebody"
    return Reason.CHANGED_BACK, f"{writer or reverter} had changed it back", reverter


async def _undo_step(cluster: Cluster, step: StepRecord, before_us: bool) -> tuple[StepOutcome, str, str, str | None]:
    try:
        at = shows(step)
        for _ in range(UNDO_TRIES):
            found = await look(cluster, at)
            if (told := _undone(step, found, before_us)) is not None:
                reason, message, reverter = told
                return StepOutcome.UNDONE, reason, message + await hand_over(cluster, step, found), reverter
            try:
                await send(cluster, to_undo(step, found), dry_run=False, field_manager=FIELD_MANAGER_EXECUTOR)
            except (Conflict, NotFound, AlreadyExists):
                continue
    except Refusal as refusal:
        return StepOutcome.UNDO_FAILED, refusal.reason, str(refusal), None
    except (Invalid, Forbidden) as error:
        return StepOutcome.UNDO_FAILED, error.reason, str(error), None
    return StepOutcome.UNDO_FAILED, "TargetBusy", f"it changed {UNDO_TRIES} times while it was to be undone", None
