"""Compare two revisions of a Helm release with each other and with the cluster. Pure."""

from __future__ import annotations

import base64
import enum
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from rich.text import Text

from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import GROUP
from incident_commander.cli._revert.preview import render_diff
from incident_commander.cli.render.text import styled
from incident_commander.evidence.kube import fields
from incident_commander.evidence.redaction.markers import redact_content
from incident_commander.ports import Object

_VERSION_LABELS = ("helm.sh/chart", "chart", "app.kubernetes.io/version")
_ROLLBACK_EVENTS = ("pre-rollback", "post-rollback")
_HOLD_DATA = ("PersistentVolumeClaim", "PersistentVolume", "Namespace", "CustomResourceDefinition")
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

    def has_drift_from(self, manifest: Object | None) -> bool:
        """Return True if the live object lacks a value of the manifest."""
        return not is_subset(_normalise(manifest), self.live)

    def is_privileged(self, namespace: str) -> bool:
        """Return True if those who can edit the release's history in ``namespace`` need not be allowed to write it."""
        is_limit = self.kind.group in _PRIVILEGED_GROUPS or self.kind.kind in _PRIVILEGED_KINDS
        return is_limit or self.namespace != namespace


def is_subset(declared: object, live: object) -> bool:
    """Return True if ``live`` has every declared value. The API server adds defaults and drops empty values."""
    if isinstance(declared, Mapping):
        return all(
            is_subset(value, live.get(key) if isinstance(live, Mapping) else None) for key, value in declared.items()
        )
    if isinstance(declared, list):
        items = live if isinstance(live, list) else []
        return len(declared) == len(items) and all(map(is_subset, declared, items))
    return declared is None or str(declared) == str(live) or (live is None and not declared)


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
    for hook in hooks:
        if hook.live is not None and hook.kind.kind in _HOLD_DATA:  # Helm deletes a hook before it creates it again.
            return f"the rollback would delete the hook {hook}, and the data in it"
    written = (*(obj for obj in objects if obj.effect is not Effect.NONE), *hooks)
    if privileged := next((obj for obj in written if obj.is_privileged(namespace)), None):
        return (
            f"the rollback would write {privileged} with your rights, from a history that any user who may edit "
            f"Secrets in namespace {namespace} can change"
        )
    return ""


def render_rollback(objects: Sequence[ReleaseObject], hooks: Sequence[ReleaseObject]) -> Iterator[Text]:
    """Yield the difference of each object, and the hooks that run. A Secret shows only the names of its keys."""
    for obj in (obj for obj in objects if obj.effect is not Effect.NONE):
        yield styled("")
        yield styled(f"{obj.effect} {obj}", "bold")
        before = obj.current if obj.live is not None else None
        if obj.kind == kinds.SECRET:
            yield from (styled(f"  {line}") for line in _describe_keys(obj.live, obj.current, obj.wanted))
        else:
            yield from render_diff(*(side and redact_content(obj.kind, side) for side in (before, obj.wanted)))
        if obj.effect is Effect.PATCH and obj.has_drift_from(obj.current):
            yield styled("  Warning: it differs from the release, so Helm may reset later edits too.", "yellow")
    yield styled("")
    for hook in hooks:
        yield styled(f"Run the {' and '.join(list_rollback_events(hook.wanted or {}))} hook {hook}.", "bold")
    if not hooks:
        yield styled("No hooks run, so nothing reverses the work of the upgrade's hooks.")


def _describe_keys(live: Object | None, current: Object | None, wanted: Object | None) -> Iterator[str]:
    now, owned, after = (fields.mapping(_normalise(secret), "data") for secret in (live, current, wanted))
    for key in sorted(now.keys() | after.keys()):
        if key not in now:
            yield f"adds key {key}"
        elif key in after and now[key] != after[key]:
            yield f"changes key {key}"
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
    labels = {k: v for k, v in fields.mapping(manifest, "metadata", "labels").items() if k not in _VERSION_LABELS}
    result["metadata"] = {"labels": labels, "annotations": fields.mapping(manifest, "metadata", "annotations")}
    if plain := fields.mapping(manifest, "stringData"):
        encoded = {key: base64.b64encode(str(value).encode()).decode() for key, value in plain.items()}
        result["data"] = {**fields.mapping(manifest, "data"), **encoded}
    return result
