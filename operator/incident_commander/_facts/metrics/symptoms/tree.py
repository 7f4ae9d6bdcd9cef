"""Walk, rewrite and print PromQL syntax trees. Pure."""

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from incident_commander._facts.promql.queries import escape
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import (
    Aggregate,
    Binary,
    Call,
    Matcher,
    Node,
    Number,
    Selector,
    Subquery,
    Text,
)

NAME = re.compile(r"[a-zA-Z_][a-zA-Z0-9_:]*")


def walk(node: Node) -> Iterator[Node]:
    """Yield a node and its descendants, in the order of the text."""
    yield node
    children: Iterable[Node] = ()
    match node:
        case Binary():
            children = (node.left, node.right)
        case Call():
            children = node.arguments
        case Aggregate():
            children = _list_arguments(node)
        case Subquery():
            children = (node.expression,)
    for child in children:
        yield from walk(child)


def rewrite(node: Node, change: Callable[[Node], Node]) -> Node:
    """Apply ``change`` to every node, children first."""
    match node:
        case Binary():
            node = replace(node, left=rewrite(node.left, change), right=rewrite(node.right, change))
        case Call():
            node = replace(node, arguments=tuple(rewrite(argument, change) for argument in node.arguments))
        case Aggregate():
            parameter = node.parameter and rewrite(node.parameter, change)
            node = replace(node, expression=rewrite(node.expression, change), parameter=parameter)
        case Subquery():
            node = replace(node, expression=rewrite(node.expression, change))
    return change(node)


def list_selectors(node: Node) -> list[Selector]:
    """Return the selectors of an expression."""
    return [child for child in walk(node) if isinstance(child, Selector)]


def rewrite_matchers(node: Node, change: Callable[[tuple[Matcher, ...]], Iterable[Matcher]]) -> Node:
    """Replace the matchers of every selector."""
    return rewrite(
        node, lambda n: replace(n, matchers=tuple(dict.fromkeys(change(n.matchers)))) if isinstance(n, Selector) else n
    )


def add_matchers(node: Node, *added: Matcher) -> Node:
    """Add matchers to every selector."""
    return rewrite_matchers(node, lambda matchers: (*matchers, *added))


def get_metric(selector: Selector) -> str:
    """Return the selector's metric name, or an empty string if it is a pattern."""
    return next((m.value for m in selector.matchers if (m.label, m.operator) == (METRIC_NAME, "=")), "")


def keep_label(node: Node, label: str) -> Node:
    """Make every aggregation and one-to-one match retain a label."""

    def adjust(labels: tuple[str, ...], are_retained: bool) -> tuple[str, ...]:
        others = tuple(name for name in labels if name != label)
        return (*others, label) if are_retained else others

    def change(n: Node) -> Node:
        if isinstance(n, Aggregate):
            return replace(n, labels=adjust(n.labels, not n.without))
        if isinstance(n, Binary) and not n.matching.group:
            return replace(n, matching=replace(n.matching, labels=adjust(n.matching.labels, n.matching.on)))
        return n

    return rewrite(node, change)


def format_node(node: Node) -> str:
    """Print an expression. Names with other characters are quoted, as Prometheus 3 requires."""
    match node:
        case Number():
            return f"{node.value:.12g}" if node.value >= 0 else f"({node.value:.12g})"
        case Text():
            return f'"{escape(node.value)}"'
        case Selector():
            return _format_selector(node)
        case Subquery():
            return f"({format_node(node.expression)})[{node.range_seconds:.0f}s:{node.step_seconds:.0f}s]"
        case Call():
            return f"{node.function}({', '.join(map(format_node, node.arguments))})"
        case Aggregate():
            grouping = f" {'without' if node.without else 'by'} ({format_names(*node.labels)}) "
            arguments = ", ".join(map(format_node, _list_arguments(node)))
            return f"{node.operator}{grouping if node.labels or node.without else ''}({arguments})"
    matching, operator = node.matching, node.operator + (" bool" if node.bool_ else "")
    if matching.on or matching.labels or matching.group:
        operator += f" {'on' if matching.on else 'ignoring'} ({format_names(*matching.labels)})"
        operator += matching.group and f" {matching.group} ({format_names(*matching.include)})"
    left, right = (f"({format_node(n)})" if isinstance(n, Binary) else format_node(n) for n in (node.left, node.right))
    return f"{left} {operator} {right}"


def _list_arguments(node: Aggregate) -> tuple[Node, ...]:
    return (node.expression,) if node.parameter is None else (node.parameter, node.expression)


def _format_selector(node: Selector) -> str:
    metric = get_metric(node) if NAME.fullmatch(get_metric(node)) else ""
    matchers = (m for m in node.matchers if m != (METRIC_NAME, "=", metric))
    text = metric + "{" + ",".join(f'{format_names(m.label)}{m.operator}"{escape(m.value)}"' for m in matchers) + "}"
    text += f"[{node.range_seconds:.0f}s]" if node.range_seconds else ""
    return text + (f" offset {node.offset_seconds:.0f}s" if node.offset_seconds else "")


def format_names(*names: str) -> str:
    """Print a list of label names."""
    return ", ".join(name if NAME.fullmatch(name) else f'"{escape(name)}"' for name in names)
