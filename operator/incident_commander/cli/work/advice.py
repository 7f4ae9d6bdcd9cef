"""Suggest the next step for an Incident: the ``Next:`` line of ``show``."""

from __future__ import annotations

from datetime import datetime

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.cli.render.text import format_time_of_day
from incident_commander.cli.work.failure import CommandError
from incident_commander.cli.work.session import CommandContext
from incident_commander.cli.work.targets import TARGETS
from incident_commander.consensus.certificate import explain_invalid_certificate
from incident_commander.consensus.membership import MIN_MEMBERS, list_members
from incident_commander.errors import ClusterError
from incident_commander.guards._stored.policies import read_policy
from incident_commander.guards.permission import format_allow_command
from incident_commander.history._attempts import has_undoable_change
from incident_commander.history.attention import list_follow_ups
from incident_commander.history.reports.verdicts import get_closure, get_user_undo
from incident_commander.history.words.commands import format_commands
from incident_commander.views._escalation import build_escalation
from incident_commander.views._escalation.steps import suggest_proposal

_MODE_ORDER = (Mode.OBSERVE, Mode.APPROVE, Mode.AUTO)
"""From the least to the most permissive."""
_PHASE_DESCRIPTIONS = {
    Phase.PENDING: "the Incident is queued",
    Phase.DIAGNOSING: "diagnosis is in progress",
    Phase.PLANNING: "waiting for an executable plan",
    Phase.VOTING: "the agents are voting on the plan",
    Phase.EXECUTING: "the plan is being applied",
    Phase.ROLLING_BACK: "the change is being undone",
}


def get_advice(incident: Incident, program: str, now: datetime) -> str:
    """Return the next step in one sentence, with a command if one applies."""
    status, name = incident.status, f"{incident.metadata.name} -n {incident.metadata.namespace}"
    if incident.spec.claim is not None and not status.phase.terminal:
        return f"`{program} claim {name} --release` hands it back to the operator"
    if status.phase is Phase.AWAITING_APPROVAL:
        expires = status.approval.expires_at if status.approval is not None else None
        until = f" by {format_time_of_day(expires)}, when the request expires" if expires is not None else ""
        return f"{_describe_stale_decision(incident)}`{program} approve {name}` (or reject){until}"
    if status.phase is Phase.AWAITING_MERGE:
        return status.message
    undo = f"; `{program} undo {name}` reverts the change" if has_undoable_change(incident) else ""
    if status.phase is Phase.VERIFYING:
        return (
            f"recovery is not confirmed yet: verifying{_format_deadline(incident, now)}{undo}{' now' if undo else ''}"
        )
    if status.phase is Phase.PLANNING and any(c.reason == Reason.SHARED_CAUSE_GROUPED for c in status.conditions):
        return "check the shared dependency; this Incident closes when the workload recovers"
    if not status.phase.terminal:
        acts = status.mode != Mode.OBSERVE and status.phase is not Phase.ROLLING_BACK
        stop = f"; `{program} claim {name}` stops automatic changes" if acts else ""
        return f"no action needed yet: {_PHASE_DESCRIPTIONS[status.phase]}{_format_deadline(incident, now)}{stop}"
    return _advise_on_outcome(incident, program, name, undo)


def _advise_on_outcome(incident: Incident, program: str, name: str, undo: str) -> str:
    status = incident.status
    if get_closure(incident) is not None:
        return f"no action needed{undo}"
    close = f", then `{program} close {name}`"
    if has_undoable_change(incident) and incident.is_liftable(status.execution.attempts[-1]):
        close, undo = "", f"; `{program} undo {name} --lift` ends the temporary fix"
    if escalation := build_escalation(incident, program):
        return f"manual action required. {escalation.next}"
    if tasks := list_follow_ups(incident):
        return f"{' and '.join(tasks)}{close}{undo}"
    if status.outcome is Outcome.RECOMMENDED:
        return f"nothing was changed{_suggest_manual_fix(incident, program)}"
    if get_user_undo(incident) is not None and incident.spec.target_ref is not None:
        allowed = f"`{format_allow_command(incident.spec.target_ref)}` re-enables remediation"
        return f"no further automatic action; {allowed}{_suggest_trigger(incident, program)}"
    if status.outcome in (Outcome.REJECTED, Outcome.ROLLED_BACK, Outcome.INCONCLUSIVE):
        step = suggest_proposal(incident, program) or "no further automatic action"
        return f"{step}{_suggest_trigger(incident, program)}{undo}"
    return f"no action needed{undo}"


async def explain_approval_obstacle(ctx: CommandContext, incident: Incident) -> str:
    """Explain why an approval would have no effect; return an empty string if it would, or Agents are unreadable."""
    status = incident.status
    if status.phase is Phase.PENDING or not status.phase.before_acting:
        return ""
    try:
        agents = await ctx.agents()
    except (CommandError, ClusterError):
        return ""  # Optional data: show the page without it.
    voters = len(list_members(agents, ctx.now()))
    if voters < MIN_MEMBERS:
        return (
            f"no plan can be certified or applied: {voters} Agents have a valid key, {MIN_MEMBERS} are needed; check "
            "`kubectl get agents`"
        )
    if status.phase is not Phase.AWAITING_APPROVAL or status.plan is None:
        return ""
    if status.consensus.certificate is None:
        return "the plan has no certificate, so an approval would have no effect"
    if flaw := explain_invalid_certificate(status.consensus.certificate, incident, status.plan, agents, ctx.now()):
        return (
            f"an approval would have no effect: the certificate is no longer valid ({flaw}); the Incident escalates "
            "when the approval request expires"
        )
    return ""


async def describe_policy_change(ctx: CommandContext, incident: Incident) -> str:
    """Return a note if the policy has become more permissive since planning, or an empty string."""
    status, ref = incident.status, incident.spec.target_ref
    awaiting_approval = status.phase is Phase.AWAITING_APPROVAL
    if (
        ref is None
        or not (awaiting_approval or status.outcome is Outcome.RECOMMENDED)
        or status.mode not in _MODE_ORDER
    ):
        return ""
    kind = kinds.find_kind(ref.api_version, ref.kind)
    try:
        target = await ctx.cluster.get(kind, ref.namespace, ref.name) if kind is not None else {}
        policy = await read_policy(ctx.cluster, incident, target)
    except ClusterError:
        return ""  # Optional data: show the page without it.
    if policy is None or _MODE_ORDER.index(policy.spec.mode) <= _MODE_ORDER.index(Mode(status.mode)):
        return ""
    note = f"; policy {policy.metadata.name} is now in mode {policy.spec.mode}, which applies to new plans"
    return (
        f"{note}: this one still needs approval"
        if awaiting_approval
        else f"{note}{_suggest_trigger(incident, ctx.program)}"
    )


def _format_deadline(incident: Incident, now: datetime) -> str:
    """Format the phase deadline, or return an empty string if it is unset or has passed."""
    deadline = incident.status.deadline
    return f", until {format_time_of_day(deadline)} at the latest" if deadline is not None and deadline > now else ""


def _suggest_manual_fix(incident: Incident, program: str) -> str:
    """Explain how to apply an unexecuted plan manually."""
    plan, name = incident.status.plan, f"{incident.metadata.name} -n {incident.metadata.namespace}"
    if plan is None:
        return _suggest_trigger(incident, program)
    if plan.proposal_only:
        return f": `{program} proposal {name}` prints the change to make in git"
    commands = format_commands(plan)
    return (
        f"; to apply the plan manually: {commands}"
        if commands
        else f"; `{program} show {name} -o wide` lists the fields to change"
    )


def _suggest_trigger(incident: Incident, program: str) -> str:
    """Suggest ``trigger`` for a new plan, if it supports the target's kind."""
    ref = incident.spec.target_ref
    if ref is None or ref.kind not in {kind.kind for kind, _ in TARGETS}:
        return ""
    return f"; `{program} trigger {_format_target_arguments(ref)}` requests a new plan"


def _describe_stale_decision(incident: Incident) -> str:
    """Return a warning if the stored decision is for a different plan than the pending one."""
    approval, plan = incident.spec.approval, incident.status.plan
    if approval is None or plan is None or approval.plan_digest == plan.digest:
        return ""
    return (
        f"the stored {approval.decision} by {approval.approver} is for {approval.plan_digest[:19]}…, not for this plan "
        f"({plan.digest[:19]}…), and is ignored; decide again: "
    )


def _format_target_arguments(ref: TargetRef) -> str:
    return f"{ref.kind.lower()}/{ref.name}" + (f" -n {ref.namespace}" if ref.namespace else "")
