"""Calls between workloads, as observed in spans and in service-graph metrics."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache, partial

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_commander._core.ports import Series, Span
from incident_commander._facts.promql.trace_queries import SERVICE_GRAPH_GAP
from incident_commander._facts.snapshot import citing
from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, EdgeSource


@dataclass(slots=True, eq=False)
class SpanNode:
    """A span with its children in start order. ``subject`` and ``peer`` are workload references, or empty."""

    span: Span
    subject: str
    peer: str
    children: list[SpanNode] = field(default_factory=list)


@cached_per_case
def build_span_trees(case: Case) -> list[SpanNode]:
    """Return a node for every span, in start order."""
    resolve = cache(get_subject_resolver(case).resolve_workload)
    nodes = [
        SpanNode(span, resolve(span.namespace, span.pod, span.service), resolve(span.namespace, span.peer))
        for span in sorted(case.evidence.spans, key=lambda span: span.start)
    ]
    by_id = {(node.span.trace_id, node.span.span_id): node for node in nodes}
    for node in nodes:
        if parent := by_id.get((node.span.trace_id, node.span.parent_id)):
            parent.children.append(node)
    return nodes


def iter_graph_edges(case: Case) -> Iterator[tuple[str, str, Series]]:
    """Yield the caller, callee and gap series of each service-graph edge between known workloads."""
    for series in case.evidence.series.get(SERVICE_GRAPH_GAP, ()):
        resolve, labels = get_subject_resolver(case).resolve_workload, series.labels
        caller, callee = (resolve(labels.get("namespace", ""), labels.get(end, "")) for end in ("client", "server"))
        if caller and callee:
            yield caller, callee, series


def iter_traced_edges(case: Case) -> Iterator[Edge]:
    """Yield one edge for each call between two known workloads in the spans, and one for each in the service graph."""
    for (caller, callee), span in _map_span_calls(case).items():
        if caller and callee and caller != callee:
            yield Edge(caller, callee, EdgeKind.CALLS, EdgeSource.TRACES, partial(citing.cite_span, span, "a call"))
    for caller, callee, series in iter_graph_edges(case):
        cite = partial(citing.cite_series, SERVICE_GRAPH_GAP, series, "")
        yield Edge(caller, callee, EdgeKind.CALLS, EdgeSource.TRACES, cite)


def _map_span_calls(case: Case) -> dict[tuple[str, str], Span]:
    nodes = build_span_trees(case) if case.evidence.spans else ()
    calls = {(node.subject, node.peer): node.span for node in nodes}
    return calls | {(node.subject, child.subject): node.span for node in nodes for child in node.children}
