"""How each GitOps tool is paused, and when it must not be. Pure.

A pause is recorded on the reconciler itself, in the request that sets it, so it outlives the executor and the Incident.
Each attempt adds one hold. Reconciliation resumes when the last hold is removed.
"""

import json
from collections.abc import Sequence
from typing import Any

from pydantic import TypeAdapter, ValidationError

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.gitops.source import APPLICATION, APPLICATION_SET, HELM_RELEASE, KUSTOMIZATION
from incident_commander.api.incident import Incident
from incident_commander.api.meta import Model, TargetRef, Timestamp
from incident_commander.api.names import ANNOTATION_PAUSED_BY, ANNOTATION_PAUSES, LABEL_PAUSED

RECONCILER_KINDS = {kind.kind: kind for kind in (APPLICATION, KUSTOMIZATION, HELM_RELEASE)}
FLUX_RECONCILE = "kustomize.toolkit.fluxcd.io/reconcile"
_AUTOMATED = ("spec", "syncPolicy", "automated")


class Hold(Model):
    """One attempt's share of a pause. ``revision`` is the faulty revision, which must not be deployed again."""

    incident: str
    attempt: str
    since: Timestamp
    revision: str
    settings: str
    """The reconciler's ``digest_settings`` when it was paused."""
    objects: list[TargetRef]
    """The objects that differ from git."""
    workload: TargetRef
    cause: str = ""
    fixed_fields: list[str] = []
    """The IDs of the fields that the fix changes in git."""
    is_unedited: bool | None = None
    """True if the fix has no pull request."""
    ends_at_next_revision: bool | None = None
    """As in the plan's repository change."""


_HOLDS = TypeAdapter(list[Hold])


def read_holds(reconciler: Object) -> list[Hold]:
    """Return the operator's holds. A pause whose record was removed or damaged is treated as a user's."""
    try:
        return _HOLDS.validate_json(fields.text(reconciler, "metadata", "annotations", ANNOTATION_PAUSES) or "[]")
    except ValidationError:
        return []


def is_orphaned(hold: Hold, incident: Incident | None) -> bool:
    """Return True if the hold's Incident was deleted or no longer follows it."""
    return incident is None or all(attempt.id != hold.attempt for attempt in incident.status.execution.attempts[-1:])


def is_suspended(reconciler: Object) -> bool:
    """Return True if the reconciler applies nothing automatically."""
    if reconciler["kind"] != APPLICATION.kind:
        return bool(fields.flag(reconciler, "spec", "suspend"))
    return fields.value(reconciler, *_AUTOMATED) is None or fields.flag(reconciler, *_AUTOMATED, "enabled") is False


def has_manual_sync(reconciler: Object) -> bool:
    """Return True for an Application without a sync automation. ``enabled: false`` may be a user's pause instead."""
    return reconciler["kind"] == APPLICATION.kind and fields.value(reconciler, *_AUTOMATED) is None


def pauses_objects(reconciler: Object) -> bool:
    """Return True if the tool can skip single objects, so that the reconciler itself keeps running."""
    return bool(reconciler["kind"] == KUSTOMIZATION.kind)


def is_skipped(obj: Object) -> bool:
    """Return True if the operator has excluded the object from its Kustomization."""
    annotations = fields.strings(obj, "metadata", "annotations")
    return ANNOTATION_PAUSED_BY in annotations and annotations.get(FLUX_RECONCILE) == "disabled"


def build_skip_patch(incident: str | None) -> Object:
    """Build the merge patch that excludes an object from its Kustomization, or includes it again for None."""
    return {"metadata": {"annotations": {FLUX_RECONCILE: incident and "disabled", ANNOTATION_PAUSED_BY: incident}}}


def build_holds_patch(reconciler: Object, holds: Sequence[Hold]) -> Object:
    """Build the merge patch that stores the holds. The first one pauses, and removing the last one resumes."""
    patch: dict[str, Any] = {
        "metadata": {
            "resourceVersion": fields.text(reconciler, "metadata", "resourceVersion"),
            "labels": {LABEL_PAUSED: "true" if holds else None},
            "annotations": {ANNOTATION_PAUSES: json.dumps([hold.to_json() for hold in holds]) if holds else None},
        }
    }
    if bool(holds) == bool(read_holds(reconciler)) or bool(holds) == is_suspended(reconciler):
        return patch
    if reconciler["kind"] == HELM_RELEASE.kind:
        patch["spec"] = {"suspend": True if holds else None}
    elif fields.value(reconciler, *_AUTOMATED) is not None:  # Otherwise a user has turned automated sync off.
        patch["spec"] = {"syncPolicy": {"automated": {"enabled": False if holds else None}}}
    return patch


def digest_settings(reconciler: Object) -> str:
    """Return a digest of the settings with which a user can release without a commit to the tracked branch."""
    names = ("source", "sources", "chart", "chartRef", "values", "sourceRef", "path", "images", "patches")
    return compute_digest(json.dumps([fields.value(reconciler, "spec", name) for name in names], sort_keys=True))[7:23]


def explain_obstacle(reconciler: Object, parent: Object | None, objects: Sequence[Object] = ()) -> str:
    """Return why a pause would not be safe or would not last, or an empty string."""
    if is_suspended(reconciler) and (pauses_objects(reconciler) or not read_holds(reconciler)):
        return "its automated sync is already turned off"
    if read_holds(reconciler) and not pauses_objects(reconciler) and not is_suspended(reconciler):
        return "another client has just resumed it"
    if any(is_skipped(obj) and reference(obj) not in _list_held(reconciler) for obj in objects):
        return "a user has taken over an earlier pause of the object"
    if fields.mapping(reconciler, "operation"):
        return describe_running_sync(reconciler)
    if parent is not None and not pauses_objects(reconciler) and not _keeps_pause(parent, reconciler):
        return f"{reference(parent)} manages it and would undo the pause; {_advise_on_parent(parent, reconciler)}"
    return ""


def describe_running_sync(application: Object) -> str:
    """Name the command that ends a sync. A patch would let one that waits for health go on to its hooks."""
    command = f"argocd app terminate-op {fields.namespace(application)}/{fields.name(application)}"
    return f"a sync is in progress; if it waits for the failing pods, it blocks new commits until you run `{command}`"


def _locate_switch(child: Object) -> str:
    return "/spec/syncPolicy/automated/enabled" if child["kind"] == APPLICATION.kind else "/spec/suspend"


def _advise_on_parent(parent: Object, child: Object) -> str:
    switch = _locate_switch(child)
    return {
        KUSTOMIZATION.kind: f"remove {switch} from the manifest in git",
        APPLICATION.kind: f"add {switch} to the parent's ignoreDifferences, with the sync option"
        " RespectIgnoreDifferences=true",
        APPLICATION_SET.kind: f"add {switch} to its ignoreApplicationDifferences, and the label {LABEL_PAUSED} and"
        f" the annotation {ANNOTATION_PAUSES} to its preservedFields",
    }.get(parent["kind"], "no setting prevents that")


def _keeps_pause(parent: Object, child: Object) -> bool:
    """Return True if the parent is known to leave the pause and its record in place."""
    switch = _locate_switch(child)
    if parent["kind"] == KUSTOMIZATION.kind:  # Server-side apply resets only the fields that git declares.
        path = [f"f:{name}" for name in switch.split("/")[1:]]
        applied = (e for e in fields.items(child, "metadata", "managedFields") if e.get("operation") == "Apply")
        return all(fields.value(entry, "fieldsV1", *path) is None for entry in applied)
    spec = fields.mapping(parent, "spec")
    if parent["kind"] == APPLICATION.kind:
        is_respected = "RespectIgnoreDifferences=true" in fields.get_strings(spec, "syncPolicy", "syncOptions")
        rules = [rule for rule in fields.items(spec, "ignoreDifferences") if rule.get("kind") in (child["kind"], "*")]
    else:
        labels, annotations = (fields.get_strings(spec, "preservedFields", key) for key in ("labels", "annotations"))
        is_respected = LABEL_PAUSED in labels and ANNOTATION_PAUSES in annotations
        rules = fields.items(spec, "ignoreApplicationDifferences")
    return is_respected and any(
        f"{switch}/".startswith(f"{pointer}/")
        for rule in rules
        if all(fields.text(rule, key) in ("", fields.text(child, "metadata", key)) for key in ("name", "namespace"))
        for pointer in fields.get_strings(rule, "jsonPointers")
    )


def _list_held(reconciler: Object) -> set[str]:
    return {str(ref) for hold in read_holds(reconciler) for ref in hold.objects}


def list_blocked_objects(reconciler: Object) -> list[str]:
    """Return the out-of-sync objects of a paused Application that no hold accounts for."""
    held = _list_held(reconciler)
    waiting = (
        reference({"kind": entry.get("kind"), "metadata": entry})
        for entry in fields.items(reconciler, "status", "resources")
        if entry.get("status") == "OutOfSync" and not entry.get("requiresPruning")
    )
    return [name for name in waiting if name not in held]


def format_resume_command(reconciler: Object) -> str:
    """Return the commands that end the operator's pause of a reconciler without the executor."""
    patch = build_holds_patch(reconciler, ())
    del patch["metadata"]["resourceVersion"]
    skipped = [ref for hold in read_holds(reconciler) for ref in hold.objects] if pauses_objects(reconciler) else []
    commands = [
        f"kubectl annotate -n {ref.namespace} {ref.short_ref} {FLUX_RECONCILE}- {ANNOTATION_PAUSED_BY}-"
        for ref in skipped
    ]
    name = f"{RECONCILER_KINDS[reconciler['kind']].resource}/{fields.name(reconciler)}"
    body = json.dumps(patch, separators=(",", ":"))
    return "; ".join([*commands, f"kubectl patch -n {fields.namespace(reconciler)} {name} --type merge -p '{body}'"])
