"""What all journals remember together: nobody needs to be believed alone."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from difflib import SequenceMatcher

from incident_commander.api.kinds import Kind
from incident_commander.api.meta import format_time
from incident_commander.api.role import Role
from incident_commander.evidence.bookkeeping import is_store
from incident_commander.history.changes.journal import Key
from incident_commander.history.changes.packing import Named
from incident_commander.history.changes.store import Part, key_of, read_parts
from incident_commander.history.changes.watched import WRITERS
from incident_commander.ports import Cluster, Version

SILENT = timedelta(minutes=12)
"""A journal says every five minutes that somebody looked, whatever changed."""
_FRESH = timedelta(seconds=5)
_CLOCKS = timedelta(minutes=1)
"""Of what only took fields away each journal has its own time."""

_Told = tuple[str, str, bool]
"""Incarnation, digest, and whether it is whole: what journals can agree on. When each noticed a deletion differs."""


class Memory:
    """``ChangeHistory`` of the journals in the operator's namespace, as this identity may read them."""

    def __init__(self, cluster: Cluster, now: Callable[[], datetime], namespace: str) -> None:
        self._cluster = cluster
        self._now = now
        self._namespace = namespace
        self._parts: dict[Role, tuple[datetime, list[Part]]] = {}

    async def versions(self, kind: Kind, namespace: str | None, name: str) -> Sequence[Version]:
        """See ``ChangeHistory``."""
        about = (kind.resource, namespace, name)
        one, other = [_by_object(told) for told in await self._each(lambda named: named == about)]
        return [version for key in one for version in _alike(one[key], other.get(key, []))]

    async def since(self, namespace: str | None, moment: datetime) -> Sequence[Version]:
        """See ``ChangeHistory``."""
        found = await self._all(lambda named: namespace is None or named[1] in (None, namespace))
        kept: list[Version] = []
        open_: set[Key] = set()
        """Objects of which the version before is still to come."""
        for version in found:
            key = key_of(version)
            if is_store(version.kind, version.name):
                continue  # of a journal that an earlier version kept
            if version.at > moment:
                open_.add(key)
            elif key in open_:
                open_.remove(key)
            else:
                continue
            kept.append(version)
        return kept

    async def findings(self, moment: datetime) -> Sequence[str]:
        """See ``ChangeHistory``."""
        found: dict[str, list[str]] = {}
        for writer in WRITERS:
            parts = await self._read(writer)
            until = max((part.until for part in parts if part.until), default=None)
            since = max((part.complete_since for part in parts if part.complete_since), default=None)
            if until is None or since is None:
                found.setdefault("keeps no journal of changes, so that none is confirmed", []).append(writer.value)
                continue
            if self._now() - until > SILENT:
                found.setdefault(f"is away: it remembers nothing since {_second(until)}", []).append(writer.value)
            if since > moment:
                found.setdefault(f"may not remember changes before {_second(since)}", []).append(writer.value)
        return [f"{' and '.join(names)}: {what}" for what, names in found.items()]

    async def _read(self, writer: Role) -> list[Part]:
        now, known = self._now(), self._parts.get(writer)
        if known is None or now - known[0] > _FRESH:
            known = self._parts[writer] = (now, await read_parts(self._cluster, self._namespace, writer))
        return known[1]

    async def _all(self, wanted: Callable[[Named], bool]) -> list[Version]:
        return agreed(*await self._each(wanted))

    async def _each(self, wanted: Callable[[Named], bool]) -> list[list[Version]]:
        """What each journal tells."""
        told = []
        for writer in WRITERS:
            parts = sorted(await self._read(writer), key=lambda part: max(part.packs, default=""))
            told.append([version for part in parts for version in part.versions(wanted)])
        return told


def agreed(one: Sequence[Version], other: Sequence[Version]) -> list[Version]:
    """What either journal tells, the newest first; ``confirmed`` where both tell it, and in the same order."""
    ours, theirs = _by_object(one), _by_object(other)
    found: list[Version] = []
    for key in {**ours, **theirs}:
        mine, others = ours.get(key, []), theirs.get(key, [])
        left, right = [_told(version) for version in mine], [_told(version) for version in others]
        same = {
            block.a + place
            for block in SequenceMatcher(None, left, right, autojunk=False).get_matching_blocks()
            for place in range(block.size)
        }
        found += [replace(version, confirmed=place in same) for place, version in enumerate(mine)]
        found += [
            replace(version, confirmed=False) for version, told in zip(others, right, strict=True) if told not in left
        ]
    # The newest first, also of those that were written in the same second.
    return sorted(found, key=lambda version: version.at)[::-1]


def _alike(one: Sequence[Version], other: Sequence[Version]) -> Iterator[Version]:
    """Of one object, the newest first, until the journals differ: a lie hides versions, and moves none."""
    for mine, theirs in zip(reversed(one), reversed(other), strict=False):
        if _told(mine) != _told(theirs) or abs(mine.at - theirs.at) > _CLOCKS:
            return
        yield mine


def _by_object(versions: Sequence[Version]) -> dict[Key, list[Version]]:
    """Oldest first, each once: what an object was is stored again with each of its changes."""
    found: dict[Key, list[Version]] = {}
    for version in sorted(versions, key=lambda version: version.at):
        known = found.setdefault(key_of(version), [])
        if not known or (_told(known[-1]), known[-1].at) != (_told(version), version.at):
            known.append(version)
    return found


def _told(version: Version) -> _Told:
    return version.uid, version.digest, version.redacted


def _second(at: datetime) -> str:
    return format_time(at.replace(microsecond=0)).replace(".000", "")
