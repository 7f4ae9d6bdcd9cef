"""Import of PagerDuty incidents from ``GET /incidents``.

https://developer.pagerduty.com/api-reference/9d0b4b12e36f9-list-incidents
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
from incident_commander.api.pattern import Pattern, Trial

KNOWN_BY = frozenset({"id", "incident_number"})


def parse_incident(entry: Mapping[str, Any]) -> Pattern:
    """Convert a resolved incident to a Pattern. Raises ``Unusable``.

    The entry may include ``notes`` from ``GET /incidents/ID/notes``.
    """
    title = to_short_line(entry.get("title") or entry.get("summary"))
    began = find_time([entry.get("created_at")])
    if began is None:
        raise Unusable("it has no created_at")
    if entry.get("status", "resolved") != "resolved":
        raise Unusable(f"{to_short_line(entry.get('id'))} is not resolved yet: import it after it is resolved")
    notes = [
        to_short_line(_get_field(note, "content")) for note in entry.get("notes") or [] if isinstance(note, Mapping)
    ]
    return Pattern(
        uid=f"pagerduty-{to_short_line(entry['id'])}",
        namespace="",
        name=f"#{to_short_line(entry['incident_number'])}",
        began=began,
        alerts=list_alerts(title),
        target=to_short_line(_get_field(entry.get("service"), "summary")),
        says=title,
        story=to_long_line(" ".join([str(_get_field(entry.get("body"), "details") or ""), *notes])),
        # Treat the last note as the resolution.
        tried=[Trial(action="", change=note, helped=None) for note in notes[-1:] if note],
        outcome="Resolved",
        links=link(entry.get("html_url")),
        source="PagerDuty",
    )


def _get_field(value: Any, name: str) -> Any:
    return value.get(name) if isinstance(value, Mapping) else None
