"""Verify a delegated plan, and prepare its writes or their undo."""

from collections.abc import Awaitable, Callable, Sequence
from datetime import datetime

from incident_commander._cli.delegated.helm_rollback import prepare_rollback
from incident_commander._cli.delegated.reverts import prepare_reverts
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.session import TO_VERIFY, CommandContext
from incident_commander._processes.user_requests.errors import PlanRefused
from incident_commander._processes.user_requests.preflight import check_certificate
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan, Step
from incident_commander.errors import Forbidden


async def require_certified(ctx: CommandContext, incident: Incident, plan: Plan, at: datetime) -> None:
    """Raise unless a quorum signed this plan for this Incident. No executor checks the write after this command."""
    operation = ctx.operation
    try:
        agents = await ctx.agents()
    except Forbidden:
        problem = "this plan is written with your credentials, and you may not read the keys that verify it"
        raise CommandError(operation, problem, TO_VERIFY, ExitCode.FORBIDDEN) from None
    ctx.set_operation(operation, incident.metadata.namespace)
    check_certificate(incident, plan, agents, at)
    if len({step.action for step in plan.steps}) > 1 or not all(step.delegation for step in plan.steps):
        raise PlanRefused("the plan mixes your writes with other steps", "do not approve it", "verify")


async def prepare_writes(
    ctx: CommandContext, plan: Plan, steps: Sequence[Step], operator_namespace: str, *, is_undo: bool = False
) -> Callable[[], Awaitable[None]] | None:
    """Print and validate the steps' remaining writes. Return the function that makes them, or None if none is left."""
    if reverts := [step.delegation.revert for step in steps if step.delegation and step.delegation.revert]:
        return await prepare_reverts(ctx, reverts, operator_namespace, is_undo=is_undo)
    return await prepare_rollback(ctx, plan, steps, operator_namespace, is_undo=is_undo)
