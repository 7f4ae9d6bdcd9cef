"""Unpack and parse journal content once for consecutive decisions. Only results for identical bytes are reused."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import NamedTuple

from incident_commander._core.ports import Version
from incident_commander._core.ports.change_history import ObjectName
from incident_commander._fixes.journal.pack_index import JournalIndex, PackSummary, Scope, compute_hashes
from incident_commander._fixes.journal.packing import Entry

_RETENTION = timedelta(seconds=10)
_MAX_BYTES = 8 * 1024 * 1024
_ENTRY_OVERHEAD_BYTES, _REFERENCE_BYTES = 384, 8
_PARSED_SIZE_RATIO = 6
"""The approximate memory of parsed JSON, relative to its text."""


class Selection(NamedTuple):
    """The objects to read."""

    scopes: frozenset[Scope] | None
    """Includes the scope of every wanted object. None searches all scopes."""
    wanted: Callable[[ObjectName], bool]


@dataclass(slots=True)
class _Extract:
    """The entries of some scopes, from the packs that have been read for them."""

    used_at: datetime
    parsed_since: datetime
    packs: dict[PackSummary, list[Entry]] = field(default_factory=dict)
    entries: dict[Entry, Entry] = field(default_factory=dict)
    """The packs' distinct entries. A version is stored again with the next change, and in both journals."""
    versions: dict[Entry, Version] = field(default_factory=dict)
    size: int = 0
    is_full: bool = False

    def renew(self, now: datetime) -> _Extract:
        """Drop the parsed versions. Packs are retained until they no longer fit, so that only new ones are unpacked."""
        if self.is_full:
            return _Extract(now, now)
        size = self.size - sum(map(_estimate_parsed_bytes, self.versions))
        return _Extract(now, now, self.packs, self.entries, size=size)


class PackReader:
    """One journal reader's index and recent results, bounded in size. Callers must not modify them."""

    def __init__(self, now: Callable[[], datetime]) -> None:
        self._now = now
        self._journals: list[JournalIndex] = []
        self._extracts: dict[frozenset[Scope] | None, _Extract] = {}
        """By their scopes, the least recently used first."""

    def update(self, journals: Sequence[list[bytes]]) -> None:
        """Set each journal's packs, in storage order. Only packs that were not seen before are unpacked."""
        self._journals += [JournalIndex() for _ in journals[len(self._journals) :]]
        for index, packs in zip(self._journals, journals, strict=True):
            known: dict[bytes, PackSummary] = {}
            for other in self._journals if packs != index.packs else ():
                known.update(zip(other.packs, other.summaries, strict=True))
            if index.update(packs, known):
                self._extracts.clear()

    def read_recent(self, selection: Selection, start: str) -> list[list[Entry]]:
        """Return each journal's selected entries from the packs that have an ``Entry.time`` from ``start`` on."""
        return self._read_entries(selection, lambda summary: summary.has_since(start))

    def read_versions(self, scopes: frozenset[Scope] | None, names: Collection[ObjectName]) -> list[list[Version]]:
        """Return each journal's valid versions of these objects, which are in ``scopes``, in storage order."""
        hashes = compute_hashes(names)
        journals = self._read_entries(Selection(scopes, names.__contains__), lambda summary: summary.has_any(hashes))
        extract = self._get_extract(scopes)
        parsed = dict(extract.versions)
        return [list(self._parse(entries, parsed, extract)) for entries in journals]

    def _read_entries(self, selection: Selection, is_needed: Callable[[PackSummary], bool]) -> list[list[Entry]]:
        extract = self._get_extract(selection.scopes)
        scopes = None if selection.scopes is None else compute_hashes(selection.scopes)
        unique: dict[Entry, Entry] = {}  # Also for the packs that do not fit into the extract.
        return [
            [
                unique.setdefault(entry, entry)
                for packed, summary in index.find(scopes)
                if is_needed(summary)
                for entry in self._unpack(packed, summary, scopes, extract)
                if selection.wanted(entry.name)
            ]
            for index in self._journals
        ]

    def _unpack(self, packed: bytes, summary: PackSummary, scopes: set[int] | None, extract: _Extract) -> list[Entry]:
        """Return a pack's entries in these scopes, and add them to the extract if they fit."""
        if summary in extract.packs:
            return extract.packs[summary]
        unpacked = summary.extract(packed, scopes)
        added: dict[Entry, Entry] = {}
        entries = [extract.entries.get(entry) or added.setdefault(entry, entry) for entry in unpacked]
        size = _REFERENCE_BYTES * len(entries) + sum(len(entry.payload) + _ENTRY_OVERHEAD_BYTES for entry in added)
        if self._reserve(extract, size):
            extract.packs[summary] = entries
            extract.entries.update(added)
        return entries

    def _parse(self, entries: Iterable[Entry], parsed: dict[Entry, Version], extract: _Extract) -> Iterator[Version]:
        for entry in entries:
            if entry not in parsed:
                try:
                    parsed[entry] = entry.load()
                except ValueError:
                    continue
                if self._reserve(extract, _estimate_parsed_bytes(entry)):
                    extract.versions[entry] = parsed[entry]
            yield parsed[entry]

    def _reserve(self, extract: _Extract, size: int) -> bool:
        """Make space in the most recently used extract, at the cost of the others. Return False if there is none."""
        if extract.size + size > _MAX_BYTES:
            extract.is_full = True
            return False
        extract.size += size
        while sum(other.size for other in self._extracts.values()) > _MAX_BYTES:
            del self._extracts[next(iter(self._extracts))]
        return True

    def _get_extract(self, scopes: frozenset[Scope] | None) -> _Extract:
        """Return the extract for these scopes, and evict the idle ones. Parsed versions expire even while in use."""
        now = self._now()
        extract = self._extracts.pop(scopes, None) or _Extract(now, now)
        if now - extract.parsed_since > _RETENTION:
            extract = extract.renew(now)
        extract.used_at = now
        self._extracts = {key: other for key, other in self._extracts.items() if now - other.used_at <= _RETENTION}
        self._extracts[scopes] = extract
        return extract


def _estimate_parsed_bytes(entry: Entry) -> int:
    return _PARSED_SIZE_RATIO * len(entry.payload)
