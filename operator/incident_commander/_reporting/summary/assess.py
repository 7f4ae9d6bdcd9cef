"""Measure the facts from which the next step is chosen. Pure."""

from incident_commander._core.tables.next_step.facts import Diagnosis, Facts, Fix, FollowUp, Revert, Runbook, Stage
from incident_commander._reporting.history.attempts import is_revert, select_written_steps
from incident_commander._reporting.history.attention import needs_attention
from incident_commander._reporting.history.current import describe_correction
from incident_commander._reporting.history.request import is_report
from incident_commander._reporting.reports.verdicts import get_closure
from incident_commander._reporting.summary.advice import (
    find_next_remedy,
    find_remainder,
    find_revert_offer,
    get_runbook_advice,
    list_tasks,
)
from incident_commander._reporting.summary.subject import Subject
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.effect import FixEffect
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.reasons import Reason

_STAGES_BY_REASON: dict[str, Stage] = {
    Reason.SHARED_CAUSE: Stage.SHARED_CAUSE,
    Reason.FIX_OVERDUE: Stage.MANUAL,
    Reason.CLAIM_BLOCKS_FIX: Stage.REQUEST,
    Reason.PAUSE_NEEDS_ATTENTION: Stage.REQUEST,
    Reason.PULL_REQUEST_MERGED: Stage.REQUEST,
    Reason.UNDO_FAILED: Stage.UNDO_FAILED,
}
_DOUBTFUL_LINKS = ("Timing", "Shared")
_STAGES_BY_PHASE = {
    Phase.AWAITING_APPROVAL: Stage.APPROVAL,
    Phase.AWAITING_MERGE: Stage.REQUEST,
    Phase.VERIFYING: Stage.VERIFYING,
}


def read_facts(subject: Subject) -> Facts:
    """Reduce an Incident to the facts."""
    return Facts(
        stage=_read_final_stage(subject) if subject.incident.status.phase.terminal else _read_open_stage(subject),
        diagnosis=_read_diagnosis(subject),
        fix=_read_fix(subject),
        runbook=Runbook.ADVISES if get_runbook_advice(subject) else Runbook.SILENT,
        revert=_read_revert(subject),
        follow_up=FollowUp.DUE if list_tasks(subject.incident) else FollowUp.NONE,
    )


def _read_open_stage(subject: Subject) -> Stage:
    incident, status = subject.incident, subject.incident.status
    if subject.obstacle:
        return Stage.BLOCKED
    if (incident.current_claim and status.phase.before_acting) or subject.is_reopened:
        return Stage.MANUAL
    if status.phase is Phase.PLANNING and any(c.reason == Reason.SHARED_CAUSE_GROUPED for c in status.conditions):
        return Stage.SHARED_CAUSE
    stage = _STAGES_BY_REASON.get(subject.reason) or _STAGES_BY_PHASE.get(status.phase, Stage.WORKING)
    if stage is Stage.APPROVAL and is_report(incident):
        return Stage.OFFER
    return Stage.TRYING if stage in Stage.WORKING | Stage.VERIFYING and _is_doubtful_after_page(subject) else stage


def _is_doubtful_after_page(subject: Subject) -> bool:
    status, autonomy = subject.incident.status, subject.incident.status.plan and subject.incident.status.plan.autonomy
    if status.phase not in (Phase.VOTING, Phase.EXECUTING, Phase.VERIFYING) or status.recovery or not autonomy:
        return False
    requests = () if autonomy.decision is AutonomyDecision.REPORT else (Phase.AWAITING_APPROVAL,)
    has_paged = any(e.phase in (Phase.ESCALATED, *requests) or e.reason == Reason.FIX_OVERDUE for e in status.timeline)
    return has_paged and autonomy.link in _DOUBTFUL_LINKS


def _read_final_stage(subject: Subject) -> Stage:
    incident, status = subject.incident, subject.incident.status
    if get_closure(incident) is not None:
        return Stage.CLOSED
    stage = Stage.MANUAL if subject.coincidence else _STAGES_BY_REASON.get(subject.reason, Stage.MANUAL)
    if stage is Stage.REQUEST and any(attempt.needs_follow_up for attempt in status.execution.attempts):
        return stage
    if status.outcome in (Outcome.RECOMMENDED, Outcome.EXPIRED) and status.plan is not None:
        return Stage.UNAPPLIED
    if status.phase is Phase.ESCALATED:
        return Stage.MANUAL if stage is Stage.REQUEST else stage
    is_declined = status.outcome in (Outcome.REJECTED, Outcome.ROLLED_BACK) and needs_attention(incident)
    return Stage.DECLINED if is_declined else Stage.FINISHED


def _read_diagnosis(subject: Subject) -> Diagnosis:
    if describe_correction(subject.incident):
        return Diagnosis.CORRECTED
    if subject.incident.status.related is not None:
        return Diagnosis.RELATED
    return Diagnosis.SUSPECT if subject.suspect else Diagnosis.NONE


def _read_fix(subject: Subject) -> Fix:
    status = subject.incident.status
    if not (written := list(filter(select_written_steps, status.current_attempts))):
        return Fix.NONE
    if find_remainder(subject):
        return Fix.INCOMPLETE
    if subject.has_fix_helped:
        return Fix.HELPED
    if all(attempt.fix_proposal and not any(map(is_revert, attempt.steps)) for attempt in written):
        return Fix.GUESSED
    return Fix.HARMED if status.verification and status.verification.effect is FixEffect.WORSE else Fix.FAILED


def _read_revert(subject: Subject) -> Revert:
    if find_revert_offer(subject) is not None:
        return Revert.CAUSE
    return Revert.NEXT_SUSPECT if find_next_remedy(subject) else Revert.NONE
