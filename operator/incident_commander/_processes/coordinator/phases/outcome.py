"""Handling of an unsuccessful plan: request the next one, or escalate.

Other phase handlers also escalate; search this package for ``Phase.ESCALATED``.
"""

from incident_commander._core.consensus.digest import plan_digest
from incident_commander._fixes.guards.proposal_incident import MAX_PROPOSAL_ROUND
from incident_commander._fixes.planning.advice import advise_by_default
from incident_commander._fixes.planning.failed_reverts import has_last_revert_failed
from incident_commander._fixes.planning.fix_proposals.steps import RUNBOOK_NAME
from incident_commander._fixes.planning.tried import list_final_rounds, tried_runbooks
from incident_commander._processes.coordinator.phases.again import reopen_incident
from incident_commander._processes.coordinator.phases.proposer import find_next_proposer, replace_proposer
from incident_commander._processes.coordinator.relations.transitions import apply_hold
from incident_commander._processes.coordinator.results.hypotheses import has_lost_suspect
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.history.current import BARRIER_WARNING
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import MAX_ROUNDS, Incident, Outcome, Phase, RoundDecision, StepOutcome
from incident_commander.api.plan import MAX_PLANNING_ROUNDS, ActionName, Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE

_MAX_FIX_ROUNDS = 3
"""Voting rounds for one FixProposal whose plans go stale or get too few votes."""


def replan_or_escalate(view: View, draft: Draft, reason: Reason, message: str, *, outvoted: bool = False) -> Transition:
    """Return to Planning, or escalate if the limits are reached or the next plan is an escalation.

    The plan, its certificate and its verification remain in the status until the next plan replaces them. A proposer
    that was ``outvoted`` is replaced.
    """
    if (held := apply_hold(view, draft)) is not None:
        return held
    status = view.incident.status
    consensus = draft.fields.get("consensus", status.consensus)
    if has_pending_request(view.incident):
        return escalate(draft, reason, message)
    successor = find_next_proposer(view) if outvoted else None
    if status.fix_proposal is not None and status.fix_run is not None:
        has_rounds = consensus.round < min(status.fix_run.after_round + _MAX_FIX_ROUNDS, MAX_PROPOSAL_ROUND)
        can_retry = reason in (Reason.PLAN_STALE, Reason.QUORUM_NOT_REACHED)
        if has_rounds and (can_retry or (successor and consensus.round == status.fix_run.after_round + 1)):
            if successor is not None:
                replace_proposer(draft, successor, "was outvoted")
            return request_plans(view, draft, reason, message)
        return escalate(draft, reason, message)
    if used := _describe_exhausted_limits(view, draft):
        advice = _advise_on_diagnosis(draft) or "Investigate and fix the problem manually"
        return escalate(draft, reason, f"{message}; {used}. {advice}")
    tried = tried_runbooks(status.model_copy(update={"consensus": consensus}).current_rounds, status.current_attempts)
    runbook = status.plan.runbook if status.plan else ""
    # Retry the same Runbook only if its plan was outdated or the round had too few votes.
    can_retry = reason in (Reason.PLAN_STALE, Reason.RELEASED) or (
        reason is Reason.QUORUM_NOT_REACHED and runbook not in tried
    )
    if successor and not can_retry and not any(p.retriable and p.runbook == runbook for p in consensus.history):
        # Otherwise a faulty proposer could rule out the right Runbook by naming it in a false plan.
        history = [*consensus.history[:-1], consensus.history[-1].model_copy(update={"retriable": True})]
        draft.set(consensus=consensus.model_copy(update={"history": history}))
        can_retry = True
    proposal, next_plan = view.proposal, None if can_retry else _find_next_plan(view, tried | {runbook})
    if proposal is not None and next_plan is not None and next_plan.only_asks:
        return escalate_as_planned(draft, next_plan, proposal.message, after=message)
    if successor is not None:
        replace_proposer(draft, successor, "was outvoted")
    return request_plans(view, draft, reason, message)


def request_plans(view: View, draft: Draft, reason: Reason, message: str) -> Transition:
    """Move to Planning with a new serial, which makes the proposing agent plan again."""
    draft.set(
        phase=Phase.PLANNING,
        planning_serial=view.incident.status.planning_serial + 1,
        deadline=view.after(view.settings.planning_seconds),
        message=message[:1024],
    )
    draft.condition(ConditionType.PLANNED, False, reason, message)
    return draft.build(float(view.settings.planning_seconds))


def has_pending_request(incident: Incident) -> bool:
    """Return True if a mitigation's pull request may still fix the failure, so that no other plan is tried."""
    return any(
        attempt.is_mitigation
        and (
            attempt.open_request
            or attempt.request_problem
            or (attempt.pull_request and attempt.pull_request.syncing_since)
        )
        for attempt in incident.status.current_attempts[-1:]
    )


def continue_after_failed_fix(view: View, draft: Draft, message: str) -> Transition:
    """Request the next plan, or a new diagnosis if the fix started a revision that has none."""
    if has_lost_suspect(view.incident):
        return apply_hold(view, draft) or escalate(draft, Reason.VERIFICATION_FAILED, message)
    if not _unblocks_rollout(view.incident.status.plan):
        return replan_or_escalate(view, draft, Reason.VERIFICATION_FAILED, message)
    if used := _describe_exhausted_limits(view, draft):
        advice = "Check the status and logs of the new pod"
        return escalate(draft, Reason.VERIFICATION_FAILED, f"{message}; {used}. {advice}")
    return reopen_incident(view, draft, "replacing the blocking pod did not help; diagnosing the new revision")


def _describe_exhausted_limits(view: View, draft: Draft) -> str:
    """Return the rounds and attempts used if either has reached its limit, otherwise an empty string."""
    consensus = draft.fields.get("consensus", view.incident.status.consensus)
    max_attempts = _get_max_attempts(view)
    attempts = sum(not (a.fix_proposal or a.has_lapsed) for a in view.incident.status.execution.attempts)
    earlier = view.incident.status.earlier_rounds
    outdated = sum(past.decision is RoundDecision.OUTDATED for past in consensus.history if past.round > earlier)
    proposed = {attempt.round for attempt in view.incident.status.current_attempts if attempt.fix_proposal}
    proposed |= {
        p.round for p in consensus.history if p.runbook == RUNBOOK_NAME and p.decision is not RoundDecision.OUTDATED
    }
    interrupted = {p.round for p in consensus.history if p.decision is RoundDecision.EXPIRED and p.retriable}
    interrupted |= {attempt.round for attempt in view.incident.status.current_attempts if attempt.has_lapsed}
    rounds = consensus.round - earlier - outdated - sum(number > earlier for number in proposed | interrupted)
    if rounds < MAX_PLANNING_ROUNDS and attempts < max_attempts and consensus.round < MAX_ROUNDS:
        return ""
    used = f"{rounds} of {MAX_PLANNING_ROUNDS} rounds and {attempts} of {max_attempts} attempts used"
    outdated -= sum(
        p.decision is RoundDecision.OUTDATED and bool(p.retriable) for p in consensus.history if p.round > earlier
    )
    return f"{used}, and {outdated} plans became outdated before a decision" if outdated else used


def _unblocks_rollout(plan: Plan | None) -> bool:
    """Return True if the plan starts a revision that had no pod to diagnose, by deleting the pod that blocks it."""
    return plan is not None and plan.cause is Cause.ROLLOUT_STUCK and plan.steps[0].action is ActionName.DELETE_POD


def escalate(draft: Draft, reason: Reason, message: str) -> Transition:
    """Escalate the Incident. The outcome is RolledBack if an attempt was undone."""
    undone = any(a.outcome is StepOutcome.UNDONE for a in draft.incident.status.current_attempts)
    outcome = Outcome.ROLLED_BACK if undone else Outcome.ESCALATED
    return draft.end(Phase.ESCALATED, outcome, reason, message, resolved=False).build()


def escalate_as_planned(draft: Draft, plan: Plan, declined: str, *, after: str = "") -> Transition:
    """Escalate as instructed by a Runbook.

    ``declined`` explains why other Runbooks were rejected. ``after`` is the result of the previous plan, if any.
    """
    incident, draft.actor = draft.incident, "coordinator"
    correction = _advise_on_diagnosis(draft, plan)
    message = correction or plan.steps[0].summary or plan.summary
    detail = f"{message.rstrip('.')}. Not proposed: {declined}" if declined else message
    if incident.status.consensus.certificate is None and not correction:
        # A certified plan must remain auditable, so an escalation never replaces it.
        draft.set(plan=plan, action=plan.steps[0].action.value)
    draft.condition(ConditionType.PLANNED, True, Reason.ESCALATION_PLANNED, detail)
    rejected = draft.fields.get("rejected_plans", incident.status.rejected_plans) or ()
    if any(entry.reason == Reason.ROLLBACK_FORBIDDEN for entry in rejected):  # The diagnosis may advise a revert.
        message = f"{BARRIER_WARNING}. The diagnosis alone advises: {message}"
    return escalate(draft, Reason.ESCALATION_PLANNED, f"{after}. {message}" if after else message)


def _advise_on_diagnosis(draft: Draft, escalation: Plan | None = None) -> str:
    """Return the advice for the top hypothesis; empty if that is uncertain or ``escalation`` already addresses it."""
    hypotheses = draft.fields.get("hypotheses", draft.incident.status.hypotheses)
    if not hypotheses or (top := hypotheses[0]).confidence < MIN_CONFIDENCE:
        return ""
    if escalation and any(h.cause is escalation.cause and h.confidence >= top.confidence for h in hypotheses):
        return ""
    return advise_by_default(draft.incident, top)


def is_acceptable(plan: Plan, incident: Incident) -> bool:
    """Return True if the plan belongs to this Incident, has a correct digest and has not been tried."""
    status = incident.status
    tried_digests = {past_round.plan_digest for past_round in list_final_rounds(status.consensus.history)}
    tried_digests |= {attempt.plan_digest for attempt in status.execution.attempts}
    return (
        plan.incident_uid == incident.metadata.uid
        and (plan.fix_proposal and plan.fix_proposal.uid) == (status.fix_proposal and status.fix_proposal.uid)
        and plan.digest == plan_digest(plan)
        and plan.digest not in tried_digests
    )


def _get_max_attempts(view: View) -> int:
    return view.policy.spec.limits.max_attempts if view.policy else 1


def _find_next_plan(view: View, tried: set[str]) -> Plan | None:
    """Return the next untried plan in the current proposal, or None.

    Only an escalation can be used directly. A plan with writes is based on old reads and must be requested again.
    """
    if view.proposal is None or view.incident.status.plan is None or has_last_revert_failed(view.incident):
        return None
    untried = (p for p in view.proposal.plans if p.runbook not in tried and is_acceptable(p, view.incident))
    return next(untried, None)
