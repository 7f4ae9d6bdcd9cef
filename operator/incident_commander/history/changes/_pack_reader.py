"""Unpack and parse journal content once for consecutive decisions. Only results for identical bytes are reused."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from incident_commander.history.changes.packing import Entry, Named, iter_entries, match_all
from incident_commander.ports import Version

_RETENTION = timedelta(seconds=10)
_MAX_BYTES = 8 * 1024 * 1024
_MAX_INDEXED_NAMES = 200_000
_MAX_UNIQUE_NAMES = 30_000
_ENTRY_OVERHEAD_BYTES, _REFERENCE_BYTES = 384, 8
_PARSED_SIZE_RATIO = 6
"""The approximate memory of parsed JSON, relative to its text."""


@dataclass(slots=True)
class _Retained:
    since: datetime
    packs: dict[bytes, list[Entry]] = field(default_factory=dict)
    entries: dict[Entry, Entry] = field(default_factory=dict)
    """The packs' distinct entries. A version is stored again with the next change, and in both journals."""
    versions: dict[Entry, Version] = field(default_factory=dict)
    size: int = 0
    is_full: bool = False

    def reserve(self, size: int) -> bool:
        fits = self.size + size <= _MAX_BYTES
        self.size += size if fits else 0
        self.is_full |= not fits
        return fits

    def renew(self, now: datetime) -> _Retained:
        """Drop the parsed versions. Packs are retained until they no longer fit, so that only new ones are unpacked."""
        if self.is_full:
            return _Retained(now)
        return _Retained(
            now, self.packs, self.entries, size=self.size - sum(map(_estimate_parsed_bytes, self.versions))
        )


class PackReader:
    """One journal reader's results, bounded in size. Callers must not modify them."""

    def __init__(self, now: Callable[[], datetime]) -> None:
        self._now = now
        self._retained: _Retained | None = None
        self._names: dict[int, tuple[Named, ...]] = {}
        """The objects in each pack, by its hash. It outlives the entries, so that other namespaces' packs stay shut."""
        self._unique_names: dict[Named, Named] = {}
        self._indexed = 0

    def iter_entries(self, packs: Iterable[bytes], wanted: Callable[[Named], bool] = match_all) -> Iterator[Entry]:
        """Yield the entries of each pack that may have a ``wanted`` object, up to any corruption in it."""
        retained = self._get_retained()
        for packed in packs:
            if (indexed := self._names.get(hash(packed))) is not None and not any(map(wanted, indexed)):
                continue
            if (entries := retained.packs.get(packed)) is not None:
                yield from entries
                continue
            entries, size = [], len(packed)
            names = set()
            added: dict[Entry, Entry] = {}
            with suppress(ValueError):
                for entry in iter_entries(packed):
                    known = retained.entries.get(entry) or added.get(entry)
                    yield known or entry
                    names.add(entry.name)
                    size += _REFERENCE_BYTES if known else len(entry.payload) + _ENTRY_OVERHEAD_BYTES
                    if size <= _MAX_BYTES:
                        entries.append(known or added.setdefault(entry, entry))
            if retained.reserve(size):
                retained.packs[packed] = entries
                retained.entries.update(added)
            if indexed is None:
                self._index(packed, names)

    def _index(self, packed: bytes, names: set[Named]) -> None:
        self._names[hash(packed)] = tuple(self._unique_names.setdefault(name, name) for name in names)
        self._indexed += len(names) + 16  # A pack's own entry takes as much memory as 16 references.
        if self._indexed > _MAX_INDEXED_NAMES or len(self._unique_names) > _MAX_UNIQUE_NAMES:
            self._names, self._unique_names, self._indexed = {}, {}, 0

    def parse(self, journals: Iterable[Iterable[Entry]]) -> Iterator[list[Version]]:
        """Yield the valid versions of each journal."""
        retained = self._get_retained()
        parsed = dict(retained.versions)
        for entries in journals:
            versions = []
            for entry in entries:
                if entry not in parsed:
                    try:
                        parsed[entry] = entry.load()
                    except ValueError:
                        continue
                    if retained.reserve(_estimate_parsed_bytes(entry)):
                        retained.versions[entry] = parsed[entry]
                versions.append(parsed[entry])
            yield versions

    def _get_retained(self) -> _Retained:
        now = self._now()
        if self._retained is None:
            self._retained = _Retained(now)
        elif now - self._retained.since > _RETENTION:
            self._retained = self._retained.renew(now)
        return self._retained


def _estimate_parsed_bytes(entry: Entry) -> int:
    return _PARSED_SIZE_RATIO * len(entry.payload)
