"""Import of PagerDuty incidents from ``GET /incidents``.

https://developer.pagerduty.com/api-reference/9d0b4b12e36f9-list-incidents
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from incident_commander.adapters.memory.imports.entry import Unusable, alerts_in, link, long, short, time_in
from incident_commander.api.pattern import Pattern, Trial

KNOWN_BY = frozenset({"id", "incident_number"})


def pattern(entry: Mapping[str, Any]) -> Pattern:
    """Convert a resolved incident to a Pattern. Raises ``Unusable``.

    The entry may include ``notes`` from ``GET /incidents/ID/notes``.
    """
    title = short(entry.get("title") or entry.get("summary"))
    began = time_in([entry.get("created_at")])
    if began is None:
        raise Unusable("it has no created_at")
    if entry.get("status", "resolved") != "resolved":
        raise Unusable(f"{short(entry.get('id'))} is not resolved yet: import it after it is resolved")
    notes = [short(_get_field(note, "content")) for note in entry.get("notes") or [] if isinstance(note, Mapping)]
    return Pattern(
        uid=f"pagerduty-{short(entry['id'])}",
        namespace="",
        name=f"#{short(entry['incident_number'])}",
        began=began,
        alerts=alerts_in(title),
        target=short(_get_field(entry.get("service"), "summary")),
        says=title,
        story=long(" ".join([str(_get_field(entry.get("body"), "details") or ""), *notes])),
        # Treat the last note as the resolution.
        tried=[Trial(action="", change=note, helped=None) for note in notes[-1:] if note],
        outcome="Resolved",
        links=link(entry.get("html_url")),
        source="PagerDuty",
    )


def _get_field(value: Any, name: str) -> Any:
    return value.get(name) if isinstance(value, Mapping) else None
