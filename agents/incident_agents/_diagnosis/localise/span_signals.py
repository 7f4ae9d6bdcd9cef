"""Signals from spans: self time, client-to-server gap, errors and missing child calls."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from functools import lru_cache, partial
from operator import itemgetter

import numpy as np

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.localise.shifts import MIN_AFTER, MIN_BEFORE, Quantity, Signal
from incident_agents._diagnosis.topology.traced_calls import SpanNode, build_span_trees
from incident_commander._core.ports import Span
from incident_commander._facts.snapshot import citing

GAP = Quantity("client-to-server gap", "spans", "slow", "ms", 10.0, weight=1.5)
SELF_TIME = Quantity("self time", "spans", "slow", "ms", 10.0, weight=1.5)
_CALL_TIME = Quantity("call duration", "spans", "slow", "ms", 10.0, is_inherited=True)
_ERRORS = Quantity("failed spans", "spans", "failing", "%", 0.05, weight=1.5, is_binary=True)
_MISSING = Quantity("missing child calls", "spans", "failing", "%", 0.2, 2.0, 1.5, is_inherited=True, is_binary=True)
_IDENTIFIER = re.compile(r"[0-9a-fA-F-]{16,}|\d+")
_MAX_CHILD_OPERATIONS = 20

_Key = tuple[str, Quantity, str, str]
"""The subject, quantity, detail and caller of a signal."""


def iter_span_signals(case: Case) -> Iterator[Signal]:
    """Yield signals per operation and per edge. A trace gives one sample, since its spans are not independent."""
    samples: dict[_Key, dict[str, tuple[float, float, Span]]] = defaultdict(dict)
    nodes = (node for node in build_span_trees(case) if node.subject)
    for group in group_by(nodes, lambda n: (n.subject, _normalise(n.span.name), n.span.kind, n.peer)).values():
        for key, span, value in _measure_operation(case, group):
            if span.trace_id not in (by_trace := samples[key]):
                by_trace[span.trace_id] = span.start, value, span
    for (subject, quantity, detail, caller), by_trace in samples.items():
        if len(by_trace) >= MIN_AFTER:
            rows = sorted(by_trace.values(), key=itemgetter(0))
            times, values = (np.fromiter(map(itemgetter(column), rows), np.float64) for column in (0, 1))
            example = max(rows[-MIN_AFTER:], key=itemgetter(1))[2]
            yield Signal(subject, quantity, times, values, partial(citing.cite_span, example), detail, caller)


def _measure_operation(case: Case, nodes: Sequence[SpanNode]) -> Iterator[tuple[_Key, Span, float]]:
    """Yield the samples of one operation's spans."""
    subject, name = nodes[0].subject, _normalise(nodes[0].span.name)
    is_call = nodes[0].span.kind == "client"
    callees = {child.subject for node in nodes for child in node.children} - {subject, ""}
    # A call without a server span is all that is known about an unreachable or uninstrumented callee.
    owner = (min(callees) if len(callees) == 1 else nodes[0].peer or subject) if is_call else subject
    steps = [_name_steps(node) if node.children and not is_call else () for node in nodes]
    counts = Counter(step for names in steps for step in names).most_common(_MAX_CHILD_OPERATIONS)
    usual = [(step, (subject, _MISSING, f"{step} in {name}", "")) for step, count in counts if count >= MIN_BEFORE]
    errors, time = (owner, _ERRORS, name, ""), (owner, _CALL_TIME if is_call else SELF_TIME, name, "")
    gaps = {ref: (ref, GAP, f"{case.by_ref[subject].name} to {case.by_ref[ref].name}", subject) for ref in callees}
    failed_parents = {node for node in nodes for child in node.children if child.span.failed}
    for node, present in zip(nodes, steps, strict=True):
        span, has_failed_child = node.span, node in failed_parents
        yield errors, span, span.failed and not has_failed_child
        if is_call and (remote := [child for child in node.children if child.subject in callees]):
            # Durations are compared instead of timestamps, so clock skew between nodes has no effect.
            yield gaps[remote[0].subject], span, 1e3 * max(0.0, span.duration - sum(c.span.duration for c in remote))
        else:
            yield time, span, 1e3 * (_compute_self_time(node) if node.children else span.duration)
        for step, key in () if has_failed_child else usual:
            yield key, span, step not in present


def _name_steps(node: SpanNode) -> list[str]:
    """Name the child spans. Calls take the server's operation, because HTTP clients name spans only by method."""
    groups = (child.children if child.span.kind == "client" and child.children else [child] for child in node.children)
    return sorted({_normalise(named.span.name) for group in groups for named in group})


def _compute_self_time(node: SpanNode) -> float:
    """Return the seconds during which none of the span's children ran."""
    covered, position = 0.0, node.span.start
    for child in node.children:
        end = min(node.span.end, child.span.end)
        if end > position and end > child.span.start:
            covered, position = covered + end - max(position, child.span.start), end
    return max(0.0, node.span.duration - covered)


@lru_cache(maxsize=4096)
def _normalise(name: str) -> str:
    return _IDENTIFIER.sub("*", name)
