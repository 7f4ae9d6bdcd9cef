"""``claim`` and ``snooze``: take over an Incident, or pause its reminders."""

from __future__ import annotations

from datetime import timedelta

from incident_commander.cli.render.text import format_age, styled
from incident_commander.cli.work.decide import explain_refusals, record_decision
from incident_commander.cli.work.session import CommandContext
from incident_commander.cli.work.span import parse_duration_option
from incident_commander.decisions.rules import (
    Action,
    DecisionRequest,
    evaluate_decision,
)


async def claim(desk: CommandContext, name: str, *, yes: bool) -> None:
    """Claim an Incident. Ask for confirmation before replacing another user's claim."""
    _, incident = await desk.incident(name)
    current = incident.spec.claim
    request = DecisionRequest(Action.CLAIM, await desk.username(), take_over_from=current.by if current else "")
    if current is not None:
        desk.trying(f"claim Incident {incident.key}")
        with explain_refusals(desk, incident):
            evaluate_decision(incident, request, desk.now())
        desk.confirm(f"{current.by} claimed it {format_age(desk.now() - current.at)} ago. Take it over?", yes=yes)
    change = await record_decision(desk, incident, request)
    desk.out.print(styled(change.message))
    desk.tell_command("To release it", f"{desk.program} claim {name} {desk.flag()} --release")


async def release(desk: CommandContext, name: str) -> None:
    """Release the user's claim, so that the operator can act again."""
    _, incident = await desk.incident(name)
    change = await record_decision(desk, incident, DecisionRequest(Action.RELEASE, await desk.username()))
    desk.out.print(styled(change.message))


async def snooze(desk: CommandContext, name: str, length: str) -> None:
    """Pause reminders and escalation. A length of 0 resumes them."""
    _, incident = await desk.incident(name)
    desk.trying(f"snooze Incident {incident.key} for {length!r}")
    snooze_for = timedelta() if length.strip() == "0" else parse_duration_option(length, "--for", desk.tried)
    request = DecisionRequest(Action.SNOOZE, await desk.username(), snooze_for=snooze_for)
    change = await record_decision(desk, incident, request)
    desk.out.print(styled(change.message))
