"""Identify the field manager and tool that last modified an object."""

from datetime import datetime, timedelta
from typing import Any, NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import STATUS_ANNOTATIONS
from incident_commander.api.kinds import NODE, Kind
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR

_TOOLS = {
    "kubectl": "kubectl apply --server-side or scale",
    "kubectl-client-side-apply": "kubectl apply",
    "kubectl-last-applied": "kubectl apply",
    "helm": "Helm",
    "argocd-controller": "Argo CD",  # argo-cd, common/common.go: ArgoCDSSAManager
    "argocd-application-controller": "Argo CD",
    "kustomize-controller": "Flux",
    "helm-controller": "Flux (Helm)",
    "Terraform": "Terraform",  # terraform-provider-kubernetes: defaultFieldManagerName
    "kube-controller-manager": "Kubernetes",
    "kubelet": "the kubelet",
    FIELD_MANAGER_EXECUTOR: "Incident Commander",
}
SAME_APPLY = timedelta(seconds=10)
"""One apply writes its objects in any order, within this time."""
CREATION_WINDOW = timedelta(seconds=2)
"""Writes this soon after an object's creation are treated as part of the creation."""


class Edit(NamedTuple):
    """A write to an object's configuration. ``path`` is the field path of its timestamp."""

    at: datetime
    author: str
    path: str = ""


def last_edit(obj: Object | None, kind: Kind | None = None) -> Edit | None:
    """Return the latest configuration write in ``managedFields``, ignoring status updates.

    Timestamps have one-second resolution. ``kind`` only matters for nodes.
    """
    return max(index_managed_edits(obj, kind).values(), default=None)


def index_managed_edits(obj: Object | None, kind: Kind | None = None) -> dict[int, Edit]:
    """Return each manager's last configuration write, by its index in ``managedFields``."""
    return {
        n: Edit(at, fields.text(entry, "manager"), f"metadata.managedFields[{n}].time")
        for n, entry in enumerate(fields.items(obj, "metadata", "managedFields"))
        if (at := fields.moment(entry, "time")) is not None
        and fields.text(entry, "subresource") != "status"
        and _owns_configuration(kind, fields.mapping(entry, "fieldsV1"))
    }


def last_alteration(obj: Object | None) -> Edit | None:
    """Return the latest edit, or None if the object is unchanged since its creation."""
    edit, created = last_edit(obj), fields.created(obj or {})
    return edit if edit is not None and (created is None or edit.at - created > CREATION_WINDOW) else None


def get_tool_name(manager: str) -> str:
    """Return the display name of the tool behind a field manager, or the manager's name if unrecognised."""
    known = _TOOLS.get(manager)
    # kubectl names itself after its command: kubectl-edit, kubectl-patch, kubectl-set, kubectl-rollout.
    return known or (manager.replace("-", " ", 1) if manager.startswith("kubectl-") else manager) or "an unknown client"


def _owns_configuration(kind: Kind | None, owned: dict[str, Any]) -> bool:
    """Return True if a ``fieldsV1`` set includes configuration. An empty set is assumed to."""
    if not owned:
        return True
    if kind == NODE:
        spec, meta = fields.mapping(owned, "f:spec"), fields.mapping(owned, "f:metadata")
        return bool({"f:taints", "f:unschedulable"} & spec.keys()) or "f:labels" in meta
    if owned.keys() - {"f:metadata", "f:status"}:
        return True
    meta = fields.mapping(owned, "f:metadata")
    annotations = fields.mapping(meta, "f:annotations").keys() - {".", *(f"f:{key}" for key in STATUS_ANNOTATIONS)}
    return bool(annotations or meta.keys() - {"f:annotations"})
