"""The combined view of both change journals, so that no single agent has to be trusted."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta
from difflib import SequenceMatcher
from itertools import chain

from incident_commander._core.ports import Cluster, Version
from incident_commander._core.ports.change_history import ObjectName, ObjectNames, Unavailable
from incident_commander._core.ports.freshness import may_reuse, stamp_new_reads
from incident_commander._core.ports.job_runs import WorkloadRecords
from incident_commander._core.ports.revision_records import RevisionRecords
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.bookkeeping import is_store
from incident_commander._facts.kube.versions import select_round_robin
from incident_commander._fixes.journal.agreement import (
    combine_versions,
    find_agreement,
    get_signature,
    iter_common_versions,
)
from incident_commander._fixes.journal.job_log import merge_jobs, parse_jobs
from incident_commander._fixes.journal.journal import Key, Known
from incident_commander._fixes.journal.pack_index import Scope, get_scope
from incident_commander._fixes.journal.pack_reader import PackReader, Selection
from incident_commander._fixes.journal.packing import Entry
from incident_commander._fixes.journal.revision_log import find_common_records
from incident_commander._fixes.journal.store import Part, get_key, get_unwatched, read_parts
from incident_commander._fixes.journal.watched import WRITERS, store_names
from incident_commander.api.kinds import CONFIG_MAP, Kind
from incident_commander.api.meta import format_time
from incident_commander.api.role import Role
from incident_commander.errors import NotFound

STALE_AFTER = timedelta(minutes=12)
"""Age after which a journal is considered stale. Journals write a heartbeat every five minutes."""
_CACHE_TTL = timedelta(seconds=5)
_MAX_NAMED_KINDS = 3


class Memory:
    """A ``ChangeHistory`` backed by the journal ConfigMaps in the operator's namespace.

    If the reader keeps only ``limit`` versions (``limit_versions``), objects with none among them are not parsed.
    """

    def __init__(
        self, cluster: Cluster, now: Callable[[], datetime], namespace: str, *, limit: int | None = None
    ) -> None:
        self._limit = limit
        self._cluster = cluster
        self._now = now
        self._namespace = namespace
        self._packs = PackReader(now)
        self._parts: dict[Role, tuple[datetime, int, list[Part]]] = {}

    async def versions(self, kind: Kind, namespace: str | None, name: str) -> Sequence[Version]:
        """Return the versions of one object on which both change journals agree, newest first."""
        identity = (kind.resource, namespace, name)
        await self._update_packs()
        first, second = map(_group_by_object, self._packs.read_versions(_list_scopes(get_scope(identity)), {identity}))
        return [version for key in first for version in iter_common_versions(first[key], second.get(key, []))]

    async def since(self, namespace: str | None, moment: datetime) -> Sequence[Version]:
        """Return the object versions after ``moment``, newest first, plus each changed object's preceding version."""
        return await self.read_except(namespace, moment, ())

    async def read_except(
        self, namespace: str | None, moment: datetime, skipped: Collection[ObjectName]
    ) -> Sequence[Version]:
        """Return the result of ``since`` without the ``skipped`` objects."""
        scopes = None if namespace is None else _list_scopes(namespace)
        return await self._read_changes(
            moment, Selection(scopes, lambda named: named not in skipped and (not scopes or get_scope(named) in scopes))
        )

    async def read_matching(self, moment: datetime, wanted: Callable[[ObjectName], bool]) -> Sequence[Version]:
        """Return the result of ``since`` for the ``wanted`` objects of any namespace.

        Only ``ObjectNames`` limits the search to its namespaces.
        """
        scopes = frozenset(map(get_scope, wanted)) if isinstance(wanted, ObjectNames) else None
        return await self._read_changes(moment, Selection(scopes, wanted))

    async def _read_changes(self, moment: datetime, selection: Selection) -> Sequence[Version]:
        """Find the objects that changed in the recent packs, and then read only those objects' histories."""
        await self._update_packs()
        start = format_time(moment)
        recent = self._packs.read_recent(selection, start)
        changed = {name for entries in recent for name in _select_changed(entries, start, self._limit)}
        versions = merge_journals(*self._packs.read_versions(selection.scopes, changed))
        selected: list[Version] = []
        needs_baseline: set[Key] = set()
        """Objects whose last version before ``moment`` has not been reached yet."""
        for version in versions:
            key = get_key(version)
            if version.at > moment:
                needs_baseline.add(key)
            elif key in needs_baseline:
                if not version.is_deletion:  # A re-created object is compared with its last manifest.
                    needs_baseline.remove(key)
            else:
                continue
            selected.append(version)
        return selected

    async def findings(self, moment: datetime) -> Sequence[str]:
        """Return a warning for each change journal that is missing, stale or incomplete since ``moment``."""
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
            if unwatched := get_unwatched(parts):
                problems.setdefault(_describe_unwatched(unwatched), []).append(writer.value)
            if since > moment:
                problems.setdefault(
                    f"the change journal may be incomplete before {_format_to_second(since)}", []
                ).append(writer.value)
        return [f"{' and '.join(names)}: {problem}" for problem, names in problems.items()]

    async def read_revisions(self, uids: Collection[str]) -> Mapping[str, RevisionRecords]:
        """Return the observations of the workloads' revisions on which both journals agree."""
        first, second = [await self._read_revision_logs(writer) for writer in WRITERS]
        return {uid: find_common_records(first[uid], second[uid]) for uid in uids if uid in first and uid in second}

    async def read_workload(self, uid: str, namespace: str) -> WorkloadRecords:
        """Return a workload's revision records and the Jobs of its namespace."""
        first, second = [await self._read_revision_logs(writer) for writer in WRITERS]
        revisions = find_common_records(first[uid], second[uid]) if uid in first and uid in second else {}
        return WorkloadRecords(revisions, merge_jobs([parse_jobs(s, namespace, self._now()) for s in (first, second)]))

    async def _read_revision_logs(self, writer: Role) -> Mapping[str, str]:
        """Read a writer's first ConfigMap, unless the whole journal is cached."""
        cached = self._parts.get(writer)
        if cached is not None and may_reuse(cached[1], expired=self._now() - cached[0] > _CACHE_TTL):
            return cached[2][0].revisions if cached[2] else {}
        with suppress(NotFound):
            return fields.strings(await self._cluster.get(CONFIG_MAP, self._namespace, store_names(writer)[0]), "data")
        return {}

    async def _read(self, writer: Role) -> list[Part]:
        """Return the parsed ConfigMaps of one writer's change journal, cached briefly."""
        now, cached = self._now(), self._parts.get(writer)
        if cached is None or not may_reuse(cached[1], expired=now - cached[0] > _CACHE_TTL):
            with stamp_new_reads() as stamp:
                parts = await read_parts(self._cluster, self._namespace, writer, cached[2] if cached else ())
                cached = self._parts[writer] = (now, stamp, parts)
        return cached[2]

    async def _update_packs(self) -> None:
        """Give the reader the current packs of each journal, in storage order."""
        journals = [
            sorted(await self._read(writer), key=lambda part: max(part.packs, default="")) for writer in WRITERS
        ]
        self._packs.update([list(chain.from_iterable(part.packs.values() for part in parts)) for parts in journals])


def _describe_unwatched(unwatched: Mapping[str, datetime]) -> str:
    subject = ", ".join(sorted(unwatched)) if len(unwatched) <= _MAX_NAMED_KINDS else f"{len(unwatched)} kinds"
    since = _format_to_second(min(unwatched.values()))
    return f"changes to {subject} have not been recorded since {since}; check the agent's log and RBAC permissions"


def _list_scopes(scope: Scope) -> frozenset[Scope]:
    """Add the cluster scope, so that all reads for one namespace share their unpacked entries."""
    return frozenset({scope, None})


def _select_changed(entries: Sequence[Entry], start: str, limit: int | None) -> set[ObjectName]:
    """Return the objects that have one of the newest ``limit`` versions from ``start`` on, including ties."""
    dated = {(entry.time, entry.name) for entry in set(entries) if not _is_operator_state(entry.name)}
    changes = sorted(((time, name[0]) for time, name in dated if time >= start), reverse=True)
    newest = {changes[i] for i in select_round_robin((resource for _, resource in changes), limit or len(changes))}
    return {name for time, name in dated if (time, name[0]) in newest}


def _is_operator_state(name: ObjectName) -> bool:
    """Return True for one of the operator's own ConfigMaps, which earlier releases journaled."""
    return name[0] == CONFIG_MAP.resource and is_store(CONFIG_MAP, name[2])


def merge_journals(one: Sequence[Version], other: Sequence[Version]) -> list[Version]:
    """Merge two journals, newest first. A version is ``confirmed`` if both contain it in the same order."""
    first_journal, second_journal = _group_by_object(one), _group_by_object(other)
    merged: list[Version] = []
    for key in {**first_journal, **second_journal}:
        agreed, first, second = find_agreement(first_journal.get(key, []), second_journal.get(key, []))
        earlier = _merge_by_content(first, second) if first or second else ()
        merged += [replace(v, at=agreed[0].at) if agreed and v.at > agreed[0].at else v for v in earlier]
        merged += agreed
    # Sort and then reverse, so that versions from the same second are also newest first.
    return sorted(merged, key=lambda version: version.at)[::-1]


def _merge_by_content(first: Sequence[Version], second: Sequence[Version]) -> Iterator[Version]:
    """Yield the versions of one object from before a disagreement. They are shown, but never restored."""
    left, right = list(map(get_signature, first)), list(map(get_signature, second))
    same = {
        block.a + index: second[block.b + index]
        for block in SequenceMatcher(None, left, right, autojunk=False).get_matching_blocks()
        for index in range(block.size)
    }
    for index, version in enumerate(first):
        if index in same:  # Equal content does not make it the same write, so the first journal's order is kept.
            yield replace(combine_versions(version, same[index]), at=version.at, order=version.order, by=version.by)
        else:
            yield replace(version, confirmed=False)
    yield from (replace(version, confirmed=False) for version in second if get_signature(version) not in left)


def _group_by_object(versions: Sequence[Version]) -> dict[Key, list[Version]]:
    """Group versions by object, oldest first, dropping the copy of the previous state stored with each change."""
    grouped: dict[Key, list[Version]] = {}
    for version in sorted(versions, key=lambda version: (version.at, version.order)):
        history = grouped.setdefault(get_key(version), [])
        if history and Known.of(history[-1]) == Known.of(version):
            if history[-1].gap is Unavailable.EVICTED:
                history[-1] = version
            elif (history[-1].pinned, history[-1].email_fields) != (version.pinned, version.email_fields):
                # These are not part of the digest, so the later copy can know more.
                history[-1] = replace(history[-1], pinned=version.pinned, email_fields=version.email_fields)
        elif version.is_deletion and len(history) > 1 and history[-2].uid == version.uid != history[-1].uid:
            # Earlier releases could date a deletion after the creation that followed it.
            history.insert(-1, replace(version, at=history[-1].at))
        else:
            history.append(version)
    return {key: list(_link_versions(history)) for key, history in grouped.items()}


def _link_versions(history: Sequence[Version]) -> Iterator[Version]:
    """Correct what each version claims about its predecessor, and mark those whose predecessor is no longer stored."""
    previous, uid = "", ""
    for version in history:
        # A listed version without a gap is the copy that a restarted journal made of one that it had stored.
        is_orphaned_copy = previous and version.listed_at and not version.gap
        is_evicted = is_orphaned_copy or version.previous not in ("", previous)
        is_created = version.created and version.uid != uid
        if is_evicted or version.only_scalings or is_created != version.created:
            gap = Unavailable.EVICTED if is_evicted else version.gap
            yield replace(version, gap=gap, created=is_created, only_scalings=False)
        else:
            yield version
        previous, uid = (previous, "") if version.is_deletion else (version.fingerprint, version.uid)


def _format_to_second(at: datetime) -> str:
    return format_time(at.replace(microsecond=0)).replace(".000", "")
