"""The edges of the dependency graph, and the selections that its users make."""

import enum
from collections.abc import Callable
from dataclasses import dataclass, field, replace

from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api.statement import Citation


class EdgeKind(enum.StrEnum):
    """How an edge's origin depends on its target."""

    CALLS = "calls"
    CONSUMES = "consumes"
    PRODUCES = "produces"
    SHARES_STORE = "shares a store"
    """The target is the store. Workloads share it if each has such an edge, so n users cost n edges."""


class EdgeSource(enum.StrEnum):
    """The kind of evidence that shows an edge."""

    SETTINGS = "settings"
    ROUTES = "routes"
    METRICS = "metrics"
    TRACES = "traces"
    LOGS = "logs"
    KEDA = "KEDA"
    HPA = "HPA"
    PROFILE = "profile"


@dataclass(frozen=True, slots=True)
class Edge:
    """A dependency of ``origin`` on ``target``. Both are ``Kind/namespace/name``, and their namespaces may differ.

    The origin is a top-level workload or a route. The target of a call is a workload, or a Service without a known
    backend. ``Queue``, ``Store`` and ``Host`` are kinds of targets that are not objects.
    """

    origin: str
    target: str
    kind: EdgeKind
    source: EdgeSource
    cite: Callable[[], Citation] = field(compare=False, repr=False)
    """Builds the citation on demand, because redaction is slow."""
    service: Object | None = field(default=None, compare=False, repr=False)
    """The Service that a call passes through, if it was read."""
    is_implied: bool = False
    """True if the evidence only suggests the edge, as a variable's name or a common Secret does."""

    @property
    def address(self) -> str:
        """The Service that the origin calls, or else the target."""
        return self.target if self.service is None else reference(self.service)

    @property
    def is_uninspected(self) -> bool:
        """Whether this is a call to a Service that was not read, as in another namespace."""
        return self.kind is EdgeKind.CALLS and self.service is None and self.target.startswith("Service/")


@dataclass(frozen=True, slots=True)
class Selection:
    """The edges that one user of the graph relies on."""

    kinds: frozenset[EdgeKind] = frozenset(EdgeKind)
    sources: frozenset[EdgeSource] = frozenset(EdgeSource)
    with_implied: bool = False

    def includes(self, edge: Edge) -> bool:
        """Return True if the edge is selected."""
        return edge.kind in self.kinds and edge.source in self.sources and (self.with_implied or not edge.is_implied)


DEPENDENCIES = Selection()
"""Everything that the evidence shows or a ServiceProfile declares."""
CONFIGURED_CALLS = Selection(frozenset({EdgeKind.CALLS}), frozenset({EdgeSource.SETTINGS, EdgeSource.PROFILE}))
"""The calls that objects alone show. Writes rely on these, because every voter and the executor can read them."""
KNOWN_CALLS = Selection(frozenset({EdgeKind.CALLS}), frozenset(EdgeSource) - {EdgeSource.ROUTES})
"""The calls that workloads make, according to any source."""
REQUEST_PATHS = replace(KNOWN_CALLS, with_implied=True)
"""The calls through which a measured symptom may have spread."""
QUEUES = Selection(frozenset({EdgeKind.CONSUMES, EdgeKind.PRODUCES}))
STORES = Selection(frozenset({EdgeKind.SHARES_STORE}), with_implied=True)
"""The stores that workloads may share. A common ConfigMap or Secret may hold the address of a common database."""
