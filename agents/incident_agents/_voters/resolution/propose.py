"""When to propose plans, and how many fit in a statement. Pure."""

from incident_agents._voters.agent import Case
from incident_commander._core.consensus.canonical import canonical_json
from incident_commander._fixes.guards.guard import GuardVerdict
from incident_commander._fixes.planning.planner import Candidates
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import MAX_REJECTED_PLANS, Diagnosis, Hold, Hypothesis, Proposal, RejectedPlan

MAX_PROPOSAL_BYTES = 40_000
"""Bytes of canonical JSON. Base64 adds a third, and an envelope holds 65,536 characters."""


def select_hypotheses(case: Case, min_confidence: int) -> list[Hypothesis]:
    """Return the hypotheses to plan for, or an empty list if no new proposal is needed.

    Each planning serial gets one proposal, unless a newer diagnosis arrives. A proposal on hold is re-evaluated until
    the hold clears.
    """
    diagnosis = case.diagnosis()
    serial = case.incident.status.planning_serial
    if diagnosis is None or not serial or not is_confident(diagnosis, min_confidence):
        return []
    previous = case.proposal()
    if (
        previous is not None
        and case.previous_statement is not None
        and previous.serial == serial
        and previous.hold is None
        and not previous.provisional
    ):
        newer = any(
            s.body is diagnosis and s.issued_at > case.previous_statement.issued_at for s in case.statements.values()
        )
        return list(diagnosis.hypotheses) if newer else []
    return list(diagnosis.hypotheses)


def answer_without_plan(case: Case) -> Proposal | None:
    """State once that a settled diagnosis yields no plan, so that the coordinator need not wait for one."""
    status, diagnosis, previous = case.incident.status, case.diagnosis(), case.proposal()
    is_due = status.phase is Phase.DIAGNOSING and (previous is None or previous.serial != status.planning_serial)
    if not is_due or diagnosis is None or not diagnosis.settled:
        return None
    return Proposal(serial=status.planning_serial, plans=[], provisional=True)


def answer_weakened_diagnosis(case: Case) -> Proposal | None:
    """State once that replanning found no confident cause. Silence would be reported as a failure of the agent."""
    status, previous = case.incident.status, case.proposal()
    if status.phase is not Phase.PLANNING or (previous is not None and previous.serial == status.planning_serial):
        return None
    message = "no cause is likely enough for another fix"
    return Proposal(serial=status.planning_serial, plans=[], provisional=True, message=message)


def merge_runbooks(installed: list[Runbook], packaged: list[Runbook]) -> list[Runbook]:
    """Return the installed Runbooks plus the packaged ones that they do not override by name."""
    names = {runbook.metadata.name for runbook in installed}
    return [*installed, *(r for r in packaged if r.metadata.name not in names)]


def build_proposal(incident: Incident, candidates: Candidates, held: GuardVerdict | None = None) -> Proposal:
    """Build a proposal from the best plan, plus the next if it only escalates, within the size limit.

    Other plans would be stale after the first has run. ``held`` is a temporary denial of the first plan.
    """
    plans = [*candidates.plans[:1], *(plan for plan in candidates.plans[1:2] if plan.only_asks)]
    hold = None
    if held is not None and held.retry_at is not None:
        hold = Hold(guard=held.guard, reason=held.reason, message=held.message[:1024], until=held.retry_at)
    message = candidates.message
    rejected = [
        RejectedPlan(
            runbook=d.runbook, reason=d.reason, message=d.message[:1024], missing_actions=[*d.missing_actions] or None
        )
        for d in candidates.declined
    ]
    while True:
        draft = Proposal(
            serial=incident.status.planning_serial,
            plans=plans,
            message=message[:1024],
            rejected=rejected[:MAX_REJECTED_PLANS],
            hold=hold,
        )
        if not plans or (size := len(canonical_json(draft.to_json()))) <= MAX_PROPOSAL_BYTES:
            return draft
        dropped = plans.pop()
        if not plans:
            rejected.insert(0, RejectedPlan(runbook=dropped.runbook, reason="PlanTooLarge"))
            message = (
                f"{dropped.runbook}: PlanTooLarge (the plan is {size:,} bytes and the limit is {MAX_PROPOSAL_BYTES:,}; "
                f"apply it manually: {dropped.summary}); {message}"
            )


def has_same_hold(previous: Proposal, before: Proposal | None) -> bool:
    """Return True if both proposals are on hold for the same guard and reason, so no write is needed."""
    if before is None or before.serial != previous.serial or before.hold is None or previous.hold is None:
        return False
    return (before.hold.guard, before.hold.reason) == (previous.hold.guard, previous.hold.reason)


def is_confident(diagnosis: Diagnosis, min_confidence: int) -> bool:
    """Return True if the top hypothesis has a known cause and a confidence of ``min_confidence`` or more."""
    top = diagnosis.hypotheses[0] if diagnosis.hypotheses else None
    return top is not None and top.cause is not Cause.UNKNOWN and top.confidence >= min_confidence
