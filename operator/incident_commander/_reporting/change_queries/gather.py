"""Read a namespace's versions, those of its dependencies elsewhere, and the objects that link the two."""

from contextlib import suppress
from datetime import datetime

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.change_history import ObjectNames
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.redaction.trim import trim
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.workloads.dependents import WORKLOAD_KINDS, list_foreign_dependencies
from incident_commander._facts.workloads.topology import Topology
from incident_commander._fixes.journal.memory import Memory
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, NotFound

_LINKING_KINDS = (*WORKLOAD_KINDS, kinds.SERVICE, kinds.CONFIG_MAP, kinds.ROLE_BINDING)


async def read_namespace(journal: Memory, cluster: Cluster, namespace: str, since: datetime, now: datetime) -> Evidence:
    """Return the versions with all their content. No pods are read, and forbidden kinds are skipped."""
    own = await journal.since(namespace, since)
    objects: dict[str, list[Object]] = {}
    for kind in _LINKING_KINDS:
        with suppress(Forbidden, NotFound):
            pages = iter_pages(cluster, kind, namespace=namespace, size=100)
            objects[kind.resource] = [trim(kind, obj, ()) async for page in pages for obj in page]
    with suppress(Forbidden, NotFound):
        objects[kinds.NAMESPACE.resource] = [await cluster.get(kinds.NAMESPACE, None, namespace)]
    foreign = await journal.read_matching(since, ObjectNames(list_foreign_dependencies(Topology(objects), namespace)))
    versions = sorted((*own, *foreign), key=lambda version: version.at, reverse=True)
    return Evidence(None, now, objects, namespace=namespace, versions=tuple(versions))
