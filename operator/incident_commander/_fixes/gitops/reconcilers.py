"""List the Applications, Kustomizations and HelmReleases of a cluster."""

from collections.abc import AsyncIterator
from contextlib import suppress

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._fixes.gitops.pause import RECONCILER_KINDS
from incident_commander.errors import NotFound


async def iter_reconcilers(cluster: Cluster, labels: str | None = None) -> AsyncIterator[Object]:
    """Yield the reconcilers of the tools that are installed. Raises ``ClusterError``."""
    for kind in RECONCILER_KINDS.values():
        if not await cluster.offers(kind):
            continue
        with suppress(NotFound):
            async for page in iter_pages(cluster, kind, labels):
                for reconciler in page:
                    yield kind.body(**reconciler)
