"""The objects that may be on a failing path although no address links them. This only ever justifies approval. Pure."""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import combinations

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import get_sources, pod_spec
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.relations import Relation, build_graph
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS, Topology
from incident_commander._fixes.actions.withheld import iter_strings
from incident_commander._fixes.planning.approval.sensitive_edits import is_database_service
from incident_commander.api import kinds

_Link = tuple[str, str]
"""The references of a caller and its dependency."""
_REQUEST_RELATIONS = (Relation.CALLS, Relation.ROUTES, Relation.SELECTS)
_MAX_NAME_PARTS = 8


def find_presumed_path(evidence: Evidence, failing: set[str], namespace: str, configs: Sequence[Object]) -> set[str]:
    """Return the callers of the failing objects, the dependencies of both, and the other clients of their databases."""
    graph = build_graph(evidence)
    links = {(edge.source, edge.target) for edge in graph.edges if edge.relation in _REQUEST_RELATIONS}
    links.update(_iter_mentions(evidence, namespace, configs))
    callers = _follow_links(failing, [(callee, caller) for caller, callee in links])
    databases = {reference(service) for service in evidence.list_objects(kinds.SERVICE) if is_database_service(service)}
    shared = databases & _follow_links(failing, links)
    return _follow_links(callers | graph.unhealthy, links) | {caller for caller, callee in links if callee in shared}


def _follow_links(start: set[str], links: Iterable[_Link]) -> set[str]:
    reached, pairs = set(start), list(links)
    while added := {end for source, end in pairs if source in reached} - reached:
        reached |= added
    return reached


def _iter_mentions(evidence: Evidence, namespace: str, configs: Sequence[Object]) -> Iterator[_Link]:
    """Link each workload to the objects that its settings and logs name, and each Ingress's controller to it."""

    def list_local(*wanted: kinds.Kind) -> list[Object]:
        return [obj for kind in wanted for obj in evidence.list_objects(kind) if fields.namespace(obj) == namespace]

    topology, workloads = Topology(evidence.objects), list_local(*LONG_RUNNING_KINDS, kinds.CRON_JOB)
    named = [(fields.name(obj), reference(obj)) for obj in (*workloads, *list_local(kinds.SERVICE))]
    in_config = {fields.name(config): _extract_names(fields.mapping(config, "data").items()) for config in configs}
    mentions: dict[str, set[str]] = {}
    for obj in (*workloads, *list_local(kinds.POD)):
        if (owner := reference(topology.top(obj))) not in mentions:
            containers = pods.all_containers(pod_spec(obj))
            own = _extract_names([c.get(key) for key in ("env", "envFrom", "command", "args")] for c in containers)
            read = (in_config.get(name, set()) for kind, name in get_sources(obj) if kind == kinds.CONFIG_MAP)
            mentions[owner] = own.union(*read)
    for log in evidence.logs:
        if log.namespace == namespace and (pod := topology.find(kinds.POD, namespace, log.pod)):
            mentions[reference(topology.top(pod))] |= _extract_names([log.lines])
    yield from ((owner, ref) for owner, names in mentions.items() for name, ref in named if name in names)
    for ingress in list_local(kinds.INGRESS):
        vendors = {key.partition(".ingress.")[0] for key in fields.mapping(ingress, "metadata", "annotations")}
        vendors.add(fields.text(ingress, "spec", "ingressClassName"))
        yield from ((ref, reference(ingress)) for name, ref in named if vendors & {name, *name.split("-")})


def _extract_names(groups: Iterable[Iterable[object]]) -> set[str]:
    """Return every possible object name in the JSON values. ORDER_API_TIMEOUT may name order-api."""
    text = " ".join(iter_strings([list(group) for group in groups])).lower()
    words = (word.split("_")[:_MAX_NAME_PARTS] for word in set(re.findall(r"\w[\w-]*", text)))
    return {"-".join(parts[start:end]) for parts in words for start, end in combinations(range(len(parts) + 1), 2)}
