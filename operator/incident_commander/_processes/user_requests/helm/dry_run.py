"""Send the requests of a rollback to the API server as dry runs."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import Discovery
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.patch.merge import merge
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import Address
from incident_commander._fixes.helm.objects import ReleaseObject
from incident_commander._fixes.helm.patches import FIELD_MANAGER, Patch, add_ownership, build_patch
from incident_commander.api import kinds
from incident_commander.errors import Invalid, Refusal


@dataclass(frozen=True, slots=True)
class DryRun:
    """The requests for one release. Every coroutine raises ``ClusterError`` or ``Refusal``."""

    cluster: Cluster
    namespace: str
    release: str
    is_server_side: bool

    async def pair(self, current: Sequence[Object], wanted: Sequence[Object]) -> list[ReleaseObject]:
        """Match the objects of two revisions, and read each from the cluster."""
        old, new = [{await self._locate(obj): obj for obj in side} for side in (current, wanted)]
        if (len(old), len(new)) != (len(current), len(wanted)):
            raise Refusal("InvalidRelease", "a revision declares an object twice")
        return [ReleaseObject(at, old.get(at), new.get(at), await fetch_object(self.cluster, at)) for at in old | new]

    def iter_requests(self, obj: ReleaseObject) -> Iterator[tuple[str, Address]]:
        """Yield the RBAC verb of the object's write, if Helm makes one."""
        if obj.live is None or obj.wanted is None:
            if obj.wanted or _is_deleted(obj):
                yield "create" if obj.wanted else "delete", obj.address
            if obj.wanted and self.is_server_side:
                yield "patch", obj.address
        elif self._build_patch(obj, obj.wanted):
            yield "patch", obj.address

    async def predict(self, obj: ReleaseObject) -> ReleaseObject:
        """Add the object's state after the rollback."""
        if obj.wanted is None:
            return replace(obj, result=None if _is_deleted(obj) else obj.live)
        try:
            result = await self._send(obj, obj.wanted)
        except Invalid as error:  # Its message may quote a value.
            detail = "" if obj.address.kind == kinds.SECRET else f": {error}"
            raise Refusal("DryRunRefused", f"the API server rejects the earlier state of {obj}{detail}") from None
        if keys := obj.leftover_keys:
            result = merge(result, {"data": dict.fromkeys(keys)})
        obj = replace(obj, result=result)
        return replace(obj, edited=await self._list_edited(obj))

    async def _list_edited(self, obj: ReleaseObject) -> list[str]:
        """Return the fields that applying the current revision again would change too."""
        if obj.current is None or obj.live is None or not (changes := obj.changes):
            return []
        try:
            return [name for name in obj.compare(obj.live, await self._send(obj, obj.current)) if name in changes]
        except Invalid:  # The upgrade itself failed at this object.
            return []

    async def _send(self, obj: ReleaseObject, manifest: Object) -> Object:
        at = obj.address
        if obj.live is None:
            body = add_ownership(manifest, self.namespace, self.release)
            return await self.cluster.create(at.kind, at.namespace, body, dry_run=True, field_manager=FIELD_MANAGER)
        if (patch := self._build_patch(obj, manifest)) is None:
            return obj.live
        return await self.cluster.patch(
            at.kind, at.namespace, at.name, patch.body, patch_type=patch.type, dry_run=True, field_manager=FIELD_MANAGER
        )

    def _build_patch(self, obj: ReleaseObject, manifest: Object) -> Patch | None:
        live, wanted = obj.live or {}, add_ownership(manifest, self.namespace, self.release)
        return build_patch(obj.current or live, wanted, live, is_server_side=self.is_server_side)

    async def _locate(self, manifest: Object) -> Address:
        api_version, name = fields.text(manifest, "apiVersion"), fields.text(manifest, "kind")
        kind = kinds.find_kind(api_version, name)
        if kind is None and isinstance(self.cluster, Discovery):
            kind = await self.cluster.discover_kind(api_version, name)
        if kind is None:
            raise Refusal("InvalidRelease", f"the release has a {api_version} {name}, which the cluster does not serve")
        namespace = (fields.namespace(manifest) or self.namespace) if kind.namespaced else None
        return Address(kind, namespace, fields.name(manifest))


def _is_deleted(obj: ReleaseObject) -> bool:
    policy = fields.text(obj.live, "metadata", "annotations", "helm.sh/resource-policy")
    return obj.live is not None and policy != "keep"
