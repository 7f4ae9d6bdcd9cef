"""The kind of an Incident's request to users, and whether its plan needed one. Pure."""

from incident_commander.api.attention import AttentionState
from incident_commander.api.gitops import Delivery
from incident_commander.api.incident import Incident, Outcome, Phase, TimelineEntry
from incident_commander.api.reasons import Reason


def is_report(incident: Incident) -> bool:
    """Return True if the plan is for mild harm, and the page table does not page for it."""
    plan, attention = incident.status.plan, incident.status.attention
    is_mild = plan is not None and plan.is_only_reported
    return is_mild and attention is not None and attention.state is not AttentionState.NEEDED


def is_prevention_request(incident: Incident, entry: TimelineEntry) -> bool:
    """Return True if the entry asks to act on a forecast alone, or lets that request expire."""
    is_request = (entry.phase is not None and entry.phase.awaits_user) or entry.outcome is Outcome.EXPIRED
    return is_request and incident.spec.is_forecast_only


def find_approver(incident: Incident) -> str:
    """Return the user who approved the current plan, or an empty string."""
    plan, approval = incident.status.plan, incident.spec.approval
    if plan is None or approval is None or approval.plan_digest != plan.digest:
        return ""
    return approval.approver if approval.decision == "Approve" else ""


def is_unattended(incident: Incident) -> bool:
    """Return True if the plan changes the cluster, and neither an approval nor a merge stands behind it."""
    plan = incident.status.plan
    if plan is None or plan.only_asks or plan.proposal_only or plan.delivery is Delivery.PULL_REQUEST:
        return False
    return not find_approver(incident)


def is_blocked_by_claim(incident: Incident) -> bool:
    """Return True if the executor has not started the plan, because a user has claimed an affected Incident."""
    status = incident.status
    is_waiting = status.phase is Phase.EXECUTING and not (status.plan and status.execution.list_attempts(status.plan))
    reasons = [entry.reason for entry in status.timeline if entry.phase]
    return is_waiting and reasons[-1:] == [Reason.CLAIM_BLOCKS_FIX]
