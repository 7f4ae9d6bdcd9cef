"""Lifecycle events derived from an Incident's status before and after a write. Pure.

Logs, metrics, Events and notifications share this derivation. Consumers deduplicate timeline entries by the Incident's
UID and the entry's serial number.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime

from incident_commander._reporting.history.timeline import last_serial, list_entries_after
from incident_commander.api.incident import (
    CheckResult,
    Incident,
    IncidentStatus,
    Outcome,
    Phase,
    RecordedVote,
    RoundDecision,
    TimelineEntry,
)
from incident_commander.api.reasons import Reason


@dataclass(frozen=True, slots=True)
class PhaseChanged:
    """A phase transition. ``seconds`` is the time spent in ``before``, or None if unknown."""

    before: Phase
    after: Phase
    seconds: float | None


@dataclass(frozen=True, slots=True)
class Diagnosed:
    """A completed diagnosis: the causes, most likely first, and the number of evidence gaps."""

    causes: tuple[str, ...]
    gaps: int


@dataclass(frozen=True, slots=True)
class RoundDecided:
    """A round of votes ended."""

    decision: RoundDecision
    seconds: float
    votes: tuple[RecordedVote, ...]


@dataclass(frozen=True, slots=True)
class ApprovalEnded:
    """The end of an approval request: Approved, Rejected, Expired or Overtaken."""

    decision: str
    seconds: float


@dataclass(frozen=True, slots=True)
class Measured:
    """The result of verifying a fix."""

    result: CheckResult


@dataclass(frozen=True, slots=True)
class UndoEnded:
    """The end of an undo. ``verified`` is True if the target was verified as restored."""

    verified: bool


@dataclass(frozen=True, slots=True)
class Ended:
    """An outcome, with the seconds since the Incident's creation and since its first alert started."""

    outcome: Outcome
    cause: str
    seconds: float
    firing_seconds: float


Event = PhaseChanged | Diagnosed | RoundDecided | ApprovalEnded | Measured | UndoEnded | Ended


def derive_events(incident: Incident, after: IncidentStatus, now: datetime) -> Iterator[Event]:
    """Yield the events implied by a status change from ``incident.status`` to ``after``."""
    before = incident.status
    is_lift = before.phase is Phase.ROLLING_BACK and any(a.is_lifted for a in before.execution.attempts[-1:])
    if before.phase is not after.phase:
        yield PhaseChanged(before.phase, after.phase, _seconds_in_phase(incident, now))
        if before.phase is Phase.AWAITING_APPROVAL:
            requested_at = next((e.at for e in reversed(before.timeline) if e.reason == Reason.APPROVAL_REQUIRED), now)
            yield ApprovalEnded(_classify_approval(after), (now - requested_at).total_seconds())
        if before.phase is Phase.ROLLING_BACK and not is_lift:
            checked = after.verification.undo_checked if after.verification is not None else None
            yield UndoEnded(checked is CheckResult.PASS)
    if not before.hypotheses and after.hypotheses:
        yield Diagnosed(tuple(h.cause.value for h in after.hypotheses), len(after.gaps))
    round_ = after.consensus
    ignored_decisions = (before.consensus.decision, RoundDecision.OPEN, RoundDecision.OUTDATED)
    if round_.decision not in ignored_decisions and round_.opened_at is not None:
        yield RoundDecided(round_.decision, (now - round_.opened_at).total_seconds(), tuple(round_.votes))
    result = after.verification.result if after.verification is not None else None
    if result is not None and (before.verification is None or before.verification.result is None):
        yield Measured(result)
    was_counted = before.phase is Phase.AWAITING_MERGE and any(a.pause for a in before.execution.attempts[-1:])
    if before.fix_proposal and before.fix_run and (interrupted := before.fix_run.interrupted):
        was_counted = was_counted or interrupted.outcome is after.outcome
    if after.outcome is not None and before.outcome is not after.outcome and not (was_counted or is_lift):
        created = incident.metadata.creation_timestamp or after.started_at or now
        firing = min((alert.starts_at for alert in incident.spec.alerts), default=created)
        seconds = (now - created).total_seconds(), max(0.0, (now - firing).total_seconds())
        yield Ended(after.outcome, after.cause or "Unknown", *seconds)


def list_new_entries(before: IncidentStatus, after: IncidentStatus) -> list[TimelineEntry]:
    """Return the timeline entries that a write added."""
    return list_entries_after(after.timeline, last_serial(before.timeline))


def _seconds_in_phase(incident: Incident, now: datetime) -> float | None:
    """Return the time spent in the current phase, or None if it is terminal or its start is unknown."""
    phase = incident.status.phase
    began = incident.metadata.creation_timestamp if phase is Phase.PENDING else None
    for entry in reversed([] if phase.terminal else incident.status.timeline):
        if entry.phase not in (None, phase):
            break
        began = entry.at if entry.phase is phase else began
    return max(0.0, (now - began).total_seconds()) if began is not None else None


def _classify_approval(after: IncidentStatus) -> str:
    """Return how an approval request ended: Approved, Rejected, Expired or otherwise Overtaken."""
    if after.phase is Phase.EXECUTING:
        return "Approved"
    if decided := {Reason.REJECTED.value: "Rejected", Reason.APPROVAL_EXPIRED.value: "Expired"}.get(
        after.timeline[-1].reason if after.timeline else ""
    ):
        return decided  # A proposed fix leaves the Incident's outcome unchanged.
    return after.outcome.value if after.outcome in (Outcome.REJECTED, Outcome.EXPIRED) else "Overtaken"
