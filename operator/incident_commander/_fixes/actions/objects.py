"""Objects that a step creates or deletes, with deterministic names and markers that prevent duplicates."""

import copy
import hashlib
from collections.abc import Mapping
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.action import StepRequest
from incident_commander._fixes.actions.fields import encode
from incident_commander._fixes.actions.steps import build_step
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_MADE_BY
from incident_commander.api.plan import FieldValue, Op, Operation, Risk, Step, Undo, Verb

WHOLE = ""
"""The JSON Pointer of a whole document (RFC 6901)."""
MANAGED_BY = {"app.kubernetes.io/managed-by": "incident-commander"}
_SERVER_OWNED = (
    "uid",
    "resourceVersion",
    "generation",
    "creationTimestamp",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
    "managedFields",
    "selfLink",
)
_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
_MAX_NAME_LENGTH = 63


def compute_step_marker(request: StepRequest) -> str:
    """Return a deterministic marker that identifies this step of this plan."""
    uid = fields.text(request.situation.target, "metadata", "uid")
    parts = (uid, format_time(request.issued_at), request.step_name)
    return hashlib.sha256("\n".join(parts).encode()).hexdigest()[:10]


def build_marked_name(base: str, mark: str) -> str:
    """Return a name containing the step's marker, so that the API server rejects a duplicate."""
    return f"{base[: _MAX_NAME_LENGTH - len(mark) - 1].rstrip('-.')}-{mark}"


def add_marker(body: Mapping[str, Any], mark: str) -> Object:
    """Return a copy of the object annotated with the step's marker."""
    obj = copy.deepcopy(dict(body))
    annotations = obj["metadata"].setdefault("annotations", {})
    annotations[ANNOTATION_MADE_BY] = mark
    return obj


def build_manifest(obj: Object) -> Object:
    """Return a manifest that recreates the object, without status and server-populated fields."""
    manifest: Object = {key: copy.deepcopy(value) for key, value in obj.items() if key != "status"}
    for field in _SERVER_OWNED:
        manifest["metadata"].pop(field, None)
    annotations = manifest["metadata"].get("annotations", {})
    annotations.pop(_LAST_APPLIED, None)
    if not annotations:
        manifest["metadata"].pop("annotations", None)
    return manifest


def make(obj: Object) -> Operation:
    """Return the operation that creates an object. May raise ``Refusal`` (``FieldTooLarge``)."""
    return Operation(op=Op.ADD, path=WHOLE, value=encode(obj, "the object"))


def remove() -> Operation:
    """Return the operation that deletes the target."""
    return Operation(op=Op.REMOVE, path=WHOLE)


def build_create_step(request: StepRequest, obj: Object, summary: str, *, left: str = "") -> Step:
    """Build a step that creates an object and whose undo deletes it. ``left`` describes what the undo leaves."""
    return build_step(
        request,
        Verb.CREATE,
        operations=[make(obj)],
        pre_image=[FieldValue(path=WHOLE)],
        undo=Undo(possible=True, reason=left, operations=[remove()]),
        risk=Risk.MEDIUM,
        summary=summary,
    )


def build_owner_references(target: Object) -> list[dict[str, str]]:
    """Return non-controller ``ownerReferences`` for an object to be garbage collected with the target."""
    meta = target["metadata"]
    return [{"apiVersion": target["apiVersion"], "kind": target["kind"], "name": meta["name"], "uid": meta["uid"]}]
