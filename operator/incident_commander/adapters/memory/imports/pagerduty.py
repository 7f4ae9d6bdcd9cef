"""Incidents of PagerDuty, as its API answers ``GET /incidents``.

https://developer.pagerduty.com/api-reference/9d0b4b12e36f9-list-incidents
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from incident_commander.adapters.memory.imports.entry import Unusable, alerts_in, link, long, short, time_in
from incident_commander.api.pattern import Pattern, Trial

KNOWN_BY = frozenset({"id", "incident_number"})


def pattern(entry: Mapping[str, Any]) -> Pattern:
    """Raises ``Unusable``. ``notes``, as ``GET /incidents/ID/notes`` answers them, may be put into the incident."""
    title = short(entry.get("title") or entry.get("summary"))
    began = time_in([entry.get("created_at")])
    if began is None:
        raise Unusable("it has no created_at")
    if entry.get("status", "resolved") != "resolved":
        raise Unusable(f"{short(entry.get('id'))} is not resolved yet: import it when it is over")
    notes = [short(_in(note, "content")) for note in entry.get("notes") or [] if isinstance(note, Mapping)]
    return Pattern(
        uid=f"pagerduty-{short(entry['id'])}",
        namespace="",
        name=f"#{short(entry['incident_number'])}",
        began=began,
        alerts=alerts_in(title),
        target=short(_in(entry.get("service"), "summary")),
        says=title,
        story=long(" ".join([str(_in(entry.get("body"), "details") or ""), *notes])),
        # The last thing that was written is how it ended.
        tried=[Trial(action="", change=note, helped=None) for note in notes[-1:] if note],
        outcome="Resolved",
        links=link(entry.get("html_url")),
        source="PagerDuty",
    )


def _in(value: Any, name: str) -> Any:
    return value.get(name) if isinstance(value, Mapping) else None
