"""The result of a remediation attempt, as the CLI, reports, notifications and views present it. Pure."""

import enum

from incident_commander.api.incident import Attempt, Incident, StepOutcome, StepRecord
from incident_commander.api.plan import DELEGATED_ACTIONS, ActionName, Verb
from incident_commander.api.reasons import Reason

EXECUTED_OUTCOMES = frozenset({StepOutcome.APPLIED, StepOutcome.UNDONE, StepOutcome.UNDO_FAILED})
"""The outcomes of a change that was made in full, whether or not it remains."""


class AttemptState(enum.StrEnum):
    """The executor's outcomes, and Lifted for a temporary fix that worked and was then ended."""

    INTENDED = StepOutcome.INTENDED.value
    APPLIED = StepOutcome.APPLIED.value
    NO_OP = StepOutcome.NO_OP.value
    REFUSED = StepOutcome.REFUSED.value
    FAILED = StepOutcome.FAILED.value
    UNDOING = StepOutcome.UNDOING.value
    UNDONE = StepOutcome.UNDONE.value
    UNDO_FAILED = StepOutcome.UNDO_FAILED.value
    LIFTED = "Lifted"


def get_attempt_state(attempt: Attempt) -> AttemptState:
    """Return the state to show. An attempt whose undo could restore nothing remains Applied."""
    return AttemptState.LIFTED if attempt.is_lifted else AttemptState(attempt.effective_outcome)


def is_undone_by_user(incident: Incident, attempt: Attempt) -> bool:
    """Return True if the attempt was undone at a user's request. A lift is not an undo."""
    return attempt.outcome is StepOutcome.UNDONE and not attempt.is_lifted and incident.undo_asked(attempt)


def has_undoable_change(incident: Incident) -> bool:
    """Return True if the last attempt is still applied, has a reversible step and is not yet in git."""
    return any(
        last.is_left_applied and not last.is_in_git and any(step.undo_possible for step in last.steps)
        for last in incident.undoable_attempts[-1:]
    )


def select_written_steps(attempt: Attempt) -> list[StepRecord]:
    """Return the steps that wrote, or may have written, to the cluster."""
    skipped = (StepOutcome.REFUSED, StepOutcome.NO_OP)
    return [step for step in attempt.steps if step.verb is not Verb.NONE and step.outcome not in skipped]


def list_unwritten_steps(attempt: Attempt) -> list[StepRecord]:
    """Return the steps that an interrupted attempt never applied, if it has applied others."""
    writes = [step for step in attempt.steps if step.verb is not Verb.NONE]
    missed = (StepOutcome.INTENDED, StepOutcome.REFUSED, StepOutcome.FAILED)
    unwritten = [step for step in writes if step.outcome in missed and not step.result_generation]
    return unwritten if len(unwritten) < len(writes) else []


def is_revert(step: StepRecord) -> bool:
    """Return True if the step returns an object to an earlier state."""
    return step.action in (ActionName.ROLLBACK_ROLLOUT, ActionName.REVERT_CHANGE, *DELEGATED_ACTIONS)


def is_partial_revert(attempt: Attempt) -> bool:
    """Return True if the attempt began to revert a change, and stopped before it had restored every object."""
    return any(map(is_revert, list_unwritten_steps(attempt))) and all(map(is_revert, select_written_steps(attempt)))


def find_overtaken_step(attempt: Attempt) -> StepRecord | None:
    """Return the step at which a revert stopped because another client had changed its object, as by a fix forward."""
    is_direct = attempt.reason == Reason.PARTLY_APPLIED and not (attempt.delivery or attempt.fix_proposal)
    unwritten = list_unwritten_steps(attempt) if is_direct and is_partial_revert(attempt) else ()
    return next((s for s in unwritten if (s.outcome, s.reason) == (StepOutcome.REFUSED, Reason.PLAN_STALE)), None)


def is_overtaken(incident: Incident) -> bool:
    """Return True if another client's change has interrupted the Incident's last attempt."""
    return any(map(find_overtaken_step, incident.status.execution.attempts[-1:]))
