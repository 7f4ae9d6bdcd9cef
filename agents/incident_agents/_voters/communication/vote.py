"""The vote on whether policy allows a plan now. Pure; the executor evaluates the same guards again."""

from dataclasses import replace

from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.communication.story import build_account
from incident_agents._voters.rulebook import Rulebook
from incident_commander._core.ports import Object
from incident_commander._fixes.guards.guard import GuardVerdict
from incident_commander._fixes.planning.policy import needs_approval
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Decision


def vote_with_account(case: Case, plan: Plan, rulebook: Rulebook) -> Ballot:
    """Vote by policy and attach a summary for users."""
    denial = rulebook.certain(plan)
    objects: dict[str, Object] = {}
    ref = rulebook.incident.spec.target_ref
    if ref is not None and str(ref) in rulebook.situations:
        objects["target"] = rulebook.situations[str(ref)].target
    if ref is not None and ref.namespace and ref.namespace in rulebook.namespaces:
        objects["namespace"] = rulebook.namespaces[ref.namespace]
    summary = build_account(case, plan, rulebook.policy, denial, objects)
    return replace(vote(rulebook.policy, denial, plan), extra_statement=summary)


def vote(policy: RemediationPolicy | None, denial: GuardVerdict | None, plan: Plan | None = None) -> Ballot:
    """Reject the plan if ``denial`` is a guard denial. Always approve in Observe mode, which changes nothing."""
    if policy is None or policy.spec.mode is Mode.OBSERVE:
        observing = f"RemediationPolicy {policy.metadata.name} is in Observe mode" if policy else ""
        detail = observing or "no RemediationPolicy matches"
        return Ballot(Decision.APPROVE, VoteReason.RECOMMENDATION_ONLY, f"{detail}: the plan is a recommendation only")
    if denial is not None:
        return Ballot(Decision.REJECT, denial.reason, f"not allowed now: {denial.message}")
    if needs_approval(policy.spec.mode, plan):
        message = "allowed once an approver accepts this plan"
        return Ballot(Decision.APPROVE, VoteReason.APPROVAL_WILL_BE_ASKED, message)
    return Ballot(Decision.APPROVE, VoteReason.ALLOWED_NOW, f"RemediationPolicy {policy.metadata.name} allows the plan")
