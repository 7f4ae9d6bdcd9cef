"""An index of the journal's packs by namespace, object and time, so that a read unpacks only those it needs. Pure.

It holds hashes instead of names, and takes about 16 bytes per stored version. A collision only costs a wasted read.
"""

from array import array
from collections.abc import Iterable, Iterator, Mapping, Set
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from incident_commander._core.ports.change_history import ObjectName
from incident_commander._fixes.journal.packing import Entry, decompress, iter_entries, parse_entry
from incident_commander.api.kinds import NAMESPACE

Scope = str | None
"""The namespace that an object belongs to or is. None stands for all other cluster-scoped objects."""

_MIN_BYTES_PER_LINE = 4
"""A pack that compresses better is not indexed, so that a faulty journal cannot inflate its readers' memory."""
_MAX_TIME_LENGTH = 40
_ANY_SCOPE = -1
_new_array = partial(array, "I")


def get_scope(name: ObjectName) -> Scope:
    """Return an object's scope."""
    return name[2] if name[0] == NAMESPACE.resource else name[1]


def compute_hashes(values: Iterable[ObjectName | Scope]) -> set[int]:
    """Return the hashes under which names or scopes are indexed. They are valid only in this process."""
    return set(map(_compute_hash, values))


def _compute_hash(value: ObjectName | Scope) -> int:
    return hash(value) & 0xFFFFFFFF


@dataclass(frozen=True, slots=True, eq=False)
class PackSummary:
    """The newest ``Entry.time`` of a pack, and three numbers for each line that precedes any corruption in it."""

    newest: str
    lines: array[int] | None
    """For each line in turn: the hashes of its scope and name, and the offset of its end. None if it is not indexed."""

    @classmethod
    def of(cls, packed: bytes) -> PackSummary:
        """Unpack a pack once, without parsing its versions."""
        newest, lines, end = "", _new_array(), 0
        with suppress(ValueError):
            for count, line in enumerate(decompress(packed).splitlines(keepends=True)):
                if count * _MIN_BYTES_PER_LINE > len(packed):
                    return cls("", None)
                entry, end = parse_entry(line), end + len(line)
                lines.extend((_compute_hash(get_scope(entry.name)), _compute_hash(entry.name), end))
                newest = max(newest, entry.time[:_MAX_TIME_LENGTH])
        return cls(newest, lines)

    def has_since(self, start: str) -> bool:
        """Return True if the pack may have an ``Entry.time`` from ``start`` on."""
        return self.lines is None or self.newest >= start

    def has_any(self, names: Set[int]) -> bool:
        """Return True if the pack may have a version of an object with one of these hashes."""
        return self.lines is None or not names.isdisjoint(self.lines[1::3])

    def extract(self, packed: bytes, scopes: Set[int] | None) -> Iterator[Entry]:
        """Yield the entries whose scopes have these hashes, or all for None. The pack's remainder stays compressed."""
        if self.lines is None:
            with suppress(ValueError):
                yield from (e for e in iter_entries(packed) if not scopes or _compute_hash(get_scope(e.name)) in scopes)
            return
        ends = self.lines[2::3]
        lines = zip(self.lines[::3], [0, *ends], ends, strict=False)
        spans = [(start, end) for scope, start, end in lines if scopes is None or scope in scopes]
        text = decompress(packed, spans[-1][1]) if spans else b""
        yield from (parse_entry(text[start:end]) for start, end in spans)


class JournalIndex:
    """The packs of one journal in storage order, with their summaries."""

    def __init__(self) -> None:
        self.packs: list[bytes] = []
        self.summaries: list[PackSummary] = []
        self._positions: dict[int, array[int]] = {}
        """The packs that have each scope, by its hash."""

    def update(self, packs: list[bytes], known: Mapping[bytes, PackSummary]) -> bool:
        """Index the journal's current packs, unpacking those not ``known``. Return True if any was removed or moved."""
        is_replaced = packs[: len(self.packs)] != self.packs
        if is_replaced:
            self.summaries, self._positions = [], {}
        self.packs = packs
        for position in range(len(self.summaries), len(packs)):
            summary = known.get(packs[position]) or PackSummary.of(packs[position])
            self.summaries.append(summary)
            for scope in {_ANY_SCOPE} if summary.lines is None else set(summary.lines[::3]):
                self._positions.setdefault(scope, _new_array()).append(position)
        return is_replaced

    def find(self, scopes: Set[int] | None) -> list[tuple[bytes, PackSummary]]:
        """Return the packs that have scopes with these hashes, or all for None, in storage order."""
        if scopes is None:
            return list(zip(self.packs, self.summaries, strict=True))
        positions = {position for scope in (*scopes, _ANY_SCOPE) for position in self._positions.get(scope, ())}
        return [(self.packs[position], self.summaries[position]) for position in sorted(positions)]
