"""When plans are asked for, and how many fit into a statement. Pure."""

from __future__ import annotations

from incident_agents.agent import Case
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import MAX_REJECTED_PLANS, Diagnosis, Hold, Hypothesis, Proposal, RejectedPlan
from incident_commander.consensus.canonical import canonical_json
from incident_commander.guards.guard import GuardVerdict
from incident_commander.planning.planner import Candidates

LARGEST_PROPOSAL = 40_000
"""Bytes of canonical JSON. Base64 makes four of three, and an envelope has 65,536 characters."""


def wanted(case: Case, min_confidence: int) -> list[Hypothesis]:
    """The hypotheses to plan for, or none when there is nothing (new) to propose.

    A proposal answers one planning serial. While the Incident is still being diagnosed, a later diagnosis asks anew;
    one that is held up is looked at again until it no longer is.
    """
    diagnosis = case.diagnosis()
    serial = case.incident.status.planning_serial
    if diagnosis is None or not serial or not confident(diagnosis, min_confidence):
        return []
    before = case.proposal()
    if before is not None and case.own is not None and before.serial == serial and before.hold is None:
        newer = any(s.body is diagnosis and s.issued_at > case.own.issued_at for s in case.statements.values())
        return list(diagnosis.hypotheses) if newer else []
    return list(diagnosis.hypotheses)


def merged(installed: list[Runbook], packaged: list[Runbook]) -> list[Runbook]:
    """Runbooks of the API server, and those of the package whose name nobody has taken."""
    names = {runbook.metadata.name for runbook in installed}
    return [*installed, *(r for r in packaged if r.metadata.name not in names)]


def proposal(incident: Incident, found: Candidates, held: GuardVerdict | None = None) -> Proposal:
    """The best plan, and the one that hands over to people where it comes next, as far as they fit.

    Any other would be asked for anew after the first: it is about objects as they are now. ``held``: what stands in the
    way of the first for now.
    """
    plans = [*found.plans[:1], *(plan for plan in found.plans[1:2] if plan.only_asks)]
    hold = None
    if held is not None and held.retry_at is not None:
        hold = Hold(guard=held.guard, reason=held.reason, message=held.message[:1024], until=held.retry_at)
    message = found.message
    rejected = [RejectedPlan(runbook=d.runbook, reason=d.reason, message=d.message[:1024]) for d in found.declined]
    while True:
        said = Proposal(
            serial=incident.status.planning_serial,
            plans=plans,
            message=message[:1024],
            rejected=rejected[:MAX_REJECTED_PLANS],
            hold=hold,
        )
        if not plans or (size := len(canonical_json(said.to_json()))) <= LARGEST_PROPOSAL:
            return said
        left_out = plans.pop()
        if not plans:
            rejected.insert(0, RejectedPlan(runbook=left_out.runbook, reason="PlanTooLarge"))
            message = (
                f"{left_out.runbook}: PlanTooLarge (with all that it changes it takes {size:,} bytes, and a statement"
                f" holds {LARGEST_PROPOSAL:,}; do it by hand: {left_out.summary}); {message}"
            )


def says_the_same(said: Proposal, before: Proposal | None) -> bool:
    """Whether a proposal that is held up still is, by the same guard: nothing new, and not worth a write."""
    if before is None or before.serial != said.serial or before.hold is None or said.hold is None:
        return False
    return (before.hold.guard, before.hold.reason) == (said.hold.guard, said.hold.reason)


def confident(diagnosis: Diagnosis, least: int) -> bool:
    """Whether it names a cause on which somebody would act."""
    top = diagnosis.hypotheses[0] if diagnosis.hypotheses else None
    return top is not None and top.cause is not Cause.UNKNOWN and top.confidence >= least
