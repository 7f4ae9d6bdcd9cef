"""A cluster client limited to what a user may read. Impersonation would also grant the user's write permissions."""

from collections.abc import Sequence
from typing import Any

from incident_commander._core.ports import Cluster, Extended, Object
from incident_commander._core.ports.investigator import Asker
from incident_commander._facts.bundles.read_only import ReadOnly
from incident_commander._facts.kube.fields import flag
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.errors import Forbidden


class AskerCluster(ReadOnly):
    """``ports.Cluster`` that sends a SubjectAccessReview for the asker before each read."""

    def __init__(self, cluster: Cluster, asker: Asker) -> None:
        self._cluster, self._asker = cluster, asker

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """See ``ports.Cluster``."""
        await self._require("get", kind, namespace, name)
        return await self._cluster.get(kind, namespace, name)

    async def list(self, kind: Kind, namespace: str | None = None, **selectors: Any) -> list[Object]:
        """See ``ports.Cluster``."""
        await self._require("list", kind, namespace)
        return await self._cluster.list(kind, namespace, **selectors)

    async def logs(self, namespace: str, pod: str, container: str, **options: Any) -> str:
        """See ``ports.Cluster``."""
        await self._require("get", kinds.POD, namespace, pod, "log")
        return await self._cluster.logs(namespace, pod, container, **options)

    async def offers(self, kind: Kind, subresource: str | None = None, *, fresh: bool = False) -> bool:
        """See ``ports.Cluster``."""
        return await self._cluster.offers(kind, subresource, fresh=fresh)

    async def custom_kinds(self) -> Sequence[Kind]:
        """See ``ports.Extended``."""
        return await self._cluster.custom_kinds() if isinstance(self._cluster, Extended) else ()

    async def _require(
        self, verb: str, kind: Kind, namespace: str | None, name: str = "", subresource: str = ""
    ) -> None:
        attributes = {"verb": verb, "group": kind.group, "resource": kind.plural, "subresource": subresource}
        attributes |= {"namespace": (kind.namespaced and namespace) or "", "name": name}
        if not await self._review(attributes):
            resource = f"{kind.resource}/{subresource}".rstrip("/")
            raise Forbidden(f"{self._asker.name} cannot {verb} {resource} in {namespace or 'the cluster'}")

    async def _review(self, attributes: Object) -> bool:
        """Return True if the API server allows the asker a request with these resource attributes."""
        asker, review = self._asker, kinds.SUBJECT_ACCESS_REVIEW
        identity = {"uid": asker.uid, "groups": [*asker.groups], "extra": dict(asker.extra)}
        spec = {"user": asker.name, **{key: value for key, value in identity.items() if value}}
        body = review.body(spec={**spec, "resourceAttributes": attributes})
        return flag(await self._cluster.create(review, None, body), "status", "allowed") is True
