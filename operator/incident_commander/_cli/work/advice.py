"""Read the cluster state with which ``show`` completes an Incident's summary."""

from incident_commander._cli.work.failure import CommandError
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.consensus.certificate import explain_invalid_certificate
from incident_commander._core.consensus.membership import MIN_MEMBERS, list_members
from incident_commander._fixes.guards.stored.policies import read_policy
from incident_commander._reporting.summary.options import suggest_trigger
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.errors import ClusterError

_MODE_ORDER = (Mode.OBSERVE, Mode.APPROVE, Mode.AUTO)
"""From the least to the most permissive."""


async def explain_approval_obstacle(ctx: CommandContext, incident: Incident) -> str:
    """Explain why an approval would have no effect; return an empty string if it would, or Agents are unreadable."""
    status = incident.status
    if status.phase is Phase.PENDING or not status.phase.before_acting:
        return ""
    try:
        agents = await ctx.agents()
    except CommandError, ClusterError:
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
    if awaiting_approval:
        return f"{note}: this one still needs approval"
    return "; ".join(filter(None, (note, suggest_trigger(ref, ctx.program))))
