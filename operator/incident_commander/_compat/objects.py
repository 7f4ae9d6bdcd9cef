"""Deprecated helpers for Kubernetes objects."""

from __future__ import annotations

from typing import Any

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import MAX_OWNER_DEPTH, Objects, find_controller, list_owner_chain, owns
from incident_commander._facts.kube.selectors import matches_expression
from incident_commander.api import kinds
from incident_commander.errors import ClusterError


def matches(selector: dict[str, Any], labels: dict[str, str]) -> bool:
    """Return True if the labels satisfy the label selector."""
    wanted = fields.strings(selector, "matchLabels")
    if any(labels.get(key) != value for key, value in wanted.items()):
        return False
    return all(matches_expression(expression, labels) for expression in fields.items(selector, "matchExpressions"))


def top_controller(obj: Object, objects: Objects) -> Object:
    """Return the topmost controller among ``objects``, or the object itself."""
    return list_owner_chain(obj, objects)[-1]


async def climb(cluster: Cluster, obj: Object) -> Object:
    """Follow controller references through the API server and return the topmost readable owner."""
    for _ in range(MAX_OWNER_DEPTH):
        ref = find_controller(obj)
        kind = kinds.find_kind(ref.api_version, ref.kind) if ref is not None else None
        if ref is None or kind is None:
            return obj
        try:
            above = await cluster.get(kind, fields.namespace(obj) if kind.namespaced else None, ref.name)
        except ClusterError:
            return obj
        above = {"apiVersion": kind.api_version, "kind": kind.kind, **above}
        if not owns(above, obj):
            return obj
        obj = above
    return obj
