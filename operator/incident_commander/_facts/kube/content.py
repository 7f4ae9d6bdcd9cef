"""Extract an object's desired configuration, without status and server-maintained metadata."""

import hashlib
import json

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api.kinds import NODE, Kind
from incident_commander.api.names import ANNOTATION_PAUSED_BY, ANNOTATION_RETRIED_AT

_METADATA_KEYS = ("labels", "annotations", "ownerReferences", "finalizers")
STATUS_ANNOTATIONS = frozenset(
    {
        "kubectl.kubernetes.io/last-applied-configuration",  # duplicates the spec
        "deployment.kubernetes.io/revision",  # set by the Deployment controller
        ANNOTATION_RETRIED_AT,
        "deprecated.daemonset.template.generation",
        "control-plane.alpha.kubernetes.io/leader",  # client-go, tools/leaderelection: renewed every few seconds
    }
)
"""Annotations that record state and have no effect on behaviour."""
_IGNORED_WHILE_PAUSED = STATUS_ANNOTATIONS | {ANNOTATION_PAUSED_BY, "kustomize.toolkit.fluxcd.io/reconcile"}
"""The executor's pause must not hide the edit that it is about to revert."""
_NODE_SPEC_KEYS = ("unschedulable", "taints")


def get_content(kind: Kind, obj: Object) -> Object:
    """Return the configurable part of an object. Identically configured objects give equal results."""
    meta = fields.mapping(obj, "metadata")
    metadata = {key: meta[key] for key in _METADATA_KEYS if meta.get(key)}
    stored = fields.mapping(meta, "annotations")
    ignored = _IGNORED_WHILE_PAUSED if ANNOTATION_PAUSED_BY in stored else STATUS_ANNOTATIONS
    if annotations := {k: v for k, v in stored.items() if k not in ignored}:
        metadata["annotations"] = annotations
    else:
        metadata.pop("annotations", None)
    if kind == NODE:
        # The kubelet and the network plugin maintain a node's other fields and its annotations.
        metadata.pop("annotations", None)
        spec = {key: setting for key in _NODE_SPEC_KEYS if (setting := fields.value(obj, "spec", key))}
        return {"metadata": metadata, "spec": spec}
    rest = {key: value for key, value in obj.items() if key not in ("apiVersion", "kind", "metadata", "status")}
    return {**rest, "metadata": metadata}


def compute_digest(content: Object) -> str:
    """Return ``sha256:`` plus the content's hex digest.

    Uses sorted JSON because custom resources may contain floats, which the canonical encoding does not support.
    """
    serialized = json.dumps(content, sort_keys=True, separators=(",", ":"), ensure_ascii=True)
    return "sha256:" + hashlib.sha256(serialized.encode()).hexdigest()
