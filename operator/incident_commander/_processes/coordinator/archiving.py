"""Archiving of finished Incidents, so that retained history does not slow down the operator.

Archived Incidents have a label that excludes them from the list at startup. The watch still reports their changes.
"""

from collections.abc import Callable, Collection
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Object, PatchType
from incident_commander._facts.intake.known import summarise_incident
from incident_commander._facts.intake.predictions import find_risk_end
from incident_commander._facts.intake.restored import is_restored
from incident_commander._facts.kube import fields
from incident_commander._fixes.guards.attempt_record import can_be_looked_up, is_relevant_attempt, past_attempts
from incident_commander._fixes.guards.guard import PastAttempt
from incident_commander._fixes.verification.symptom import SYMPTOM_RECOVERED
from incident_commander.api import kinds
from incident_commander.api.incident import AlertStatus, Phase, StepOutcome
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR, LABEL_ARCHIVED, OPERATOR_NAMESPACE

ARCHIVE_DELAY = timedelta(hours=1)
"""Time between the end of an Incident and its alerts, and its archiving."""
_MAX_LINGERING_TIME = timedelta(hours=24)
"""How long a forecast, or an alert that still fires after a verdict, keeps its Incident measured."""


@dataclass(frozen=True, slots=True)
class Change:
    """A pending change of the archived label. ``version`` is the resourceVersion that it is based on."""

    namespace: str
    name: str
    version: str
    archived: bool


def get_archivable_time(incident: Object, stored: Collection[tuple[str, str]], now: datetime) -> datetime | None:
    """Return the Incident's finish time if all its relevant attempts are in ``stored``, as (UID, id).

    Return None otherwise, or if the Incident cannot be parsed.
    """
    return (
        fields.moment(incident, "status", "finishedAt")
        if _list_unstored_attempts(incident, stored, now) == []
        else None
    )


def has_unstored_attempts(
    incident: Object, stored: Collection[tuple[str, str]], now: datetime, operator_namespace: str
) -> bool:
    """Return True if archiving this finished Incident would hide one of its attempts from the guards.

    ``operator_namespace`` is the operator's namespace.
    """
    return bool(_list_unreachable_attempts(incident, stored, now, operator_namespace))


def _list_unreachable_attempts(
    incident: Object, stored: Collection[tuple[str, str]], now: datetime, operator_namespace: str
) -> list[PastAttempt] | None:
    """Return the attempts that archiving would hide from guards: not in ``stored`` and not findable by label."""
    unstored = _list_unstored_attempts(incident, stored, now)
    return unstored and [past for past in unstored if not can_be_looked_up(incident, past, operator_namespace, now)]


def _list_unstored_attempts(
    incident: Object, stored: Collection[tuple[str, str]], now: datetime
) -> list[PastAttempt] | None:
    """Return the relevant attempts missing from ``stored``, or None if the Incident is open or cannot be parsed."""
    phase = fields.text(incident, "status", "phase")
    if phase not in list(Phase) or not Phase(phase).terminal:
        return None
    attempts, problem = past_attempts(incident)
    unstored = [
        past
        for past in attempts
        if is_relevant_attempt(past, now) and (past.incident_uid, past.attempt.id) not in stored
    ]
    return None if problem else unstored


def needed_change(
    incident: Object,
    stored: Collection[tuple[str, str]],
    busy: Callable[[Object], object],
    now: datetime,
    operator_namespace: str = OPERATOR_NAMESPACE,
) -> Change | None:
    """Return the required change of the archived label, or None if the label is correct.

    ``busy`` returns the executor's pending work, if any. A restored Incident is always archived.
    """
    labels = fields.strings(incident, "metadata", "labels")
    attempts_reachable = _list_unreachable_attempts(incident, stored, now, operator_namespace) == []
    should_archive = is_restored(incident) or (
        attempts_reachable and _is_idle(incident, now) and busy(incident) is None
    )
    if should_archive == (LABEL_ARCHIVED in labels):
        return None
    version = fields.text(incident, "metadata", "resourceVersion")
    return Change(fields.namespace(incident), fields.name(incident), version, should_archive)


def _is_idle(incident: Object, now: datetime) -> bool:
    """Return True if a finished Incident has been inactive long enough and has no pending undo."""
    finished_at = fields.moment(incident, "status", "finishedAt")
    if finished_at is None or summarise_incident(incident).accepts_repeats:
        return False
    attempts = fields.items(incident, "status", "execution", "attempts")
    applied = bool(attempts) and fields.text(attempts[-1], "outcome") == StepOutcome.APPLIED
    if applied and fields.mapping(incident, "spec", "undo"):
        return False
    if not applied and _is_open_prediction(incident):
        return now - finished_at >= _MAX_LINGERING_TIME
    alerts, checks = (
        fields.items(incident, "spec", "alerts"),
        fields.items(incident, "status", "verification", "checks"),
    )
    may_be_excused = any(check.get("name") == SYMPTOM_RECOVERED for check in checks)
    if may_be_excused and any(alert.get("status") == AlertStatus.FIRING for alert in alerts):
        return now - finished_at >= _MAX_LINGERING_TIME
    resolved = (fields.moment(alert, "endsAt") for alert in alerts)
    return now - max([finished_at, *(end for end in resolved if end is not None)]) >= ARCHIVE_DELAY


def _is_open_prediction(incident: Object) -> bool:
    """Return True if a forecast still applies. An archived Incident would miss the time for its preventive change."""
    return bool(fields.mapping(incident, "spec", "prediction")) and find_risk_end(incident) is None


async def apply_label_change(cluster: Cluster, label_change: Change) -> None:
    """Set or remove the archived label. Raises ``ClusterError``, or ``Conflict`` if the Incident has changed."""
    labels = {LABEL_ARCHIVED: "true" if label_change.archived else None}
    await cluster.patch(
        kinds.INCIDENT,
        label_change.namespace,
        label_change.name,
        {"metadata": {"resourceVersion": label_change.version, "labels": labels}},
        patch_type=PatchType.MERGE,
        field_manager=FIELD_MANAGER_COORDINATOR,
    )
