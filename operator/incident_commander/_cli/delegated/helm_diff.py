"""Compare two revisions of a Helm release with each other and with the cluster. Pure."""

import base64
import enum
import json
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from rich.text import Text

from incident_commander._cli.render.text import styled
from incident_commander._cli.revert.preview import render_diff
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.kube.revisions import CHART_VERSION_LABELS
from incident_commander._facts.redaction.markers import redact_content
from incident_commander._fixes.actions.fields import ABSENT, pointer, read
from incident_commander._fixes.actions.restore.compute import format_paths
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import GROUP

_ROLLBACK_EVENTS = ("pre-rollback", "post-rollback")
_HOLD_DATA = ("PersistentVolumeClaim", "PersistentVolume", "Namespace", "CustomResourceDefinition")
_QUANTITY_FIELDS = ("/resources/", "/spec/hard/", "/spec/limits/")
_PRIVILEGED_GROUPS = (kinds.ROLE.group, GROUP)
_PRIVILEGED_KINDS = (kinds.RESOURCE_QUOTA.kind, kinds.LIMIT_RANGE.kind)


class Effect(enum.StrEnum):
    """What a rollback does to one object."""

    CREATE = "Create"
    PATCH = "Patch"
    DELETE = "Delete"
    NONE = "None"


@dataclass(frozen=True, slots=True)
class ReleaseObject:
    """One object in the current revision, in the wanted one and in the cluster. None means that it is absent."""

    kind: Kind
    namespace: str | None
    name: str
    current: Object | None
    wanted: Object | None
    live: Object | None

    def __str__(self) -> str:
        return "/".join(filter(None, (self.kind.kind, self.namespace, self.name)))

    @property
    def effect(self) -> Effect:
        """Helm also creates a missing object, and resets the declared fields that were edited since."""
        if self.wanted is None:
            is_kept = fields.text(self.live, "metadata", "annotations", "helm.sh/resource-policy") == "keep"
            return Effect.NONE if self.live is None or is_kept else Effect.DELETE
        if self.live is None:
            return Effect.CREATE
        is_same = _normalise(self.current) == _normalise(self.wanted)
        return Effect.NONE if is_same and not self.has_drift_from(self.wanted) else Effect.PATCH

    @property
    def is_relabelled(self) -> bool:
        """Whether Helm patches the object, but changes only the labels that state the chart's version."""
        return self.effect is Effect.NONE and self.wanted is not None and self.current != self.wanted

    def has_drift_from(self, manifest: Object | None) -> bool:
        """Return True if the live object lacks a value of the manifest."""
        return not is_subset(_normalise(manifest), self.live)

    def has_changed_since(self, earlier: ReleaseObject) -> bool:
        """Return True if the rollback writes the object, and its live content differs from an earlier reading."""
        before, now = (side.live and get_content(self.kind, side.live) for side in (earlier, self))
        return before != now and {earlier.effect, self.effect} != {Effect.NONE}

    def is_privileged(self, namespace: str) -> bool:
        """Return True if those who can edit the release's history in ``namespace`` need not be allowed to write it."""
        is_limit = self.kind.group in _PRIVILEGED_GROUPS or self.kind.kind in _PRIVILEGED_KINDS
        return is_limit or self.namespace != namespace

    def is_foreign(self, namespace: str) -> bool:
        """Return True if the object exists, and no release of the namespace owns it. Helm would adopt it."""
        owner = fields.text(self.live, "metadata", "annotations", "meta.helm.sh/release-namespace")
        return self.live is not None and owner != namespace


def is_subset(declared: object, live: object) -> bool:
    """Return True if ``live`` has every declared value."""
    return next(_iter_drift(declared, live), None) is None


def _iter_drift(declared: object, live: object, path: str = "") -> Iterator[str]:
    """Yield the pointers of the declared values that ``live`` lacks. The API server adds defaults and drops empties."""
    if isinstance(declared, Mapping):
        for key, value in declared.items():
            yield from _iter_drift(
                value, live.get(key) if isinstance(live, Mapping) else None, path + pointer(str(key))
            )
    elif isinstance(declared, list) and isinstance(live, list) and len(declared) == len(live):
        for index, (item, other) in enumerate(zip(declared, live, strict=True)):
            yield from _iter_drift(item, other, path + pointer(index))
    elif (declared or live) and str(declared) != str(live) and not _is_same_quantity(path, declared, live):
        yield path


def _is_same_quantity(path: str, declared: object, live: object) -> bool:
    first, second = (fields.quantity({"value": str(side)}, "value") for side in (declared, live))
    return any(part in path for part in _QUANTITY_FIELDS) and first is not None and first == second


def list_rollback_events(hook: Object) -> list[str]:
    """Return the events of a rollback at which Helm creates the hook."""
    events = fields.text(hook, "metadata", "annotations", "helm.sh/hook").replace(" ", "").lower().split(",")
    return [event for event in _ROLLBACK_EVENTS if event in events]


def explain_refusal(objects: Sequence[ReleaseObject], hooks: Sequence[ReleaseObject], namespace: str) -> str:
    """Return why this command does not run the rollback, or an empty string."""
    for obj in objects:
        if obj.effect is Effect.DELETE and obj.kind.kind in _HOLD_DATA:
            return f"the rollback would delete {obj}, and the data in it"
        if obj.effect is not Effect.NONE and obj.kind == kinds.STATEFUL_SET and _deletes_claims(obj):
            return (
                f"the rollback would delete volume claims of {obj}, because of its persistentVolumeClaimRetentionPolicy"
            )
    for hook in (hook for hook in hooks if hook.live is not None):  # Helm deletes a hook before it creates it again.
        if hook.kind.kind in _HOLD_DATA:
            return f"the rollback would delete the hook {hook}, and the data in it"
        if not fields.text(hook.live, "metadata", "annotations", "helm.sh/hook"):
            return f"a hook of the rollback would replace {hook}, which is not a hook"
    written = (*(obj for obj in objects if obj.effect is not Effect.NONE or obj.is_foreign(namespace)), *hooks)
    if privileged := next((obj for obj in written if obj.is_privileged(namespace)), None):
        return (
            f"the rollback would write {privileged} with your permissions, from a history that any user who may edit "
            f"Secrets in namespace {namespace} can change"
        )
    return ""


def render_rollback(objects: Sequence[ReleaseObject], hooks: Sequence[ReleaseObject]) -> Iterator[Text]:
    """Yield the difference of each object, and the hooks that run. A Secret shows only the names of its keys."""
    for obj in (obj for obj in objects if obj.effect is not Effect.NONE):
        yield styled("")
        yield styled(f"{obj.effect} {obj}", "bold")
        yield from _render_object(obj)
    yield styled("")
    if relabelled := [str(obj) for obj in objects if obj.is_relabelled]:
        yield styled(f"Only the chart's version labels change on {', '.join(relabelled)}.", "", sys.maxsize)
    for hook in hooks:
        yield styled(f"Run the {' and '.join(list_rollback_events(hook.wanted or {}))} hook {hook}.", "bold")
        yield from _render_object(replace(hook, live=None))
    if not hooks:
        yield styled("No hooks run, so nothing reverses the work of the upgrade's hooks.")


def _render_object(obj: ReleaseObject) -> Iterator[Text]:
    """Yield the difference between the revisions, and then the writes that it does not show."""
    if obj.kind == kinds.SECRET:
        yield from (styled(f"  {line}") for line in _describe_keys(obj.live, obj.current, obj.wanted))
        return
    current, wanted, live = (side and redact_content(obj.kind, side) for side in (obj.current, obj.wanted, obj.live))
    yield from render_diff(current if obj.live is not None else None, wanted)
    if obj.effect is not Effect.PATCH:
        return
    edited = set(_iter_drift(_normalise(obj.current), obj.live))
    for path in _iter_drift(_normalise(obj.wanted), obj.live):
        name, now, after = format_paths([path]), read(live, path), read(wanted, path)
        if now == after:
            yield styled(f"  changes {name}, whose value is not shown", "yellow")
        elif path in edited:
            values = " → ".join(
                "(none)" if value is ABSENT else json.dumps(value, default=str) for value in (now, after)
            )
            yield styled(f"  resets {name}, which differs from the release: {values}", "yellow", sys.maxsize)


def _describe_keys(live: Object | None, current: Object | None, wanted: Object | None) -> Iterator[str]:
    now, owned, after = (fields.mapping(_normalise(secret), "data") for secret in (live, current, wanted))
    for key in sorted(now.keys() | after.keys()):
        if key not in now:
            yield f"adds key {key}"
        elif key in after and now[key] != after[key]:
            is_edited = key in owned and now[key] != owned[key]
            yield f"resets key {key}, which was edited after the upgrade" if is_edited else f"changes key {key}"
        elif key not in after and (key in owned or wanted is None):
            yield f"removes key {key}"


def _deletes_claims(obj: ReleaseObject) -> bool:
    policies = [fields.mapping(side, "spec", "persistentVolumeClaimRetentionPolicy") for side in (obj.live, obj.wanted)]
    if obj.effect is Effect.DELETE:
        return policies[0].get("whenDeleted") == "Delete"
    wanted = fields.integer(obj.wanted, "spec", "replicas")
    is_smaller = (1 if wanted is None else wanted) < (fields.integer(obj.live, "spec", "replicas") or 0)
    return is_smaller and any(policy.get("whenScaled") == "Delete" for policy in policies)


def _normalise(manifest: Object | None) -> Object:
    """Drop the labels that state a chart's version, and encode ``stringData`` as the API server does."""
    result = {
        key: value for key, value in (manifest or {}).items() if key not in ("apiVersion", "stringData", "status")
    }
    labels = {k: v for k, v in fields.mapping(manifest, "metadata", "labels").items() if k not in CHART_VERSION_LABELS}
    metadata = {
        k: v for k, v in fields.mapping(manifest, "metadata").items() if k not in ("namespace", "creationTimestamp")
    }
    result["metadata"] = metadata | {"labels": labels, "annotations": fields.mapping(metadata, "annotations")}
    if plain := fields.mapping(manifest, "stringData"):
        encoded = {key: base64.b64encode(str(value).encode()).decode() for key, value in plain.items()}
        result["data"] = {**fields.mapping(manifest, "data"), **encoded}
    return result
