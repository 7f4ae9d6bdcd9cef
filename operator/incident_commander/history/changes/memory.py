"""The combined view of both change journals, so that no single agent has to be trusted."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from difflib import SequenceMatcher
from functools import cache

from incident_commander.api.kinds import Kind
from incident_commander.api.meta import format_time
from incident_commander.api.role import Role
from incident_commander.evidence.bookkeeping import is_store
from incident_commander.history.changes.journal import Key
from incident_commander.history.changes.packing import Named, parse_version
from incident_commander.history.changes.store import Part, get_key, read_parts
from incident_commander.history.changes.watched import WRITERS
from incident_commander.ports import Cluster, Version
from incident_commander.ports.freshness import may_reuse, stamp_read

STALE_AFTER = timedelta(minutes=12)
"""Age after which a journal is considered stale. Journals write a heartbeat every five minutes."""
_CACHE_TTL = timedelta(seconds=5)
_MAX_TIME_SKEW = timedelta(minutes=1)
"""A field removal has no server timestamp, so each journal records its own time for it."""

_Signature = tuple[str, str, bool]
"""The fields that journals must agree on: UID, digest and redaction flag. Observed deletion times may differ."""


class Memory:
    """A ``ChangeHistory`` backed by the journal ConfigMaps in the operator's namespace."""

    def __init__(self, cluster: Cluster, now: Callable[[], datetime], namespace: str) -> None:
        self._cluster = cluster
        self._now = now
        self._namespace = namespace
        self._parts: dict[Role, tuple[datetime, int, list[Part]]] = {}

    async def versions(self, kind: Kind, namespace: str | None, name: str) -> Sequence[Version]:
        """Return the versions of one object on which both change journals agree, newest first."""
        identity = (kind.resource, namespace, name)
        first, second = [
            _group_by_object(journal) for journal in await self._read_journals(lambda named: named == identity)
        ]
        return [version for key in first for version in _iter_common_versions(first[key], second.get(key, []))]

    async def since(self, namespace: str | None, moment: datetime) -> Sequence[Version]:
        """Return the object versions after ``moment``, newest first, plus each changed object's preceding version."""
        return await self.read_except(namespace, moment, ())

    async def read_except(
        self, namespace: str | None, moment: datetime, skipped: Collection[Named]
    ) -> Sequence[Version]:
        """Return the result of ``since`` without the ``skipped`` objects."""
        versions = await self._read_merged(
            lambda named: (namespace is None or named[1] in (None, namespace)) and named not in skipped
        )
        selected: list[Version] = []
        needs_baseline: set[Key] = set()
        """Objects whose last version before ``moment`` has not been reached yet."""
        for version in versions:
            key = get_key(version)
            if is_store(version.kind, version.name):
                continue  # Earlier releases journaled the journal's own ConfigMaps.
            if version.at > moment:
                needs_baseline.add(key)
            elif key in needs_baseline:
                needs_baseline.remove(key)
            else:
                continue
            selected.append(version)
        return selected

    async def findings(self, moment: datetime) -> Sequence[str]:
        """Return a warning for each change journal that is missing, stale or does not reach back to ``moment``."""
        problems: dict[str, list[str]] = {}
        for writer in WRITERS:
            parts = await self._read(writer)
            until = max((part.until for part in parts if part.until), default=None)
            since = max((part.complete_since for part in parts if part.complete_since), default=None)
            if until is None or since is None:
                problems.setdefault("no change journal exists, so changes cannot be confirmed", []).append(writer.value)
                continue
            if self._now() - until > STALE_AFTER:
                problems.setdefault(
                    f"the change journal has not been updated since {_format_to_second(until)}", []
                ).append(writer.value)
            if since > moment:
                problems.setdefault(
                    f"the change journal may be incomplete before {_format_to_second(since)}", []
                ).append(writer.value)
        return [f"{' and '.join(names)}: {problem}" for problem, names in problems.items()]

    async def _read(self, writer: Role) -> list[Part]:
        """Return the parsed ConfigMaps of one writer's change journal, cached briefly."""
        now, cached = self._now(), self._parts.get(writer)
        if cached is None or not may_reuse(cached[1], expired=now - cached[0] > _CACHE_TTL):
            cached = self._parts[writer] = (now, stamp_read(), await read_parts(self._cluster, self._namespace, writer))
        return cached[2]

    async def _read_merged(self, wanted: Callable[[Named], bool]) -> list[Version]:
        """Return the matching object versions from both change journals, newest first."""
        return merge_journals(*await self._read_journals(wanted))

    async def _read_journals(self, wanted: Callable[[Named], bool]) -> list[list[Version]]:
        """Return the matching versions of each journal."""
        journals = []
        parse = cache(parse_version)  # A version is stored again with the next change, and in both journals.
        for writer in WRITERS:
            parts = sorted(await self._read(writer), key=lambda part: max(part.packs, default=""))
            journals.append([version for part in parts for version in part.versions(wanted, parse)])
        return journals


def merge_journals(one: Sequence[Version], other: Sequence[Version]) -> list[Version]:
    """Merge two journals, newest first. A version is ``confirmed`` if both contain it in the same order."""
    first_journal, second_journal = _group_by_object(one), _group_by_object(other)
    merged: list[Version] = []
    for key in {**first_journal, **second_journal}:
        first, second = first_journal.get(key, []), second_journal.get(key, [])
        left, right = [_get_signature(version) for version in first], [_get_signature(version) for version in second]
        same = {
            block.a + index
            for block in SequenceMatcher(None, left, right, autojunk=False).get_matching_blocks()
            for index in range(block.size)
        }
        merged += [replace(version, confirmed=index in same) for index, version in enumerate(first)]
        merged += [
            replace(version, confirmed=False)
            for version, signature in zip(second, right, strict=True)
            if signature not in left
        ]
    # Sort and then reverse, so that versions from the same second are also newest first.
    return sorted(merged, key=lambda version: version.at)[::-1]


def _iter_common_versions(first: Sequence[Version], second: Sequence[Version]) -> Iterator[Version]:
    """Yield an object's versions, newest first, until the journals disagree.

    A faulty journal can therefore hide versions but cannot reorder them.
    """
    for version, counterpart in zip(reversed(first), reversed(second), strict=False):
        if _get_signature(version) != _get_signature(counterpart) or abs(version.at - counterpart.at) > _MAX_TIME_SKEW:
            return
        yield version


def _group_by_object(versions: Sequence[Version]) -> dict[Key, list[Version]]:
    """Group versions by object, oldest first, dropping the copy of the previous state stored with each change."""
    grouped: dict[Key, list[Version]] = {}
    for version in sorted(versions, key=lambda version: version.at):
        history = grouped.setdefault(get_key(version), [])
        if not history or (_get_signature(history[-1]), history[-1].at) != (_get_signature(version), version.at):
            history.append(version)
    return grouped


def _get_signature(version: Version) -> _Signature:
    """Return the fields that must be equal for two journals to agree on an object version."""
    return version.uid, version.digest, version.redacted


def _format_to_second(at: datetime) -> str:
    return format_time(at.replace(microsecond=0)).replace(".000", "")
