"""A read-only view of a cluster or bundle as it would be after applying some manifests."""

import builtins
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.bundles.read_only import ReadOnly
from incident_commander._facts.kube.fields import mapping, text
from incident_commander._facts.kube.selectors import matches_fields, matches_labels, parse_fields, parse_labels
from incident_commander.api.kinds import Kind
from incident_commander.errors import NotFound, NotRecorded


class OverlayCluster(ReadOnly):
    """``ports.Cluster``. A manifest without a namespace is in every namespace; an unrecorded kind has no objects."""

    def __init__(self, base: Cluster | None, manifests: Sequence[Object]) -> None:
        self._base, self._manifests = base, manifests

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """Return the object. A manifest keeps the UID and status of the object that it replaces."""
        manifest = self._select(kind, namespace).get(name)
        if self._base is not None:
            with suppress(NotRecorded, NotFound):
                stored = await self._base.get(kind, namespace, name)
                if manifest is None:
                    return stored
                return {
                    **stored,
                    **manifest,
                    "metadata": manifest["metadata"] | {"uid": text(stored, "metadata", "uid")},
                }
        if manifest is None:
            raise NotFound(f"{kind.kind} {name} does not exist")
        return manifest

    async def list(
        self, kind: Kind, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> builtins.list[Object]:
        """Return the matching manifests, and the stored objects that they do not replace."""
        own, stored = self._select(kind, namespace), []
        if self._base is not None:
            with suppress(NotRecorded):
                stored = await self._base.list(kind, namespace, labels=labels, fields=fields)
        selected = [
            obj
            for obj in own.values()
            if (not labels or matches_labels(obj, parse_labels(labels)))
            and (not fields or matches_fields(obj, parse_fields(kind, fields)))
        ]
        return selected + [obj for obj in stored if text(obj, "metadata", "name") not in own]

    async def offers(self, kind: Kind, subresource: str | None = None, *, fresh: bool = False) -> bool:
        """Return True if the cluster or bundle serves the resource."""
        return self._base is not None and await self._base.offers(kind, subresource, fresh=fresh)

    async def logs(self, *_: Any, **__: Any) -> str:
        """Raise ``NotRecorded``: planning reads no logs."""
        raise NotRecorded("manifests have no logs")

    def _select(self, kind: Kind, namespace: str | None) -> dict[str, Object]:
        selected = {}
        for obj in self._manifests:
            name = text(obj, "metadata", "name")
            defaults = {"uid": f"{kind.kind}-{name}", "resourceVersion": "0", "generation": 1, "namespace": namespace}
            metadata = {**defaults, **mapping(obj, "metadata"), "name": name}
            is_same_kind = (obj.get("apiVersion"), obj.get("kind")) == (kind.api_version, kind.kind)
            if is_same_kind and namespace in (None, metadata["namespace"]):
                selected[name] = {**obj, "metadata": metadata}
        return selected
