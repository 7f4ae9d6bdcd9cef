"""Find the object that manages a reconciler, and may therefore undo its pause."""

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.ownership import get_ownership
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import Address
from incident_commander._fixes.gitops.pause import pauses_objects
from incident_commander._fixes.gitops.source import APPLICATION_SET, find_reconciler
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal


async def find_parent(cluster: Cluster, reconciler: Object, argo_namespace: str) -> Object | None:
    """Return None if no parent can affect a pause. Raises ``Refusal`` if there is one that cannot be read."""
    owner = get_ownership(reconciler)
    if not owner.reverts or pauses_objects(reconciler):
        return None
    if owner.controller == APPLICATION_SET.kind:
        parent = await fetch_object(cluster, Address(APPLICATION_SET, fields.namespace(reconciler), owner.name))
    else:
        parent = await find_reconciler(cluster, reconciler, argo_namespace)
    if parent is None:
        raise Refusal(Reason.PLAN_STALE, f"{owner} manages it and may undo the pause")
    return parent
