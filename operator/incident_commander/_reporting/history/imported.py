"""Storage for imported post-mortems, sharded across four ConfigMaps that all users share.

Entries are keyed by UID, so writes are idempotent and can be concurrent.
"""

import zlib
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence

from incident_commander._core.ports import Cluster, Object, PatchType
from incident_commander._facts.kube import fields
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.pattern import Pattern, parse_pattern
from incident_commander.errors import AlreadyExists, Invalid, NotFound, StoreError

NAMES = tuple(f"incident-commander-imported-{number}" for number in range(4))
_MAX_ENTRIES_PER_WRITE = 300
"""An entry is at most about 2 KB, and the API server accepts requests of up to 3 MB."""


class Imported:
    """The store of imported patterns. Methods raise ``ClusterError``, or ``StoreError`` when it is full."""

    def __init__(self, cluster: Cluster, namespace: str) -> None:
        self._cluster = cluster
        self._namespace = namespace

    async def read(self) -> list[Pattern]:
        """Return the summaries of all imported post-mortems that can be parsed."""
        patterns = []
        for name in NAMES:
            try:
                stored = await self._cluster.get(CONFIG_MAP, self._namespace, name)
            except NotFound:
                continue
            patterns += [
                pattern
                for text in fields.strings(stored, "data").values()
                if (pattern := parse_pattern(text)) is not None
            ]
        return patterns

    async def keep(self, patterns: Sequence[Pattern]) -> None:
        """Store summaries of imported post-mortems, replacing any with the same UID."""
        await self._write({pattern.uid: pattern.stored() for pattern in patterns})

    async def forget(self, uids: Collection[str]) -> None:
        """Delete imported post-mortems by UID, ignoring missing ones."""
        await self._write(dict.fromkeys(uids))

    async def _write(self, entries: Mapping[str, str | None]) -> None:
        """Write entries to the ConfigMap shards, chosen by a hash of the UID. A None value deletes its entry."""
        shards: defaultdict[str, dict[str, str | None]] = defaultdict(dict)
        for uid, text in entries.items():
            shards[NAMES[zlib.crc32(uid.encode()) % len(NAMES)]][uid] = text
        for name, shard in shards.items():
            for batch in _split_batches(shard):
                await self._patch(name, batch)

    async def _patch(self, name: str, entries: Mapping[str, str | None]) -> None:
        """Merge entries into one ConfigMap, creating it if needed. Raises ``StoreError`` if it is full."""
        where = (CONFIG_MAP, self._namespace, name)
        try:
            await self._cluster.patch(*where, {"data": entries}, patch_type=PatchType.MERGE)
        except NotFound:
            if not any(entries.values()):
                return
            labels = {"app.kubernetes.io/part-of": "incident-commander"}
            new: Object = {"metadata": {"name": name, "namespace": self._namespace, "labels": labels}}
            try:
                await self._cluster.create(CONFIG_MAP, self._namespace, {**new, "data": entries})
            except AlreadyExists:
                await self._patch(name, entries)
        except Invalid as error:  # The ConfigMap would exceed 1 MiB.
            raise StoreError(f"ConfigMap {name} is full ({error}); import into a file instead: --store FILE") from error


def _split_batches(entries: Mapping[str, str | None]) -> Iterator[Mapping[str, str | None]]:
    uids = [*entries]
    for start in range(0, len(uids), _MAX_ENTRIES_PER_WRITE):
        yield {uid: entries[uid] for uid in uids[start : start + _MAX_ENTRIES_PER_WRITE]}
