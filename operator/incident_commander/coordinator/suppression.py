"""The rule for holding one Incident behind another, shared by cascades and common causes. Pure."""

from __future__ import annotations

from datetime import datetime, timedelta

from incident_commander.api.statement import Severity
from incident_commander.coordinator.failures import Failure

RECOVERY_GRACE = timedelta(minutes=10)
"""How long a workload may lag behind the escalated one in recovering: twice the longest restart backoff."""
_SEVERITIES = (Severity.INFO, Severity.WARNING, Severity.CRITICAL)


def can_wait_for(peer: Failure, failure: Failure, now: datetime) -> bool:
    """Return True if the peer is being fixed, or pages the failure's audience at the same severity or higher."""
    is_urgent_enough = peer.severity is not Severity.INFO or failure.severity is Severity.INFO
    return (peer.fixing and is_urgent_enough) or notifies_for(peer, failure, now)


def notifies_for(peer: Failure, failure: Failure, now: datetime) -> bool:
    """Return True if the peer's escalation reaches every destination that this failure's would.

    Of the Incidents that wait, the first one escalates, so concurrent reconciles agree without a lock.
    """
    if not failure.audience <= peer.audience or _SEVERITIES.index(peer.severity) < _SEVERITIES.index(failure.severity):
        return False
    if peer.silenced and not failure.silenced:
        return False
    if peer.escalated:
        return peer.recovered_at is None or now - peer.recovered_at < RECOVERY_GRACE
    if peer.waiting_since is None or failure.waiting_since is None or peer.recovered_at is not None:
        return False
    return (peer.waiting_since, peer.incident) < (failure.waiting_since, failure.incident)
