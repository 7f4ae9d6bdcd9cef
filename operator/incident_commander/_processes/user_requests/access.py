"""Check a user's permissions before the first write, so that a missing one leaves nothing half done."""

from collections.abc import Iterable

from incident_commander._core.ports import Cluster
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.write import Address
from incident_commander.api import kinds
from incident_commander.errors import AccessDenied

_MAX_LISTED = 5


async def require_access(cluster: Cluster, requests: Iterable[tuple[str, Address]]) -> None:
    """Raise ``AccessDenied`` unless the user may make each request, given as an RBAC verb and an object."""
    denied = [f"{verb} {at}" for verb, at in dict.fromkeys(requests) if not await _is_allowed(cluster, verb, at)]
    if denied:
        more = f", and {len(denied) - _MAX_LISTED} more" if denied[_MAX_LISTED:] else ""
        raise AccessDenied(f"{', '.join(denied[:_MAX_LISTED])}{more}")


async def _is_allowed(cluster: Cluster, verb: str, at: Address) -> bool:
    # The API server authorises a creation without a name.
    name = "" if verb == "create" else at.name
    attributes = {"verb": verb, "group": at.kind.group, "resource": at.kind.plural, "name": name}
    spec = {"resourceAttributes": attributes | {"namespace": at.namespace or ""}}
    review = kinds.SELF_SUBJECT_ACCESS_REVIEW
    return bool(fields.flag(await cluster.create(review, None, review.body(spec=spec)), "status", "allowed"))
