"""Checks that every acknowledged alert is recorded or counted in a stored Incident."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from bench.flood import STARTS_AT
from incident_commander._facts.intake.fingerprint import firing_key
from incident_commander._facts.intake.known import summarise_incident


@dataclass(frozen=True, slots=True)
class Account:
    """Alert counts for a storm, according to the stored Incidents."""

    recorded: int
    """In ``spec.alerts``."""
    counted: int
    """In ``spec.omittedAlerts``."""
    lost: int
    """Acknowledged, and neither recorded nor counted."""
    again: int
    """Counted more than once."""


def account(acknowledged: Collection[str], incidents: Sequence[dict[str, Any]]) -> Account:
    """Reconcile acknowledged alerts with Incidents: by fingerprint, or by count where only a total is stored."""
    known = [summarise_incident(incident) for incident in incidents]
    recorded = {fingerprint for entry in known for fingerprint in entry.alerts}
    counted = sum(entry.omitted.total for entry in known)
    omitted_keys = frozenset[bytes]().union(*(entry.omitted.firings for entry in known))
    starts_at = datetime.fromisoformat(STARTS_AT)
    unknown = [f for f in acknowledged if f not in recorded and firing_key(f, starts_at) not in omitted_keys]
    only_counted = counted - sum(len(entry.omitted.firings) for entry in known)
    recorded_count = sum(len(entry.alerts) for entry in known)
    return Account(
        recorded=recorded_count,
        counted=counted,
        lost=max(0, len(unknown) - only_counted),
        again=max(0, recorded_count + counted - len(acknowledged)),
    )
