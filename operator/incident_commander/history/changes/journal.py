"""What changed, from what a watch shows. Pure: it is told of objects and of the time, and hands out versions.

In memory it has every watched object's content, compressed; so the first change of an object that nobody touched for
weeks still shows what it was before.
"""

from __future__ import annotations

import hashlib
import json
import zlib
from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import NamedTuple

from incident_commander.api.kinds import CONFIG_MAP, SECRET, Kind
from incident_commander.evidence import fields
from incident_commander.evidence.authors import Edit, last_edit
from incident_commander.evidence.bookkeeping import is_store
from incident_commander.evidence.content import content, digest_of
from incident_commander.evidence.redaction.objects import redact_object
from incident_commander.evidence.redaction.redactor import Redactor
from incident_commander.ports import Object, Version

LARGEST = 64 * 1024
"""Bytes of a content as JSON. Of a larger one it is remembered that it changed."""
MOST_OBJECTS = 50_000
MOST_AN_HOUR = 20
"""Changes of one object: some programs keep their state in a ConfigMap that they write every few seconds."""
MOST_WAITING = 20_000
"""Versions that wait to be stored while the API server takes none."""
_OF_THE_CLUSTER = frozenset({"kube-root-ca.crt", "openshift-service-ca.crt"})
"""ConfigMaps that are made in every namespace."""
_ON_ITS_WAY = timedelta(seconds=10)
"""A change may have been made just before something else was stored, and not be seen any more."""
_SAME_SECOND = timedelta(seconds=2)


class Key(NamedTuple):
    """An object, whatever its incarnation."""

    kind: Kind
    namespace: str | None
    name: str


class Known(NamedTuple):
    """The newest version that is stored of an object."""

    uid: str
    at: datetime
    digest: str


@dataclass(frozen=True, slots=True)
class _Present:
    uid: str
    at: datetime
    by: str
    seal: bytes
    """Of the content as it is, secrets included: in memory only."""
    packed: bytes | None
    created: bool


class Journal:
    """Tell it of everything that a watch shows; ``take`` what is to be stored."""

    def __init__(self) -> None:
        self._objects: dict[Key, _Present] = {}
        self._stored: dict[Key, Known] = {}
        self._stored_until: datetime | None = None
        self._waiting: list[Version] = []
        self._told: dict[Key, tuple[datetime, str]] = {}
        """The newest that waits, of each object."""
        self._often: Counter[Key] = Counter()
        self._hour: datetime | None = None
        self.dropped = 0
        """Changes that were seen, and are not kept."""

    @property
    def objects(self) -> int:
        """How many are known."""
        return len(self._objects)

    @property
    def waiting(self) -> bool:
        """Whether there is anything to store."""
        return bool(self._waiting)

    def resume(self, stored: Mapping[Key, Known], until: datetime | None) -> None:
        """What an earlier process stored until then, so that what changed since is noticed."""
        self._stored, self._stored_until = dict(stored), until

    def saw(self, kind: Kind, obj: Object, now: datetime, *, listed: bool = False) -> None:
        """An object as it is. ``listed``: found by a list, so that it need not be new."""
        key = key_of_object(kind, obj)
        if _left_out(key):
            return
        before = self._objects.get(key)
        found = _present(kind, obj, before, now.replace(microsecond=0))
        if before is not None and (before.uid, before.seal) == (found.uid, found.seal):
            return
        if before is None and len(self._objects) >= MOST_OBJECTS:
            self.dropped += 1
            return
        self._objects[key] = found
        if before is None and listed and not self._missed(key, found):
            return
        self._record(key, before, found, now)

    def gone(self, kind: Kind, obj: Object, now: datetime) -> None:
        """An object was deleted."""
        self._gone(key_of_object(kind, obj), now)

    def only(self, kind: Kind, there: Collection[Key], now: datetime) -> None:
        """A list of that kind ended: what it did not show was deleted, whoever recorded it."""
        known = {key for key in (*self._objects, *self._stored) if key.kind == kind}
        for key in known.difference(there):
            self._gone(key, now)

    def take(self, now: datetime) -> list[Version]:
        """What is to be stored, in the order in which it was seen."""
        if self._hour is None or now - self._hour >= timedelta(hours=1):
            # Where changes were left out, at least how it ended is kept.
            for key, count in self._often.items():
                if count > MOST_AN_HOUR and key in self._objects:
                    self._append(key, self._objects[key])
            self._often.clear()
            self._hour = now
        taken, self._waiting = self._waiting, []
        self._told.clear()
        return taken

    def give_back(self, versions: list[Version]) -> None:
        """They could not be stored: they wait again, the newest at most."""
        kept = [*versions, *self._waiting]
        self.dropped += max(0, len(kept) - MOST_WAITING)
        self._waiting = kept[-MOST_WAITING:]

    def _missed(self, key: Key, found: _Present) -> bool:
        """Whether it changed while nobody watched."""
        stored = self._stored.pop(key, None)
        if stored is not None:
            return (stored.uid, stored.digest) != (found.uid, _version(key, found).digest)
        return self._stored_until is not None and found.at > self._stored_until - _ON_ITS_WAY

    def _gone(self, key: Key, now: datetime) -> None:
        before, stored = self._objects.pop(key, None), self._stored.pop(key, None)
        uid = before.uid if before is not None else stored.uid if stored is not None and stored.digest else ""
        if not uid:
            return
        if before is not None:
            self._append(key, before)
        self._put(key, Version(*key, uid=uid, at=now.replace(microsecond=0), by="", content=None, digest=""))

    def _record(self, key: Key, before: _Present | None, found: _Present, now: datetime) -> None:
        self._often[key] += 1
        if self._often[key] > MOST_AN_HOUR:
            self.dropped += 1
            return
        if before is not None:
            self._append(key, before)
        self._put(key, _version(key, found))

    def _append(self, key: Key, present: _Present) -> None:
        """Unless it is the newest that waits already."""
        if (present.at, present.uid) != self._told.get(key):
            self._put(key, _version(key, present))

    def _put(self, key: Key, version: Version) -> None:
        if len(self._waiting) >= MOST_WAITING:
            self.dropped += 1
            return
        self._waiting.append(version)
        self._told[key] = (version.at, version.uid)


def key_of_object(kind: Kind, obj: Object) -> Key:
    """As a watch names it."""
    return Key(kind, fields.namespace(obj) or None, fields.name(obj))


def _left_out(key: Key) -> bool:
    return is_store(key.kind, key.name) or (key.kind == CONFIG_MAP and key.name in _OF_THE_CLUSTER)


def _present(kind: Kind, obj: Object, before: _Present | None, now: datetime) -> _Present:
    uid, edit = fields.text(obj, "metadata", "uid"), last_edit(obj, kind)
    if kind == SECRET:
        # Only its metadata was asked for: who wrote it, and when, is all that is known.
        written = repr(edit).encode()
    else:
        written = json.dumps(content(kind, obj), sort_keys=True, separators=(",", ":")).encode()
    seal = hashlib.blake2b(written, digest_size=16).digest()
    if before is not None and before.seal == seal and before.uid == uid:
        return before
    born = fields.created(obj) or now
    if edit is None or (before is not None and edit.at <= before.at and now - edit.at > _SAME_SECOND):
        # Who only takes fields away, or writes through the subresource scale, is not on record with a time.
        edit = Edit(now if before is not None and before.uid == uid else born, "")
    packed = zlib.compress(written, 1) if kind != SECRET and len(written) <= LARGEST else None
    created = (before is None or before.uid != uid) and edit.at - born <= _SAME_SECOND
    return _Present(uid, edit.at, edit.by, seal, packed, created)


def _version(key: Key, present: _Present) -> Version:
    """Redacted only now: most objects never change."""
    about = Version(*key, uid=present.uid, at=present.at, by=present.by, content=None, digest="")
    about = replace(about, created=present.created)
    if present.packed is None:
        return replace(about, digest=digest_of({"at": present.at.isoformat(), "by": present.by}))
    whole: Object = json.loads(zlib.decompress(present.packed))
    shown = redact_object(key.kind, whole, Redactor())
    return replace(about, content=shown, digest=digest_of(shown), redacted=shown != whole)
