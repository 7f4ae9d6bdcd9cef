"""The only facts that the resumption table may read. Each has its own type and exactly one value."""

from dataclasses import dataclass
from datetime import timedelta
from enum import Flag, auto

MAX_RESUMPTIONS = 3
MAX_WAIT = timedelta(hours=1)
MIN_BACKOFF, BACKOFF_FACTOR = timedelta(seconds=10), 4


class Work(Flag):
    """The work that was interrupted."""

    FIX = auto()
    """The diagnosis, planning, vote, approval or execution. The plan has changed nothing."""
    VERIFICATION = auto()
    """The diagnosis that confirms an applied fix."""


class Users(Flag):
    """Whether a user has made a decision about the Incident."""

    PASSIVE = auto()
    """No user has. An approval, a note and a snooze do not apply."""
    REPAIRING = auto()
    """No user has, but the workload has had a release, or was down and is ready again. If that release fails too,
    it is a [new failure](lifecycle.md#new-failures)."""
    INVOLVED = auto()
    """A user has claimed or closed it, rejected a plan or requested an undo."""


class Alerts(Flag):
    """The state of the Incident's alerts."""

    NONE = auto()
    """It was opened without an alert."""
    FIRING = auto()
    """At least one fires and is not silenced."""
    SILENCED = auto()
    """All that fire are [silenced](paging.md#silenced-alerts)."""
    RESOLVED = auto()
    """All have resolved, but may fire again."""
    RECOVERED = auto()
    """The target has [recovered](paging.md#recovery)."""


class Timing(Flag):
    """The time since the timeout, and the number of earlier resumptions."""

    BACKOFF = auto()
    """Less than 10 seconds have passed, or 40 before the second resumption and 160 before the third."""
    DUE = auto()
    """The backoff has passed."""
    EXPIRED = auto()
    """An hour has passed."""
    EXHAUSTED = auto()
    """The Incident has resumed three times."""


class Readiness(Flag):
    """Whether the operator can continue. It is read every 15 seconds, unless an earlier row decides."""

    UNREAD = auto()
    """It has not been read."""
    UNAVAILABLE = auto()
    """Too few of the silent components renew their Leases."""
    STOPPED = auto()
    """They are back, but an emergency stop or a circuit breaker covers the Incident's namespace."""
    SUPERSEDED = auto()
    """They are back, but a later Incident handles the same target."""
    QUEUED = auto()
    """They are back, but the limit on concurrent diagnoses is reached."""
    READY = auto()
    """They are back, and none of the above applies."""


@dataclass(frozen=True, slots=True)
class ResumptionFacts:
    """The inputs of the resumption table."""

    work: Work
    users: Users
    alerts: Alerts
    timing: Timing
    readiness: Readiness
