"""An Incident with any story, and one destination that takes what it is due."""

from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Any

from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.preview import preview
from incident_commander._processes.notifier.schedule import Rules
from incident_commander.api.incident import (
    Alert,
    AlertStatus,
    Incident,
    IncidentSpec,
    IncidentStatus,
    Outcome,
    Phase,
    TimelineEntry,
)
from incident_commander.api.meta import ObjectMeta, TargetRef
from incident_commander.api.notification_policy import NotificationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Severity

NOON = datetime(2026, 3, 4, 12, 0, tzinfo=UTC)
"""A Wednesday."""
TARGET = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")

Happening = tuple[Phase, Outcome | None, Reason]
OPENED = (Phase.DIAGNOSING, None, Reason.RECEIVED)
ASKED = (Phase.AWAITING_APPROVAL, None, Reason.APPROVAL_REQUIRED)
ACTING = (Phase.EXECUTING, None, Reason.APPROVED)
ESCALATED = (Phase.ESCALATED, Outcome.ESCALATED, Reason.ESCALATED)
HEALED = (Phase.CLOSED, Outcome.SELF_HEALED, Reason.SELF_HEALED)
RESOLVED = (Phase.RESOLVED, Outcome.REMEDIATED, Reason.REMEDIATED)


def policy(name: str = "shop", **spec: Any) -> NotificationPolicy:
    return NotificationPolicy.model_validate({"metadata": {"name": name}, "spec": spec})


def incident(
    *happened: tuple[datetime, Happening], severity: Severity = Severity.WARNING, delivered: int = 0, **spec: Any
) -> Incident:
    """Destinations ``chat`` and ``lead`` have it up to ``delivered``."""
    alert = Alert(fingerprint="f", status=AlertStatus.FIRING, labels={"team": "shop"}, starts_at=NOON)
    timeline = [
        TimelineEntry(at=at, actor="coordinator", reason=reason, phase=phase, outcome=outcome, serial=serial)
        for serial, (at, (phase, outcome, reason)) in enumerate(happened, 1)
    ]
    return Incident(
        metadata=ObjectMeta(name="web", namespace="shop", uid="u"),
        spec=IncidentSpec(**{"severity": severity, "alerts": [alert], "target_ref": TARGET} | spec),
        status=IncidentStatus(timeline=timeline, delivered={"chat": delivered, "lead": delivered}),
    )


def play(
    policies: Sequence[NotificationPolicy], about: Incident, destination: str, start: datetime, end: datetime
) -> list[tuple[datetime, str, int]]:
    """What that destination hears from start to end, where nothing else happens."""
    rules = Rules(tuple(policies), build_default_policy(["chat"]))
    return [(at, str(call.event), call.serial) for at, call in preview(rules, about, destination, start, end)]
