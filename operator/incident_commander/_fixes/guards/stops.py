"""The stops that hold one circuit breaker open, and their encoding in its ConfigMap."""

import hashlib
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._facts.kube import fields
from incident_commander.api.meta import format_time
lazy from incident_commander.api.stored_text import strip_incident_names

BREAKER_CONFIG_MAP = "incident-commander-circuit-breaker"
"""The breaker's persistent state, in the operator's namespace.

``state`` is ``Closed`` or ``Tripped``, and ``resetAt`` is the time of the last manual reset.
"""

LATER_STOPS = "laterStops"
"""The key of a JSON list of all stops but the first. A client that only resets ``state`` does not lift them."""


@dataclass(frozen=True, slots=True)
class StopRecord:
    """An emergency stop or, if ``by`` is empty, a trip by the executor or with kubectl."""

    by: str
    at: datetime | None
    reason: str

    @property
    def public_reason(self) -> str:
        """The reason without the names of failed Incidents, which may belong to other namespaces."""
        return self.reason if self.by else strip_incident_names(self.reason)

    @property
    def id(self) -> str:
        """A digest that changes with the author, time or reason."""
        return hashlib.sha256(json.dumps([self.by, str(self.at), self.public_reason]).encode()).hexdigest()[:16]


def parse_stops(data: Mapping[str, str]) -> tuple[StopRecord, ...]:
    """Parse one breaker's keys, given without their namespace prefix."""
    later = _parse_later_stops(data)
    if data.get("state") != "Tripped":
        return later
    at = fields.parse_moment(data.get("trippedAt", ""))
    return (StopRecord(data.get("trippedBy", ""), at, data.get("reason", "")), *later)


def encode_stop(data: Mapping[str, str], stop: StopRecord) -> dict[str, str | None]:
    """Return the merge patch that adds a stop to one breaker's keys."""
    if parse_stops(data):
        return {LATER_STOPS: _format_later_stops([*_parse_later_stops(data), stop])}
    at = format_time(stop.at) if stop.at else None
    return {"state": "Tripped", "reason": stop.reason, "trippedAt": at, "trippedBy": stop.by or None}


def scope_key(key: str, scope: str | None) -> str:
    """Return a key of the breaker ConfigMap for a namespace (``shop.state``) or, without one, for the cluster."""
    return f"{scope}.{key}" if scope else key


def list_namespaces(data: Mapping[str, str]) -> list[str]:
    """Return the namespaces that have their own breaker in the ConfigMap's data."""
    names = (key.rpartition(".")[0] for key in data if key.endswith((".state", f".{LATER_STOPS}")))
    return list(dict.fromkeys(names))


def select_scope(data: Mapping[str, str], scope: str | None) -> Mapping[str, str]:
    """Return a namespace's keys without their prefix, or the cluster's keys."""
    prefix = f"{scope}." if scope else ""
    keys = ("state", "reason", "trippedAt", "trippedBy", "resetAt", LATER_STOPS)
    return {key: data[prefix + key] for key in keys if prefix + key in data}


def _format_later_stops(stops: Sequence[StopRecord]) -> str:
    return json.dumps([{"by": s.by, "at": format_time(s.at) if s.at else "", "reason": s.reason} for s in stops])


def _parse_later_stops(data: Mapping[str, str]) -> tuple[StopRecord, ...]:
    try:
        entries = json.loads(data.get(LATER_STOPS) or "[]")
    except ValueError, RecursionError:
        entries = None
    if not isinstance(entries, list):
        return (StopRecord("an unknown user", None, f"{LATER_STOPS} in the breaker's ConfigMap is not a JSON list"),)
    return tuple(
        StopRecord(fields.text(entry, "by"), fields.moment(entry, "at"), fields.text(entry, "reason"))
        for entry in map(fields.mapping, entries)
    )
