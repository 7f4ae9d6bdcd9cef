"""An Incident's timeline. Each entry has a permanent serial number and the digest of its predecessor."""

from collections.abc import Sequence

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander.api.incident import TimelineEntry

MAX_TIMELINE_ENTRIES = 64
_RETAINED_HEAD_ENTRIES = 16
"""Initial entries that are retained when the timeline is full; entries are dropped from the middle."""


def append_entry(timeline: Sequence[TimelineEntry], entry: TimelineEntry) -> list[TimelineEntry]:
    """Return the timeline with an entry appended, numbered and linked to its predecessor."""
    previous = timeline[-1] if timeline else None
    linked = {
        "serial": last_serial(timeline) + 1,
        "previous_digest": compute_digest(previous.to_json()) if previous is not None else None,
    }
    retained = (
        list(timeline)
        if len(timeline) < MAX_TIMELINE_ENTRIES
        else [*timeline[:_RETAINED_HEAD_ENTRIES], *timeline[_RETAINED_HEAD_ENTRIES + 1 :]]
    )
    return [*retained, entry.model_copy(update=linked)]


def last_serial(timeline: Sequence[TimelineEntry]) -> int:
    """Return the last serial number, or the entry count for a timeline stored without serial numbers."""
    return (timeline[-1].serial or len(timeline)) if timeline else 0


def list_entries_after(timeline: Sequence[TimelineEntry], serial: int) -> list[TimelineEntry]:
    """Return the entries after ``serial``. Entries without a serial number are treated as older."""
    return [entry for entry in timeline if entry.serial is not None and entry.serial > serial]
