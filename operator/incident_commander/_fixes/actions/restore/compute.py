"""The write that reverts recorded changes to one object of any kind."""

import copy
import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

import jsonpointer

from incident_commander._core.ports import Object, Version
from incident_commander._core.ports.change_history import Unavailable
from incident_commander._facts.changes.edited import CHANGE_CAUSE
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.redaction.markers import has_marker, list_redacted_fields, redact_content
from incident_commander._fixes.actions.fields import ABSENT, parent, pointer, read
from incident_commander._fixes.actions.json_patch import JSONPatch
from incident_commander._fixes.actions.restore.diff import diff_fields, is_within
from incident_commander._fixes.actions.restore.merge import Merge, fill_redacted
from incident_commander._fixes.actions.restore.span import Span
from incident_commander._fixes.actions.restore.table import (
    OWNERSHIP_PREFIXES,
    ChangeType,
    Method,
    Reverter,
    find_reverter,
    get_rules,
)
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.errors import Refusal

_LIFECYCLE = ("/metadata/ownerReferences", "/metadata/finalizers")
"""The garbage collector deletes an object whose owner is gone, and controllers add their finalizers again."""
_BOOKKEEPING = (
    pointer("spec", "template", "metadata", "annotations", "kubectl.kubernetes.io/restartedAt"),
    pointer(*CHANGE_CAUSE),
)
DATA_PATHS = ("/data", "/binaryData")
_UNSTORED = {
    "[REDACTED:binary]": " or binary data",
    "[REDACTED:email]": " or e-mail addresses (see the chart value changes.storeEmails)",
}
_STOPPED = {Method.SCALE_TO_ZERO: {"replicas": 0}, Method.SUSPEND: {"suspend": True}}


class Obstacle(enum.StrEnum):
    """Why a change cannot be reverted. The values are the reasons that Incidents report."""

    CHANGED_SINCE = "ChangedByOthers"
    REDACTED = "LooksLikeSecret"
    SECRET = "DeniedKind"
    VOLUME = "KeepsData"
    OVERSIZED = "NotKeptWhole"
    IMMUTABLE = "Immutable"
    OWNED = "OwnedByController"
    NOT_RECORDED = "NothingRemembered"
    NOTHING_TO_CHANGE = "NothingToChange"


class RestoreRefused(Refusal):
    """A change that cannot be reverted, with the fields that prevent it."""

    def __init__(self, obstacle: Obstacle, message: str, paths: Sequence[str] = ()) -> None:
        super().__init__(obstacle.value, f"{message}: {format_paths(paths)}" if paths else message)
        self.obstacle = obstacle
        self.paths = tuple(paths)


@dataclass(frozen=True, slots=True)
class Restore:
    """One write. It can contain live secrets, so redact it for display."""

    kind: Kind
    method: Method
    live: Object | None
    result: Object | None
    """The object after the write, or None after a deletion."""
    values: Mapping[str, object] = field(default_factory=dict)
    """The fields that a patch sets, by JSON Pointer."""
    pins: Sequence[str] = ()
    skipped: Sequence[str] = ()
    """Changed fields that are not restored, because they are redacted or outside the allowed paths."""
    pinned: Sequence[str] = ()
    """The addresses and node ports that the manifest of a created or deleted Service set."""
    notes: Sequence[str] = ()
    """Other omissions from the result, and content that a preview does not show."""

    @property
    def hazards(self) -> list[str]:
        """Warnings for the user who confirms the write."""
        lacks_keys = self.method is Method.CREATE and any(is_within(path, *DATA_PATHS) for path in self.skipped)
        spec = fields.mapping(self.result, "spec")
        is_new_service = self.method is Method.CREATE and self.kind.kind == "Service"
        lacks_endpoints = is_new_service and not spec.get("selector") and spec.get("type") != "ExternalName"
        is_resumed = self.kind == kinds.CRON_JOB and "/spec/suspend" in self.values and not spec.get("suspend")
        hazards = [
            f"not restored: {format_paths(self.skipped)}" if self.skipped else "",
            "those keys will be missing, so waiting pods may start with default settings" if lacks_keys else "",
            *self.notes,
            "the deletion may have been deliberate" if self.method is Method.CREATE else "",
            get_rules(self.kind.kind).hazards.get(self.method, ""),
            _describe_addresses(spec) if is_new_service else "",
            "it has no selector, so its endpoints are not rebuilt" if lacks_endpoints else "",
            "a run that it missed may start immediately" if is_resumed else "",
        ]
        return list(filter(None, hazards))

    @property
    def patch(self) -> JSONPatch:
        """The JSON Patch, which tests the UID and every value that it overwrites."""
        tested = [path for path in ("/metadata/uid", *self.pins, *self.values) if read(self.live, path) is not ABSENT]
        patch: JSONPatch = [{"op": "test", "path": path, "value": read(self.live, path)} for path in tested]
        for path in self.values:
            value = read(self.result, path)
            patch.append(
                {"op": "remove", "path": path} if value is ABSENT else {"op": "add", "path": path, "value": value}
            )
        return patch

    @property
    def undo_manifest(self) -> Object:
        """The manifest that undoes a deletion."""
        live = self.live or {}
        content = get_content(self.kind, live)
        return _build_manifest(self.kind, fields.namespace(live), fields.name(live), content, self.pinned)


def compute_restore(
    kind: Kind,
    live: Object | None,
    before: Version | None,
    after: Version | None,
    *,
    paths: Sequence[str] = ("",),
    keep: Sequence[str] = (),
) -> Restore:
    """Return the write that takes back everything between two versions, or raise ``RestoreRefused``.

    None or a deletion means that the object did not exist. A patch stays within ``paths`` and outside ``keep``.
    """
    before, after = (version if version and version.digest else None for version in (before, after))
    recorded = [version for version in (before, after) if version is not None]
    if not recorded:
        raise RestoreRefused(Obstacle.NOTHING_TO_CHANGE, f"the {kind.kind} existed neither before nor after the change")
    name = f"{kind.kind}/{recorded[0].name}"
    _require_restorable(kind, name, recorded, Span.between(before, after).change_type)
    if fields.text(live, "metadata", "deletionTimestamp"):
        raise RestoreRefused(Obstacle.CHANGED_SINCE, f"{name} is being deleted; wait for its finalizers")
    if after is None:
        if live is not None:
            raise RestoreRefused(Obstacle.CHANGED_SINCE, f"{name} was created again after its deletion")
        return _recreate(kind, name, recorded[0])
    if live is None:
        raise RestoreRefused(Obstacle.CHANGED_SINCE if before else Obstacle.NOTHING_TO_CHANGE, f"{name} was deleted")
    if before is None:
        return _remove(kind, name, live, after, keep)
    return _revert_edit(kind, name, live, recorded, Merge(paths, [*keep, *_list_kept_paths(kind, recorded, live)]))


def trace_revert(before: Version, after: Version, content: Object, keep: Sequence[str]) -> Merge:
    """Return the merge that reverts an edit in redacted content. It ignores metadata that configures nothing."""
    paths = ("/spec", "/binaryData", *get_rules(after.kind.kind).paths)
    merge = Merge(paths, [*keep, *_list_kept_paths(after.kind, (before, after), content)])
    merge.revert("", before.content, after.content, content)
    return merge


def format_paths(paths: Sequence[str]) -> str:
    """Format the first few JSON Pointers as dotted field names."""
    names = [".".join(map(jsonpointer.unescape, path.split("/")[1:])) for path in paths[:4]]
    more = f" and {len(paths) - len(names)} more" if len(paths) > len(names) else ""
    return ", ".join(name.removeprefix("spec.template.spec.") for name in names) + more


def refuse_missing_keys(name: str, paths: Sequence[str], also: str = "") -> RestoreRefused:
    """Return the refusal for a deleted ConfigMap that is of no use without its redacted keys."""
    keys = format_paths([path.removeprefix("/data").removeprefix("/binaryData") for path in paths])
    message = f"key {keys} of {name} is missing from the change journal, which does not store credentials"
    return RestoreRefused(Obstacle.REDACTED, f"{message}{also}")


def drop_fields(obj: Object, paths: Sequence[str]) -> None:
    """Remove the fields at the JSON Pointers, in place."""
    for path in paths:
        if isinstance(holder := read(obj, parent(path)), dict):
            holder.pop(jsonpointer.unescape(path.rpartition("/")[2]), None)


def _require_restorable(kind: Kind, name: str, recorded: Sequence[Version], change: ChangeType) -> None:
    if kind == kinds.SECRET:
        raise RestoreRefused(Obstacle.SECRET, f"the values of {name} are never recorded; restore it from its source")
    if find_reverter(kind.kind, recorded[0].namespace, change) is Reverter.NOBODY:
        raise RestoreRefused(Obstacle.VOLUME, f"{name} holds data that is not recorded; revert the change manually")
    if not all(version.confirmed for version in recorded):
        raise RestoreRefused(Obstacle.NOT_RECORDED, f"the change journals disagree about {name}")
    if missing := next(filter(None, (version.missing_content for version in recorded)), None):
        obstacle = Obstacle.OVERSIZED if missing is Unavailable.OVERSIZED else Obstacle.NOT_RECORDED
        raise RestoreRefused(obstacle, f"{name} cannot be restored: {missing.explanation}")
    if change is not ChangeType.EDITED and (owner := find_controller(recorded[0].content or {})):
        raise RestoreRefused(Obstacle.OWNED, f"{owner.kind}/{owner.name} controls {name}; revert its change instead")


def _list_kept_paths(kind: Kind, recorded: Sequence[Version], live: Object) -> list[str]:
    """Return the fields that a patch never restores, because they say how the object is managed."""
    ownership = (
        pointer("metadata", part, key)
        for version in recorded
        for part in ("labels", "annotations")
        for key in fields.mapping(version.content, "metadata", part)
        if key.startswith(OWNERSHIP_PREFIXES)
    )
    # An allocated value cannot change, but a field that is unset can still get the manifest's value.
    assigned = (p for p in get_rules(kind.kind).assigned if p not in recorded[0].pinned or read(live, p) is not ABSENT)
    return [*_LIFECYCLE, *_BOOKKEEPING, *assigned, *ownership]


def _revert_edit(kind: Kind, name: str, live: Object, recorded: Sequence[Version], merge: Merge) -> Restore:
    content = get_content(kind, live)
    masked = redact_content(kind, live) if any(version.redacted for version in recorded) else content
    before, after = (version.restore_emails(fill_redacted(version.content, masked, content)) for version in recorded)
    restore = _build_patch(kind, Method.PATCH, live, merge.revert("", before, after, live))
    if merge.conflicts:
        raise RestoreRefused(Obstacle.CHANGED_SINCE, f"the same fields of {name} were changed again", merge.conflicts)
    frozen = (*DATA_PATHS, "/immutable") if fields.flag(live, "immutable") else ()
    immutable = [path for path in restore.values if is_within(path, *frozen, *get_rules(kind.kind).immutable)]
    if _is_headless(before) not in (_is_headless(after), _is_headless(live)):
        immutable.append("/spec/clusterIP")
    if immutable:
        raise RestoreRefused(Obstacle.IMMUTABLE, f"{name} must be deleted and created again to restore", immutable)
    previous = recorded[0].restorable_content
    hidden = (path for path in recorded[1].changed_redactions or () if has_marker(read(previous, path)))
    redacted = merge.redacted or list(hidden)
    if not restore.values and redacted:
        raise RestoreRefused(Obstacle.REDACTED, f"the previous values of {name} are redacted", redacted)
    if not restore.values:
        is_reverted = before != after and not merge.excluded and masked != recorded[1].content
        problem = (
            f"the edit of {name} was already reverted"
            if is_reverted
            else f"{name} has no recorded edit that can be reverted"
        )
        raise RestoreRefused(Obstacle.NOTHING_TO_CHANGE, problem)
    moved = (p for p in recorded[0].pinned if p in merge.keep and read(before, p) != read(after, p))
    emails = [path for path in recorded[0].email_fields if is_within(path, *restore.values)]
    return replace(restore, skipped=[*redacted, *merge.excluded, *moved], notes=_describe_emails(emails))


def _build_patch(kind: Kind, method: Method, live: Object, result: Object) -> Restore:
    """Return the patch from ``live`` to ``result``, unless it would make Kubernetes delete volumes."""
    old, new = (fields.integer(obj, "spec", "replicas") or 0 for obj in (live, result))
    if new < old and fields.text(result, "spec", "persistentVolumeClaimRetentionPolicy", "whenScaled") == "Delete":
        raise RestoreRefused(Obstacle.VOLUME, f"scaling {kind.kind}/{fields.name(live)} down would delete its volumes")
    return Restore(kind, method, live, result, *diff_fields("", live, result))


def _remove(kind: Kind, name: str, live: Object, created: Version, keep: Sequence[str]) -> Restore:
    if fields.text(live, "metadata", "uid") != created.uid:
        raise RestoreRefused(Obstacle.CHANGED_SINCE, f"{name} was replaced since")
    method = get_rules(kind.kind).removal
    restore = Restore(kind, method, live, None, pinned=created.pinned)
    if method is not Method.DELETE:
        restore = _build_patch(kind, method, live, live | {"spec": live["spec"] | _STOPPED[method]})
        if not restore.values:
            raise RestoreRefused(Obstacle.NOTHING_TO_CHANGE, f"{name} is already stopped")
    edits, _ = diff_fields("", redact_content(kind, live), created.content)
    if edited := [path for path in edits if not is_within(path, "/metadata", *keep)]:
        raise RestoreRefused(Obstacle.CHANGED_SINCE, f"{name} was edited since", edited)
    return restore


def _recreate(kind: Kind, name: str, last: Version) -> Restore:
    manifest = _build_manifest(kind, last.namespace, last.name, last.restorable_content or {}, last.pinned)
    redacted = sorted(list_redacted_fields(manifest))
    # Any other omission could be unsafe: an Ingress annotation may configure authentication, for example.
    required = [
        path
        for path in redacted
        if kind != kinds.CONFIG_MAP
        and (parent(path), read(manifest, path)) != ("/metadata/annotations", "[REDACTED:email]")
    ]
    also = _explain_unstored(str([read(manifest, path) for path in redacted]))
    if required:
        cause = f", because the change journal does not store credentials{also}" if also else ""
        raise RestoreRefused(Obstacle.REDACTED, f"the last manifest of {name} is redacted{cause}", required)
    drop_fields(manifest, redacted)
    notes = _describe_emails(list(last.email_fields))
    if missing_keys := [path for path in redacted if is_within(path, *DATA_PATHS)]:
        if not (manifest.get("data") or manifest.get("binaryData")):
            raise refuse_missing_keys(name, missing_keys, also)
        if manifest.pop("immutable", False):
            notes.append("it is created mutable, so that applying its manifest can complete it")
    if also:
        notes.append(f"the change journal does not store credentials{also}")
    if dropped := [path for path in _LIFECYCLE if read(last.content, path) is not ABSENT]:
        notes.append(f"it is created without {format_paths(dropped)}")
    return Restore(kind, Method.CREATE, None, manifest, skipped=redacted, pinned=last.pinned, notes=notes)


def _explain_unstored(redacted: str) -> str:
    """Return the end of a sentence that names what else is missing from a redacted text, besides credentials."""
    return "".join(clause for marker, clause in _UNSTORED.items() if marker in redacted)


def _describe_emails(paths: Sequence[str]) -> list[str]:
    return [f"the e-mail addresses in {format_paths(paths)} are restored, but not shown"] if paths else []


def _describe_addresses(spec: Object) -> str:
    if spec.get("clusterIP", "None") != "None":
        return f"it fails if another Service has taken {spec['clusterIP']}, and a load balancer's address may change"
    return "its cluster and load balancer addresses may change, and running pods keep the old address in *_SERVICE_HOST"


def _build_manifest(kind: Kind, namespace: str | None, name: str, content: Object, pinned: Sequence[str]) -> Object:
    manifest = kind.body(**copy.deepcopy(content))
    manifest.setdefault("metadata", {}).update({"name": name} | ({"namespace": namespace} if namespace else {}))
    assigned = () if _is_headless(content) else get_rules(kind.kind).assigned
    drop_fields(manifest, [*_LIFECYCLE, *(path for path in assigned if path not in pinned)])
    return manifest


def _is_headless(obj: Object) -> bool:
    return fields.text(obj, "spec", "clusterIP") == "None"
