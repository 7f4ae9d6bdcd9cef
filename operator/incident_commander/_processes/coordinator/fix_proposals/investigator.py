"""When the investigator may propose a fix. The stored objects decide, so a restart changes nothing."""

from collections import Counter
from collections.abc import Sequence

from incident_commander._core.ports import Cluster
from incident_commander._facts.kube import fields
from incident_commander._fixes.guards.proposal_incident import read_incident_policy, require_available
from incident_commander._fixes.planning.tried import is_unjudged
from incident_commander._processes.coordinator.failure.investigated import is_investigated
from incident_commander._processes.coordinator.fix_proposals.second_opinion import is_held_fix_released
from incident_commander._processes.coordinator.triggered import is_awaiting_investigation
from incident_commander._reporting.history.triggered import is_triggered
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixProposal, FixVerdict
from incident_commander.api.incident import Incident, Outcome
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_RETRIED_VERDICTS = {FixVerdict.UNDONE, FixVerdict.REFUSED}
_MAX_TIMEOUTS = 2
"""How many fixes may end without a judgement before they count as attempts."""
_USER_DECISIONS = (Reason.REJECTED, Reason.APPROVAL_EXPIRED, Reason.CLAIMED)


def name_investigator(operator_namespace: str) -> str:
    """Return the user name under which the investigator proposes fixes."""
    return f"system:serviceaccount:{operator_namespace}:investigator"


async def list_incident_fixes(cluster: Cluster, incident: Incident) -> list[FixProposal]:
    """List the Incident's FixProposals without previews, oldest first."""
    stored = await cluster.list(FIX_PROPOSAL, incident.metadata.namespace)
    return [
        FixProposal.model_validate(fix)
        for fix in sorted(stored, key=lambda fix: fields.text(fix, "metadata", "creationTimestamp"))
        if incident.metadata.name in (fields.text(fix, "spec", "incident"), fields.text(fix, "status", "incident"))
        and not fields.text(fix, "spec", "previewKey")
    ]


def explain_no_proposal(incident: Incident) -> str:
    """Return why no fix may be proposed; empty if the rules have no further fix and no user has intervened."""
    status = incident.status
    try:
        require_available(incident)
    except Refusal as refusal:
        return "a user has claimed the Incident" if incident.spec.claim else str(refusal).partition(";")[0]
    if not (status.phase.terminal or is_awaiting_investigation(incident)):
        return "the operator is still working on the Incident"
    if not (incident.spec.alerts or is_triggered(incident)):
        return "neither an alert nor a user has reported a failure"
    if status.outcome is Outcome.RECOMMENDED and status.plan is not None and not status.plan.only_asks:
        return "the rules have recommended a fix"
    decisions = sum(entry.reason in _USER_DECISIONS for entry in status.timeline)
    has_decision = incident.spec.undo is not None or decisions > (1 if is_held_fix_released(incident) else 0)
    return "a fix was rejected, undone by a user or not approved, or the Incident was claimed" if has_decision else ""


async def read_max_attempts(cluster: Cluster, incident: Incident, author: str) -> int:
    """Return how many fixes the target's policy allows; 0 if it allows no change."""
    policy = await read_incident_policy(cluster, incident)
    if policy and is_held_fix_released(incident) and author in (policy.spec.auto_proposers or ()):
        return 0  # After a rejection, nothing may be applied without approval.
    return policy.spec.limits.max_attempts if policy and policy.spec.mode is not Mode.OBSERVE else 0


def is_attempt_due(incident: Incident, fixes: Sequence[FixProposal], author: str, max_attempts: int) -> bool:
    """Return True for a first attempt, or if the latest investigation's fix was undone or refused."""
    own = {fix.metadata.name: fix.status.verdict for fix in fixes if fix.spec.author == author}
    counts, latest = Counter(own.values()), incident.status.investigation
    unjudged = sum(fix.spec.author == author and is_unjudged(fix.status) for fix in fixes)
    counts[FixVerdict.REFUSED] -= min(unjudged, _MAX_TIMEOUTS)
    if counts.keys() - _RETRIED_VERDICTS or any(fix.status.verdict is FixVerdict.REJECTED for fix in fixes):
        return False
    is_due = latest is None or not is_investigated(incident) or latest.fix_proposal in own
    return is_due and max(counts.values(), default=0) < max_attempts
