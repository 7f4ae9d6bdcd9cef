"""Undo an approver's writes with the user's own credentials, and tell the operator."""

from incident_commander._cli.delegated.prepare import prepare_writes, require_certified
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.decide import explain_refusals, record_decision
from incident_commander._cli.work.session import CommandContext
from incident_commander._cli.work.undo import undo as request_undo
from incident_commander._fixes.actions.write import Address
from incident_commander._processes.user_requests.access import require_access
from incident_commander._processes.user_requests.effects import warn_about_fault
from incident_commander._processes.user_requests.errors import NotApplicable
from incident_commander._processes.user_requests.rules import Action, DecisionRequest, get_undoable_attempt
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Incident, StepOutcome


async def undo(
    ctx: CommandContext,
    name: str,
    operator_namespace: str,
    *,
    digest: str | None,
    reason: str,
    yes: bool,
    partly: bool,
) -> None:
    """Request the undo of the last fix, and make its writes if they were the approver's."""
    _, incident = await ctx.incident(name)
    if not any(attempt.is_delegated for attempt in incident.undoable_attempts[-1:]):
        await request_undo(ctx, name, operator_namespace, digest=digest, reason=reason, yes=yes, partly=partly)
        return
    ctx.set_operation(f"undo the fix for Incident {incident.key}")
    with explain_refusals(ctx, incident):
        attempt = get_undoable_attempt(incident, digest, partly=partly)
        await _write_undo(ctx, incident, attempt, operator_namespace, reason=reason, yes=yes)


async def _write_undo(
    ctx: CommandContext, incident: Incident, attempt: Attempt, operator_namespace: str, *, reason: str, yes: bool
) -> None:
    """Show the difference, write it, and then record the undo. Raises ``DecisionRefused`` or ``CommandError``.

    The record comes last, so that an interrupted command can be run again.
    """
    operation, meta = ctx.operation, incident.metadata
    plan, certificate = incident.status.plan, incident.status.consensus.certificate
    if plan is None or certificate is None or plan.digest != attempt.plan_digest:
        advice = f"find the write with `{ctx.program} changes {ctx.flag()}`, and revert it"
        raise NotApplicable("the Incident no longer has the certified plan of that fix", advice, "")
    await require_certified(ctx, incident, plan, certificate.issued_at)
    await require_access(ctx.cluster, [("patch", Address(kinds.INCIDENT, meta.namespace, meta.name))])
    applied = {step.name for step in attempt.steps if step.outcome is StepOutcome.APPLIED}
    steps = [step for step in plan.steps if step.name in applied]
    write = await prepare_writes(ctx, plan, steps, operator_namespace, is_undo=True)
    ctx.set_operation(operation, meta.namespace)
    for warning in warn_about_fault(incident, attempt):
        ctx.out.print(styled(f"Warning: {warning}.", "yellow"), soft_wrap=True)
    ctx.confirm(f"Undo attempt {attempt.id} of {incident.key} with your own credentials?", yes=yes)
    request = DecisionRequest(Action.UNDO, await ctx.username(), attempt.plan_digest, reason=reason, carries_out=True)
    if write is not None:
        await write()
    change = await record_decision(ctx, incident, request)
    ctx.out.print(styled(f"{change.confirmation} Follow it with `{ctx.program} show {meta.name} {ctx.flag()}`."))
