"""Choose the versions that survive when a journal ConfigMap is reused. Pure.

Namespaces share the space equally, and one that needs less than its share leaves the rest to the others. Within a
namespace, every object's last change comes before any earlier one, and scalings do not displace an edit.
"""

import zlib
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from itertools import pairwise
from typing import NamedTuple

from incident_commander._core.ports.change_history import Unavailable, Version
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import compute_digest
from incident_commander._fixes.journal.journal import MAX_CHANGES_PER_HOUR, Key, Known
from incident_commander._fixes.journal.packing import MAX_VERSIONS_PER_PACK, format_line, pack_lines

_MAX_VERSIONS = 5000
"""Bounds the readers' work, because similar versions compress to almost nothing."""
_MAX_PACK_TEXT_BYTES = 4 * 1024 * 1024


class CarryOver(NamedTuple):
    """The result of a rotation."""

    packs: list[bytes]
    lost_until: datetime | None
    """The time of the newest discarded version."""
    forgotten: set[Key]
    """The objects whose newest version left no trace."""


class _Candidate(NamedTuple):
    """A version's compressed line, and what ranks it. Parsed manifests would take twenty times the memory."""

    position: int
    key: Key
    at: datetime
    line: bytes
    settings: str
    """The digest of the content without its replica count, or empty if it has none."""
    is_deletion: bool
    has_changed_redactions: bool


@dataclass(slots=True)
class _History:
    """The candidates of one object, oldest first."""

    key: Key
    candidates: list[_Candidate]
    header: Version
    """The last candidate's version without its content."""


def select_carry_over(
    versions: Iterable[Version], known: Mapping[Key, Known], since: datetime, max_bytes: int
) -> CarryOver:
    """Pack the versions around the changes after ``since``. An object that does not fit is marked as evicted."""
    histories = _group_candidates(versions)
    last = [(h.candidates[-1], h.header) for key, h in histories.items() if known.get(key) == Known.of(h.header)]
    ranked = sorted(
        item for key in histories.keys() & known.keys() for item in _rank(histories[key], known[key], since)
    )
    retained, packs = _fit([candidate for *_, candidate in ranked], max_bytes * 7 // 8)
    marks = [
        candidate._replace(line=_compress(replace(header, gap=Unavailable.EVICTED, email_fields={})))
        for candidate, header in last
        if candidate.position not in retained and candidate.at > since
    ]
    marked, mark_packs = _fit(sorted(marks, key=lambda mark: mark.at, reverse=True), max_bytes // 8)
    lost = (c.at for history in histories.values() for c in history.candidates if c.position not in retained)
    forgotten = {c.key for c, _ in last if c.position not in retained and c.position not in marked}
    return CarryOver([*packs, *mark_packs], max(lost, default=None), forgotten)


def _group_candidates(versions: Iterable[Version]) -> dict[Key, _History]:
    """Group versions by object, without the copy that is stored with the next change."""
    histories: dict[Key, _History] = {}
    for position, version in enumerate(versions):
        key, header = Key(version.kind, version.namespace, version.name), replace(version, content=None)
        history = histories.setdefault(key, _History(key, [], header))
        candidates, first = history.candidates, history.header
        if candidates and Known.of(first) == Known.of(version):
            if first.gap is not Unavailable.EVICTED:
                # As for a reader, the later copy supplies what the digest does not cover.
                if (version.pinned, version.email_fields) != (first.pinned, first.email_fields):
                    history.header = replace(first, pinned=version.pinned, email_fields=version.email_fields)
                    line = _compress(replace(history.header, content=version.content))
                    candidates[-1] = candidates[-1]._replace(line=line)
                continue
            candidates.pop()
        history.header, line, settings = header, _compress(version), _digest_settings(version)
        flags = header.is_deletion, bool(header.changed_redactions)
        candidates.append(_Candidate(position, history.key, version.at, line, settings, *flags))
    return histories


def _rank(history: _History, newest: Known, since: datetime) -> Iterator[tuple[int, float, int, _Candidate]]:
    """Yield the versions of one object that are worth retaining, each after its sort key."""
    depth = edits = 0 if newest == Known.of(history.header) else 2
    replaced_at = newest.at
    is_scaled = [False, *(_is_scaled(before, after) for before, after in pairwise(history.candidates)), False]
    for index, candidate in reversed(list(enumerate(history.candidates))):
        if replaced_at <= since:
            return
        # A revert needs the versions on both sides of an edit, but none between two scalings.
        rank = depth if is_scaled[index] and is_scaled[index + 1] else edits
        if rank <= MAX_CHANGES_PER_HOUR:
            yield max(rank, 1), -newest.at.timestamp(), -candidate.position, candidate
        is_change = not candidate.is_deletion
        depth, edits, replaced_at = depth + is_change, edits + (is_change and not is_scaled[index]), candidate.at


def _digest_settings(version: Version) -> str:
    spec = fields.mapping(version.content, "spec")
    if version.content is None or "replicas" not in spec:
        return ""
    return compute_digest({**version.content, "spec": {**spec, "replicas": None}, "uid": version.uid})


def _is_scaled(before: _Candidate, after: _Candidate) -> bool:
    return bool(after.settings) and before.settings == after.settings and not after.has_changed_redactions


def _fit(ranked: Sequence[_Candidate], max_bytes: int) -> tuple[set[int], list[bytes]]:
    """Pack the best candidates of each namespace into ``max_bytes``, and return their positions and the packs."""
    used: Counter[str | None] = Counter()
    turns = {}
    for candidate in ranked:
        used[candidate.key.namespace] += len(candidate.line)
        turns[candidate.position] = used[candidate.key.namespace]
    chosen = sorted(ranked, key=lambda candidate: turns[candidate.position])[:_MAX_VERSIONS]
    while (size := sum(map(len, packs := list(_pack(sorted(chosen)))))) > max_bytes:
        # Shrink by bytes, not by count: a few large objects can be the whole excess.
        excess = sum(len(candidate.line) for candidate in chosen) * min(0.5, 1.05 - max_bytes / size)
        while excess > 0:
            excess -= len(chosen.pop().line)
    return {candidate.position for candidate in chosen}, packs


def _pack(candidates: Sequence[_Candidate]) -> Iterator[bytes]:
    lines: list[bytes] = []
    size = 0
    for candidate in candidates:
        lines.append(zlib.decompress(candidate.line))
        size += len(lines[-1])
        if size >= _MAX_PACK_TEXT_BYTES or len(lines) == MAX_VERSIONS_PER_PACK or candidate is candidates[-1]:
            yield pack_lines(lines)
            lines, size = [], 0


def _compress(version: Version) -> bytes:
    return zlib.compress(format_line(version), 1)
