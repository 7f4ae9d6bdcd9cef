"""Carry out a requested partial undo, if it is still the one that the user saw."""

import structlog

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._fixes.actions.restore.partial_undo import is_partly_undone
from incident_commander._fixes.actions.send import fetch_object, send
from incident_commander._fixes.actions.write import written_address
from incident_commander._processes.executor import journal, record
from incident_commander._processes.executor.clearance import Clearance
from incident_commander._processes.executor.handover import release_fields
from incident_commander._processes.executor.partial_undo.preview import preview_partial_undo
from incident_commander.api.incident import Incident, StepOutcome, StepRecord
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.reasons import Reason
from incident_commander.errors import Forbidden, Invalid, Refusal

_log = structlog.get_logger(__name__)


async def undo_partly(cluster: Cluster, clock: Clock, incident: Incident, clearance: Clearance) -> list[StepRecord]:
    """Record the intent, write, and return the updated step record.

    Raises ``ClusterError`` if an API request fails, including a conflict. The next call then checks everything again.
    """
    attempt = incident.undo_attempts[-1]
    step, request = attempt.sole_patch, incident.spec.undo
    if step is None or request is None:
        return []
    is_resumed = attempt.outcome is StepOutcome.UNDOING
    attempt = attempt.model_copy(update={"outcome": StepOutcome.UNDOING, "partial_undo": request.plan_digest})
    outcome, reason = StepOutcome.UNDONE, Reason.UNDONE.value
    message = "has its previous values, except in the fields that were edited after the fix"
    try:
        with require_fresh_reads():
            live = await fetch_object(cluster, written_address(step))
            if not (is_resumed and live and is_partly_undone(step, live)):
                undo = await preview_partial_undo(cluster, incident, attempt, clock.now(), clearance.history)
                if undo.digest != request.plan_digest:
                    problem = f"it was edited after the preview; run {incident.undo_command} --partial again"
                    raise Refusal(Reason.CHANGED_SINCE, problem)
                execution = record.with_attempt(incident.status.execution, attempt)
                incident = await journal.store(cluster, incident, execution)
                live = await send(cluster, undo.write, dry_run=False, field_manager=FIELD_MANAGER_EXECUTOR)
        message += await release_fields(cluster, step, live)
    except (Refusal, Invalid, Forbidden) as error:
        outcome, reason, message = StepOutcome.UNDO_FAILED, error.reason, f"no part was undone: {error}"
    _log.info(message, incident=incident.key, step=step.name, outcome=outcome.value, reason=reason)
    now = clock.now()
    attempt = record.with_step(attempt, 0, outcome=outcome, reason=reason, message=message[:1024], finished_at=now)
    attempt = record.finish(attempt, outcome, reason, f"{step.target}: {message}", now)
    await journal.store_outcome(cluster, incident, record.with_attempt(incident.status.execution, attempt))
    return list(attempt.steps)
