"""Journal storage: a ring of four ConfigMaps, of which the oldest is overwritten when all are full.

On rotation, the last day's changes are carried over as far as space allows. The ``complete since`` annotation gives
the time after which no version was discarded.
"""

import base64
import binascii
import re
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import partial
from itertools import zip_longest
from typing import Protocol

from incident_commander._core.ports import Object, PatchType, Version
from incident_commander._core.ports.change_history import ObjectName
from incident_commander._core.ports.object_store import ObjectStore
from incident_commander._facts.kube import fields
from incident_commander._fixes.journal.journal import Key, Known
from incident_commander._fixes.journal.packing import (
    erase_emails,
    iter_packed_batches,
    match_all,
    parse_version,
    unpack,
)
from incident_commander._fixes.journal.retention import select_carry_over
from incident_commander._fixes.journal.rewriting import Rewrite, plan_redaction
from incident_commander._fixes.journal.watched import LABEL, PARTS, store_names
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.meta import format_time
from incident_commander.api.names import GROUP
from incident_commander.api.role import Role
from incident_commander.errors import AlreadyExists, NotFound

PART_BYTES = 640 * 1024
"""Below the megabyte that the API server allows in a ConfigMap (``MaxSecretSize``)."""
_MAX_CARRY_OVER_BYTES = PART_BYTES // 2
_MIN_REUSED_BYTES = 128 * 1024
"""A smaller ConfigMap is not worth a second request."""
MAX_CARRY_OVER_AGE = timedelta(days=1)
"""Objects that have not changed for this long are not carried over."""
_RESERVED_SERIALS = 100
"""Serial numbers that a new leader skips, so that a late write of the former leader overwrites none of its packs."""
UNTIL, COMPLETE_SINCE = f"{GROUP}/changes-until", f"{GROUP}/changes-complete-since"
_UNWATCHED = f"{GROUP}/changes-unwatched"
"""Lists each resource whose watch has failed, as ``RESOURCE=TIME``, separated by commas."""


@dataclass(slots=True)
class Part:
    """One journal ConfigMap: its packs by serial number, and its timestamps."""

    packs: dict[str, bytes] = field(default_factory=dict)
    until: datetime | None = None
    complete_since: datetime | None = None
    revisions: dict[str, str] = field(default_factory=dict)
    """Serialised revision records by workload UID, and the record of Jobs. Only the first ConfigMap has them."""
    unwatched: dict[str, datetime] = field(default_factory=dict)
    """Since when each resource had not been watched at the time of the last write."""
    stored_version: tuple[str, str] | None = field(default=None, compare=False)
    """The ConfigMap's UID and resourceVersion."""

    @classmethod
    def of(cls, obj: Object) -> Part:
        """Parse a ConfigMap, skipping invalid entries."""
        decoded = {}
        for number, encoded in fields.mapping(obj, "binaryData").items():
            try:
                decoded[number] = base64.b64decode(encoded, validate=True)
            except binascii.Error, TypeError, ValueError:
                continue
        return cls(
            dict(sorted(decoded.items())),
            fields.moment(obj, "metadata", "annotations", UNTIL),
            fields.moment(obj, "metadata", "annotations", COMPLETE_SINCE),
            fields.strings(obj, "data"),
            _parse_unwatched(fields.text(obj, "metadata", "annotations", _UNWATCHED)),
            stored_version=_get_stored_version(fields.mapping(obj, "metadata")),
        )

    def versions(
        self, wanted: Callable[[ObjectName], bool] = match_all, parse: Callable[[bytes], Version] = parse_version
    ) -> Iterator[Version]:
        """Yield versions in storage order, skipping corrupt packs."""
        for packed in self.packs.values():
            try:
                yield from unpack(packed, wanted, parse)
            except ValueError:
                continue


class _Runner(Protocol):
    def __call__[Result](self, work: Callable[[], Result], /) -> Awaitable[Result]: ...


async def _run_inline[Result](work: Callable[[], Result]) -> Result:
    return work()


class Store:
    """The journal ConfigMaps of one agent. Only one process may write them at a time.

    Packing a busy journal takes seconds, so an agent passes a ``compute`` that runs it in a thread.
    """

    def __init__(self, cluster: ObjectStore, namespace: str, writer: Role, *, compute: _Runner = _run_inline) -> None:
        self._compute = compute
        self._cluster = cluster
        self._namespace = namespace
        self._writer, self._names = writer, store_names(writer)
        self._sizes = [0] * PARTS
        self._active = 0
        self._next = 0
        self.complete_since: datetime | None = None
        """The time after which no version was discarded."""
        self.known: dict[Key, Known] = {}
        self.until: datetime | None = None
        self.revisions: dict[str, str] = {}
        self.unwatched: dict[str, datetime] = {}
        """Since when each resource has not been watched. Every write stores it for the readers."""

    @property
    def stored_bytes(self) -> int:
        """The total size of the journal data across its ConfigMaps."""
        return sum(self._sizes)

    async def load(self, *, keep_emails: bool = True) -> None:
        """Load the stored journal. Raises ``ClusterError``.

        Credentials that an earlier release missed are erased, and so are e-mail addresses unless ``keep_emails``.
        """
        self.known, self.until, self.complete_since, self._next = {}, None, None, 0
        stored = await read_parts(self._cluster, self._namespace, self._writer)
        rewrites = await self._compute(lambda: plan_redaction(v for part in stored for v in part.versions()))
        for rewrite in rewrites if keep_emails else [erase_emails, *rewrites]:
            await self._rewrite(stored, rewrite)
        parts = [*stored, *(Part() for _ in range(PARTS - len(stored)))]
        self.revisions, self.unwatched = parts[0].revisions, dict(get_unwatched(parts))
        self._sizes = [sum(map(len, part.packs.values())) for part in parts]
        newest = [max(map(_parse_serial, part.packs), default=-1) for part in parts]
        self._active = newest.index(max(newest))
        self._next = max(newest) + 1 + _RESERVED_SERIALS
        self.until = max((part.until for part in parts if part.until), default=None)
        self.complete_since = max((part.complete_since for part in parts if part.complete_since), default=None)
        versions = (v for number in sorted(range(PARTS), key=newest.__getitem__) for v in parts[number].versions())
        await self._compute(lambda: self._index_versions(versions))

    async def append(self, versions: list[Version], now: datetime) -> int:
        """Store versions and return the number of writes. After a ``ClusterError``, some may already be stored."""
        writes = 0
        for part, packed in await self._compute(lambda: list(iter_packed_batches(versions))):
            if self._sizes[self._active] + len(packed) > PART_BYTES:
                await self._rotate(now)
                writes += 1
            # A write that failed may have been applied, so its retry replaces the same key.
            await self._write(self._active, {_format_serial(self._next): packed}, now)
            self._next += 1
            self._sizes[self._active] += len(packed)
            writes += 1
            self._index_versions(part)
        return writes

    async def alive(self, now: datetime) -> None:
        """Write a heartbeat to show that the journal is current."""
        await self._write(self._active, {}, now)

    async def write_revisions(self, revisions: dict[str, str]) -> None:
        """Replace the revision records, sending only the differences. Call ``alive`` first. Raises ``ClusterError``."""
        uids = sorted(revisions.keys() | self.revisions.keys())
        if data := {uid: revisions.get(uid) for uid in uids if revisions.get(uid) != self.revisions.get(uid)}:
            body: Object = {"data": data}
            await self._cluster.patch(CONFIG_MAP, self._namespace, self._names[0], body, patch_type=PatchType.MERGE)
        self.revisions = revisions

    async def _rewrite(self, parts: Sequence[Part], rewrite: Rewrite) -> None:
        """Replace the packs that ``rewrite`` changes, in the cluster and in ``parts``."""
        for name, part in zip(self._names, parts, strict=False):
            if changed := await self._compute(partial(_rewrite_packs, part, rewrite)):
                body: Object = {"binaryData": {key: base64.b64encode(data).decode() for key, data in changed.items()}}
                await self._cluster.patch(CONFIG_MAP, self._namespace, name, body, patch_type=PatchType.MERGE)
                part.packs |= changed

    async def _rotate(self, now: datetime) -> None:
        """Reuse the journal's oldest ConfigMap for new writes, carrying over the versions that are still needed."""
        oldest = (self._active + 1) % PARTS
        try:
            old = Part.of(await self._cluster.get(CONFIG_MAP, self._namespace, self._names[oldest]))
        except NotFound:
            old = Part()
        since = now - MAX_CARRY_OVER_AGE
        fresh, lost_until, forgotten = await self._compute(
            lambda: select_carry_over(old.versions(), self.known, since, _MAX_CARRY_OVER_BYTES)
        )
        self.complete_since = max(filter(None, (lost_until, self.complete_since)), default=None)
        packs = {_format_serial(serial): packed for serial, packed in enumerate(fresh, self._next + 1)}
        await self._write(oldest, {**dict.fromkeys(old.packs), **packs}, now)
        self._active, self._sizes[oldest] = oldest, sum(map(len, fresh))
        self._next += len(fresh) + 1  # Skip one serial, which a failed write may have left in the previous ConfigMap.
        for key in forgotten:
            del self.known[key]

    def _index_versions(self, versions: Iterable[Version]) -> None:
        """Record each version as its object's latest stored one, unless it is an older one that was carried over."""
        for version in versions:
            key, summary = get_key(version), Known.of(version)
            newest = self.known.get(key, summary)
            if (summary.at, summary.order) >= (newest.at, newest.order):
                self.known[key] = summary

    async def _write(self, number: int, updates: Mapping[str, bytes | None], now: datetime) -> None:
        """Patch a journal ConfigMap, creating it if needed. A None value deletes its key."""
        unwatched = ",".join(f"{resource}={format_time(since)}" for resource, since in sorted(self.unwatched.items()))
        annotations = {
            UNTIL: format_time(now),
            COMPLETE_SINCE: format_time(self.complete_since or now),
            _UNWATCHED: unwatched,
        }
        self.complete_since = self.complete_since or now
        name = self._names[number]
        data = {serial: base64.b64encode(packed).decode() if packed else None for serial, packed in updates.items()}
        metadata = {"labels": {LABEL: "changes"}, "annotations": annotations}
        body: Object = {"metadata": metadata, "binaryData": data}
        try:
            await self._cluster.patch(CONFIG_MAP, self._namespace, name, body, patch_type=PatchType.MERGE)
        except NotFound:
            initial_data = {key: value for key, value in data.items() if value is not None}
            new: Object = {"metadata": {"name": name, **metadata}, "binaryData": initial_data}
            try:
                await self._cluster.create(CONFIG_MAP, self._namespace, new)
            except AlreadyExists:
                await self._cluster.patch(CONFIG_MAP, self._namespace, name, body, patch_type=PatchType.MERGE)
        self.until = now


async def read_parts(cluster: ObjectStore, namespace: str, writer: Role, previous: Sequence[Part] = ()) -> list[Part]:
    """Read a writer's ConfigMaps up to the first missing one; they are created in order. Raises ``ClusterError``.

    A part of the ``previous`` result is reused if the API server confirms that it has not changed.
    """
    parts: list[Part] = []
    for name, part in zip_longest(store_names(writer), previous):
        try:
            is_current = part is not None and await _is_known_current(cluster, namespace, name, part)
            parts.append(part if is_current else Part.of(await cluster.get(CONFIG_MAP, namespace, name)))
        except NotFound:
            break
    return parts


async def _is_known_current(cluster: ObjectStore, namespace: str, name: str, part: Part) -> bool:
    """Compare a large part with its ConfigMap's metadata, if the client can read that alone."""
    get_metadata = getattr(cluster, "get_metadata", None)
    if get_metadata is None or sum(map(len, part.packs.values())) < _MIN_REUSED_BYTES:
        return False
    return part.stored_version == _get_stored_version(await get_metadata(CONFIG_MAP, namespace, name))


def _get_stored_version(metadata: Object) -> tuple[str, str]:
    return fields.text(metadata, "uid"), fields.text(metadata, "resourceVersion")


def get_unwatched(parts: Iterable[Part]) -> Mapping[str, datetime]:
    """Return since when each resource has not been watched, according to a journal's last write."""
    written = [(part.until, part.unwatched) for part in parts if part.until]
    return max(written, key=lambda pair: pair[0])[1] if written else {}


def get_key(version: Version) -> Key:
    """Return the key of the object that a version belongs to."""
    return Key(version.kind, version.namespace, version.name)


def _rewrite_packs(part: Part, rewrite: Rewrite) -> dict[str, bytes]:
    """Return the replacement of each pack that ``rewrite`` changes, skipping corrupt packs."""
    changed = {}
    for serial, packed in part.packs.items():
        with suppress(ValueError):
            if (replacement := rewrite(packed)) != packed:
                changed[serial] = replacement
    return changed


def _parse_unwatched(text: str) -> dict[str, datetime]:
    entries = re.findall(r"([a-z0-9.-]{1,253})=([^,]+)", text)
    return {resource: since for resource, time in entries if (since := fields.parse_moment(time))}


def _format_serial(serial: int) -> str:
    return f"{serial:010d}"


def _parse_serial(key: str) -> int:
    return int(key) if key.isdigit() else -1
