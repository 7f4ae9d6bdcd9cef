"""Derive firing and resolved alerts from successive reads of Alertmanager's alert list. Pure.

The API lists no resolved alerts, and replicas neither share nor persist alerts. An alert can therefore be missing
because it resolved, because its sender stopped refreshing it, or because the replica never had it. Only a process that
listed the alert, and drops it before its ``endsAt``, has received a resolution.
"""

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from incident_commander._facts.intake.payload import parse_notification
from incident_commander.api.evaluation import STATE_REASON
from incident_commander.api.incident import Alert, AlertStatus

MAX_TRACKED_ALERTS = 20_000
GROUP_WAIT = timedelta(seconds=10)
"""Lets related and inhibiting alerts arrive, like the ``group_wait`` of the webhook's route."""
RESOLVE_WAIT = timedelta(seconds=20)
"""Lets a load balancer show other replicas, and other gateways finish storing the alert."""
RESTART_WAIT = timedelta(minutes=2)
"""Prometheus resends an alert at the first evaluation after its one-minute resend delay."""
EXPIRY_WAIT = timedelta(minutes=5)
_CLOCK_RESOLUTION = timedelta(seconds=2)


class ListedState(enum.Enum):
    """Whether a listed alert may open an Incident. It is still firing in every state."""

    ACTIVE = enum.auto()
    SUPPRESSED = enum.auto()
    UNDECIDED = enum.auto()
    """Unprocessed, or listed by a replica that is still waiting for its peers' silences."""
    UNMATCHED = enum.auto()


@dataclass(frozen=True, slots=True)
class ListedAlert:
    """An entry of the alert list. ``body`` is a webhook body with this alert, which is parsed only if it is new."""

    state: ListedState
    starts_at: datetime
    expires_at: datetime
    body: bytes


@dataclass(frozen=True, slots=True)
class Listing:
    """One replica's alerts by fingerprint. Times are on the replica's clock; ``started_at`` identifies the process."""

    started_at: datetime | None
    read_at: datetime
    alerts: Mapping[str, ListedAlert]
    has_unmatched: bool = False
    """Whether the tracked alerts outside the matchers were read too."""


@dataclass(frozen=True, slots=True)
class Poll:
    """The listings of the replicas that responded, and an error message for each of the others."""

    listings: Sequence[Listing]
    errors: Sequence[str] = ()


@dataclass(slots=True)
class TrackedAlert:
    """An alert that was listed, or that an Incident records as polled."""

    alert: Alert
    is_matched: bool = False
    """Whether the configured matchers are known to select the alert."""
    sightings: dict[datetime | None, tuple[ListedAlert, datetime]] = field(default_factory=dict)
    """By process: its latest entry, and until when that is assumed to hold without another read."""
    due_at: datetime | None = None
    """When to store the alert next. None while it may not open an Incident."""
    missing_since: datetime | None = None
    resolved_at: datetime | None = None

    def resolve(self, recorded: Alert, now: datetime) -> Alert:
        """Return the recorded alert as resolved. Without an observed resolution it does not confirm a recovery."""
        annotations = recorded.annotations | ({} if self.resolved_at else {STATE_REASON: "Expired"})
        ends_at = max(recorded.starts_at, self.resolved_at or self.missing_since or now)
        return recorded.model_copy(
            update={"status": AlertStatus.RESOLVED, "ends_at": ends_at, "annotations": annotations}
        )


class AlertTracker:
    """The state of one Alertmanager cluster's alerts, by fingerprint."""

    def __init__(self) -> None:
        self.alerts: dict[str, TrackedAlert] = {}
        self._restarting_until: datetime | None = None

    def adopt(self, recorded: Alert) -> None:
        """Track an alert that another gateway process has polled."""
        self.alerts.setdefault(recorded.fingerprint, TrackedAlert(recorded))

    def observe(self, poll: Poll, now: datetime) -> tuple[list[TrackedAlert], list[TrackedAlert]]:
        """Apply a poll, and return the alerts to store and those to resolve.

        Both are returned again until the caller postpones ``due_at`` or removes the alert.
        """
        for listing in poll.listings:
            self._apply_listing(listing, now)
        is_restarting = self._restarting_until is not None and now < self._restarting_until
        due, ended = [], []
        for fingerprint, tracked in self.alerts.items():
            tracked.sightings = {process: seen for process, seen in tracked.sightings.items() if now <= seen[1]}
            states = {entry.state for entry, _ in tracked.sightings.values()}
            is_active = ListedState.ACTIVE in states and ListedState.SUPPRESSED not in states
            tracked.due_at = (tracked.due_at or now + GROUP_WAIT) if is_active else None
            if any(fingerprint in listing.alerts for listing in poll.listings):
                tracked.resolved_at = None
                if tracked.due_at is not None and tracked.due_at <= now:
                    due.append(tracked)
            if states or is_restarting or not poll.listings or (poll.errors and not tracked.resolved_at):
                tracked.missing_since = None
                continue
            tracked.missing_since = tracked.missing_since or now
            if now - tracked.missing_since >= (RESOLVE_WAIT if tracked.resolved_at else EXPIRY_WAIT):
                ended.append(tracked)
        return due, ended

    def _apply_listing(self, listing: Listing, now: datetime) -> None:
        process = listing.started_at
        if process is not None:
            uptime = min(max(listing.read_at - process, timedelta()), RESTART_WAIT)
            self._restarting_until = max(self._restarting_until or now, now + RESTART_WAIT - uptime)
        for fingerprint, known in self.alerts.items():
            was_queried = known.is_matched or listing.has_unmatched
            if was_queried and fingerprint not in listing.alerts and process in known.sightings:
                entry, _ = known.sightings.pop(process)
                if process is not None and entry.expires_at - listing.read_at > _CLOCK_RESOLUTION:
                    known.resolved_at = now
        for fingerprint, entry in listing.alerts.items():
            if (tracked := self._track(fingerprint, entry, process, now)) is not None:
                lifetime = min(max(entry.expires_at - listing.read_at, timedelta()), EXPIRY_WAIT)
                tracked.sightings[process] = entry, now + lifetime
                tracked.is_matched |= entry.state is not ListedState.UNMATCHED

    def _track(
        self, fingerprint: str, entry: ListedAlert, process: datetime | None, now: datetime
    ) -> TrackedAlert | None:
        """Return the entry's alert. Replicas may disagree on ``startsAt``, so only a change on one is a new firing."""
        tracked = self.alerts.get(fingerprint)
        if tracked is None and (entry.state is ListedState.UNMATCHED or len(self.alerts) >= MAX_TRACKED_ALERTS):
            return None
        if tracked is not None and tracked.sightings:
            previous, _ = tracked.sightings.get(process, (entry, now))
            if entry.starts_at <= max(previous.starts_at, tracked.alert.starts_at):
                return tracked
        alert = parse_notification(entry.body, now).alerts[0]
        tracked = self.alerts.setdefault(fingerprint, TrackedAlert(alert))
        tracked.alert, tracked.due_at = alert, None
        return tracked
