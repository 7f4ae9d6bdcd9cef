"""May this be done now, by policy? Pure: the rules are the same guards that the executor asks again."""

from __future__ import annotations

from incident_agents.agent import Ballot
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Decision
from incident_commander.guards.guard import GuardVerdict
from incident_commander.planning.policy import needs_approval


def vote(policy: RemediationPolicy | None, found: GuardVerdict | None, plan: Plan | None = None) -> Ballot:
    """In mode Observe nothing is done, so nothing can be against it: the plan is a recommendation."""
    if policy is None or policy.spec.mode is Mode.OBSERVE:
        named = f"RemediationPolicy {policy.metadata.name} is in mode Observe" if policy else ""
        why = named or "no RemediationPolicy matches"
        return Ballot(Decision.APPROVE, VoteReason.RECOMMENDATION_ONLY, f"{why}: a recommendation to people")
    if found is not None:
        return Ballot(Decision.REJECT, found.reason, f"not to be done now: {found.message}")
    if needs_approval(policy.spec.mode, plan):
        message = "allowed once a person approves this very plan"
        return Ballot(Decision.APPROVE, VoteReason.APPROVAL_WILL_BE_ASKED, message)
    return Ballot(Decision.APPROVE, VoteReason.ALLOWED_NOW, f"RemediationPolicy {policy.metadata.name} allows it, now")
