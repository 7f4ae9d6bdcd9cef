"""Build the request with which Helm updates one object (helm/helm, pkg/kube/client.go)."""

from collections.abc import Iterator
from typing import Any, NamedTuple

from incident_commander._core.ports import Object, PatchType
from incident_commander._core.ports.cluster import ForcedApply
from incident_commander._facts.kube.ownership import HELM_NAMESPACE, HELM_RELEASE
from incident_commander._fixes.actions.patch.merge import find_merge_key, merge

FIELD_MANAGER = "helm"
_BUILT_IN_GROUPS = (
    *("", "apps", "autoscaling", "batch", "policy", "networking.k8s.io", "rbac.authorization.k8s.io"),
    *("admissionregistration.k8s.io", "coordination.k8s.io", "scheduling.k8s.io", "storage.k8s.io"),
)
"""Helm has these types compiled in. It cannot patch any other strategically, or compare it with the cluster."""
_UNIONS = ("/Deployment/spec/strategy", "/volumes")
"""Setting one member of these removes the others."""


class Patch(NamedTuple):
    """The content type and body of a request."""

    type: PatchType
    body: Object


def add_ownership(manifest: Object, namespace: str, release: str) -> Object:
    """Return the manifest with the label and annotations that Helm adds to each object of a release."""
    labels = {"app.kubernetes.io/managed-by": "Helm"}
    marks = {"metadata": {"labels": labels, "annotations": {HELM_RELEASE: release, HELM_NAMESPACE: namespace}}}
    return manifest | {"metadata": merge(manifest, marks)["metadata"]}


def build_patch(current: Object, wanted: Object, live: Object, *, is_server_side: bool) -> Patch | None:
    """Return the patch that takes an object from one revision to another, or None if Helm sends none."""
    if is_server_side:
        return Patch(PatchType.APPLY, ForcedApply(wanted))
    if wanted["apiVersion"].rpartition("/")[0] in _BUILT_IN_GROUPS:
        patch = Patch(PatchType.STRATEGIC, _diff(current, wanted, live, f"/{wanted['kind']}"))
    else:
        patch = Patch(PatchType.MERGE, _diff(current, wanted, current, None))
    return patch if patch.body else None


def _diff(current: Object, wanted: Object, live: Object, path: str | None) -> Object:
    """Delete what only ``current`` has, and set what ``live`` lacks. Without a path, all lists are replaced whole."""
    patch: Object = dict.fromkeys(key for key in current if key not in wanted)
    for key, value in wanted.items():
        below, was, now = path and f"{path}/{key}", current.get(key), live.get(key)
        if isinstance(value, dict) and isinstance(now, dict):
            if members := _diff(was if isinstance(was, dict) else {}, value, now, below):
                patch[key] = members
        elif below and (merge_key := find_merge_key(below)) and _are_items(merge_key, was or [], value, now):
            patch |= _diff_items(was or [], value, now or [], below, merge_key)
        elif value != now:
            patch[key] = value
    if patch and path and path.endswith(_UNIONS):
        patch["$retainKeys"] = sorted(key for key, value in wanted.items() if value is not None)
    return patch


def _are_items(key: str, *sides: Any) -> bool:
    return all(
        isinstance(side, list) and all(isinstance(i, dict) and isinstance(i.get(key), str | int) for i in side)
        for side in sides
    )


def _diff_items(current: list[Object], wanted: list[Object], live: list[Object], path: str, key: str) -> Object:
    was, new, now = ({item[key]: item for item in side} for side in (current, wanted, live))

    def iter_edits() -> Iterator[Object]:
        for name, item in new.items():
            if members := _diff(was.get(name, {}), item, now[name], path) if name in now else item:
                yield {key: name, **members}
        yield from ({key: name, "$patch": "delete"} for name in was if name not in new)

    field, edits = path.rpartition("/")[2], list(iter_edits())
    patch: Object = {field: edits} if edits else {}
    if new and (edits or list(new) != [name for name in now if name in new]):
        patch[f"$setElementOrder/{field}"] = [{key: name} for name in new]
    return patch
