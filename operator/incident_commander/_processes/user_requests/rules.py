"""Validation of a decision against the state of an Incident. Pure."""

import enum
from dataclasses import dataclass
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._core.consensus.digest import plan_digest
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.text.phrases import format_age, format_datetime
from incident_commander._fixes.planning.approval.permissions import list_required_permissions
from incident_commander._processes.user_requests.effects import describe_claim_effect, describe_release_effect
from incident_commander._processes.user_requests.errors import (
    AlreadyDecided,
    ClaimHeld,
    InvalidRequest,
    NotApplicable,
    PlanRefused,
    StaleRequest,
)
from incident_commander._reporting.history.attention import list_follow_ups, needs_attention
from incident_commander._reporting.reports.verdicts import get_closure, get_outcome_serial
from incident_commander.api.incident import Approval, Attempt, Claim, Incident, Phase, Snooze, StepOutcome, UndoRequest
from incident_commander.api.meta import Model
from incident_commander.api.names import LABEL_RESTORED
from incident_commander.api.notes import MAX_NOTES, Closure, Note
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason

DEFAULT_SNOOZE = timedelta(hours=1)
MAX_SNOOZE = timedelta(days=7)
_NEEDS_COMMAND = "this {} is written with your own credentials, which only kubectl incident can use"


class Action(enum.StrEnum):
    """The decisions that a user can make."""

    APPROVE = "Approve"
    REJECT = "Reject"
    UNDO = "Undo"
    CLAIM = "Claim"
    RELEASE = "Release"
    SNOOZE = "Snooze"
    CLOSE = "Close"
    NOTE = "Note"
    LIFT = "Lift"


@dataclass(frozen=True, slots=True)
class DecisionRequest:
    """One decision. ``user`` must be the name that the API server authenticates, or admission denies the write."""

    action: Action
    user: str
    plan_digest: str = ""
    """Digest of the plan that the user saw. Required to approve, reject or undo."""
    uid: str = ""
    """UID of the Incident that the user saw, if known."""
    reason: str = ""
    """The reason for the decision, or the text of a note."""
    take_over_from: str = ""
    """The user whose claim may be replaced."""
    snooze_for: timedelta | None = None
    """Zero ends a snooze. None snoozes for ``DEFAULT_SNOOZE``, unless a snooze is already active."""
    preview_digest: str = ""
    """Digest of the partial undo that the user saw. If set, only that part is undone."""
    carries_out: bool = False
    """Whether the client makes the writes of a plan that is left to the approver. Only the CLI does."""


@dataclass(frozen=True, slots=True)
class SpecChange:
    """A field of ``spec`` to write (None removes it, a Note is appended), with the sentences that confirm it."""

    field: str
    value: Model | None
    confirmation: str
    effect: str

    @property
    def message(self) -> str:
        """The confirmation, followed by what happens next."""
        return f"{self.confirmation} {self.effect}"


def evaluate_decision(incident: Incident, request: DecisionRequest, now: datetime) -> SpecChange:
    """Return the change that records the decision, or raise ``DecisionRefused``."""
    if not request.user:
        raise InvalidRequest("the request names no user", "log in and retry", "")
    if request.uid not in ("", incident.metadata.uid):
        raise StaleRequest("the Incident was replaced by another with the same name")
    try:
        match request.action:
            case Action.APPROVE | Action.REJECT:
                return _decide_plan(incident, request, now)
            case Action.UNDO | Action.LIFT:
                return _request_undo(incident, request)
            case Action.CLAIM:
                return _claim(incident, request, now)
            case Action.RELEASE:
                return _release(incident, request)
            case Action.SNOOZE:
                return _snooze(incident, request, now)
            case Action.CLOSE:
                return _close(incident, request, now)
            case Action.NOTE:
                return _add_note(incident, request, now)
    except ValidationError as error:
        problem = error.errors()[0]
        raise InvalidRequest(f"invalid {problem['loc'][0]}: {problem['msg']}", "correct it and retry", "") from None


def get_pending_plan(incident: Incident, digest: str | None, now: datetime) -> Plan:
    """Return the plan that awaits approval, or raise ``DecisionRefused``. A ``digest`` of None accepts any plan."""
    status, approval, plan = incident.status, incident.spec.approval, incident.status.plan
    if approval is not None and approval.plan_digest in (digest, plan.digest if plan else None):
        raise AlreadyDecided(f"{approval.approver} already decided: {approval.decision}")
    if (claim := incident.spec.claim) is not None and status.phase.before_acting:
        raise ClaimHeld(f"the Incident is claimed by {claim.by}", "release it to get a new plan", "claim --release")
    if status.phase is not Phase.AWAITING_APPROVAL or plan is None:
        hint = "; in mode Observe plans are only recommended" if status.mode == Mode.OBSERVE else ""
        raise NotApplicable(f"the Incident is in phase {status.phase}, not {Phase.AWAITING_APPROVAL}{hint}")
    require_digest(plan.digest, digest)
    expires = status.approval.expires_at if status.approval is not None else None
    if expires is not None and now >= expires:
        advice = "fix the problem manually, or wait for the alert to fire again"
        raise NotApplicable(f"the approval request expired at {format_datetime(expires)}", advice, "")
    if (actual := plan_digest(plan)) != plan.digest:
        message = f"the plan was modified after the vote: its content has digest {actual}, not {plan.digest}"
        raise PlanRefused(message, "do not approve it; check its signatures", "verify")
    return plan


def get_undoable_attempt(incident: Incident, digest: str | None, *, partly: bool = False) -> Attempt:
    """Return the attempt to undo, or raise ``DecisionRefused``. A ``digest`` of None accepts any plan."""
    status, undo = incident.status, incident.spec.undo
    if LABEL_RESTORED in incident.metadata.labels:
        raise NotApplicable("the Incident was restored from an audit log; the changed objects were in another cluster")
    if not status.execution.attempts:
        raise NotApplicable("no fix was applied")
    attempt, plan = incident.undoable_attempts[-1], status.plan
    require_digest(attempt.plan_digest, digest)
    if not (attempt.is_left_applied or (partly and attempt.outcome is StepOutcome.UNDO_FAILED)):
        if attempt.sole_patch and attempt.has_drift and attempt.reason == Reason.CHANGED_SINCE:
            raise NotApplicable("the undo failed after a later edit", "to preview a partial undo", "undo --partial")
        raise NotApplicable(f"the last attempt ({attempt.id}) ended as {attempt.outcome}, so there is nothing to undo")
    is_requested = undo is not None and undo.plan_digest == attempt.plan_digest and attempt.is_left_applied
    if undo is not None and (is_requested or incident.is_partial_undo_due(attempt)):
        raise AlreadyDecided(f"{undo.requester} already requested the undo")
    if status.phase is Phase.ROLLING_BACK:
        raise NotApplicable("the fix is already being undone")
    if attempt.is_in_git:
        raise NotApplicable("git now has the fix or a newer change", "revert that commit instead", "")
    for step in plan.steps if plan is not None and plan.digest == attempt.plan_digest else ():
        if step.action is ActionName.ROLLBACK_ROLLOUT and not step.undo.possible:
            message = f"the rollback of {step.target} cannot be undone: {step.undo.reason}"
            raise NotApplicable(message, "deploy the release again", "")
    if not any(record.undo_possible for record in attempt.steps):
        raise NotApplicable(
            f"no step of the last attempt ({attempt.id}) can be undone", "review it and revert manually"
        )
    if partly and attempt.sole_patch is None:
        message = "only a fix that consists of one patch, without GitOps delivery, can be undone partly"
        raise NotApplicable(message, "review it and revert manually")
    return attempt


def require_digest(actual: str, expected: str | None) -> None:
    """Raise ``StaleRequest`` unless ``expected`` is None or matches, with or without the ``sha256:`` prefix."""
    if expected is not None and expected not in (actual, actual.removeprefix("sha256:")):
        raise StaleRequest(f"the plan has changed: its digest is {actual}, not {expected}", "review the current plan")


def _decide_plan(incident: Incident, request: DecisionRequest, now: datetime) -> SpecChange:
    plan = get_pending_plan(incident, request.plan_digest, now)
    approval = Approval(plan_digest=plan.digest, decision=request.action, approver=request.user, reason=request.reason)
    approved = request.action is Action.APPROVE
    if approved and plan.is_written_by_approver and not request.carries_out:
        raise PlanRefused(_NEEDS_COMMAND.format("fix"), "run the command, which shows the difference first", "approve")
    permissions = list_required_permissions(plan, request.user) if approved else []
    # A merge patch would keep an earlier approval's list.
    if permissions or (incident.spec.approval is not None and incident.spec.approval.permissions):
        approval = approval.model_copy(update={"permissions": permissions})
    effect = (
        "The executor re-checks the guards, then applies the plan." if approved else "The plan will not be applied."
    )
    return SpecChange("approval", approval, f"Recorded: {request.action} by {request.user}.", effect)


def _request_undo(incident: Incident, request: DecisionRequest) -> SpecChange:
    attempt = get_undoable_attempt(incident, request.plan_digest, partly=bool(request.preview_digest))
    if attempt.is_delegated and not request.carries_out:
        raise PlanRefused(_NEEDS_COMMAND.format("undo"), "run the command, which shows the difference first", "undo")
    digest, earlier = request.preview_digest or attempt.plan_digest, incident.spec.undo
    undo = UndoRequest(plan_digest=digest, requester=request.user, reason=request.reason)
    if request.preview_digest or (earlier is not None and earlier.part_of):  # A merge patch would keep that value.
        undo = undo.model_copy(update={"part_of": attempt.plan_digest if request.preview_digest else ""})
    permissions = [step.undo_permission for step in attempt.steps if step.undo_permission]
    if permissions or (incident.spec.undo is not None and incident.spec.undo.permissions):
        undo = undo.model_copy(update={"permissions": permissions})
    if request.action is Action.LIFT:
        if not incident.is_liftable(attempt):
            raise NotApplicable("only a verified temporary fix can be lifted", "to revert this one", "undo")
        effect = "The temporary fix ends. This does not count as a failure, and further fixes remain enabled."
        return SpecChange(
            "undo", undo.model_copy(update={"lift": True}), f"Recorded: {request.user} requested a lift.", effect
        )
    if incident.spec.undo is not None and incident.spec.undo.lift:
        undo = undo.model_copy(update={"lift": False})  # A merge patch would keep an earlier plan's value.
    effect = "Fields that were edited after the fix are not overwritten."
    return SpecChange("undo", undo, f"Recorded: {request.user} requested an undo.", effect)


def _claim(incident: Incident, request: DecisionRequest, now: datetime) -> SpecChange:
    claim = incident.spec.claim
    if incident.status.phase.terminal and not needs_attention(incident):
        raise NotApplicable(f"the Incident has ended: {incident.status.outcome}")
    if claim is not None and claim.by == request.user and incident.current_claim is not None:
        message = f"you already claimed the Incident {format_age(now - claim.at)} ago"
        raise AlreadyDecided(message, "to release it", "claim --release")
    if claim is not None and claim.by not in (request.user, request.take_over_from):
        raise ClaimHeld(f"the Incident is claimed by {claim.by}", "to take it over", "claim")
    confirmation = f"Recorded: {request.user} claimed {incident.key}."
    return SpecChange("claim", Claim(by=request.user, at=now), confirmation, describe_claim_effect(incident))


def _release(incident: Incident, request: DecisionRequest) -> SpecChange:
    claim = incident.spec.claim
    if claim is None:
        raise AlreadyDecided("the Incident is not claimed, or was already released")
    if claim.by != request.user:
        advice = "claim it first, so that the timeline shows who released it"
        raise ClaimHeld(f"the Incident is claimed by {claim.by}, not you", advice, "claim")
    return SpecChange("claim", None, f"Recorded: {incident.key} is released.", describe_release_effect(incident))


def _snooze(incident: Incident, request: DecisionRequest, now: datetime) -> SpecChange:
    snooze, length = incident.current_snooze, request.snooze_for
    if length is None:
        if snooze is not None and snooze.until > now:
            raise AlreadyDecided(
                f"reminders are already paused until {format_datetime(snooze.until)}", "to extend", "snooze"
            )
        length = DEFAULT_SNOOZE
    if not timedelta() <= length <= MAX_SNOOZE:
        raise InvalidRequest(
            f"a snooze cannot be negative or longer than {MAX_SNOOZE.days} days", "choose another duration", ""
        )
    if not length:
        return SpecChange("snooze", None, f"Recorded: {incident.key} is no longer snoozed.", "Reminders resume.")
    until = now + length
    confirmation = f"Recorded: reminders and escalation for {incident.key} are paused until {format_datetime(until)}."
    return SpecChange("snooze", Snooze(by=request.user, until=until), confirmation, "Remediation is not paused.")


def _close(incident: Incident, request: DecisionRequest, now: datetime) -> SpecChange:
    if (closure := get_closure(incident)) is not None:
        raise AlreadyDecided(f"{closure.by} already closed the Incident")
    if not incident.status.phase.terminal:
        raise NotApplicable("the Incident is still in progress", "to stop automatic changes", "claim")
    if not needs_attention(incident):
        raise NotApplicable("the Incident has ended and needs no attention")
    if (claim := incident.spec.claim) is not None and claim.by != request.user:
        raise ClaimHeld(f"the Incident is claimed by {claim.by}", "take it over first", "claim")
    closure = Closure(by=request.user, at=now, serial=get_outcome_serial(incident), reason=redact(request.reason))
    effect = "The Incident no longer needs attention. Applied changes stay, and open pages resolve only on recovery."
    effect += "".join(f" Someone must still {task}." for task in list_follow_ups(incident))
    effect += " Your claim is released." if claim is not None else ""
    return SpecChange("closure", closure, f"Recorded: {request.user} closed {incident.key}.", effect)


def _add_note(incident: Incident, request: DecisionRequest, now: datetime) -> SpecChange:
    notes, text = incident.spec.notes or [], redact(request.reason.strip())
    if not text:
        raise InvalidRequest("the note is empty", "enter some text", "")
    if len(notes) >= MAX_NOTES:
        raise NotApplicable(f"the Incident has the maximum of {MAX_NOTES} notes", "continue in the post-mortem", "")
    effect = "The note appears in the timeline and the report."
    note = Note(
        by=request.user, at=now, text=text, incomplete_plan=request.plan_digest if request.carries_out else None
    )
    return SpecChange("notes", note, f"Recorded: a note by {request.user}.", effect)
