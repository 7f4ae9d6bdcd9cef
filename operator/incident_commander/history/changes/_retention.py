"""Choose the versions that survive when a journal ConfigMap is reused. Pure.

Namespaces share the space equally, and one that needs less than its share leaves the rest to the others. Within a
namespace, every object's last change comes before any earlier one, and scalings do not displace an edit.
"""

from __future__ import annotations

import zlib
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from itertools import pairwise
from typing import NamedTuple

from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.content import compute_digest
from incident_commander.history.changes.journal import MAX_CHANGES_PER_HOUR, Key, Known
from incident_commander.history.changes.packing import MAX_VERSIONS_PER_PACK, format_line, pack_lines
from incident_commander.ports.change_history import Unavailable, Version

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
    """A version without its content, and its compressed line. Parsed manifests would take twenty times the memory."""

    position: int
    key: Key
    header: Version
    line: bytes
    settings: str
    """The digest of the content without its replica count, or empty if it has none."""


def select_carry_over(
    versions: Iterable[Version], known: Mapping[Key, Known], since: datetime, max_bytes: int
) -> CarryOver:
    """Pack the versions around the changes after ``since``. An object that does not fit is marked as evicted."""
    histories = _group_candidates(versions)
    last = [history[-1] for key, history in histories.items() if known.get(key) == Known.of(history[-1].header)]
    ranked = sorted(
        item for key in histories.keys() & known.keys() for item in _rank(histories[key], known[key], since)
    )
    retained, packs = _fit([candidate for *_, candidate in ranked], max_bytes * 7 // 8)
    evicted = sorted(
        (c for c in last if c.position not in retained and c.header.at > since), key=lambda c: c.header.at, reverse=True
    )
    marks = [c._replace(line=_compress(replace(c.header, gap=Unavailable.EVICTED, email_fields={}))) for c in evicted]
    marked, mark_packs = _fit(marks, max_bytes // 8)
    lost = (c.header.at for history in histories.values() for c in history if c.position not in retained)
    forgotten = {c.key for c in last if c.position not in retained and c.position not in marked}
    return CarryOver([*packs, *mark_packs], max(lost, default=None), forgotten)


def _group_candidates(versions: Iterable[Version]) -> dict[Key, list[_Candidate]]:
    """Group versions by object, without the copy that is stored with the next change."""
    histories: dict[Key, list[_Candidate]] = {}
    for position, version in enumerate(versions):
        key = Key(version.kind, version.namespace, version.name)
        history = histories.setdefault(key, [])
        if history and Known.of(history[-1].header) == Known.of(version):
            first = history.pop()
            if first.header.gap is not Unavailable.EVICTED:
                # As for a reader, the later copy supplies what the digest does not cover.
                header = replace(first.header, pinned=version.pinned, email_fields=version.email_fields)
                if (header.pinned, header.email_fields) != (first.header.pinned, first.header.email_fields):
                    first = first._replace(header=header, line=_compress(replace(header, content=version.content)))
                history.append(first)
                continue
        settings = _digest_settings(version)
        history.append(_Candidate(position, key, replace(version, content=None), _compress(version), settings))
    return histories


def _rank(
    history: Sequence[_Candidate], newest: Known, since: datetime
) -> Iterator[tuple[int, float, int, _Candidate]]:
    """Yield the versions of one object that are worth retaining, each after its sort key."""
    depth = edits = 0 if newest == Known.of(history[-1].header) else 2
    replaced_at = newest.at
    is_scaled = [False, *(_is_scaled(before, after) for before, after in pairwise(history)), False]
    for index, candidate in reversed(list(enumerate(history))):
        if replaced_at <= since:
            return
        # A revert needs the versions on both sides of an edit, but none between two scalings.
        rank = depth if is_scaled[index] and is_scaled[index + 1] else edits
        if rank <= MAX_CHANGES_PER_HOUR:
            yield max(rank, 1), -newest.at.timestamp(), -candidate.position, candidate
        is_change = not candidate.header.is_deletion
        depth, edits, replaced_at = depth + is_change, edits + (is_change and not is_scaled[index]), candidate.header.at


def _digest_settings(version: Version) -> str:
    spec = fields.mapping(version.content, "spec")
    if version.content is None or "replicas" not in spec:
        return ""
    return compute_digest({**version.content, "spec": {**spec, "replicas": None}, "uid": version.uid})


def _is_scaled(before: _Candidate, after: _Candidate) -> bool:
    return bool(after.settings) and before.settings == after.settings and not after.header.changed_redactions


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
