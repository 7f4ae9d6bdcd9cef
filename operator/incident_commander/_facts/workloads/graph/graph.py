"""The dependency graph and its queries."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property

from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, EdgeSource, Selection


@dataclass(frozen=True, slots=True, eq=False)
class Finder:
    """A function that finds edges. It runs only for a selection that can include them."""

    kinds: tuple[EdgeKind, ...]
    sources: tuple[EdgeSource, ...]
    find: Callable[[], Iterable[Edge]]
    is_implied: bool = False
    """True if all of its edges are implied."""

    def serves(self, selection: Selection) -> bool:
        """Return True if the selection can include one of this finder's edges."""
        if self.is_implied and not selection.with_implied:
            return False
        return not selection.kinds.isdisjoint(self.kinds) and not selection.sources.isdisjoint(self.sources)


class DependencyGraph:
    """The dependencies in one reading of the cluster. Each finder runs at most once, on first use."""

    def __init__(self, finders: Iterable[Finder]) -> None:
        self._finders = tuple(finders)
        self._edges: dict[Finder, list[Edge]] = {}
        self._subgraphs: dict[Selection, Subgraph] = {}

    def select(self, selection: Selection) -> Subgraph:
        """Return the edges of the selected kinds and sources, in the order of the finders."""
        if selection not in self._subgraphs:
            edges = (edge for finder in self._finders if finder.serves(selection) for edge in self._run(finder))
            self._subgraphs[selection] = Subgraph(list(filter(selection.includes, edges)))
        return self._subgraphs[selection]

    def _run(self, finder: Finder) -> list[Edge]:
        if finder not in self._edges:
            self._edges[finder] = list(finder.find())
        return self._edges[finder]


class Subgraph:
    """Selected edges. Queries take and return references, nearest first and then by name."""

    def __init__(self, edges: Sequence[Edge]) -> None:
        self.edges = edges

    def list_edges_from(self, origin: str) -> Sequence[Edge]:
        """Return the edges to a workload's direct dependencies."""
        return self._by_origin.get(origin, ())

    def list_edges_to(self, target: str) -> Sequence[Edge]:
        """Return the edges from the workloads that depend directly on the target."""
        return self._by_target.get(target, ())

    def list_callees(self, origin: str, *, is_direct: bool = False) -> list[str]:
        """Return what a workload depends on, directly or through others."""
        return _follow(origin, self._list_targets, is_direct)

    def list_callers(self, target: str) -> list[str]:
        """Return what depends on a workload, queue or store, directly or through others."""
        return _follow(target, self._list_origins, is_direct=False)

    def list_sharing(self, origin: str) -> list[str]:
        """Return the other workloads that have an edge to one of this workload's targets, such as its store."""
        return sorted({peer for target in self._list_targets(origin) for peer in self._list_origins(target)} - {origin})

    def _list_targets(self, origin: str) -> list[str]:
        return sorted({edge.target for edge in self.list_edges_from(origin)})

    def _list_origins(self, target: str) -> list[str]:
        return sorted({edge.origin for edge in self.list_edges_to(target)})

    @cached_property
    def _by_origin(self) -> dict[str, list[Edge]]:
        return _group(self.edges, lambda edge: edge.origin)

    @cached_property
    def _by_target(self) -> dict[str, list[Edge]]:
        return _group(self.edges, lambda edge: edge.target)


def _group(edges: Iterable[Edge], get_end: Callable[[Edge], str]) -> dict[str, list[Edge]]:
    groups: dict[str, list[Edge]] = {}
    for edge in edges:
        groups.setdefault(get_end(edge), []).append(edge)
    return groups


def _follow(start: str, list_next: Callable[[str], list[str]], is_direct: bool) -> list[str]:
    """Return the nodes that a breadth-first search reaches, without ``start``."""
    if is_direct:
        return [ref for ref in list_next(start) if ref != start]
    reached, visited = [start], {start}
    for ref in reached:
        unvisited = [other for other in list_next(ref) if other not in visited]
        visited.update(unvisited)
        reached += unvisited
    return reached[1:]
