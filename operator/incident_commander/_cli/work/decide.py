"""``approve`` and ``reject``: record a user's decision in the Incident's ``spec``."""

import asyncio
import enum
from collections.abc import Iterator
from contextlib import contextmanager

from rich.text import Text

from incident_commander._cli.render.incident import build_table, cause_rows
from incident_commander._cli.render.plan import render_configuration, render_plan_diff
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.session import FIELD_MANAGER, TO_VERIFY, CommandContext
from incident_commander._facts.text.phrases import format_time_of_day
from incident_commander._fixes.actions.value_sources import read_diff_sources
from incident_commander._processes.user_requests.effects import warn_about_rating
from incident_commander._processes.user_requests.errors import DecisionRefused, InvalidRequest
from incident_commander._processes.user_requests.preflight import check_certificate, check_guards, check_targets
from incident_commander._processes.user_requests.rules import (
    Action,
    DecisionRequest,
    SpecChange,
    get_pending_plan,
)
from incident_commander._processes.user_requests.submit import submit_decision
from incident_commander._reporting.formatting.members import list_members
from incident_commander._reporting.formatting.plans import describe_votes, plan_rows
from incident_commander._reporting.summary import summarise
from incident_commander.api.incident import Incident
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import Plan
from incident_commander.errors import Forbidden


class Verdict(enum.StrEnum):
    """The values of ``spec.approval.decision``."""

    APPROVE = "Approve"
    REJECT = "Reject"


async def decide(
    ctx: CommandContext,
    name: str,
    verdict: Verdict,
    operator_namespace: str = OPERATOR_NAMESPACE,
    *,
    digest: str | None,
    reason: str,
    yes: bool,
) -> None:
    """Show the pending plan, then approve or reject exactly that plan."""
    _, incident = await ctx.incident(name)
    ctx.set_operation(f"{verdict.lower()} the plan of Incident {incident.key}")
    delay = ""
    with explain_refusals(ctx, incident):
        plan = get_pending_plan(incident, digest, ctx.now())
        if verdict is Verdict.APPROVE:
            await check_targets(ctx.cluster, plan)
        live = await read_diff_sources(ctx.cluster, plan)
        if plan.fix_proposal:
            ctx.out.print(render_plan_diff(plan, live), "")
        elif live:
            ctx.out.print(*render_configuration(plan, live))
        print_request(ctx, incident, plan)
        if verdict is Verdict.APPROVE:
            await _verify_certificate(ctx, incident, plan)
            ctx.set_operation(f"approve the plan of Incident {incident.key}")
            delay = await check_guards(ctx.cluster, incident, plan, operator_namespace, ctx.now())
        ctx.confirm(f"{verdict} this plan for {incident.key}?", yes=yes)
        request = DecisionRequest(Action(verdict), await ctx.username(), plan.digest, reason=reason)
        change = await record_decision(ctx, incident, request)
    ctx.out.print(styled(f"{change.confirmation} Execution is delayed: {delay}" if delay else change.message))


def print_request(ctx: CommandContext, incident: Incident, plan: Plan) -> None:
    """Print the cause, the fix, the votes and the evidence against the fix."""
    cause = cause_rows(incident.status.hypotheses, plan=plan if plan.fix_proposal else None)
    fix = (row for row in plan_rows(plan) if row[0] != "Caution")
    votes = ("Votes", describe_votes(incident.status.consensus, list_members(incident)))
    risks = (row for row in summarise(incident, ctx.program).rows if row[0] in ("Why", "Caution"))
    warnings = [("Warning", warning) for warning in warn_about_rating(incident)]
    ctx.out.print(build_table([*cause, *fix, votes, *risks, *warnings]))


async def _verify_certificate(ctx: CommandContext, incident: Incident, plan: Plan) -> None:
    """Verify the quorum's signatures, or warn that the user lacks permission to read the Agents' keys."""
    try:
        agents = await ctx.agents()
    except Forbidden:
        agents = None
    certificate = check_certificate(incident, plan, agents, ctx.now())
    if agents is None:
        ctx.out.print(
            Text(
                "Not verified: you lack permission to read Agents. The executor still verifies the signatures. "
                f"{TO_VERIFY}."
            )
        )
    else:
        ctx.out.print(
            Text(
                f"Verified: the signatures are valid until {format_time_of_day(certificate.expires_at)}.", style="green"
            )
        )


@contextmanager
def explain_refusals(ctx: CommandContext, incident: Incident) -> Iterator[None]:
    """Convert a refused decision into a ``CommandError`` for the operation that is current on entry."""
    operation = ctx.operation
    try:
        yield
    except DecisionRefused as refusal:
        code = ExitCode.USAGE if isinstance(refusal, InvalidRequest) else ExitCode.NO
        raise CommandError(operation, str(refusal), refusal.describe_next_step(incident, ctx.program), code) from None


async def record_decision(ctx: CommandContext, incident: Incident, request: DecisionRequest) -> SpecChange:
    """Write a decision with the credentials of the kubeconfig."""
    ctx.set_operation(f"{request.action.lower()} Incident {incident.key}", incident.metadata.namespace)
    with explain_refusals(ctx, incident):
        return await submit_decision(
            ctx.cluster, incident, request, field_manager=FIELD_MANAGER, now=ctx.now, sleep=asyncio.sleep
        )
