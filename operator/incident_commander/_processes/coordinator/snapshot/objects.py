"""An API client for one reconcile, which reads each object and list once."""

from functools import partial
from typing import Any, cast

from incident_commander._core.ports import Cluster, Extended, Immediate, Object
from incident_commander._processes.coordinator.snapshot.responses import Responses
from incident_commander.api.kinds import Kind


def snapshot_cluster(cluster: Cluster) -> Cluster:
    """Return a client that repeats its first response to each read. Never write through it."""
    return cast(Cluster, _ClusterSnapshot(cluster))


class _ClusterSnapshot:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._responses = cluster, Responses()
        # Since Python 3.12, ``isinstance`` with a protocol ignores attributes forwarded by ``__getattr__``.
        if isinstance(cluster, Immediate):
            self.immediate = cluster.immediate
        if isinstance(cluster, Extended):
            self.custom_kinds = cluster.custom_kinds

    def __getattr__(self, name: str) -> Any:
        return getattr(self._cluster, name)

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        return await self._responses.read((kind, namespace, name), partial(self._cluster.get, kind, namespace, name))

    async def list(
        self, kind: Kind, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> list[Object]:
        request = partial(self._cluster.list, kind, namespace, labels=labels, fields=fields)
        return [*await self._responses.read((kind, namespace, labels or None, fields or None), request)]
