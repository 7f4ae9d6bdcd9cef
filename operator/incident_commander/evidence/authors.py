"""Who wrote an object last: its field managers, and the tools behind them."""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import Any, NamedTuple

from incident_commander.api.kinds import NODE, Kind
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.evidence import fields
from incident_commander.evidence.content import REPORTED
from incident_commander.ports import Object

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
BORN = timedelta(seconds=2)
"""What is written so soon after an object was made is part of making it."""


class Edit(NamedTuple):
    """When somebody wrote what the object is configured with. ``path``: where that time stands in it."""

    at: datetime
    by: str
    path: str = ""


def last_edit(obj: Object | None, kind: Kind | None = None) -> Edit | None:
    """By ``managedFields``, whose times have whole seconds; a status is no edit. ``kind`` matters for a node alone."""
    found = [
        Edit(at, fields.text(entry, "manager"), f"metadata.managedFields[{n}].time")
        for n, entry in enumerate(fields.items(obj, "metadata", "managedFields"))
        if (at := fields.moment(entry, "time")) is not None
        and fields.text(entry, "subresource") != "status"
        and _decides(kind, fields.mapping(entry, "fieldsV1"))
    ]
    return max(found, default=None)


def last_alteration(obj: Object | None) -> Edit | None:
    """The last edit, unless that made the object."""
    edit, born = last_edit(obj), fields.created(obj or {})
    return edit if edit is not None and (born is None or edit.at - born > BORN) else None


def tool(manager: str) -> str:
    """What people call it; the manager itself where that is all that is known."""
    known = _TOOLS.get(manager)
    # kubectl names itself after its command: kubectl-edit, kubectl-patch, kubectl-set, kubectl-rollout.
    return known or (manager.replace("-", " ", 1) if manager.startswith("kubectl-") else manager) or "somebody"


def _decides(kind: Kind | None, owned: dict[str, Any]) -> bool:
    """Whether any of these fields (``fieldsV1``) is content; without a list of them, it may be."""
    if not owned:
        return True
    if kind == NODE:
        spec, meta = fields.mapping(owned, "f:spec"), fields.mapping(owned, "f:metadata")
        return bool({"f:taints", "f:unschedulable"} & spec.keys()) or "f:labels" in meta
    if owned.keys() - {"f:metadata", "f:status"}:
        return True
    meta = fields.mapping(owned, "f:metadata")
    annotations = fields.mapping(meta, "f:annotations").keys() - {".", *(f"f:{key}" for key in REPORTED)}
    return bool(annotations or meta.keys() - {"f:annotations"})
