"""The case's dependency graph, with the sources that only a diagnosis can read."""

import re
from collections.abc import Iterator
from functools import partial

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.topology.callers import find_configured_services
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.topology.traced_calls import iter_traced_edges
from incident_commander._facts.snapshot import citing
from incident_commander._facts.workloads.graph.build import build_dependency_graph
from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, EdgeSource, Selection
from incident_commander._facts.workloads.graph.graph import DependencyGraph, Finder
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander._lazy_regex import compile_lazily

_SERVICE = compile_lazily(r"^\[?Service\]?: *(?P<name>[a-z0-9][-a-z0-9.]{0,252})", re.IGNORECASE)
_CALLERS = compile_lazily(r"called by[^:]*: *(?P<names>[a-z0-9][-a-z0-9., ]{0,1000})", re.IGNORECASE)


@cached_per_case
def get_dependency_graph(case: Case) -> DependencyGraph:
    """Return the case's one graph. Select edges from it instead of building another."""
    calls, inventory = (EdgeKind.CALLS,), Inventory(case.topology)
    extra = (
        Finder(calls, (EdgeSource.SETTINGS,), partial(_find_configured_calls, case, inventory)),
        Finder(calls, (EdgeSource.LOGS,), partial(_find_failed_calls, case, inventory)),
        Finder(calls, (EdgeSource.TRACES,), partial(_find_noted_calls, case)),
        Finder(calls, (EdgeSource.TRACES,), partial(iter_traced_edges, case)),
    )
    return build_dependency_graph(case.evidence, inventory, extra)


@cached_per_case
def map_dependencies(case: Case, selection: Selection) -> dict[str, frozenset[str]]:
    """Map each workload's reference to the workloads that it has a selected edge to. A Service has one backend."""
    targets: dict[str, set[str]] = {workload.ref: set() for workload in case.workloads}
    edges = get_dependency_graph(case).select(selection).edges
    for edge in {(edge.origin, edge.address): edge for edge in edges if edge.origin in targets}.values():
        backend = find_service_backend(case, edge.service) if edge.service else case.by_ref.get(edge.target)
        if backend is not None and backend.ref != edge.origin:
            targets[edge.origin].add(backend.ref)
    return {ref: frozenset(refs) for ref, refs in targets.items()}


def _find_configured_calls(case: Case, inventory: Inventory) -> Iterator[Edge]:
    """Yield the calls that weaker signs show: an address in a shared ConfigMap, a script or a volume."""
    for workload in case.workloads:
        for service in find_configured_services(case, workload).values():
            cite = partial(citing.cite_object, service, "metadata.name")
            yield from inventory.iter_calls(workload.ref, service, EdgeSource.SETTINGS, cite)


def _find_failed_calls(case: Case, inventory: Inventory) -> Iterator[Edge]:
    """Yield the calls in logged connection errors, which may name a Service by its IP."""
    for workload in case.workloads:
        for error in {error.address: error for error in case.connection_errors[workload.ref]}.values():
            if (service := case.service_at(error.address, workload.namespace)) is not None:
                cite = partial(citing.cite_log, error.log, error.line)
                yield from inventory.iter_calls(workload.ref, service, EdgeSource.LOGS, cite)


def _find_noted_calls(case: Case) -> Iterator[Edge]:
    """Yield the calls in a tracing tool's saved output, with lines such as "Service: cart" and "Called by: web"."""
    refs = {w.name: w.ref for w in case.workloads}
    for note in case.evidence.notes:
        called = ""
        for line in note.lines[:2000]:
            if (service := _SERVICE.search(line)) is not None:
                called = refs.get(service["name"], "")
            elif called and (callers := _CALLERS.search(line)) is not None:
                names, cite = (n.strip() for n in callers["names"].split(",")), partial(citing.cite_note, note, line)
                yield from (Edge(refs[n], called, EdgeKind.CALLS, EdgeSource.TRACES, cite) for n in names if n in refs)
