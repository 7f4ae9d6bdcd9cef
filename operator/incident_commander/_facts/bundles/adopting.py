"""Inference of owners from selectors, for recordings without any ownerReferences.

Controllers adopt the orphans they select, so real orphans are rare. If any object has an owner, the recording preserved
owners and nothing is inferred.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

OWNERS: Mapping[str, tuple[Kind, ...]] = {
    kinds.POD.resource: (kinds.REPLICA_SET, kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET),
    kinds.REPLICA_SET.resource: (kinds.DEPLOYMENT,),
}
"""Possible owner kinds by ``Kind.resource``, direct owners first."""


def infer_owners(objects: Sequence[Any], owners: Mapping[Kind, Sequence[Any]]) -> list[Any]:
    """Return the objects with each one's sole matching controller as owner, unless any already has an owner."""
    known = [o for o in objects if isinstance(o, dict)]
    if any(fields.items(o, "metadata", "ownerReferences") for o in known):
        return list(objects)
    return [_with_owner(o, owners) if isinstance(o, dict) else o for o in objects]


def _with_owner(obj: Object, owners: Mapping[Kind, Sequence[Any]]) -> Object:
    """Return the object with an owner reference added if exactly one controller of a kind selects it."""
    metadata = obj.get("metadata")
    if not isinstance(metadata, dict):
        return obj
    for kind, candidates in owners.items():
        matching = [c for c in candidates if isinstance(c, dict) and _selects(c, obj)]
        if len(matching) == 1:
            owner = {"apiVersion": kind.api_version, "kind": kind.kind, "name": fields.name(matching[0])}
            return {**obj, "metadata": {**metadata, "ownerReferences": [{**owner, "controller": True}]}}
    return obj


def _selects(owner: Object, obj: Object) -> bool:
    """Return True if a controller's ``matchLabels`` select the object. ``matchExpressions`` never match."""
    selector = fields.mapping(owner, "spec", "selector")
    same_namespace = fields.namespace(owner) == fields.namespace(obj)
    labels = fields.strings(obj, "metadata", "labels") or fields.strings(obj, "spec", "template", "metadata", "labels")
    return (
        same_namespace
        and "matchExpressions" not in selector
        and selects(fields.strings(selector, "matchLabels"), labels)
    )
