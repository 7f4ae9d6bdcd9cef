"""Follow an attempt that the approver or the Helm runner carries out. The executor only clears and records it."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import ChangeHistory, Cluster
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._fixes.actions.delegated.progress import Progress, read_progress
from incident_commander._processes.executor import journal, record
from incident_commander.api.delegation import HELM_RUNNER, NOT_CARRIED_OUT, RollbackState
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.reasons import Reason
from incident_commander.errors import Conflict

WRITE_TIMEOUT = timedelta(minutes=8)
"""How long an interrupted ``kubectl incident approve`` can be run again. Below the execution timeout."""
AWAITING_WRITE = "AwaitingApproversWrite"
_POLL_SECONDS = 2.0
RUNNER_TIMEOUT = timedelta(seconds=90)
"""How long the Helm runner may take to start or refuse a rollback."""
_OUTCOMES = {
    RollbackState.DONE: StepOutcome.APPLIED,
    RollbackState.REFUSED: StepOutcome.REFUSED,
    RollbackState.INCOMPLETE: StepOutcome.FAILED,
}
_UNDO_MARGIN = timedelta(seconds=10)
"""An undo that has not arrived is reported this long before the coordinator would blame the executor."""


async def follow_delegated(
    cluster: Cluster, history: ChangeHistory | None, incident: Incident, attempt: Attempt, now: datetime
) -> float | None:
    """Record the writes or undos that have arrived, and return the delay of the next poll in seconds, if any."""
    with require_fresh_reads():
        progress = [await read_progress(cluster, history, step) for step in attempt.steps]
    if attempt.outcome is not StepOutcome.INTENDED:
        updated, is_waiting = _record_undo(incident, attempt, progress, now)
    elif attempt.lent_rollback:
        updated, is_waiting = _record_report(incident, attempt, now)
    else:
        updated, is_waiting = _record_writes(incident, attempt, progress, now)
    if updated != attempt:
        try:
            await journal.store(cluster, incident, record.with_attempt(incident.status.execution, updated))
        except Conflict:
            return 0.2
    return _POLL_SECONDS if is_waiting else None


def _record_report(incident: Incident, attempt: Attempt, now: datetime) -> tuple[Attempt, bool]:
    """Copy the runner's result. It starts only if the Incident is unchanged, so it cannot start after a timeout."""
    report, waited = incident.find_rollback_report(attempt), now - attempt.started_at
    if report and report.state in _OUTCOMES:
        outcome, reason, message = _OUTCOMES[report.state], report.reason, report.message
    elif report and waited >= WRITE_TIMEOUT:
        outcome, reason, message = (
            StepOutcome.FAILED,
            "",
            "helm rollback has started, but has not ended; check its hooks",
        )
    elif report is None and (waited >= RUNNER_TIMEOUT or incident.status.phase is not Phase.EXECUTING):
        outcome, reason = StepOutcome.REFUSED, NOT_CARRIED_OUT
        message = (
            f"the Helm release was not rolled back; check that Deployment {HELM_RUNNER} of the operator is running"
        )
    else:
        waiting = {"reason": "HelmRunning", "message": "helm rollback is running; if that lasts, check its hooks"}
        return attempt.model_copy(update=waiting if report else {}), True
    values = {"outcome": outcome, "reason": (reason or outcome.value)[:256], "finished_at": now}
    for index in range(len(attempt.steps)):
        attempt = record.with_step(attempt, index, **values)
    return record.finish(attempt, outcome, reason or outcome.value, message, now), False


def _record_writes(
    incident: Incident, attempt: Attempt, progress: Sequence[Progress], now: datetime
) -> tuple[Attempt, bool]:
    command = f"kubectl incident approve {incident.metadata.name} -n {incident.metadata.namespace}"
    is_over = incident.status.phase is not Phase.EXECUTING or now >= attempt.started_at + WRITE_TIMEOUT
    for index, (step, state) in enumerate(zip(attempt.steps, progress, strict=True)):
        if step.outcome is not StepOutcome.INTENDED or step.delegation is None:
            continue
        change, values = step.delegation.description, None
        if state is Progress.REVERTED:
            values = {"outcome": StepOutcome.APPLIED, "reason": "Applied"}
            if step.delegation.helm_release:
                values["message"] = _describe_rollback(step.delegation.helm_release, step.target)
        elif is_over and state is Progress.OVERWRITTEN:
            message = f"another change has replaced {change}"
            values = {"outcome": StepOutcome.REFUSED, "reason": Reason.PLAN_STALE, "message": message}
        elif is_over:
            message = f"the plan was approved, but the operator did not see {change} reverted"
            values = {"outcome": StepOutcome.REFUSED, "reason": NOT_CARRIED_OUT, "message": message}
        attempt = record.with_step(attempt, index, finished_at=now, **values) if values else attempt
    if all(step.outcome is not StepOutcome.INTENDED for step in attempt.steps):
        return record.conclude(attempt, now), False
    message = f"waiting for the approver's write; if the command was interrupted, run {command} again"
    return attempt.model_copy(update={"reason": AWAITING_WRITE, "message": message}), True


def _describe_rollback(release: str, workload: TargetRef) -> str:
    """State only what was seen. Helm can fail after it has written the workload, and its history is in Secrets."""
    return (
        f"the approver's rollback of Helm release {release} has restored the pod template of {workload}; "
        f"helm history {release} -n {workload.namespace} shows whether Helm completed it"
    )


def _record_undo(
    incident: Incident, attempt: Attempt, progress: Sequence[Progress], now: datetime
) -> tuple[Attempt, bool]:
    applied = [index for index, step in enumerate(attempt.steps) if step.outcome is StepOutcome.APPLIED]
    if not applied or attempt.outcome not in (StepOutcome.APPLIED, StepOutcome.FAILED):
        return attempt, False
    is_asked = incident.undo_asked(attempt)
    if all(progress[index] is Progress.IN_EFFECT for index in applied):
        reason, author = (Reason.UNDONE, None) if is_asked else (Reason.CHANGED_BACK, "another client")
        changes = dict.fromkeys(step.delegation.description for step in attempt.steps if step.delegation)
        message = f"{' and '.join(changes)} {'are' if len(changes) > 1 else 'is'} in effect again"[:1024]
        values = {"outcome": StepOutcome.UNDONE, "reason": reason.value, "reverted_by": author, "message": message}
        for index in applied:
            attempt = record.with_step(attempt, index, finished_at=now, **values)
        return record.finish(attempt, StepOutcome.UNDONE, Reason.UNDONE.value, message, now), False
    if not is_asked:
        message = f"only a user can undo this write; to revert it, run {incident.undo_command}"
        return attempt.model_copy(update={"reason": Reason.NOT_TAKEN_BACK.value, "message": message}), False
    if now + _UNDO_MARGIN < (incident.status.deadline or now):
        return attempt, True
    message = "the undo was requested, but the operator did not see its write, which only kubectl incident undo makes"
    return record.finish(attempt, StepOutcome.UNDO_FAILED, NOT_CARRIED_OUT, message, now), False
