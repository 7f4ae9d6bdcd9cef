"""Phases Voting and AwaitingApproval, which authorise a plan for execution."""

from collections.abc import Iterable
from dataclasses import replace
from datetime import timedelta

from incident_commander._core.consensus import certificate
from incident_commander._core.consensus.ballot import accept_vote
from incident_commander._core.consensus.certificate import list_required_roles
from incident_commander._core.consensus.log_readers import UNCONFIRMED_REASON, mark_unconfirmed
from incident_commander._core.consensus.membership import MIN_MEMBERS, list_members, quorum, tolerated_faults
from incident_commander._core.consensus.suspicion import build_suspicion, detect_equivocation, detect_false_evidence
from incident_commander._core.consensus.tally import Tally, require_log_readers, tally
from incident_commander._fixes.guards.chain import TEMPORARY_REASONS
from incident_commander._fixes.planning.approval.permissions import (
    explain_unchecked_permission,
    list_required_permissions,
)
from incident_commander._fixes.planning.policy import needs_approval
from incident_commander._fixes.planning.symptoms import apply_plan_target
from incident_commander._fixes.planning.tried import FAILED_READS
from incident_commander._processes.coordinator.approval.revote import is_revote, is_revote_due
from incident_commander._processes.coordinator.phases.outcome import escalate, replan_or_escalate
from incident_commander._processes.coordinator.relations.transitions import apply_hold
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.agent import Quarantine
from incident_commander.api.conditions import ConditionType
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import (
    MAX_ROUNDS,
    AlertStatus,
    ApprovalState,
    Consensus,
    Incident,
    Outcome,
    PastRound,
    Phase,
    RecordedVote,
    RoundDecision,
)
from incident_commander.api.meta import format_deadline
from incident_commander.api.names import vote_annotation
from incident_commander.api.plan import Plan, Verb
from incident_commander.api.policy import ConsensusPolicy, Mode
from incident_commander.api.reasons import Reason, VoteReason
from incident_commander.api.role import Role
from incident_commander.api.statement import Account, Assessment, Decision, Forecast
from incident_commander.api.stored_text import format_quarantine
from incident_commander.errors import InvalidStatement

_MAX_REVOTE = MAX_ROUNDS // 2
"""The last round that is repeated for missing votes, which leaves rounds for a new plan."""


def open_round(view: View, draft: Draft, plan: Plan) -> Transition:
    """Open a voting round on one plan, with a fixed membership."""
    rules = _get_consensus_policy(view)
    members = list_members(view.agents, view.now)
    if len(members) < MIN_MEMBERS:
        message = (
            f"cannot vote on the fix: {len(members)} agents have a valid key, {MIN_MEMBERS} are needed for a quorum; "
            "run kubectl incident doctor"
        )
        draft.condition(ConditionType.CONSENSUS_REACHED, False, Reason.TOO_FEW_AGENTS, message)
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.TOO_FEW_AGENTS, message, resolved=False).build()
    before = view.incident.status.consensus
    deadline = view.after(rules.round_seconds)
    consensus = Consensus(
        round=before.round + 1,
        plan_digest=plan.digest,
        members=members,
        faults=tolerated_faults(len(members)),
        quorum=quorum(len(members), rules.min_quorum),
        opened_at=view.now,
        deadline=deadline,
        history=draft.fields.get("consensus", before).history,
    )
    draft.set(
        phase=Phase.VOTING,
        plan=plan,
        consensus=consensus,
        deadline=deadline,
        votes=f"0/{len(members)}",
        mode=view.mode.value,
        policy=view.policy.metadata.name[:256] if view.policy else "",
        message=f"round {consensus.round}: {plan.summary}"[:1024],
    )
    round_message = f"round {consensus.round}: {consensus.quorum} of {len(members)} must agree"
    draft.condition(ConditionType.CONSENSUS_REACHED, False, Reason.ROUND_OPENED, round_message)
    draft.record(Reason.ROUND_OPENED, round_message, event=False)
    return draft.build(float(rules.round_seconds))


def get_votes(incident: Incident, agents: Iterable[str]) -> dict[str, str]:
    """Return the agents' unverified vote envelopes from the Incident's annotations."""
    envelopes = ((agent, incident.metadata.annotations.get(vote_annotation(agent))) for agent in agents)
    return {agent: envelope for agent, envelope in envelopes if envelope is not None}


def is_undecidable(incident: Incident) -> bool:
    """Return True if too few members have voted to either certify or block the plan."""
    consensus = incident.status.consensus
    voted = get_votes(incident, (member.agent for member in consensus.members))
    accounted_for = voted.keys() | {member.agent for member in consensus.members if member.quarantined}
    return len(accounted_for) < min(consensus.quorum, len(consensus.members) - consensus.quorum + 1)


def count(view: View) -> Transition:
    """Verify and count the votes, and close the round once it is decided or overdue."""
    status = view.incident.status
    consensus = status.consensus
    draft = Draft(view.incident, view.now)
    votes, invalid = _collect_votes(view, draft)
    result = _tally_round(view, votes)
    waiting = {m.agent for m in consensus.members} - {v.agent for v in votes}
    if result.decision is RoundDecision.CERTIFIED and waiting and not view.overdue:
        grace = (max(vote.at for vote in votes) + _choose_grace(view, votes, waiting) - view.now).total_seconds()
        if grace > 0:
            return draft.build(min(grace, view.until_deadline()))
    if result.decision is RoundDecision.OPEN and not view.overdue:
        return draft.build(view.until_deadline())
    draft.set(votes=f"{result.approvals}/{len(consensus.members)}")
    story = next((s.body.story for s in view.statements.values() if isinstance(s.body, Account)), None)
    if story is not None:
        draft.set(story=story)
    for body in (statement.body for statement in view.statements.values()):
        if isinstance(body, Assessment):
            draft.set(assessment=body)
        if isinstance(body, Forecast) and view.incident.spec.prediction is None:
            draft.set(forecast=body)
    draft.silent += sorted(waiting - {a for a, _, _ in invalid})
    for agent, reason, message in (*view.invalid, *invalid):
        suspicion = build_suspicion(agent, InvalidStatement(reason, message))
        if suspicion is not None:
            draft.suspicions.append(suspicion)
            draft.record(Reason.STATEMENT_REFUSED, suspicion.message, warning=True)
    if result.decision is RoundDecision.CERTIFIED and status.plan is not None:
        return _certify_plan(view, draft, status.plan, votes, result)
    if is_revote(status) and status.plan is not None:
        return _handle_failed_revote(view, draft, status.plan, votes, result)
    return _handle_failed_round(view, draft, votes, result)


def _choose_grace(view: View, votes: list[RecordedVote], waiting: set[str]) -> timedelta:
    """Return how long a quorum waits for the missing votes: briefly only if they cannot stop an automatic plan.

    An objection takes longer than an approval, because its voter first reads the full evidence.
    """
    status, settings = view.incident.status, view.settings
    may_need_approval = len(waiting) + len(_list_doubts(votes)) > status.consensus.faults
    automatic = view.mode is Mode.AUTO and not needs_approval(view.mode, status.plan) and not may_need_approval
    return timedelta(seconds=settings.vote_grace_seconds if automatic else settings.unhurried_grace_seconds)


def _tally_round(view: View, votes: list[RecordedVote]) -> Tally:
    """Tally the votes. A quorum does not overrule the log readers, or f+1 voters that require approval."""
    plan, consensus = view.incident.status.plan, view.incident.status.consensus
    result = tally(votes, consensus.members, consensus.quorum, _list_required_roles(view))
    if plan is not None:
        result = require_log_readers(result, plan, votes, consensus.members)
    doubts = _list_doubts(votes)
    if result.decision is RoundDecision.CERTIFIED and len(doubts) > consensus.faults:
        result = replace(result, decision=RoundDecision.REJECTED, message=f"{len(doubts)} agents require approval")
    return result


def _collect_votes(view: View, draft: Draft) -> tuple[list[RecordedVote], list[tuple[str, str, str]]]:
    """Return the round's valid and invalid votes, and quarantine agents with a proven offence."""
    consensus = view.incident.status.consensus
    votes: list[RecordedVote] = []
    invalid: list[tuple[str, str, str]] = []
    for agent, envelope in sorted(view.vote_envelopes.items()):
        offence = detect_byzantine_vote(view, agent, envelope)
        if offence is not None:
            draft.quarantines.append((agent, offence))
            message = format_quarantine(agent, offence.message)
            if all(entry.message != message for entry in view.incident.status.timeline):
                draft.record(Reason.AGENT_QUARANTINED, message, warning=True)
            continue
        try:
            vote = accept_vote(
                envelope,
                view.agents,
                incident_uid=view.incident.metadata.uid,
                round_=consensus.round,
                plan_digest=consensus.plan_digest,
                now=view.now,
                agent=agent,
            )
        except InvalidStatement as error:
            invalid.append((agent, error.reason, str(error)))
            continue
        votes.append(vote)
    return votes, invalid


def detect_byzantine_vote(view: View, agent: str, envelope: str) -> Quarantine | None:
    """Return a Quarantine if the vote conflicts with an earlier one or cites evidence that the API refutes."""
    for earlier in view.earlier_votes.get(agent, ()):
        proof = detect_equivocation(earlier, envelope, view.agents, view.now)
        if proof is not None:
            return proof
    return detect_false_evidence(envelope, view.cited_objects, view.agents, view.now)


def _certify_plan(view: View, draft: Draft, plan: Plan, votes: list[RecordedVote], result: Tally) -> Transition:
    """Issue the quorum certificate, then request approval, execute or recommend according to the policy."""
    status = view.incident.status
    proof = certificate.issue(
        view.incident.metadata.uid,
        plan,
        status.consensus.round,
        status.consensus.members,
        status.consensus.quorum,
        votes,
        view.now,
        required_roles=[role.value for role in _list_required_roles(view)],
    )
    draft.set(
        consensus=status.consensus.model_copy(
            update={"decision": RoundDecision.CERTIFIED, "votes": votes, "certificate": proof}
        )
    )
    message = f"{result.approvals} of {len(status.consensus.members)} approve, {status.consensus.quorum} were needed"
    draft.condition(ConditionType.CONSENSUS_REACHED, True, Reason.QUORUM_REACHED, message)
    if is_revote(status):
        return _resume_after_revote(view, draft.record(Reason.QUORUM_REACHED, message, event=False))
    if (held := apply_hold(view, draft)) is not None:
        return held
    draft.record(Reason.QUORUM_REACHED, message)
    if needs_approval(view.mode, plan):
        seconds = view.policy.spec.approval.expires_after_seconds if view.policy else 0
        deadline = min(view.after(seconds), proof.expires_at)
        draft.set(
            phase=Phase.AWAITING_APPROVAL,
            deadline=deadline,
            approval=ApprovalState(
                required=True,
                plan_digest=plan.digest,
                expires_at=deadline,
                permissions=list_required_permissions(plan) or None,
            ),
            message=f"waiting for approval of plan {plan.digest[:19]}…: {plan.summary}"[:1024],
        )
        draft.condition(ConditionType.APPROVED, False, Reason.APPROVAL_REQUIRED, plan.approval_reason or plan.summary)
        details = "; ".join(filter(None, (message, plan.approval_reason)))
        draft.record(
            Reason.APPROVAL_REQUIRED,
            f"approve or reject by {format_deadline(deadline, view.now)} ({details}): {plan.summary}",
        )
        return draft.build(min(float(seconds), view.settings.look_seconds))
    if view.mode is Mode.AUTO:
        return execute(view, draft, Reason.APPROVED_BY_POLICY, "the policy's mode is Auto")
    return _recommend(view, draft, plan)


def vote_again(view: View, draft: Draft, plan: Plan, reason: str) -> Transition:
    """Open another round on a certified plan, so that the agents read its evidence again. Its approval stays valid."""
    message = f"{reason}; the agents check the harm and the way back again"
    if view.incident.status.consensus.round >= MAX_ROUNDS:
        return escalate(draft, Reason.VOTES_OUTDATED, f"{reason}, but no round is left to check the plan again")
    closed = discard_round(view, message)
    history = [*closed.history[:-1], closed.history[-1].model_copy(update={"retriable": True})]
    draft.set(consensus=closed.model_copy(update={"history": history}))
    draft.record(Reason.VOTES_OUTDATED, message, event=False).is_quiet = True
    return open_round(view, draft, plan)


def _handle_failed_revote(view: View, draft: Draft, plan: Plan, votes: list[RecordedVote], result: Tally) -> Transition:
    """Repeat a round that only lacked votes or reads. Otherwise the evidence has changed, which needs a new plan."""
    consensus = view.incident.status.consensus
    unread = sum(vote.decision is Decision.ABSTAIN and vote.reason in FAILED_READS for vote in votes)
    objections = [vote.message for vote in votes if vote.decision is not Decision.APPROVE]
    is_undecided = result.decision is RoundDecision.OPEN or unread > 0
    # One voter cannot be known to be honest, so its objection alone does not end a plan that a quorum has certified.
    if is_undecided and len(objections) - unread <= consensus.faults and consensus.round < _MAX_REVOTE:
        return vote_again(view, draft, plan, "too few agents voted")
    reasons = _join_reasons(objections)[:900] or result.message
    return replace_stale_plan(view, draft, f"the agents no longer approve the plan: {reasons}")


def _resume_after_revote(view: View, draft: Draft) -> Transition:
    """Return to the phase that called the vote, without announcing it again."""
    status, draft.is_quiet = view.incident.status, True
    if status.approval is not None and status.approval.plan_digest == status.consensus.plan_digest:
        return draft.set(phase=Phase.AWAITING_APPROVAL, deadline=status.approval.expires_at).build(0.0)
    seconds = view.settings.execution_seconds
    return draft.set(phase=Phase.EXECUTING, deadline=view.after(seconds)).build(float(seconds))


def _recommend(view: View, draft: Draft, plan: Plan) -> Transition:
    """Close the Incident with the plan as a recommendation, because no policy allows executing it."""
    has_target = view.incident.spec.target_ref is not None or plan.is_symptom_only
    no_policy = "no policy matches" if has_target else "no policy applies without a target"
    reason = "the policy's mode is Observe" if view.policy else f"{no_policy}, so only a recommendation is made"
    end = (Phase.CLOSED, Outcome.RECOMMENDED, Reason.RECOMMENDED, f"{reason}: {plan.summary}")
    return draft.end(*end, resolved=False).build()


def _handle_failed_round(view: View, draft: Draft, votes: list[RecordedVote], result: Tally) -> Transition:
    """Record a vote that did not approve the plan as Stale, Rejected or Expired, then replan or escalate."""
    consensus = view.incident.status.consensus
    unread = sum(v.decision is not Decision.APPROVE and v.reason in FAILED_READS for v in votes)
    possible = result.approvals + len(result.missing) + unread
    rejected = result.decision is RoundDecision.REJECTED and not (unread and possible >= consensus.quorum)
    against = [f"{v.role} ({v.reason})" for v in votes if v.decision is not Decision.APPROVE]
    rejections = [v for v in votes if v.decision is Decision.REJECT]
    doubts = _list_doubts(votes)
    is_outdated = any(v.reason == Reason.PLAN_STALE or v.reason in TEMPORARY_REASONS for v in rejections)
    stale = is_outdated or bool(doubts)  # In both cases the Runbook may be planned again.
    decision = RoundDecision.STALE if stale else RoundDecision.REJECTED if rejected else RoundDecision.EXPIRED
    detail = f"; dissenting: {', '.join(against)}" if against else ""
    message = f"the agents did not approve the plan in round {consensus.round}: {result.message}{detail}"
    plan = view.incident.status.plan
    doubt = _join_reasons(doubts) if len(doubts) > consensus.faults else ""
    if (doubt or result.needs_approval) and plan is not None and not is_outdated and consensus.round < MAX_ROUNDS:
        # The requirement must be part of the signed plan, and the votes must outlast the wait for a user.
        draft.set(consensus=_close_round(view, RoundDecision.STALE, message, result.approvals, result.rejections))
        draft.record(Reason.QUORUM_NOT_REACHED, message, warning=True)
        return open_round(view, draft, mark_unconfirmed(plan, doubt or UNCONFIRMED_REASON))
    closed = _close_round(view, decision, message, result.approvals, result.rejections)
    closed = closed.model_copy(update={"votes": votes})
    draft.set(consensus=closed)
    reason = Reason.PLAN_STALE if stale else Reason.QUORUM_REJECTED if rejected else Reason.QUORUM_NOT_REACHED
    draft.condition(ConditionType.CONSENSUS_REACHED, False, reason, message)
    draft.record(reason, message, warning=True)
    dissent = sum(v.decision is not Decision.APPROVE and v.reason not in TEMPORARY_REASONS for v in votes) - unread
    return replan_or_escalate(view, draft, reason, message, outvoted=dissent > consensus.faults)


def _list_doubts(votes: Iterable[RecordedVote]) -> list[str]:
    """Return the reasons for which voters accept the plan only with a user's approval."""
    return [v.message for v in votes if v.decision is Decision.REJECT and v.reason == VoteReason.APPROVAL_NEEDED]


def _join_reasons(reasons: Iterable[str]) -> str:
    """Give each voter's reason an equal part of the text, so that a faulty voter cannot hide an honest one's."""
    distinct = dict.fromkeys(reasons)
    return "; ".join(reason[: 1024 // len(distinct) - 2] for reason in distinct)


def close_certified_round(view: View, decision: RoundDecision, message: str) -> Consensus:
    """Close a round whose plan the agents approved, but which is not executed."""
    decisions = [vote.decision for vote in view.incident.status.consensus.votes]
    return _close_round(view, decision, message, decisions.count(Decision.APPROVE), decisions.count(Decision.REJECT))


def _close_round(view: View, decision: RoundDecision, message: str, approvals: int, rejections: int) -> Consensus:
    """Close a round whose plan will not be executed, and append it to the history."""
    status = view.incident.status
    consensus = status.consensus
    past = PastRound(
        round=consensus.round,
        plan_digest=consensus.plan_digest,
        runbook=status.plan.runbook if status.plan else "",
        decision=decision,
        approvals=approvals,
        rejections=rejections,
        message=message[:1024],
    )
    history = [*consensus.history, past][-MAX_ROUNDS:]
    return consensus.model_copy(update={"decision": decision, "history": history})


def await_approval(view: View) -> Transition:
    """Wait for a user's decision on this exact plan. If the approval request expires, nothing is changed."""
    incident, status = view.incident, view.incident.status
    draft = Draft(incident, view.now)
    approval = incident.spec.approval
    digest = status.plan.digest if status.plan else ""
    decided = approval if approval is not None and approval.plan_digest == digest else None
    if view.overdue and decided is None and status.plan is not None and status.plan.is_only_reported:
        message = "the change stays, because its effect is mild and its revert was not approved"
        draft.condition(ConditionType.APPROVED, False, Reason.APPROVAL_EXPIRED, message)
        return draft.end(Phase.CLOSED, Outcome.EXPIRED, Reason.APPROVAL_EXPIRED, message, resolved=False).build()
    if view.overdue and (decided is None or decided.decision == "Approve"):
        problem = (
            f"the approval by {decided.approver} was not processed"
            if decided is not None
            else "the plan was not approved"
        )
        message = f"{problem} in time. Review the plan and apply it manually if it is still needed"
        if status.plan is not None and status.plan.approval_reason:
            message += f". Caution: {status.plan.approval_reason}"
        draft.condition(ConditionType.APPROVED, False, Reason.APPROVAL_EXPIRED, message)
        return draft.end(Phase.ESCALATED, Outcome.EXPIRED, Reason.APPROVAL_EXPIRED, message, resolved=False).build()
    if status.plan is not None and view.mode is Mode.OBSERVE:
        return _recommend(view, draft, status.plan)  # A stricter policy applies immediately.
    stale = view.stale or (_explain_grown_harm(incident) if decided is None else "")
    if conflict := (stale, None) if stale else _find_policy_conflict(view):
        return replace_stale_plan(view, draft, *conflict)
    if approval is None or approval.plan_digest != digest:
        return draft.build(view.until_deadline(view.settings.look_seconds))
    if status.approval is not None:
        draft.set(approval=status.approval.model_copy(update={"decided_by": approval.approver}))
    comment = f": {approval.reason}" if approval.reason else ""
    if approval.decision == "Reject":
        message = f"{approval.approver} rejected the plan{comment}"
        draft.condition(ConditionType.APPROVED, False, Reason.REJECTED, message)
        return draft.end(Phase.CLOSED, Outcome.REJECTED, Reason.REJECTED, message, resolved=False).build()
    if status.plan and status.plan.fix_proposal and (omission := explain_unchecked_permission(status.plan, approval)):
        # The executor would refuse it too, but that uses up one of the author's attempts.
        draft.condition(ConditionType.APPROVED, False, Reason.NOT_APPROVED, omission)
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.NOT_APPROVED, omission, resolved=False).build()
    return _execute_on_recent_votes(view, draft, Reason.APPROVED, f"{approval.approver} approved the plan{comment}")


def _explain_grown_harm(incident: Incident) -> str:
    """Name a team's alert that has joined the Incident since the plan was only reported."""
    plan = incident.status.plan
    alerts = (a for a in incident.spec.alerts if a.status is AlertStatus.FIRING and not is_detected(a))
    alert = next((a for a in alerts if plan and plan.is_only_reported), None)
    return f"the harm is no longer mild: {alert.name} is firing" if alert else ""


def _execute_on_recent_votes(view: View, draft: Draft, reason: Reason, message: str) -> Transition:
    plan = view.incident.status.plan
    if plan is not None and is_revote_due(view):
        return vote_again(view, draft, plan, message)
    announced = next((entry.phase for entry in reversed(view.incident.status.timeline) if entry.phase), None)
    draft.is_quiet = announced is Phase.EXECUTING
    return execute(view, draft, reason, message)


def discard_round(view: View, message: str, unmet_confidence: int | None = None) -> Consensus:
    """Close the round as Outdated and drop its certificate, without treating the plan as rejected."""
    closed = close_certified_round(view, RoundDecision.OUTDATED, message)
    history = [*closed.history[:-1], closed.history[-1].model_copy(update={"unmet_confidence": unmet_confidence})]
    return closed.model_copy(update={"certificate": None, "certified_plan": None, "history": history})


def _find_policy_conflict(view: View) -> tuple[str, int | None] | None:
    """Return why the policy no longer allows the pending plan, with the minimum confidence if that is the reason."""
    policy, plan = view.policy, view.incident.status.plan
    target = apply_plan_target(view.incident, plan).spec.target_ref
    if policy is None or plan is None:
        return None
    actions = (step.action for step in plan.steps if step.verb is not Verb.NONE and str(step.target) == str(target))
    action = next((action for action in actions if action not in policy.spec.actions), None)
    name, confidence = f"RemediationPolicy {policy.metadata.name}", view.incident.status.confidence
    if action is not None:
        return f"{name} no longer allows {action}", None
    if str(plan.object) != str(target):
        return None
    minimum, history = policy.spec.min_confidence, view.incident.status.consensus.history
    if confidence is not None and confidence < minimum and not (plan.is_symptom_only or plan.fix_proposal):
        message = f"{name} now has minConfidence {minimum}, but the diagnosis has {confidence}"
        # The planner enforces the minimum, so one new plan suffices. Older releases stored only the message.
        if not any(past.unmet_confidence == minimum or past.message == message for past in history):
            return message, minimum
    required, planned = policy.spec.verification, plan.verification
    if (required.window_seconds or 0) > planned.window_seconds or any(
        check not in planned.promql for check in required.promql
    ):
        return f"{name} now requires stricter verification", None
    return None


def replace_stale_plan(view: View, draft: Draft, stale: str, unmet_confidence: int | None = None) -> Transition:
    """Discard a plan that went stale before its execution, and request a new one."""
    draft.set(consensus=discard_round(view, stale, unmet_confidence), approval=None)
    draft.condition(ConditionType.APPROVED, False, Reason.PLAN_STALE, stale)
    draft.record(Reason.PLAN_STALE, f"{stale}; requesting a new plan", warning=True)
    return replan_or_escalate(view, draft, Reason.PLAN_STALE, stale)


def execute(view: View, draft: Draft, reason: Reason, message: str) -> Transition:
    """Mark the plan as approved and move to Executing."""
    draft.condition(ConditionType.APPROVED, True, reason, message)
    plan = view.incident.status.plan
    seconds = view.settings.execution_seconds + (plan.job.deadline_seconds if plan and plan.job else 0)
    draft.set(phase=Phase.EXECUTING, deadline=view.after(seconds), message=message[:1024])
    draft.record(reason, message)
    return draft.build(float(seconds))


def _list_required_roles(view: View) -> list[Role]:
    return list_required_roles(_get_consensus_policy(view), view.incident.status.plan)


def _get_consensus_policy(view: View) -> ConsensusPolicy:
    return view.policy.spec.consensus if view.policy is not None else ConsensusPolicy()
