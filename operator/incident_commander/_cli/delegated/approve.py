"""Approve a delegated plan, wait until the executor has cleared it, and make its writes."""

import asyncio
from contextlib import suppress
from datetime import timedelta

from incident_commander._cli.delegated.helm_rollback import RollbackFailed
from incident_commander._cli.delegated.prepare import prepare_writes, require_certified
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.decide import Verdict, decide, explain_refusals, print_request, record_decision
from incident_commander._cli.work.failure import CommandError
from incident_commander._cli.work.session import CommandContext
from incident_commander._processes.user_requests.preflight import check_guards, check_targets
from incident_commander._processes.user_requests.rules import Action, DecisionRequest, get_pending_plan, require_digest
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome
from incident_commander.api.plan import Plan
from incident_commander.errors import ClusterError

_CLEARANCE_TIMEOUT = timedelta(minutes=3)
"""Enough for another round of votes, and for the guards."""
_POLL_SECONDS = 1.0


async def approve(
    ctx: CommandContext, name: str, operator_namespace: str, *, digest: str | None, reason: str, yes: bool
) -> None:
    """Approve the pending plan, and make its writes if they are the approver's."""
    _, incident = await ctx.incident(name)
    if incident.status.plan is None or not incident.status.plan.is_written_by_approver:
        await decide(ctx, name, Verdict.APPROVE, operator_namespace, digest=digest, reason=reason, yes=yes)
        return
    ctx.set_operation(f"approve the plan of Incident {incident.key}")
    await _approve_and_write(ctx, incident, operator_namespace, digest=digest, reason=reason, yes=yes)


async def _approve_and_write(
    ctx: CommandContext, incident: Incident, operator_namespace: str, *, digest: str | None, reason: str, yes: bool
) -> None:
    """Show the exact difference, record the approval and write. A repetition continues an interrupted command."""
    operation, approved = ctx.operation, _find_approved_plan(incident)
    with explain_refusals(ctx, incident):
        plan = approved or get_pending_plan(incident, digest, ctx.now())
        require_digest(plan.digest, digest)
        await require_certified(ctx, incident, plan, ctx.now())
        if not approved:
            await check_targets(ctx.cluster, plan)
            await check_guards(ctx.cluster, incident, plan, operator_namespace, ctx.now())
    write = await prepare_writes(ctx, plan, plan.steps, operator_namespace)
    ctx.set_operation(operation, incident.metadata.namespace)
    follow = f"{ctx.program} show {incident.metadata.name} {ctx.flag()}"
    if write is None and not approved:
        raise ctx.build_error("there is nothing left to write", f"the Incident ends once the service works: `{follow}`")
    if write is not None:
        print_request(ctx, incident, plan)
        ctx.out.print(styled("Verified: a quorum signed this plan.", "green"))
        ctx.confirm(f"Make these changes for {incident.key} with your own credentials?", yes=yes)
        if not approved:
            request = DecisionRequest(
                Action.APPROVE, await ctx.username(), plan.digest, reason=reason, carries_out=True
            )
            ctx.out.print(styled((await record_decision(ctx, incident, request)).confirmation))
        await _await_clearance(ctx, incident, plan)
        try:
            await write()
        except RollbackFailed as failure:
            await _note_failure(ctx, incident, plan, failure)
            raise
    ctx.print_command("The operator now verifies the fix. To follow it", follow)
    ctx.print_command("To undo it", f"{ctx.program} undo {incident.metadata.name} {ctx.flag()}")


async def _note_failure(ctx: CommandContext, incident: Incident, plan: Plan, failure: RollbackFailed) -> None:
    """Tell the Incident's readers, because the operator cannot see Helm's result. Helm's error may quote a Secret."""
    with suppress(CommandError, ClusterError):
        _, current = await ctx.incident(incident.metadata.name)
        text = f"helm rollback did not do what it showed: {failure.advice}"
        request = DecisionRequest(Action.NOTE, await ctx.username(), plan.digest, reason=text, carries_out=True)
        await record_decision(ctx, current, request)


def _find_approved_plan(incident: Incident) -> Plan | None:
    """Return the plan if it has been approved, and may still be waiting for its writes."""
    plan, approval = incident.status.plan, incident.spec.approval
    if plan is None or approval is None or (approval.decision, approval.plan_digest) != ("Approve", plan.digest):
        return None
    is_open = incident.status.phase in (Phase.VOTING, Phase.AWAITING_APPROVAL, Phase.EXECUTING)
    attempt = _find_attempt(incident, plan)
    return plan if is_open and (attempt is None or attempt.outcome is StepOutcome.INTENDED) else None


def _find_attempt(incident: Incident, plan: Plan) -> Attempt | None:
    current = (a for a in incident.status.execution.attempts if a.round == incident.status.consensus.round)
    return next((attempt for attempt in current if attempt.plan_digest == plan.digest), None)


async def _await_clearance(ctx: CommandContext, incident: Incident, plan: Plan) -> None:
    """Wait until the executor has checked the guards and recorded its intent, which also locks the target."""
    ctx.out.print(styled("Waiting for the operator to check the guards."))
    name, deadline = incident.metadata.name, ctx.now() + _CLEARANCE_TIMEOUT
    while True:
        _, current = await ctx.incident(name)
        ctx.set_operation(f"carry out the plan of Incident {incident.key}", incident.metadata.namespace)
        approved = _find_approved_plan(current) if current.metadata.uid == incident.metadata.uid else None
        attempt = _find_attempt(current, plan)
        if approved is None or approved.digest != plan.digest:
            why = attempt.message if attempt else current.status.message
            advice = f"nothing was written; `{ctx.program} show {name} {ctx.flag()}` shows the next step"
            raise ctx.build_error(f"the operator no longer wants this write: {why}", advice)
        if attempt is not None and current.status.phase is Phase.EXECUTING:
            return
        if ctx.now() >= deadline:
            blocker = next((guard.message for guard in current.status.execution.guards if not guard.allowed), "")
            problem = f"the operator has not cleared the plan: {blocker or current.status.message}"
            raise ctx.build_error(problem, "your approval is recorded, and nothing was written; run this command again")
        await asyncio.sleep(_POLL_SECONDS)
