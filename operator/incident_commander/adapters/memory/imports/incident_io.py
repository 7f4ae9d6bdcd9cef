"""Import of incident.io incidents from ``GET /v2/incidents``.

https://api-docs.incident.io/tag/Incidents-V2
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from incident_commander.adapters.memory.imports.entry import Unusable, alerts_in, link, long, short, time_in
from incident_commander.api.pattern import Pattern

KNOWN_BY = frozenset({"id", "name", "reference"})
_CLOSED = frozenset({"closed", "learning"})
_DISCARDED = frozenset({"merged", "declined", "canceled"})
_PRACTICE = frozenset({"test", "tutorial"})


def pattern(entry: Mapping[str, Any]) -> Pattern:
    """Convert a closed, public incident to a Pattern. Raises ``Unusable`` for any other."""
    status = entry.get("incident_status")
    category = short(status.get("category")) if isinstance(status, Mapping) else "closed"
    name = short(entry["reference"])
    if entry.get("visibility", "public") != "public":
        raise Unusable(f"{name} is private and was skipped: imported incidents are visible to other users")
    if category in _DISCARDED:
        raise Unusable(f"{name} was {category} in incident.io and was skipped")
    if short(entry.get("mode")) in _PRACTICE:
        raise Unusable(f"{name} was a {entry['mode']} incident and was skipped")
    if category not in _CLOSED:
        raise Unusable(f"{name} is still open ({short(category)}); import it after it is closed")
    began = time_in([*_get_start_times(entry), entry.get("created_at")])
    if began is None:
        raise Unusable("it has no created_at")
    title = short(entry["name"])
    return Pattern(
        uid=f"incident-io-{short(entry['id'])}",
        namespace="",
        name=name,
        began=began,
        alerts=alerts_in(title),
        says=title,
        story=long(entry.get("summary")),
        outcome="Resolved",
        links=[*link(entry.get("permalink")), *link(entry.get("postmortem_document_url"))],
        source="incident.io",
    )


def _get_start_times(entry: Mapping[str, Any]) -> list[Any]:
    """Return the two default start timestamps. Other timestamp names vary by team."""
    timestamps: dict[str, Any] = {}
    for item in entry.get("incident_timestamp_values") or []:
        kind, value = (item.get(key) if isinstance(item, Mapping) else None for key in ("incident_timestamp", "value"))
        if isinstance(kind, Mapping) and isinstance(value, Mapping):
            timestamps[str(kind.get("name"))] = value.get("value")
    return [timestamps.get("Impact started at"), timestamps.get("Reported at")]
