"""Released names that ``incident_commander._processes.user_requests`` replaced."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from incident_commander._cli.work.session import FIELD_MANAGER, CommandContext
from incident_commander._core.ports import Press
from incident_commander._processes.notifier.decisions.choice import build_request, describe_refusal
from incident_commander._processes.user_requests.errors import DecisionRefused
from incident_commander._processes.user_requests.rules import evaluate_decision, require_digest
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.meta import Model


@dataclass(frozen=True, slots=True)
class Choice:
    """A field of ``spec`` to write, and the reply to the user."""

    field: str
    value: Model | None
    told: str


def choose(incident: Incident, press: Press, user: str, now: datetime) -> Choice | str:
    """Return the change for a button press, or the reason why it is refused."""
    try:
        change = evaluate_decision(incident, build_request(press, user), now)
    except DecisionRefused as refusal:
        return describe_refusal(refusal, incident)
    return Choice(change.field, change.value, change.message)


def check_digest(desk: CommandContext, actual: str, wanted: str | None) -> None:
    """Raise ``CommandError`` if a pinned digest does not match."""
    try:
        require_digest(actual, wanted)
    except DecisionRefused as refusal:
        raise desk.build_error(str(refusal), refusal.advice) from None


async def write_decision(desk: CommandContext, incident: Incident, field: str, value: Model | None) -> None:
    """Set or remove a field of ``spec`` without validating the decision."""
    body = {"metadata": {"uid": incident.metadata.uid}, "spec": {field: value.to_json() if value is not None else None}}
    await desk.merge(kinds.INCIDENT, incident.metadata.namespace, incident.metadata.name, body, FIELD_MANAGER)
