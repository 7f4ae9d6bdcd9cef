"""Pure functions that build and update the attempts and steps in ``status.execution``."""

from collections.abc import Mapping
from datetime import datetime, timedelta

from incident_commander._fixes.guards.loop import compute_write_digest
from incident_commander._fixes.planning.approval.permissions import find_undo_permission
from incident_commander._fixes.planning.stuck_pods import TEMPLATE_NOT_OBSERVED
from incident_commander.api.gitops import Delivery, Pause
from incident_commander.api.incident import (
    MAX_ATTEMPTS,
    Attempt,
    Execution,
    Incident,
    StepOutcome,
    StepRecord,
    attempt_id,
)
from incident_commander.api.meta import format_time
from incident_commander.api.plan import Plan, Step, Verb, name_replacement_step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

EVICTION_PAUSE = 10.0
"""Seconds between retries of a refused eviction. ``kubectl drain`` also retries."""
EVICTION_TIMEOUT = timedelta(minutes=5)
"""How long a drain waits for replacement pods to become ready before it is undone. Below the execution timeout."""
CONTROLLER_POLL_SECONDS = 2.0
_FIRST_POLL_SECONDS = 0.25
"""A healthy controller observes a change within milliseconds."""
CONTROLLER_TIMEOUT = timedelta(minutes=1)
"""How long to wait for a workload's controller to observe a new pod template."""
RESTART_NOT_SERVING = "RestartNotServing"
RESTART_TIMEOUT = timedelta(minutes=3)
"""How long the next restart waits for a new pod of the previous one."""
_RETRYABLE_REASONS = frozenset({"DisruptionBudgetSpent", "DisruptionBudgetsUnknown", "BelowHealthyFloor"})


def new_attempt(incident: Incident, plan: Plan, now: datetime) -> Attempt:
    """Build an attempt that records the intent of every step, to be stored before the first write."""
    round_ = incident.status.consensus.round
    paused = plan.repository_change.pauses if plan.repository_change and plan.delivery is Delivery.MITIGATE else None
    return Attempt(
        id=attempt_id(round_, plan.digest),
        round=round_,
        plan_digest=plan.digest,
        runbook=plan.runbook,
        fix_proposal=plan.fix_proposal,
        write_digest=compute_write_digest(plan),
        started_at=now,
        outcome=StepOutcome.INTENDED,
        steps=[_build_intent(plan, step, now) for step in plan.steps],
        delivery=plan.delivery,
        pause=Pause(reconciler=paused) if paused else None,
        fingerprints=sorted({alert.fingerprint for alert in incident.spec.alerts})[:50],
    )


def _build_intent(plan: Plan, step: Step, now: datetime) -> StepRecord:
    """Build the record stored before a step is written, with the data needed to resume or undo it after a crash."""
    return StepRecord(
        name=step.name,
        action=step.action,
        target=step.target,
        verb=step.verb,
        subresource=step.subresource,
        operations=step.operations,
        pre_image=step.pre_image,
        undo_operations=step.undo.operations,
        undo_possible=step.undo.possible,
        undo_permission=find_undo_permission(step, plan),
        outcome=StepOutcome.INTENDED,
        message=step.summary,
        intended_at=now,
        job=step.job,
        delegation=step.delegation,
    )


def with_attempt(execution: Execution, attempt: Attempt) -> Execution:
    """Return the record with the attempt added or replaced by id, dropping the oldest attempt at the limit."""
    if any(a.id == attempt.id for a in execution.attempts):
        attempts = [attempt if a.id == attempt.id else a for a in execution.attempts]
    else:
        attempts = [*execution.attempts, attempt][-MAX_ATTEMPTS:]
    return execution.model_copy(update={"attempts": attempts, "waiting_until": None})


def with_step(attempt: Attempt, index: int, **values: object) -> Attempt:
    """Return the attempt with the given fields of one step replaced."""
    steps = [s.model_copy(update=values) if n == index else s for n, s in enumerate(attempt.steps)]
    return attempt.model_copy(update={"steps": steps})


def should_retry_eviction(attempt: Attempt, step: Step, values: Mapping[str, object], now: datetime) -> bool:
    """Return True if an eviction is only temporarily blocked by earlier evictions of the same attempt."""
    refused_for_now = values.get("outcome") is StepOutcome.REFUSED and values.get("reason") in _RETRYABLE_REASONS
    begun = any(s.outcome is StepOutcome.APPLIED for s in attempt.steps)
    return step.verb is Verb.EVICT and refused_for_now and begun and now < attempt.started_at + EVICTION_TIMEOUT


def find_retry_delay(attempt: Attempt, step: Step, values: Mapping[str, object], now: datetime) -> float | None:
    """Return the seconds after which a temporarily refused step is tried again, or None if its outcome is final."""
    written_at = max(
        (s.finished_at for s in attempt.steps if s.finished_at and s.operations), default=attempt.started_at
    )
    if values.get("reason") == TEMPLATE_NOT_OBSERVED and now < written_at + CONTROLLER_TIMEOUT:
        return min(CONTROLLER_POLL_SECONDS, max(_FIRST_POLL_SECONDS, (now - written_at).total_seconds() / 2))
    if values.get("reason") == RESTART_NOT_SERVING and now < written_at + RESTART_TIMEOUT:
        return CONTROLLER_POLL_SECONDS
    return EVICTION_PAUSE if should_retry_eviction(attempt, step, values, now) else None


def skip_refused_replacement(
    step: Step | StepRecord, values: Mapping[str, object], *, deployed: bool = False
) -> Mapping[str, object]:
    """Record the refused replacement of a stuck pod as NoOp, so that the fix is verified rather than undone.

    Once a pull request is ``deployed``, the same applies to a restart.
    """
    if not (deployed or step.name == name_replacement_step(step.target)) or values["outcome"] is StepOutcome.APPLIED:
        return values
    return {**values, "outcome": StepOutcome.NO_OP, "message": f"replacement skipped: {values['message']}"[:1024]}


def is_deployed(attempt: Attempt) -> bool:
    """Return True if the GitOps tool has deployed the attempt's pull request."""
    return attempt.is_in_git and any(step.outcome is StepOutcome.APPLIED for step in attempt.steps)


def mark_waiting(attempt: Attempt, step: Step, values: Mapping[str, object], now: datetime) -> Attempt:
    """Return the attempt with a message stating what blocks its next step, and since when."""
    message = f"waiting since {format_time(now)} for {step.target}: {values['message']}"
    return attempt.model_copy(update={"reason": str(values["reason"])[:256], "message": message[:1024]})


def finish(attempt: Attempt, outcome: StepOutcome, reason: str, message: str, now: datetime) -> Attempt:
    """Return the attempt with its outcome and finish time set."""
    return attempt.model_copy(
        update={"outcome": outcome, "reason": reason[:256], "message": message[:1024], "finished_at": now}
    )


def find_attempt(incident: Incident) -> Attempt | None:
    """Return the attempt for the current round and plan, or None."""
    consensus = incident.status.consensus
    return next(
        (
            a
            for a in incident.status.execution.attempts
            if a.round == consensus.round and a.plan_digest == consensus.plan_digest
        ),
        None,
    )


def without(incident: Incident, attempt: Attempt | None) -> Incident:
    """Return a copy of the Incident without the given attempt."""
    if attempt is None:
        return incident
    execution = incident.status.execution
    remaining = execution.model_copy(update={"attempts": [a for a in execution.attempts if a.id != attempt.id]})
    return incident.model_copy(update={"status": incident.status.model_copy(update={"execution": remaining})})


def to_step_outcome(refusal: Refusal) -> StepOutcome:
    """Map a refusal to a step outcome: NoOp if there was nothing to change, otherwise Refused."""
    return StepOutcome.NO_OP if refusal.reason == Reason.NO_OP else StepOutcome.REFUSED


def refused_attempt(incident: Incident, now: datetime) -> Attempt:
    """Build an attempt that was refused before its intent was stored. It has no steps: the plan may be unreadable."""
    consensus, plan = incident.status.consensus, incident.status.plan
    return Attempt(
        id=attempt_id(consensus.round, consensus.plan_digest),
        round=consensus.round,
        plan_digest=consensus.plan_digest,
        runbook=plan.runbook if plan is not None else "",
        fix_proposal=plan.fix_proposal if plan is not None else None,
        started_at=now,
        outcome=StepOutcome.REFUSED,
        fingerprints=sorted({alert.fingerprint for alert in incident.spec.alerts})[:50],
    )


def conclude(attempt: Attempt, now: datetime) -> Attempt:
    """Derive the attempt's outcome from its steps. A partly applied attempt is Failed, which triggers an undo."""
    outcomes = [step.outcome for step in attempt.steps]
    failed = next((s for s in attempt.steps if s.outcome not in (StepOutcome.APPLIED, StepOutcome.NO_OP)), None)
    written = [s for s in attempt.steps if s.outcome is StepOutcome.APPLIED and s.verb is not Verb.NONE]
    message = "; ".join(s.message for s in attempt.steps if s.message)
    if failed is None:
        outcome = StepOutcome.APPLIED if StepOutcome.APPLIED in outcomes else StepOutcome.NO_OP
        return finish(attempt, outcome, outcome.value, message, now)
    if written:
        return finish(attempt, StepOutcome.FAILED, Reason.PARTLY_APPLIED, f"{failed.name}: {failed.message}", now)
    outcome = StepOutcome.FAILED if failed.outcome is StepOutcome.INTENDED else failed.outcome
    return finish(attempt, outcome, failed.reason, failed.message, now)
