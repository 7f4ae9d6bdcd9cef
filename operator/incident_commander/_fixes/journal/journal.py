"""Conversion of watch events into object versions. Pure: the caller supplies the objects and the time.

The content of every watched object is cached, compressed, so the previous version is available even for an object that
has not changed in weeks.
"""

import hashlib
import json
import zlib
from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import NamedTuple

from incident_commander._core.ports import Object, Version
from incident_commander._core.ports.change_history import Unavailable
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import Edit, last_edit
from incident_commander._facts.kube.bookkeeping import is_store
from incident_commander._facts.kube.content import compute_digest, get_content
from incident_commander._facts.redaction.markers import list_changed_redactions
from incident_commander._facts.redaction.objects import redact_object
from incident_commander._facts.redaction.pinned import list_pinned_fields
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.workloads.dependents import list_subjects
from incident_commander._fixes.journal.emails import select_email_fields
from incident_commander.api.kinds import (
    CLUSTER_ROLE,
    CLUSTER_ROLE_BINDING,
    CONFIG_MAP,
    ROLE,
    ROLE_BINDING,
    SECRET,
    SERVICE,
    Kind,
)

MAX_CONTENT_BYTES = 64 * 1024
"""Maximum size of an object's JSON content. For larger objects only the fact of a change is recorded."""
MAX_OBJECTS = 50_000
MAX_CHANGES_PER_HOUR = 20
"""Limit per object, because some applications rewrite a ConfigMap every few seconds.

Scalings are counted separately, so that an autoscaler cannot hide a release.
"""
MAX_PENDING_VERSIONS = 20_000
"""Maximum number of versions buffered while writes to the API server fail."""
_SYSTEM_CONFIG_MAPS = frozenset({"kube-root-ca.crt", "openshift-service-ca.crt"})
"""ConfigMaps that the cluster creates in every namespace."""
_MAX_WATCH_LAG = timedelta(seconds=10)
"""Allowance for a change made just before the journal's last write, whose watch event had not yet arrived."""
_MAX_SUBJECTS = 500
_MAX_DELETIONS = 5000
_SAME_SECOND = timedelta(seconds=2)


class Key(NamedTuple):
    """An object's identity by name, regardless of its UID."""

    kind: Kind
    namespace: str | None
    name: str


class Known(NamedTuple):
    """The newest stored version of an object."""

    uid: str
    at: datetime
    digest: str
    order: int = 0

    @classmethod
    def of(cls, version: Version) -> Known:
        """Summarise a version."""
        return cls(version.uid, version.at, version.digest, version.order)


@dataclass(frozen=True, slots=True)
class _ObjectState:
    uid: str
    at: datetime
    author: str
    seal: bytes
    """Hash of the unredacted content. It is never stored."""
    packed: bytes | None
    created: bool
    order: int = 0
    previous: str = ""
    gap: Unavailable | None = None
    changed_redactions: tuple[str, ...] | None = None
    is_dropped: bool = False
    """Whether the rate limit has so far prevented this state from being recorded."""
    pinned: tuple[str, ...] = ()
    edited_at: datetime | None = None
    listed_at: datetime | None = None


class Journal:
    """A buffer that turns watch events into versions; ``take`` drains it."""

    def __init__(self, *, store_emails: bool = False) -> None:
        self._store_emails = store_emails
        self._objects: dict[Key, _ObjectState] = {}
        self._stored: dict[Key, Known] = {}
        self._stored_until: datetime | None = None
        self._watched_until: dict[str, datetime] = {}
        """By resource, the time after which an unknown object's write was missed. It overrides ``_stored_until``."""
        self._waiting: list[Version] = []
        self._newest_pending: dict[Key, Known] = {}
        self._deleted: dict[Key, tuple[Version, _ObjectState | None]] = {}
        """Recent deletions with each object's last state, which a re-created object is compared with."""
        self._hourly_counts: Counter[tuple[Key, bool]] = Counter()
        """Changes by object, and by whether they only scaled it."""
        self._bindings: dict[Key, tuple[Key, list[str]]] = {}
        """Each binding's role and built-in subjects, such as ServiceAccounts."""
        self._hour: datetime | None = None
        self.dropped = 0
        """The number of changes dropped because a limit was reached."""

    @property
    def objects(self) -> int:
        """The number of tracked objects."""
        return len(self._objects)

    @property
    def waiting(self) -> bool:
        """Whether any object versions are waiting to be stored."""
        return bool(self._waiting)

    def resume(
        self, stored: Mapping[Key, Known], until: datetime | None, unwatched: Mapping[str, datetime] | None = None
    ) -> None:
        """Load the state that an earlier process stored, to detect changes made since ``until``.

        ``unwatched`` has an earlier time for each resource whose watch had failed.
        """
        self._stored, self._stored_until, self._watched_until = dict(stored), until, dict(unwatched or {})
        # Another replica may have been leader meanwhile. Its versions supersede the states in memory.
        for key, known in stored.items():
            state = self._deleted[key][0] if key in self._deleted else self._objects.get(key)
            if state is not None and (known.at, known.order) > (state.at, state.order):
                self._objects.pop(key, None)
                self._deleted.pop(key, None)

    def record_object(self, kind: Kind, obj: Object, now: datetime, *, listed: bool = False) -> None:
        """Journal a watched object if it changed. ``listed`` means it came from a LIST, so it may not be new."""
        key = key_of_object(kind, obj)
        if _is_ignored(key):
            return
        self._start_hour(now)
        if kind in (ROLE_BINDING, CLUSTER_ROLE_BINDING):
            subjects = [name for name in list_subjects(obj) if name.startswith("system:")]
            self._bindings[key] = _get_role_key(obj), subjects
        before = self._objects.get(key)
        if before is not None and key.namespace and _is_terminating(obj, before):
            return  # Finalizers come and go during a deletion, and must not become part of the last manifest.
        current = _capture_state(kind, obj, before, now.replace(microsecond=0))
        if kind == SERVICE:  # A manifest can adopt the allocated address, which changes no content.
            current = replace(current, pinned=list_pinned_fields(obj))
        if before is not None and (before.uid, before.seal) == (current.uid, current.seal):
            self._objects[key] = current
            return
        if before is None and len(self._objects) >= MAX_OBJECTS:
            self.dropped += 1
            return
        stored = self._stored.pop(key, None)
        if before is None and listed and not self._has_missed_change(key, current, stored):
            if stored is not None:
                current = replace(current, at=stored.at, order=stored.order, edited_at=current.at, listed_at=now)
            self._objects[key] = current
            return
        if listed:
            current = _date_missed_change(current, before or stored, last_edit(obj, kind), now)
        if last := before or (self._deleted[key][0] if key in self._deleted else stored):
            # The server dates edits, but this process dates removals and deletions.
            current = replace(current, at=last.at, order=last.order + 1) if current.at <= last.at else current
        self._record(key, before, current)

    def record_deletion(self, kind: Kind, obj: Object, now: datetime) -> None:
        """Record the deletion of an object."""
        self._record_deletion(key_of_object(kind, obj), now)

    def record_missing(self, kind: Kind, existing: Collection[Key], now: datetime) -> None:
        """Record a deletion for each known object of this kind that is missing from the completed LIST ``existing``."""
        known = {key for key in (*self._objects, *self._stored) if key.kind == kind}
        for key in known.difference(existing):
            self._record_deletion(key, now)
        self._watched_until[kind.resource] = now

    def take(self, now: datetime) -> list[Version]:
        """Remove and return the pending versions, in the order observed."""
        self._start_hour(now)
        versions, self._waiting = self._waiting, []
        self._newest_pending.clear()
        return versions

    def requeue(self, versions: list[Version]) -> None:
        """Requeue versions that could not be stored, dropping the oldest if the buffer overflows."""
        pending = [*versions, *self._waiting]
        self.dropped += max(0, len(pending) - MAX_PENDING_VERSIONS)
        self._waiting = pending[-MAX_PENDING_VERSIONS:]

    def _start_hour(self, now: datetime) -> None:
        """Reset the rate limits on the hour, as the other journal does, and record the states that they held back."""
        if (hour := now.replace(minute=0, second=0, microsecond=0)) == self._hour:
            return
        for key, _ in self._hourly_counts:
            if (state := self._objects.get(key)) is not None and state.is_dropped:
                self._objects[key] = replace(state, is_dropped=False)
                self._append(key, state)
        self._hourly_counts.clear()
        self._hour = hour
        self._deleted = {key: last for key, last in self._deleted.items() if now - last[0].at < timedelta(days=1)}

    def _has_missed_change(self, key: Key, current: _ObjectState, stored: Known | None) -> bool:
        """Return True if the object changed while the journal was not running."""
        if stored is not None:
            return (stored.uid, stored.digest) != (current.uid, _build_version(key, current).digest)
        until = self._watched_until.get(key.kind.resource, self._stored_until)
        return until is not None and current.at > until - _MAX_WATCH_LAG

    def _record_deletion(self, key: Key, now: datetime) -> None:
        self._bindings.pop(key, None)
        before, stored = self._objects.pop(key, None), self._stored.pop(key, None)
        if (last := before or (stored if stored is not None and stored.digest else None)) is None:
            return
        at = max(now.replace(microsecond=0), last.at)
        deletion = Version(*key, last.uid, at, "", None, "", order=last.order + 1 if at == last.at else 0)
        if before is None:
            deletion = replace(deletion, gap=Unavailable.GAP)
        else:
            deletion = replace(deletion, previous=self._append(key, before).fingerprint)
        self._put(key, deletion)
        self._deleted[key] = deletion, before
        if len(self._deleted) > _MAX_DELETIONS:
            del self._deleted[next(iter(self._deleted))]

    def _record(self, key: Key, before: _ObjectState | None, current: _ObjectState) -> None:
        """Queue an object's previous and current versions, unless it exceeded its hourly change limit."""
        deletion, last = self._deleted.pop(key, (None, before))
        old, new = _unpack(last), _unpack(current)
        is_scaled = before is not None and before.uid == current.uid and is_scaling(old, new)
        if before is not None:
            edit_times = filter(None, (before.edited_at or before.at, current.edited_at))
            current = replace(current, edited_at=max(edit_times) if is_scaled else None)
        counter = key, is_scaled
        self._hourly_counts[counter] += 1
        if self._hourly_counts[counter] > MAX_CHANGES_PER_HOUR:
            self._objects[key] = replace(current, gap=Unavailable.RATE_LIMIT, is_dropped=True)
            self.dropped += 1
            return
        previous = self._append(key, before).fingerprint if before else deletion.previous if deletion else ""
        version = _build_version(key, current, store_emails=self._store_emails)
        changed = list_changed_redactions(key.kind, old, new) if version.redacted and old and new else None
        self._objects[key] = replace(current, previous=previous, changed_redactions=changed)
        is_last = self._hourly_counts[counter] == MAX_CHANGES_PER_HOUR
        self._put(key, replace(version, previous=previous, changed_redactions=changed, reached_rate_limit=is_last))

    def _append(self, key: Key, present: _ObjectState) -> Version:
        """Queue a version unless it is already the object's newest pending one, and return it."""
        version = _build_version(key, present, store_emails=self._store_emails)
        if Known.of(version) != self._newest_pending.get(key):
            self._put(key, version)
        return version

    def _put(self, key: Key, version: Version) -> None:
        """Queue an object version for storage, or count it as dropped if the buffer is full."""
        if len(self._waiting) >= MAX_PENDING_VERSIONS:
            self.dropped += 1
            return
        if key.kind in (ROLE, CLUSTER_ROLE):
            subjects = {name for role, names in self._bindings.values() if role == key for name in names}
            version = replace(version, bound_to=tuple(sorted(subjects))[:_MAX_SUBJECTS])
        self._waiting.append(version)
        self._newest_pending[key] = Known.of(version)


def key_of_object(kind: Kind, obj: Object) -> Key:
    """Return the journal key of a watched object."""
    return Key(kind, fields.namespace(obj) or None, fields.name(obj))


def _get_role_key(binding: Object) -> Key:
    name, is_local = fields.text(binding, "roleRef", "name"), fields.text(binding, "roleRef", "kind") == ROLE.kind
    return Key(ROLE, fields.namespace(binding), name) if is_local else Key(CLUSTER_ROLE, None, name)


def _is_ignored(key: Key) -> bool:
    """Return True for system ConfigMaps and the operator's state ConfigMaps, which are not journaled."""
    return is_store(key.kind, key.name) or (key.kind == CONFIG_MAP and key.name in _SYSTEM_CONFIG_MAPS)


def _is_terminating(obj: Object, state: _ObjectState) -> bool:
    return bool(fields.text(obj, "metadata", "deletionTimestamp")) and fields.text(obj, "metadata", "uid") == state.uid


def is_scaling(old: Object | None, new: Object | None) -> bool:
    """Return True if two contents differ in nothing but ``spec.replicas``."""
    if old is None or new is None or "spec" not in new:
        return False
    return {**old, "spec": fields.mapping(old, "spec") | {"replicas": fields.value(new, "spec", "replicas")}} == new


def _was_scaled(kind: Kind, obj: Object, before: _ObjectState | None) -> bool:
    """Return True if the only change is a replica count that was written through the scale subresource."""
    subresources = [entry.get("subresource") for entry in fields.items(obj, "metadata", "managedFields")]
    return "scale" in subresources and is_scaling(_unpack(before), get_content(kind, obj))


def _unpack(state: _ObjectState | None) -> Object | None:
    return json.loads(zlib.decompress(state.packed)) if state is not None and state.packed is not None else None


def _capture_state(kind: Kind, obj: Object, before: _ObjectState | None, now: datetime) -> _ObjectState:
    """Capture an object's content, hash and latest edit. Return ``before`` if the object is unchanged."""
    uid, edit = fields.text(obj, "metadata", "uid"), last_edit(obj, kind)
    if kind == SECRET:
        # Only the metadata of Secrets is watched, so only the writer and time are known.
        encoded = repr(edit).encode()
    else:
        encoded = json.dumps(get_content(kind, obj), sort_keys=True, separators=(",", ":")).encode()
    seal = hashlib.blake2b(encoded, digest_size=16).digest()
    if before is not None and before.seal == seal and before.uid == uid:
        return before
    created_at = fields.created(obj) or now
    is_old = edit is not None and before is not None and edit.at <= before.at
    if edit is None or (is_old and (now - edit.at > _SAME_SECOND or _was_scaled(kind, obj, before))):
        # Removing fields or writing through the scale subresource leaves no timestamp in managedFields.
        edit = Edit(now if before is not None and before.uid == uid else created_at, "")
    packed = zlib.compress(encoded, 1) if kind != SECRET and len(encoded) <= MAX_CONTENT_BYTES else None
    created = (before is None or before.uid != uid) and edit.at - created_at <= _SAME_SECOND
    return _ObjectState(uid, edit.at, edit.author, seal, packed, created)


def _date_missed_change(
    current: _ObjectState, last: _ObjectState | Known | None, edit: Edit | None, now: datetime
) -> _ObjectState:
    """Mark a changed state that came from a list. Without a newer timestamp, it is known only to follow ``last``."""
    current = replace(current, gap=Unavailable.GAP, listed_at=now)
    if last is None or last.uid != current.uid or edit is None or edit.at > last.at:
        return replace(current, edited_at=current.at)
    return replace(current, at=last.at, author="", created=False, edited_at=edit.at)


def _build_version(key: Key, present: _ObjectState, *, store_emails: bool = False) -> Version:
    """Build a redacted version. Redaction is deferred to this point because most objects never change."""
    version = Version(*key, uid=present.uid, at=present.at, by=present.author, content=None, digest="")
    version = replace(version, created=present.created, order=present.order, previous=present.previous)
    version = replace(version, gap=present.gap, changed_redactions=present.changed_redactions, pinned=present.pinned)
    version = replace(version, edited_at=present.edited_at, listed_at=present.listed_at)
    if (original := _unpack(present)) is None:
        return replace(version, digest=compute_digest({"at": present.at.isoformat(), "by": present.author}))
    redacted = redact_object(key.kind, original, Redactor())
    version = replace(version, email_fields=select_email_fields(key.kind, original, redacted) if store_emails else {})
    return replace(version, content=redacted, digest=compute_digest(redacted), redacted=redacted != original)
