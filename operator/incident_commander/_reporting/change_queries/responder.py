"""One agent's responses to ChangeQueries, from its own journal and with the requester's permissions."""

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Object, PatchType, Version
from incident_commander._facts.changes.edits import EditReader
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.versions import withhold_content
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.packing import pack
from incident_commander._fixes.journal.store import Part, get_key, get_unwatched, read_parts
from incident_commander._fixes.journal.watched import WATCHED
from incident_commander._reporting.change_queries.encryption import encrypt
from incident_commander._reporting.change_queries.gather import read_namespace
from incident_commander.api import kinds
from incident_commander.api.change_query import (
    CHANGE_QUERY,
    MAX_RESPONSE_BYTES,
    ChangeQuerySpec,
    JournalResponse,
    Requester,
)
from incident_commander.api.kinds import Kind
from incident_commander.api.names import LABEL_VELERO_RESTORE
from incident_commander.api.role import Role
from incident_commander.errors import NotFound

QUERY_LIFETIME = timedelta(seconds=30)
_MAX_QUERIES = 20_000
_MAX_DELETIONS_PER_STEP = 20
_MAX_VERSIONS = 1000
_IMPOSED_KINDS = (kinds.RESOURCE_QUOTA, kinds.LIMIT_RANGE, kinds.ROLE, kinds.ROLE_BINDING)
"""Namespaced kinds that administrators use to constrain a namespace's users."""


class _OwnJournal(Memory):
    """A single journal, read as if the other one agreed. The requester compares the two."""

    parts: Sequence[Part] = ()

    async def _read(self, writer: Role) -> list[Part]:
        return list(self.parts)


class Responder:
    """A queue of queries in which namespaces take turns."""

    def __init__(self, cluster: Cluster, now: Callable[[], datetime], namespace: str, writer: Role) -> None:
        self._cluster, self._now, self._namespace, self._writer = cluster, now, namespace, writer
        self._journal = _OwnJournal(cluster, now, namespace, limit=_MAX_VERSIONS)
        self._seen: dict[tuple[str, str], datetime] = {}
        self._waiting: set[tuple[str, str]] = set()

    def enqueue(self, query: Object) -> None:
        """Note a watched query. Only its metadata is needed. A restored query has no client, and only expires."""
        key = fields.namespace(query), fields.name(query)
        if key not in self._seen and len(self._seen) < _MAX_QUERIES:
            self._seen[key] = self._now()
            if LABEL_VELERO_RESTORE not in fields.mapping(query, "metadata", "labels"):
                self._waiting.add(key)

    async def step(self) -> None:
        """Respond to one query, and delete expired ones. Raises ``ClusterError``, or ``ValueError`` for a bad query."""
        expired = [key for key, at in self._seen.items() if self._now() - at > QUERY_LIFETIME]
        self._waiting.difference_update(expired)
        for key in expired[:_MAX_DELETIONS_PER_STEP]:
            self._seen[key] = self._now()  # A failed deletion is retried later, and blocks nothing meanwhile.
            with suppress(NotFound):
                await self._cluster.delete(CHANGE_QUERY, *key)
            del self._seen[key]
        if self._waiting:
            load = Counter(namespace for namespace, _ in self._seen)
            self._waiting.remove(key := min(self._waiting, key=lambda key: (load[key[0]], self._seen[key])))
            with suppress(NotFound):
                await self._respond(*key)

    async def _respond(self, namespace: str, name: str) -> None:
        query = await self._cluster.get(CHANGE_QUERY, namespace, name)
        spec = ChangeQuerySpec.model_validate(query.get("spec"))
        parts = self._journal.parts = await read_parts(
            self._cluster, self._namespace, self._writer, self._journal.parts
        )
        evidence = await read_namespace(self._journal, self._cluster, namespace, spec.since, self._now())
        scopes = {(version.kind, version.namespace) for version in evidence.versions}
        readable = {scope for scope in scopes if await self._may_list(spec.requester, *scope)}
        versions, count = list(_iter_visible(evidence, spec.since, readable)), _MAX_VERSIONS
        while len(packed := pack(versions[:count][::-1])) > MAX_RESPONSE_BYTES:
            count = min(count, len(versions)) // 2
        omitted = [version.at for version in (*versions[count:], *evidence.versions[_MAX_VERSIONS:])]
        if get_unwatched(parts):
            omitted.append(self._now())
        response = JournalResponse(
            versions=encrypt(packed, bytes.fromhex(spec.public_key)),
            until=max((part.until for part in parts if part.until), default=None),
            complete_since=max(filter(None, (*omitted, *(part.complete_since for part in parts))), default=None),
        )
        body = {"status": {self._writer.value: response.to_json()}}
        await self._cluster.patch(CHANGE_QUERY, namespace, name, body, patch_type=PatchType.MERGE, subresource="status")

    async def _may_list(self, user: Requester, kind: Kind, namespace: str | None) -> bool:
        attributes = {"verb": "list", "group": kind.group, "resource": kind.plural, "namespace": namespace or ""}
        identity = {"user": user.username, "uid": user.uid, "groups": user.groups, "extra": user.extra}
        review = kinds.SUBJECT_ACCESS_REVIEW.body(spec={**identity, "resourceAttributes": attributes})
        return (
            fields.flag(await self._cluster.create(kinds.SUBJECT_ACCESS_REVIEW, None, review), "status", "allowed")
            is True
        )


def _iter_visible(
    evidence: Evidence, since: datetime, readable: Collection[tuple[Kind, str | None]]
) -> Iterator[Version]:
    """Yield the versions of readable kinds, and those of the shared objects on the path without their content."""
    on_path = {get_key(entry.version) for entry in EditReader(evidence, since).list_recorded()}
    created = fields.created(next(iter(evidence.list_objects(kinds.NAMESPACE)), None))
    for version in evidence.versions:
        if version.namespace == evidence.namespace and created is not None and version.at < created:
            continue  # An earlier namespace of this name may have belonged to another team.
        kind = version.kind
        is_outside = version.namespace != evidence.namespace and kind in WATCHED and kind != kinds.NODE
        if (kind, version.namespace) in readable:
            yield replace(version, bound_to=(), email_fields={})
        elif (is_outside or kind in _IMPOSED_KINDS) and get_key(version) in on_path:
            yield withhold_content(version)
