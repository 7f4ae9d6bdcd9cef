"""When a FixProposal is refused for a limit, has to wait, or is deleted. Pure."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._processes.coordinator.phases.again import has_recurred, is_harm_fading
from incident_commander._processes.coordinator.relations.failure import get_planning_reason
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.fix_proposal import LABEL_FIX_PROPOSAL, FixPhase, FixProposal, FixVerdict
from incident_commander.api.incident import Incident, Phase, StepOutcome
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

GUARD_HOLDS = (Reason.HELD_UP, Reason.FREEZE_WINDOW)
MAX_WAIT_MINUTES = 15
MAX_PER_HOUR = 30
"""For one author in one namespace."""
MAX_PER_INCIDENT = 10
"""For one author. The policy's maxAttempts limits how many of them are applied."""
MAX_QUEUED = 3
"""For one author and one Incident."""
RATE_LIMITED = "RateLimited"
_RATE_WINDOW, _RETENTION = timedelta(hours=1), timedelta(days=7)
_MIN_APPROVAL_TIME = timedelta(minutes=5)
"""How long a displaced plan is left to the approvers once it has returned."""


def require_within_rate(proposal: FixProposal, others: Sequence[FixProposal], now: datetime) -> None:
    """Raise ``Refusal`` if the FixProposal has waited too long, or its author submits too many."""
    if now - (proposal.metadata.creation_timestamp or now) > timedelta(minutes=MAX_WAIT_MINUTES):
        detail = f" ({proposal.status.message})" if proposal.status.message else ""
        message = f"the fix did not start within {MAX_WAIT_MINUTES} minutes{detail}; propose it again if it is needed"
        raise Refusal("ProposalExpired", message)
    counted = _filter_by_author(proposal, others)
    times = [at for p in counted if now - (at := p.metadata.creation_timestamp or now) < _RATE_WINDOW]
    if len(times) >= MAX_PER_HOUR:
        limit = f"{proposal.spec.author} has reached the limit of {MAX_PER_HOUR} proposed fixes per hour and namespace"
        raise Refusal(RATE_LIMITED, f"{limit}; try again after {min(times) + _RATE_WINDOW:%H:%M} UTC")


def require_capacity(proposal: FixProposal, peers: Sequence[FixProposal]) -> None:
    """Raise ``Refusal`` if the author has too many of ``peers``, the other FixProposals for the same Incident."""
    own, author = _filter_by_author(proposal, peers), proposal.spec.author
    if len(own) >= MAX_PER_INCIDENT:
        message = (
            f"{author} has reached the limit of {MAX_PER_INCIDENT} proposed fixes per Incident; leave it to on-call"
        )
        raise Refusal("TooManyProposals", message)
    if sum(peer.status.phase is FixPhase.PENDING for peer in own) >= MAX_QUEUED:
        message = f"{author} already has {MAX_QUEUED} fixes queued for this Incident; withdraw one or await its verdict"
        raise Refusal("QueueFull", message)


def explain_wait(proposal: FixProposal, peers: Sequence[FixProposal], incident: Incident, now: datetime) -> str:
    """Return what the FixProposal waits for, or an empty string if it can start. The operator's own work goes first."""
    status, name = incident.status, f"Incident {incident.metadata.name}"
    if is_awaiting_proposal(incident) and incident.metadata.labels[LABEL_FIX_PROPOSAL] == proposal.metadata.uid:
        return ""
    if status.fix_proposal is not None:
        return f"FixProposal {status.fix_proposal.name} is in progress"
    queued = [proposal, *(peer for peer in peers if peer.status.phase is FixPhase.PENDING)]
    if (first := min(queued, key=lambda p: (p.metadata.creation_timestamp or now, p.metadata.name))) is not proposal:
        return f"FixProposal {first.metadata.name} was submitted first"
    if (status.failure and status.failure.suspected) or (has_recurred(incident) and not is_harm_fading(incident, now)):
        return f"{name} has new symptoms to diagnose"
    for last in incident.undo_attempts[-1:]:
        is_undo_due = last.is_left_applied and incident.undo_asked(last)
        if is_undo_due or last.needs_follow_up or last.outcome in (StepOutcome.INTENDED, StepOutcome.UNDOING):
            return f"the previous fix of {name} is still being applied, merged or undone"
    if status.phase.terminal or (status.phase is Phase.AWAITING_APPROVAL and _may_displace_plan(incident, now)):
        return ""
    if _may_interrupt_hold(proposal, incident, now):
        return ""
    return f"{name} is in phase {status.phase}: {status.message}".removesuffix(": ")


def is_awaiting_proposal(incident: Incident) -> bool:
    """Return True if the Incident was opened for a FixProposal that has not started, and no alert has joined it."""
    is_new = incident.status.phase is Phase.PENDING and not incident.spec.alerts
    return is_new and LABEL_FIX_PROPOSAL in incident.metadata.labels


def get_retention_seconds(proposal: FixProposal, now: datetime) -> float:
    """Return the seconds until a finished FixProposal is deleted. One that reached no Incident is kept briefly."""
    status = proposal.status
    return ((status.finished_at or now) + (_RETENTION if status.incident else _RATE_WINDOW) - now).total_seconds()


def _may_displace_plan(incident: Incident, now: datetime) -> bool:
    """Return False if the plan is decided, or has just returned after a proposed fix that was never applied."""
    consensus, run, approval = incident.status.consensus, incident.status.fix_run, incident.spec.approval
    if approval is not None and approval.plan_digest == consensus.plan_digest:
        return False
    return run is None or run.verdict is FixVerdict.UNDONE or now - (consensus.opened_at or now) >= _MIN_APPROVAL_TIME


def _may_interrupt_hold(proposal: FixProposal, incident: Incident, now: datetime) -> bool:
    """Return True if the Incident waits for another Incident or a guard. A held automatic fix gets a head start."""
    status = incident.status
    if status.phase is not Phase.PLANNING:
        resolved = find_condition(status.conditions, ConditionType.RESOLVED)
        return status.phase is Phase.PENDING and resolved is not None and resolved.reason == Reason.EFFECT
    vote = find_condition(status.conditions, ConditionType.CONSENSUS_REACHED)
    if vote is None or vote.reason not in GUARD_HOLDS or status.plan is None:
        return get_planning_reason(incident) == Reason.SHARED_CAUSE_GROUPED
    is_automatic = status.mode == Mode.AUTO and not status.plan.needs_approval
    return not is_automatic or now - (proposal.metadata.creation_timestamp or now) >= _MIN_APPROVAL_TIME


def _filter_by_author(proposal: FixProposal, others: Sequence[FixProposal]) -> list[FixProposal]:
    return [other for other in others if other.spec.author == proposal.spec.author]
