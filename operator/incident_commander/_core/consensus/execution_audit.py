"""Consistency checks between the execution record, the certificate and the status.

Outcomes are not signed, so they can only be checked for contradictions.
"""

from collections.abc import Iterator

from incident_commander.api.incident import (
    MAX_ATTEMPTS,
    Attempt,
    Certificate,
    CheckResult,
    Incident,
    Outcome,
    Phase,
    StepOutcome,
    StepRecord,
    attempt_id,
)
from incident_commander.api.plan import Plan, Step, Verb

_NOT_STARTED = frozenset({StepOutcome.REFUSED, StepOutcome.NO_OP})
_APPLIED = frozenset({StepOutcome.APPLIED, StepOutcome.NO_OP})
_UNDONE = frozenset({StepOutcome.UNDONE, StepOutcome.NO_OP, StepOutcome.REFUSED})


def iter_contradictions(certificate: Certificate, plan: Plan, incident: Incident) -> Iterator[str]:
    """Yield a message for each inconsistency between the status and the certified plan."""
    attempts = incident.status.execution.attempts
    if len({attempt.id for attempt in attempts}) < len(attempts):
        yield f"two attempts have the id {_find_duplicate_id(attempts)}"
    for attempt in attempts:
        yield from _check_round(attempt, certificate, incident)
        if is_certified_attempt(attempt, certificate):
            yield from _check_steps(attempt, plan)
        yield from _check_outcome(attempt)
    yield from _check_status(certificate, incident)


def is_certified_attempt(attempt: Attempt, certificate: Certificate) -> bool:
    """Return True if the attempt belongs to the certified round and plan."""
    return (attempt.round, attempt.plan_digest) == (certificate.round, certificate.plan_digest)


def _find_duplicate_id(attempts: list[Attempt]) -> str:
    ids = [attempt.id for attempt in attempts]
    return next(candidate for candidate in ids if ids.count(candidate) > 1)


def _check_round(attempt: Attempt, certificate: Certificate, incident: Incident) -> Iterator[str]:
    """Yield a message if the attempt's voting round, plan digest or ID contradicts the consensus record."""
    subject = f"attempt {attempt.id} belongs to round {attempt.round}"
    past_round = next((past for past in incident.status.consensus.history if past.round == attempt.round), None)
    if attempt.round > certificate.round:
        yield f"{subject}, but the last certified round is {certificate.round}"
    elif attempt.round == certificate.round and attempt.plan_digest != certificate.plan_digest:
        yield f"{subject} and names plan {attempt.plan_digest}, but the certified plan is {certificate.plan_digest}"
    elif past_round is not None:
        yield f"{subject}, which ended as {past_round.decision}"
    elif attempt.id != (expected_id := attempt_id(attempt.round, attempt.plan_digest)):
        yield f"attempt {attempt.id} should have the id {expected_id}, given its round and plan"


def _check_steps(attempt: Attempt, plan: Plan) -> Iterator[str]:
    """Yield a message for each difference between the attempt's recorded steps and the plan's."""
    if not attempt.steps and attempt.outcome in _NOT_STARTED:
        return
    if len(attempt.steps) != len(plan.steps):
        count_mismatch = f"{len(attempt.steps)} steps, but the plan has {len(plan.steps)}"
        no_steps = f"no steps, but its outcome is {attempt.outcome}"
        yield f"attempt {attempt.id} has {count_mismatch if attempt.steps else no_steps}"
        return
    for step, record in zip(plan.steps, attempt.steps, strict=True):
        for name, planned, recorded in _pair_step_fields(step, record):
            if planned != recorded:
                yield f"{name} of step {record.name!r} in attempt {attempt.id} differs from the plan's"


def _pair_step_fields(step: Step, record: StepRecord) -> Iterator[tuple[str, object, object]]:
    """Yield the name, planned value and recorded value of each step field that must match."""
    for name in ("name", "action", "target", "verb", "subresource", "operations", "job"):
        yield name, getattr(step, name), getattr(record, name)
    yield "preImage", step.pre_image, record.pre_image
    yield "undoOperations", step.undo.operations, record.undo_operations
    yield "undoPossible", step.undo.possible, record.undo_possible


def _check_outcome(attempt: Attempt) -> Iterator[str]:
    """Yield a message for each step whose outcome contradicts that of its attempt."""
    allowed = {StepOutcome.APPLIED: _APPLIED, StepOutcome.UNDONE: _UNDONE}.get(attempt.outcome)
    for step in attempt.steps if allowed is not None else ():
        nothing_to_undo = attempt.outcome is StepOutcome.UNDONE and step.verb is Verb.NONE
        if allowed is not None and step.outcome not in allowed and not nothing_to_undo:
            yield f"attempt {attempt.id} is {attempt.outcome}, but its step {step.name!r} is {step.outcome}"


def _check_status(certificate: Certificate, incident: Incident) -> Iterator[str]:
    """Yield a message wherever the Incident's phase or outcome is not supported by its recorded attempts."""
    status, attempts = incident.status, incident.status.execution.attempts
    # A refused undo leaves the fix applied.
    in_place = {StepOutcome.APPLIED, StepOutcome.UNDO_FAILED} if incident.spec.undo else {StepOutcome.APPLIED}
    applied = any(
        (
            a.outcome in in_place
            or (a.is_lifted and incident.is_lift_requested(a))
            or (a.is_in_git and a.pull_request and a.pull_request.deployed_at)
        )
        and is_certified_attempt(a, certificate)
        for a in attempts
    )
    if status.outcome in (Outcome.REMEDIATED, Outcome.PREVENTED, Outcome.NO_HARM):
        result = status.verification.result if status.verification is not None else None
        if not applied:
            yield f"the outcome is {status.outcome}, but no attempt of the certified plan was applied"
        if result is not CheckResult.PASS:
            yield f"the outcome is {status.outcome}, but the verification result is {result or 'missing'}"
    if status.phase is Phase.VERIFYING and not applied:
        yield "the phase is Verifying, but no attempt of the certified plan was applied"
    if status.phase is Phase.ROLLING_BACK and not attempts:
        yield "the phase is RollingBack, but there is no attempt"
    if len(attempts) >= MAX_ATTEMPTS:
        return  # Older attempts may have been dropped.
    if status.outcome is Outcome.ROLLED_BACK and not any(a.outcome is StepOutcome.UNDONE for a in attempts):
        yield "the outcome is RolledBack, but no attempt was undone"
    verified_id = status.verification.attempt_id if status.verification is not None else ""
    if verified_id and verified_id not in {attempt.id for attempt in attempts}:
        yield f"status.verification refers to attempt {verified_id}, which does not exist"
