"""``claim``, ``snooze``, ``note`` and ``close``: the commands for handling an Incident manually."""

from datetime import timedelta

from incident_commander._cli.render.text import styled
from incident_commander._cli.work.decide import explain_refusals, record_decision
from incident_commander._cli.work.session import CommandContext
from incident_commander._cli.work.span import parse_duration_option
from incident_commander._facts.text.phrases import format_age
from incident_commander._processes.user_requests.rules import (
    Action,
    DecisionRequest,
    evaluate_decision,
)


async def claim(ctx: CommandContext, name: str, *, yes: bool) -> None:
    """Claim an Incident. Ask for confirmation before replacing another user's claim."""
    _, incident = await ctx.incident(name)
    current = incident.spec.claim
    request = DecisionRequest(Action.CLAIM, await ctx.username(), take_over_from=current.by if current else "")
    if current is not None:
        ctx.set_operation(f"claim Incident {incident.key}")
        with explain_refusals(ctx, incident):
            evaluate_decision(incident, request, ctx.now())
        ctx.confirm(f"{current.by} claimed it {format_age(ctx.now() - current.at)} ago. Take it over?", yes=yes)
    change = await record_decision(ctx, incident, request)
    ctx.out.print(styled(change.message))
    ctx.print_command("To release it", f"{ctx.program} claim {name} {ctx.flag()} --release")


async def release(ctx: CommandContext, name: str) -> None:
    """Release the user's claim, so that the operator can act again."""
    _, incident = await ctx.incident(name)
    change = await record_decision(ctx, incident, DecisionRequest(Action.RELEASE, await ctx.username()))
    ctx.out.print(styled(change.message))


async def snooze(ctx: CommandContext, name: str, length: str) -> None:
    """Pause reminders and escalation. A length of 0 resumes them."""
    _, incident = await ctx.incident(name)
    ctx.set_operation(f"snooze Incident {incident.key} for {length!r}")
    snooze_for = timedelta() if length.strip() == "0" else parse_duration_option(length, "--for", ctx.operation)
    request = DecisionRequest(Action.SNOOZE, await ctx.username(), snooze_for=snooze_for)
    change = await record_decision(ctx, incident, request)
    ctx.out.print(styled(change.message))


async def record_text(ctx: CommandContext, name: str, action: Action, text: str) -> None:
    """Record a note, or a closure with its reason."""
    _, incident = await ctx.incident(name)
    change = await record_decision(ctx, incident, DecisionRequest(action, await ctx.username(), reason=text))
    ctx.out.print(styled(change.message))
