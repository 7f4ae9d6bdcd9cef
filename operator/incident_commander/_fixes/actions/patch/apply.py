"""The object that results from a patch or a changed manifest."""

import copy
import json
import re
from typing import Any

import jsonpatch
import jsonpointer

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.redaction.markers import has_marker, list_redacted_fields, redact_content
from incident_commander._facts.redaction.trim import LAST_APPLIED
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.fields import pointer, read, same
from incident_commander._fixes.actions.patch.defaults import apply_defaults
from incident_commander._fixes.actions.patch.document import refuse_credential
from incident_commander._fixes.actions.patch.merge import iter_leaves, merge, merge_strategically, prune, refuse_patch
from incident_commander._fixes.actions.patch.rendered import adopt_adjusted_resources, omit_placeholders
from incident_commander._fixes.actions.patch.table import PATCHABLE_KINDS
from incident_commander._fixes.actions.patch.text import apply_edits
from incident_commander._fixes.actions.patch.unchanged import fill_unchanged
from incident_commander._fixes.actions.restore.diff import is_within
from incident_commander.api.fix_proposal import MAX_PATCH_LENGTH, PatchType
from incident_commander.errors import Refusal

MAX_JSON_OPERATIONS = 32
MAX_POINTER_DEPTH = 16
_IDENTITY = ("/apiVersion", "/kind", "/metadata/name", "/metadata/namespace", "/metadata/uid")


def apply_patch(live: Object, patch: Any, patch_type: PatchType) -> Object:
    """Return the patched object, before defaulting. Raises ``Refusal``."""
    if patch_type is PatchType.TEXT:
        return apply_edits(live, patch)
    expected: Any = list if patch_type is PatchType.JSON else dict
    if not isinstance(patch, expected):
        raise refuse_patch("type json takes a list of operations, and the other types take an object")
    patch = patch if patch_type is PatchType.JSON else fill_unchanged(patch, live)
    if patch_type is PatchType.MANIFEST:
        return _apply_manifest(live, patch)
    if patch_type is PatchType.JSON:
        result = _apply_operations(live, patch)
    elif patch_type is PatchType.MERGE:
        result = merge(live, patch)
    elif live["kind"] == "HTTPRoute":
        raise refuse_patch("custom resources do not support strategic merge patches; use type merge or json")
    else:
        result = merge_strategically(live, patch, f"/{live['kind']}")
    _require_same_object(live, result)
    for key in ("labels", "annotations"):
        if not isinstance(result["metadata"].get(key, {}), dict):
            raise refuse_patch(f"metadata.{key} must be an object")
    ignored = [
        {**obj["metadata"], "labels": 0, "annotations": 0, "status": obj.get("status")} for obj in (live, result)
    ]
    if changed := sorted(key for key in {*ignored[0], *ignored[1]} if ignored[0].get(key) != ignored[1].get(key)):
        if "resourceVersion" in changed:
            raise _refuse_stale(live)
        raise Refusal("FieldNotAllowed", f"a patch may not change {changed[0]} of {reference(live)}")
    return result


def normalize(obj: Object) -> Object:
    """Return the configurable part of an object, with the API server's defaults."""
    return dict(apply_defaults(get_content(PATCHABLE_KINDS[obj["kind"]], obj), f"/{obj['kind']}"))


def list_changed_fields(before: Object, after: Object) -> list[str]:
    """Return the labels of the scalars that differ between two versions of an object."""
    old, new = (dict(iter_leaves(normalize(obj), f"/{obj['kind']}")) for obj in (before, after))
    return sorted(key for key in {*old, *new} if not same(key.replace(".", "/"), old.get(key), new.get(key)))


def _require_same_object(live: Object, result: Object) -> None:
    for path in _IDENTITY:
        if fields.value(result, *path.split("/")[1:]) != fields.value(live, *path.split("/")[1:]):
            raise refuse_patch(f"its {path} differs from that of {reference(live)}, which is {read(live, path)}")


def _apply_operations(live: Object, operations: list[Any]) -> Object:
    if len(operations) > MAX_JSON_OPERATIONS:
        raise refuse_patch(f"it has more than {MAX_JSON_OPERATIONS} operations")
    result, max_size = copy.deepcopy(live), len(json.dumps(live)) + 8 * MAX_PATCH_LENGTH
    for number, operation in enumerate(operations, 1):
        verb, path, source = (fields.text(operation, key) for key in ("op", "path", "from"))
        if not 0 < path.count("/") <= MAX_POINTER_DEPTH or (verb in ("copy", "move") and is_within(path, source)):
            raise refuse_patch(f"operation {number} needs a path such as /spec/replicas, outside its own source")
        if verb in ("copy", "move", "test"):
            _require_no_credential(path if verb == "test" else source, result)
        try:
            jsonpatch.apply_patch(result, [operation], in_place=True)
        except jsonpatch.JsonPatchException, jsonpointer.JsonPointerException, TypeError, LookupError, ValueError:
            # The library's messages quote the object.
            raise refuse_patch(
                f"operation {number} ({verb[:16]} {path[:200]}) is malformed or does not match {reference(live)}"
            ) from None
        if len(json.dumps(result)) > max_size:
            raise refuse_patch(f"operation {number} makes the object too large")
        _require_same_object(live, result)
        require_same_credentials(live, result)
        if verb in ("add", "replace"):  # Otherwise a correct guess would be reported as no change.
            _require_no_credential(path, result)
    return result


def _require_no_credential(path: str, obj: Object) -> None:
    hidden = list_redacted_fields(redact_content(PATCHABLE_KINDS[obj["kind"]], obj))
    hidden += [pointer("metadata", "annotations", LAST_APPLIED)] * (LAST_APPLIED in _get_annotations(obj))
    if any(is_within(path, secret) or is_within(secret, path) for secret in hidden):
        raise refuse_credential(path)


def require_same_credentials(live: Object, result: Object) -> None:
    """Refuse to add, change, rename or remove a value with a credential, which the plan would have to store."""
    old, new = _find_credentials(live), _find_credentials(result)
    if changed := old ^ new:
        raise refuse_credential(min(changed)[0])


def require_no_new_credentials(live: Object, result: Object) -> None:
    """Refuse to add or change a value with a credential."""
    if added := _find_credentials(result) - _find_credentials(live):
        raise refuse_credential(min(added)[0])


def _find_credentials(obj: Object) -> set[tuple[str, str]]:
    root = f"/{obj['kind']}"
    redacted = iter_leaves(redact_content(PATCHABLE_KINDS[obj["kind"]], obj), root)
    hidden = {label for label, value in redacted if has_marker(value)}
    # An argument may move within its list.
    return {(re.sub(r"\[\d+]$", "", label), str(value)) for label, value in iter_leaves(obj, root) if label in hidden}


def _get_annotations(obj: Object) -> Object:
    return dict(fields.mapping(obj, "metadata", "annotations"))


def _refuse_stale(live: Object) -> Refusal:
    return Refusal(
        "StaleManifest",
        f"{reference(live)} has changed since this version was read; get it again, or patch only your fields",
    )


def _apply_manifest(live: Object, manifest: Object) -> Object:
    """Treat an exported manifest like ``kubectl replace``, and any other like ``kubectl apply``."""
    manifest = dict(omit_placeholders(manifest))
    meta, root = fields.mapping(manifest, "metadata"), f"/{live['kind']}"
    if unknown := sorted(set(meta) - {*live["metadata"], "labels", "annotations", "creationTimestamp"}):
        raise Refusal("FieldNotAllowed", f"a patch may not change {unknown[0]} of {reference(live)}")
    _require_same_object(live, {**manifest, "metadata": {**live["metadata"], "name": None, **meta}})
    # Status updates change the resourceVersion. The generation ignores them, but also an Ingress's annotations.
    version = "generation" if "generation" in meta and live["kind"] != "Ingress" else "resourceVersion"
    if version in meta and str(meta[version]) != str(live["metadata"][version]):
        raise _refuse_stale(live)
    if version in meta:
        return manifest
    try:
        applied = get_content(PATCHABLE_KINDS[live["kind"]], json.loads(_get_annotations(live)[LAST_APPLIED]))
        applied = adopt_adjusted_resources(omit_placeholders(applied), live)
    except KeyError, ValueError, AttributeError:
        applied = {}
    manifest = adopt_adjusted_resources(manifest, live)
    # Deployment tools add their own labels and annotations, which a manifest in a repository lacks.
    pruned = prune(live, {**applied, "metadata": {}}, manifest, root)
    result: Object = merge_strategically(pruned, manifest, root)
    intended = list_changed_fields(merge_strategically(live, applied, root), result)
    if reverted := [label for label in list_changed_fields(live, result) if label not in intended]:
        raise Refusal(
            "StaleManifest",
            f"the manifest would revert {', '.join(reverted[:3])} of {reference(live)}, edited since the last kubectl"
            " apply; copy the live value into the manifest, or propose a patch to revert it on purpose",
        )
    return result
