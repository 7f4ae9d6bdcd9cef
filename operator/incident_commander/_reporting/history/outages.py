"""Merging of linked Incidents' records, so that one outage is counted once. Pure."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import timedelta

from incident_commander._reporting.history.record import Record
from incident_commander.api.incident import Outcome

_UNKNOWN_END = timedelta(hours=1)
"""A record without a recovery is written this long after its Incident, so the outage lasted at least until then."""


class Outage(Record):
    """The record of the Incident that is credited with an outage, with the times of all its Incidents."""

    members: list[Record]


def merge_outages(records: Sequence[Record]) -> list[Record]:
    """Replace each group of linked records with one ``Outage``. A harmless change to a healthy service is none."""
    records = [record for record in records if record.outcome != Outcome.NO_HARM or record.undone]
    groups = [[index] for index in range(len(records))]
    for first, second in _iter_links(records):
        smaller, larger = sorted((groups[first], groups[second]), key=len)
        if smaller is not larger:
            larger += smaller
            for index in smaller:
                groups[index] = larger
    return [_merge([records[i] for i in group]) for index, group in enumerate(groups) if group[0] == index]


def list_members(outage: Record) -> list[Record]:
    """Return the records of an outage's Incidents."""
    return outage.members if isinstance(outage, Outage) else [outage]


def list_priced(outages: Sequence[Record]) -> list[Record]:
    """Return the records whose costs add up: the highest one per outage and ServiceProfile."""
    priced: dict[tuple[int, str, str], Record] = {}
    for index, outage in enumerate(outages):
        for record in sorted((r for r in list_members(outage) if r.currency), key=lambda r: float(r.money)):
            priced[index, record.namespace, record.profile] = record
    return list(priced.values())


def list_outage_durations(outages: Sequence[Record]) -> list[timedelta]:
    """Return the time from the failure's onset to recovery, for each outage with a known end."""
    return [max(timedelta(0), o.over - (o.onset or o.began)) for o in outages if o.over is not None]


def _iter_links(records: Sequence[Record]) -> Iterator[tuple[int, int]]:
    """Yield the indexes of an effect and its root, and of overlapping failures that trace to the same object."""
    by_key = {key: index for index, r in enumerate(records) for key in (f"{r.namespace}/{r.name}", r.uid) if key}
    ongoing: dict[str, list[int]] = defaultdict(list)
    for index, record in sorted(enumerate(records), key=lambda pair: pair[1].began):
        if record.root in by_key:
            yield index, by_key[record.root]
        for origin in record.origins:
            others = [
                i for i in ongoing[origin] if record.began <= (records[i].over or records[i].ended + _UNKNOWN_END)
            ]
            target = record.namespace, record.target
            yield from ((index, i) for i in others if (records[i].namespace, records[i].target) != target)
            ongoing[origin] = [*others, index]


def _merge(members: list[Record]) -> Record:
    """Credit the Incident whose fix worked, or else the one that acted or began first."""
    if len(members) == 1:
        return members[0]
    lead = min(members, key=lambda r: (not any(t.helped for t in r.tried), not r.changed, bool(r.root), r.began, r.uid))
    longest = max(members, key=lambda record: (not record.minutes_unmeasured, float(record.minutes or 0)))
    manual = next((record for record in (lead, *members) if record.human_involved), lead)
    ends = [record.over for record in members if record.over is not None]
    merged = {
        "began": min(record.began for record in members),
        "onset": min(record.onset or record.began for record in members),
        "over": max(ends) if len(ends) == len(members) else None,
        "minutes": longest.minutes,
        "minutes_unmeasured": longest.minutes_unmeasured,
        "people": max(record.people for record in members),
        "human_involved": manual.human_involved,
        "harmless": all(record.harmless for record in members) or None,
        "why": manual.why,
    }
    return Outage(**dict(lead) | merged, members=members)
