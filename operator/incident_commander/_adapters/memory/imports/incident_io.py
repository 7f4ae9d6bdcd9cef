"""Import of incident.io incidents from ``GET /v2/incidents``.

https://api-docs.incident.io/tag/Incidents-V2
"""

from collections.abc import Mapping
from typing import Any

from incident_commander._adapters.memory.imports.entry import (
    Unusable,
    find_time,
    link,
    list_alerts,
    to_long_line,
    to_short_line,
)
from incident_commander.api.pattern import Pattern

KNOWN_BY = frozenset({"id", "name", "reference"})
_CLOSED = frozenset({"closed", "learning"})
_DISCARDED = frozenset({"merged", "declined", "canceled"})
_PRACTICE = frozenset({"test", "tutorial"})


def parse_incident(entry: Mapping[str, Any]) -> Pattern:
    """Convert a closed, public incident to a Pattern. Raises ``Unusable`` for any other."""
    status = entry.get("incident_status")
    category = to_short_line(status.get("category")) if isinstance(status, Mapping) else "closed"
    name = to_short_line(entry["reference"])
    if entry.get("visibility", "public") != "public":
        raise Unusable(f"{name} is private and was skipped: imported incidents are visible to other users")
    if category in _DISCARDED:
        raise Unusable(f"{name} was {category} in incident.io and was skipped")
    if to_short_line(entry.get("mode")) in _PRACTICE:
        raise Unusable(f"{name} was a {entry['mode']} incident and was skipped")
    if category not in _CLOSED:
        raise Unusable(f"{name} is still open ({to_short_line(category)}); import it after it is closed")
    began = find_time([*_get_start_times(entry), entry.get("created_at")])
    if began is None:
        raise Unusable("it has no created_at")
    title = to_short_line(entry["name"])
    return Pattern(
        uid=f"incident-io-{to_short_line(entry['id'])}",
        namespace="",
        name=name,
        began=began,
        alerts=list_alerts(title),
        says=title,
        story=to_long_line(entry.get("summary")),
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
