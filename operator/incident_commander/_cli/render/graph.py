"""Render the topology as Mermaid or DOT. Object names are escaped, so they cannot inject syntax."""

import re

from incident_commander._facts.text.phrases import to_printable
from incident_commander._facts.workloads.relations import Graph, Relation

_SPECIAL_CHARACTER = re.compile(r"[^A-Za-z0-9 ./_-]")
_DOTTED = frozenset({Relation.MOUNTS, Relation.READS, Relation.RUNS_ON, Relation.RUNS_AS, Relation.FILTERS})


def render_mermaid(graph: Graph) -> str:
    """Render a Mermaid flowchart with unhealthy nodes in red."""
    ids = {node: f"n{index}" for index, node in enumerate(graph.nodes)}
    lines = ["flowchart LR"]
    lines += [f'  {ids[node]}["{_escape_mermaid(node)}"]' for node in graph.nodes]
    for edge in graph.edges:
        arrow = "-.->" if edge.relation in _DOTTED else "-->"
        lines.append(f"  {ids[edge.source]} {arrow}|{edge.relation.value}| {ids[edge.target]}")
    lines += [f"  style {ids[node]} stroke:#c00,stroke-width:3px" for node in graph.nodes if node in graph.unhealthy]
    return "\n".join(lines) + "\n"


def render_dot(graph: Graph) -> str:
    """Render a DOT digraph with unhealthy nodes in red."""
    lines = ["digraph incident {", "  rankdir=LR;", "  node [shape=box];"]
    for node in graph.nodes:
        style = " color=red penwidth=3" if node in graph.unhealthy else ""
        lines.append(f"  {_quote_dot(node)} [label={_quote_dot(node)}{style}];")
    for edge in graph.edges:
        style = " style=dotted" if edge.relation in _DOTTED else ""
        lines.append(
            f"  {_quote_dot(edge.source)} -> {_quote_dot(edge.target)} "
            f"[label={_quote_dot(edge.relation.value)}{style}];"
        )
    return "\n".join([*lines, "}"]) + "\n"


def _escape_mermaid(text: str) -> str:
    return _SPECIAL_CHARACTER.sub(lambda match: f"#{ord(match[0])};", to_printable(text, 300))


def _quote_dot(text: str) -> str:
    escaped = to_printable(text, 300).replace("\\", "\\\\").replace('"', '\\"')
    return f'"{escaped}"'
