"""The vote on a plan that a user has approved, by a voter whose diagnosis has changed since. Pure.

The voter has derived the plan once, and the user has accepted its cause. Only the harm and the way back are open.
"""

from contextlib import closing

from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.reasons.migrations import describe_migration
from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.log_evidence import has_failing_pods, redact_diagnosis
from incident_agents._voters.review import filter_by_plan_object
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._fixes.planning.replacement.downgrades import merge_migration_facts
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Decision, Diagnosis, Hypothesis

_FINAL_REASONS = (VoteReason.PLAN_STALE, VoteReason.APPROVAL_NEEDED, VoteReason.HEALTHY_BYSTANDER)
"""Objections about the harm or the way back."""


def may_overrule(case: Case, plan: Plan, objection: Ballot) -> bool:
    """Return True if the objection may be only about the cause of a plan that this voter and a user have approved."""
    approval, vote = case.incident.spec.approval, case.previous_vote
    if approval is None or vote is None or plan.is_symptom_only or objection.reason in _FINAL_REASONS:
        return False
    is_same = approval.plan_digest == vote.plan_digest == plan.digest
    return is_same and approval.decision == "Approve" and vote.decision is Decision.APPROVE


def select_approved_hypothesis(case: Case, plan: Plan, evidence: Evidence) -> Hypothesis | None:
    """Return the plan's hypothesis with the voter's own signs of a migration, or None if it sees no failure now."""
    recorded = filter_by_plan_object(plan, case.incident.status.hypotheses, case)
    if (hypothesis := next((h for h in recorded if h.cause is plan.cause), None)) is None:
        return None
    refs = filter(None, (plan.object, case.incident.spec.target_ref))
    with closing(build_case(evidence, case.incident, case.now)) as lookups:
        if not (any(has_failing_pods(evidence, ref) for ref in refs) or find_outages(lookups)):
            return None
        workload = lookups.by_ref.get(str(plan.object))
        signs = describe_migration(lookups, workload) if workload else {}
    updated = hypothesis.model_copy(update={"facts": merge_migration_facts(hypothesis.facts, signs)})
    return redact_diagnosis(case, evidence, Diagnosis(hypotheses=[updated])).hypotheses[0]
