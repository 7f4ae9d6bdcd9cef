"""Which workloads depend on the objects that an investigation's namespace does not own. Pure."""

from collections.abc import Iterator

from incident_agents._investigation.scope import Scope
from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.dependents import CLUSTER_DNS, Dependents, build_stub
from incident_commander._facts.workloads.topology import Topology
from incident_commander._fixes.journal.watched import WATCHED
from incident_commander.api import kinds

_RBAC_KINDS = (kinds.ROLE, kinds.ROLE_BINDING)
_SHARED_KINDS = (*_RBAC_KINDS, *(kind for kind in WATCHED if not kind.namespaced))
_DNS_NAMESPACES = frozenset(namespace for _, namespace, _ in CLUSTER_DNS)


def is_shared_ref(ref: str, affected: str) -> bool:
    """Return True for RBAC and for cluster infrastructure. ``affected`` is the reference of the failing object."""
    kind, *namespace, _ = ref.split("/")
    is_dns = not _DNS_NAMESPACES.isdisjoint(namespace) and namespace != affected.split("/")[1:-1]
    return not namespace or is_dns or any(kind == rbac.kind for rbac in _RBAC_KINDS)


def iter_shared_links(scope: Scope) -> Iterator[tuple[str, str]]:
    """Yield each workload in scope with each shared object that applies to it, or did before a recorded change."""
    evidence = scope.case.evidence
    dependents = Dependents(evidence, Topology(evidence.objects))
    links = [
        (reference(obj), dependents.find_affected(kind, obj, None))
        for kind in _SHARED_KINDS
        for obj in evidence.list_objects(kind)
        if fields.namespace(obj) in ("", scope.namespace)
    ]
    for entry in list_edits(evidence.versions, scope.start):
        kind, namespace = entry.version.kind, entry.version.namespace
        if (kind, namespace, entry.version.name) in CLUSTER_DNS:
            links.append((entry.ref, dependents.find_affected(kind, build_stub(entry.version), entry)))
        elif kind in _SHARED_KINDS and namespace in (None, scope.namespace):
            # The journal discloses a change without content only if the namespace depends on the object.
            local = dependents.list_workloads(scope.namespace) if entry.version.withheld else None
            links.append((entry.ref, local or dependents.find_affected(kind, build_stub(entry.version), entry)))
    for ref, workloads in links:
        yield from ((workload, ref) for workload in map(reference, workloads) if scope.includes(workload))
