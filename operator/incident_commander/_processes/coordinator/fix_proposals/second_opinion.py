"""When the investigator gives a second opinion on a rule's plan, and when its own fix may follow. Pure."""

from incident_commander._fixes.planning.stakes import STAKES
from incident_commander.api.incident import Incident, Phase


def needs_second_opinion(incident: Incident) -> bool:
    """Return True if a rule's unproven plan awaits a decision, and has had no second opinion.

    A plan is proven only if its cause is confident, and nothing but the policy's mode asks for the approval.
    """
    spec, status, plan = incident.spec, incident.status, incident.status.plan
    if plan is None or status.phase is not Phase.AWAITING_APPROVAL or plan.fix_proposal or spec.is_forecast_only:
        return False
    if any(record and record.plan_digest == plan.digest for record in (spec.approval, status.investigation)):
        return False
    basis = [hypothesis for hypothesis in status.hypotheses if hypothesis.cause is plan.cause]
    is_confident = any(hypothesis.confidence >= max(s.min_confidence for s in STAKES) for hypothesis in basis)
    return not is_confident or plan.needs_approval


def is_held_fix_released(incident: Incident) -> bool:
    """Return True if a user has rejected the plan to which a second opinion preferred its own fix."""
    opinion, decision = incident.status.investigation, incident.spec.approval
    if opinion is None or decision is None or not opinion.held_fix:
        return False
    return decision.decision == "Reject" and decision.plan_digest == opinion.plan_digest
