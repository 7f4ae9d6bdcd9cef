"""The identity of the failure that an Incident currently handles."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Timestamp, format_time
from incident_commander.api.statement import Severity

MAX_ALERT_NAMES = 50


class OutageMode(enum.StrEnum):
    """How a failure shows in the target's pods. AlertOnly: none fails. Degraded: some fail. Down: all fail."""

    ALERT_ONLY = "AlertOnly"
    DEGRADED = "Degraded"
    DOWN = "Down"

    @property
    def rank(self) -> int:
        """The position from mildest to worst."""
        return list(OutageMode).index(self)


class FailureIdentity(Model):
    """The revision, mode, severity and alerts of a failure."""

    observed_at: Timestamp
    """Time of the observation."""
    revision: ShortText = ""
    """Digest of the target's pod template. Empty if it has none."""
    mode: OutageMode
    severity: Severity
    """Severity of the Incident."""
    alerts: Annotated[list[ShortText], Field(max_length=MAX_ALERT_NAMES)] = []
    """Digests of the alert names."""
    last_alert_at: Timestamp | None = None
    """Start of the newest alert."""


class CurrentFailure(Model):
    """The failure to which the diagnosis, plan, approval, claim and snooze apply."""

    identity: FailureIdentity
    """The failure at its worst, so that a relapse is not mistaken for a new one."""
    fix_revision: ShortText | None = None
    """Digest of the pod template after the operator's last fix or undo."""
    suspected: FailureIdentity | None = None
    """New symptoms, while a diagnosis checks whether they have the same cause."""
    changed_at: Timestamp | None = None
    """When this failure replaced an earlier one. Omitted for the Incident's first failure."""
    outage_changed_at: Timestamp | None = None
    """When a new failure last began that was not part of the outage before it."""
    after_round: Annotated[int, Field(ge=0)] | None = None
    """The last voting round about an earlier failure."""
    earlier_claim: Timestamp | None = None
    """spec.claim.at of a claim for an earlier failure. It still stops changes, but acknowledges no page."""
    earlier_snooze: Timestamp | None = None
    """spec.snooze.until of a snooze for an earlier failure. It delays no reminder."""

    @property
    def check_id(self) -> str | None:
        """The value of ``Diagnosis.after`` in the diagnosis of the suspected failure, if there is one."""
        return f"symptoms/{format_time(self.suspected.observed_at)}" if self.suspected else None
