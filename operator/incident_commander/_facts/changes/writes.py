"""Merge an object's ``managedFields`` and its change journal into one list of writes. Pure."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from itertools import pairwise

from incident_commander._core.ports import Object, Version
from incident_commander._facts.changes.differences import Difference
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import CREATION_WINDOW, index_managed_edits
from incident_commander._facts.kube.managed_fields import entries_by_author
from incident_commander._facts.kube.mounts import keys_read, pod_spec
from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR

MAX_JOURNAL_DELAY = timedelta(seconds=40)
"""On a busy cluster the journals store changes every 30 seconds, and readers cache them for five."""
_INERT_METADATA = {
    kinds.INGRESS: ("metadata.labels", "metadata.finalizers"),  # Annotations configure its controller.
    kinds.SERVICE_ACCOUNT: ("metadata.labels", "metadata.finalizers"),  # Annotations choose a cloud identity.
    kinds.NAMESPACE: ("metadata.annotations", "metadata.finalizers"),  # Labels select policies and webhooks.
}
_DATA = ("data", "binaryData")


@dataclass(frozen=True, slots=True)
class Write:
    """One write to an object's configuration."""

    at: datetime
    author: str
    """The field manager, or empty if unknown."""
    verb: str
    """``created``, ``re-created``, ``edited`` or ``deleted``."""
    alters_behaviour: bool | None = None
    """False if only metadata changed; None if the journal does not show every value."""
    recorded: ObjectChange | None = None
    """The change journal's entry."""
    entry_index: int | None = None
    """The entry of ``managedFields`` that shows this write, or a later one by the same manager."""


def list_writes(live: Object | None, versions: Sequence[Version] = ()) -> list[Write]:
    """Return the known writes to one object. Both its ``versions`` and the result are ordered newest first.

    ``managedFields`` hold only each manager's last write, even if that set a label, and miss removals. The journal
    shows what changed, but lags and covers only the last hours.
    """
    created = fields.created(live)
    journal, unrecorded = list(_read_journal(versions, created)), []
    for index, edit in sorted(index_managed_edits(live).items(), key=lambda item: item[1], reverse=True):
        journal = [replace(w, entry_index=index) if w.author == edit.author and w.at <= edit.at else w for w in journal]
        stored_at = min((write.at for write in journal if write.at >= edit.at), default=None)
        covering = [write for write in journal if write.at == stored_at]
        if not any(write.entry_index == index for write in covering):
            alters = False if {write.alters_behaviour for write in covering} == {False} else None
            unrecorded.append(Write(edit.at, edit.author, _infer_verb(edit.at, created), alters, entry_index=index))
    return sorted((*journal, *unrecorded), key=lambda write: write.at, reverse=True)


def _read_journal(versions: Sequence[Version], created: datetime | None) -> Iterator[Write]:
    for entry in list_edits(versions):
        verb = "edited" if entry.change_type in ("Changed", "Restarted") else entry.change_type.lower()
        verb = "re-created" if entry.is_recreation else verb
        yield Write(entry.version.at, entry.version.by, verb, _alters_behaviour(entry), entry)
    for oldest in versions[-1:]:
        if oldest.digest and not oldest.created and not oldest.gap:
            yield Write(oldest.at, oldest.by, _infer_verb(oldest.at, created))


def _infer_verb(at: datetime, created: datetime | None) -> str:
    return "created" if created is not None and at - created <= CREATION_WINDOW else "edited"


def _alters_behaviour(entry: ObjectChange) -> bool | None:
    """Return whether more than inert metadata changed."""
    new, old = entry.version, entry.before
    if old is not None and new.withheld:
        return old.digest != new.digest
    if old is None or old.content is None or new.content is None:
        return None
    if new.kind == kinds.CONFIG_MAP and not new.redacted:
        return not has_same_data(new, old)
    ignored = _INERT_METADATA.get(new.kind, ("metadata",))
    if any(not difference.path.startswith(ignored) for difference in entry.differences):
        return True
    if any(not pointer.startswith("/metadata/") for pointer in new.changed_redactions or ()):
        return True
    return None if new.redacted else False


def find_scaling(entry: ObjectChange) -> Difference | None:
    """Return the change of the replica count in a journal entry, or None."""
    return next((difference for difference in entry.differences if difference.path == "spec.replicas"), None)


def list_edit_times(config_map: Object, reader: Object, versions: Sequence[Version]) -> list[datetime]:
    """Return the distinct times at which users last changed each key that the reader uses, newest first.

    ``managedFields`` hold one time per manager, which a new label advances and a removed key does not.
    The change journal's ``versions`` correct both.
    """
    times: dict[str, datetime] = {}
    for entry in entries_by_author(config_map):
        if fields.text(entry, "manager") != FIELD_MANAGER_EXECUTOR and (at := fields.moment(entry, "time")):
            owned = (key for part in _DATA for key in fields.mapping(entry, "fieldsV1", f"f:{part}") if key != ".")
            times |= {key[2:]: max(at, times.get(key[2:], at)) for key in owned}
    if versions and all(at <= versions[0].at for at in times.values()):  # otherwise the journal is behind
        times = _apply_journal(times, versions)
    keys = keys_read(pod_spec(reader), (kinds.CONFIG_MAP, fields.name(config_map)))
    return sorted({at for key, at in times.items() if keys is None or key in keys}, reverse=True)


def _apply_journal(managed: Mapping[str, datetime], versions: Sequence[Version]) -> dict[str, datetime]:
    """Return when users last changed each ConfigMap key, correcting ``managedFields`` times from the journal."""
    times = {key: min(at, versions[-1].at) for key, at in managed.items()}
    for old, new in pairwise(reversed(versions)):
        if old.content is None or new.content is None or new.redacted:
            # The journal does not show every value, so any key may have changed.
            times |= {key: min(at, new.at) for key, at in managed.items()}
        if old.content is None or new.content is None:
            continue
        before, after = _read_data(old.content), _read_data(new.content)
        changed = {key for key in before | after if before.get(key) != after.get(key)}
        times = {key: at for key, at in times.items() if key not in changed}
        if new.by != FIELD_MANAGER_EXECUTOR:
            times |= dict.fromkeys(changed, new.at)
    return times


def has_same_data(new: Version, old: Version) -> bool:
    """Return True if two versions of a ConfigMap are known to differ only in metadata."""
    if new.content is None or old.content is None or new.redacted:
        return False
    return _read_data(new.content) == _read_data(old.content)


def _read_data(config_map: Object) -> dict[str, str]:
    return {key: value for part in _DATA for key, value in fields.strings(config_map, part).items()}
