"""One Incident's contribution to the scorecard, which is stored in its monthly record. Pure."""

import enum
from collections.abc import Iterator, Sequence
from datetime import datetime
from itertools import takewhile
from typing import Literal

from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander._reporting.history.attempts import EXECUTED_OUTCOMES
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.history.current import get_current_feedback
from incident_commander._reporting.history.switches import SwitchPlace, find_obstacle
from incident_commander._reporting.reports.verdicts import get_verification_result
from incident_commander._reporting.scorecard.follow_up import get_recommendation
from incident_commander._reporting.scorecard.paging import Paging, classify_paging
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.feedback import FeedbackVerdict
from incident_commander.api.incident import Attempt, CheckResult, Incident, Outcome, StepOutcome, StepRecord
from incident_commander.api.meta import Model, ShortText
from incident_commander.api.plan import ActionName, Plan, Step, Verb, name_replacement_step
from incident_commander.api.reasons import Reason

_MAX_NOTE_LENGTH, _MAX_WORKLOADS = 200, 8
"""Kept short because a month of records shares one 1 MiB ConfigMap."""


class FixResult(enum.StrEnum):
    """The result of a recommended or executed fix."""

    SAME_CHANGE = "SameChange"
    VERIFIED = "Verified"
    DIFFERENT_CHANGE = "DifferentChange"
    RECOVERED_UNAIDED = "RecoveredUnaided"
    WRONG_DIAGNOSIS = "WrongDiagnosis"
    REJECTED = "Rejected"
    UNDONE = "Undone"
    FAILED_VERIFICATION = "FailedVerification"
    UNVERIFIED = "Unverified"
    UNKNOWN = "Unknown"

    @property
    def agrees(self) -> bool | None:
        """Whether the result supports the fix, or None if it is no evidence either way."""
        if self in (FixResult.UNVERIFIED, FixResult.UNKNOWN):
            return None
        return self in (FixResult.SAME_CHANGE, FixResult.VERIFIED)


class ScoredFix(Model):
    """A fix and its result."""

    actions: tuple[ActionName, ...]
    result: FixResult
    approved: bool = False
    seconds_saved: int = 0
    """How much sooner mode Auto would have made the change."""
    note: ShortText = ""
    runbook: ShortText | None = None
    """The Runbook of a custom fix, which has a record of its own."""

    @property
    def label(self) -> str:
        """The name of the fix's line in the scorecard."""
        return " + ".join(self.actions) + (f" ({self.runbook})" if self.runbook else "")


class ScoredProposal(Model):
    """A FixProposal that was applied. It is evidence about its author, and none about the operator's own fixes."""

    author: ShortText
    result: Literal["Remediated", "NoHarm", "Failed"] | None = None
    """None if verification was inconclusive, or if the fix was undone without having failed."""
    is_undone: bool = False


class ScoredSwitch(Model):
    """A switch that was off, and delayed or blocked the fix."""

    place: SwitchPlace
    setting: ShortText
    effect: Literal["Blocked", "Delayed"]
    """Delayed occurs only in scores of earlier releases."""


class UndeclaredRollback(Model):
    """A rollback that lacked only the owner's declaration."""

    workloads: list[ShortText]
    """``Kind/name`` of each workload that needs the declaration."""
    saves_page: bool = False
    result: FixResult | None = None


class Score(Model):
    """An Incident's fixes, at most one for each action, and the rating of its diagnosis."""

    fixes: list[ScoredFix] = []
    verdict: FeedbackVerdict | None = None
    real_cause: ShortText = ""
    proposed: list[ScoredProposal] = []
    switches: list[ScoredSwitch] | None = None
    undeclared: UndeclaredRollback | None = None


def score_incident(incident: Incident) -> Score | None:
    """Return the redacted score of a finished Incident, or None if it has nothing to count."""
    feedback = get_current_feedback(incident)
    real_cause = _build_note(feedback.real_cause, incident) if feedback else ""
    fixes: dict[str, ScoredFix] = {}
    # Prevention has its own policy mode, so its fixes are no evidence for Auto.
    for fix in () if incident.spec.is_forecast_only else _iter_fixes(incident):
        if fix.label in fixes and fixes[fix.label].result.agrees is False:
            continue
        is_refuted = feedback and feedback.verdict is FeedbackVerdict.WRONG and fix.result.agrees is not False
        refuted = {"result": FixResult.WRONG_DIAGNOSIS, "seconds_saved": 0, "note": ""}
        fixes[fix.label] = fix.model_copy(update=refuted) if is_refuted else fix
    proposed = list(_iter_proposed(incident))
    verdict = feedback.verdict if feedback else None
    obstacle = find_obstacle(incident)
    switches = [
        ScoredSwitch(place=switch.place, setting=switch.name, effect="Blocked")
        for switch in (obstacle.switches if obstacle else ())
    ]
    undeclared = _score_undeclared(incident)
    if not (fixes or proposed or switches or undeclared) and feedback is None:
        return None
    return Score(
        fixes=[*fixes.values()],
        verdict=verdict,
        real_cause=real_cause,
        proposed=proposed,
        switches=switches or None,
        undeclared=undeclared,
    )


def _score_undeclared(incident: Incident) -> UndeclaredRollback | None:
    plan, attempts = incident.status.plan, _list_attempts(incident)
    if plan is None or not plan.lacks_only_declaration or plan.proposal_only:
        return None
    result = FixResult.REJECTED if incident.status.outcome is Outcome.REJECTED else None
    for attempt in (attempt for attempt in attempts if attempt.plan_digest == plan.digest):
        result, _ = _judge_attempt(incident, attempt, is_last=attempt is attempts[-1])
    dependants = (plan.blast_radius.dependants if plan.blast_radius else None) or ()
    workloads = [step.target.short_ref for step in plan.steps if step.target.kind in MEASURED_KINDS]
    workloads += [
        f"{d.kind}/{d.name}" for d in dependants if d.dependency not in (Dependency.CALLER, Dependency.CLIENT)
    ]
    return UndeclaredRollback(
        workloads=list(dict.fromkeys(workloads or [plan.steps[0].target.short_ref]))[:_MAX_WORKLOADS],
        saves_page=classify_paging(incident, if_declared=True) is Paging.AVOIDABLE,
        result=result,
    )


def _iter_proposed(incident: Incident) -> Iterator[ScoredProposal]:
    attempts = _list_attempts(incident)
    for attempt in attempts:
        if attempt.fix_proposal is None:
            continue
        author, check = attempt.fix_proposal.author, get_verification_result(incident, attempt)
        is_undone = attempt.effective_outcome is StepOutcome.UNDONE
        if check is CheckResult.FAIL or attempt is not attempts[-1]:
            yield ScoredProposal(author=author, result="Failed", is_undone=is_undone)
        elif check is CheckResult.PASS and not is_undone:
            is_harmless = incident.status.outcome is Outcome.NO_HARM
            yield ScoredProposal(author=author, result="NoHarm" if is_harmless else "Remediated")
        else:
            yield ScoredProposal(author=author, is_undone=is_undone)


def _list_attempts(incident: Incident) -> list[Attempt]:
    return [a for a in incident.status.execution.attempts if _has_run(a) and _list_actions(a.steps)]


def _iter_fixes(incident: Incident) -> Iterator[ScoredFix]:
    status, approval = incident.status, incident.spec.approval
    attempts = _list_attempts(incident)
    for attempt in (a for a in attempts if a.fix_proposal is None):
        result, note = _judge_attempt(incident, attempt, is_last=attempt is attempts[-1])
        is_approved = approval is not None and approval.plan_digest == attempt.plan_digest
        yield _build_fix(incident, attempt, result, note, attempt.started_at if is_approved else None).model_copy(
            update={"approved": is_approved}
        )
    if status.plan is not None and status.plan.fix_proposal is not None:
        return
    if status.outcome is Outcome.REJECTED and status.plan is not None and _list_actions(status.plan.steps):
        yield _build_fix(incident, status.plan, FixResult.REJECTED, approval.reason if approval else "", None)
    elif (plan := get_recommendation(incident)) and (follow_up := status.follow_up):
        yield _build_fix(incident, plan, FixResult(follow_up.result), follow_up.message, follow_up.changed_at)


def _has_run(attempt: Attempt) -> bool:
    return attempt.outcome in EXECUTED_OUTCOMES or (attempt.job is not None and attempt.outcome is StepOutcome.FAILED)


def _judge_attempt(incident: Incident, attempt: Attempt, *, is_last: bool) -> tuple[FixResult, str]:
    if attempt.outcome is StepOutcome.FAILED:
        return FixResult.FAILED_VERIFICATION, attempt.message
    if attempt.is_lifted:
        return FixResult.VERIFIED, ""
    if incident.spec.undo is not None and incident.undo_asked(attempt):
        return FixResult.UNDONE, incident.spec.undo.reason
    result, verification = get_verification_result(incident, attempt), incident.status.verification
    if result is CheckResult.FAIL or attempt.outcome is not StepOutcome.APPLIED or not is_last:
        checks = verification.checks if verification and result else []
        return FixResult.FAILED_VERIFICATION, next((c.message for c in checks if c.result is CheckResult.FAIL), "")
    return FixResult.VERIFIED if result is CheckResult.PASS else FixResult.UNVERIFIED, ""


def _build_fix(
    incident: Incident, fix: Plan | Attempt, result: FixResult, note: str, changed_at: datetime | None
) -> ScoredFix:
    return ScoredFix(
        actions=_list_actions(fix.steps),
        runbook=fix.runbook if any(step.is_custom_fix for step in fix.steps) else None,
        result=result,
        seconds_saved=_measure_wait(incident, changed_at) if result.agrees and changed_at else 0,
        note=_build_note(note, incident) if result.agrees is False else "",
    )


def _measure_wait(incident: Incident, changed_at: datetime) -> int:
    """Return the seconds from the first quorum to the change, or 0 if the plan needs a user even in mode Auto."""
    plan, certificate = incident.status.plan, incident.status.consensus.certificate
    if plan is None or certificate is None or plan.proposal_only or plan.approval_reason is not None:
        return 0
    # After an approval, the agents vote on the same plan again, which replaces its certificate.
    entries = takewhile(lambda entry: entry.reason != Reason.PLANNED, reversed(incident.status.timeline))
    quorums = (entry.at for entry in entries if entry.reason == Reason.QUORUM_REACHED)
    return max(0, round((changed_at - min([certificate.issued_at, *quorums])).total_seconds()))


def _list_actions(steps: Sequence[Step | StepRecord]) -> tuple[ActionName, ...]:
    writes = (step for step in steps if step.verb is not Verb.NONE and step.name != name_replacement_step(step.target))
    return tuple(dict.fromkeys(step.action for step in writes))


def _build_note(text: str, incident: Incident) -> str:
    text = redact_for_audience(text, incident)
    return text if len(text) <= _MAX_NOTE_LENGTH else f"{text[: _MAX_NOTE_LENGTH - 1]}…"
