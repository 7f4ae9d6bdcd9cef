"""Derive from an expression's structure what it measures, which direction is worse, and its traffic. Pure."""

from __future__ import annotations

import operator
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from incident_commander._lazy import compile_lazily
from incident_commander.evidence._promql_syntax import (
    Aggregate,
    Binary,
    Call,
    Matcher,
    Matching,
    Node,
    Number,
    Selector,
)
from incident_commander.evidence._symptoms import tree
from incident_commander.evidence._symptoms.symptom import Quantity

_OUTCOME_LABEL = compile_lazily(r"code|status|outcome|result|error|exception|success|classification|response_flags")
_STATUS_CODE = compile_lazily(r"[\^(]*(?:[1-5]|\[[-1-5]+\])(?:[\d.xX]{2}(?![\w.])|\.[*+]|\[|\\d)")
_COMPARISONS = frozenset({">", ">=", "<", "<=", "==", "!="})
_ARITHMETIC: dict[str, Callable[[float, float], float]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": operator.truediv,
}
_RATES = frozenset({"rate", "irate", "increase"})
_AVERAGES = frozenset({"rate", "irate", "avg_over_time", "min_over_time", "max_over_time", "quantile_over_time"})
_TOTALS = frozenset({"increase", "sum_over_time", "count_over_time"})
PLATFORM_METRIC = re.compile(r"(?:kube|kubelet|container|node)_|(?:up|ALERTS)$")
"""Series about Kubernetes objects and scrapes, which the objects' own status explains better."""
_INTERNAL_STATE = compile_lazily(
    r"(?:^|[_:])(?:hits?|miss(?:es)?|evict[a-z]*|cpu|gc|bytes|size|length|age|lag|behind|uptime|timestamp|is_leader)"
    r"(?:_(?:total|sum|count|bucket|seconds|ms|duration|pause|ratio|rate|max|master))*(?::|$)",
    re.IGNORECASE,
)
_SECONDS_PER_UNIT = {"seconds": 1.0, "milliseconds": 1e-3, "ms": 1e-3, "microseconds": 1e-6}


@dataclass(frozen=True, slots=True)
class Condition:
    """A value and its limit. ``sign`` is 1 if higher is worse and -1 if lower is."""

    value: Node
    sign: int
    threshold: float | None


@dataclass(frozen=True, slots=True)
class Signal:
    """A condition's value in its base unit, and the rate of the requests that it describes."""

    condition: Condition
    quantity: Quantity
    traffic: Node | None = None


def iter_conditions(node: Node, sign: int = 1) -> Iterator[Condition]:
    """Yield the comparisons of an alert's expression."""
    if isinstance(node, Aggregate):
        yield from iter_conditions(node.expression, sign)
    elif isinstance(node, Binary) and node.operator in ("and", "or", "unless"):
        yield from iter_conditions(node.left, sign)
        yield from iter_conditions(node.right, -sign if node.operator == "unless" else sign)
    elif isinstance(node, Binary) and node.operator in _COMPARISONS:
        is_mirrored = _fold_constant(node.left) is not None
        value, limit = (node.right, node.left) if is_mirrored else (node.left, node.right)
        threshold = _fold_constant(limit)
        if node.operator in ("==", "!="):
            is_higher_worse = (threshold == 0) == (node.operator == "!=")
        else:
            is_higher_worse = node.operator.startswith(">") != is_mirrored
        if isinstance(value, Binary) and value.operator in _COMPARISONS:
            yield from iter_conditions(value, sign)
        else:
            yield Condition(value, sign if is_higher_worse else -sign, threshold)


def is_about_application(node: Node) -> bool:
    """Return True if the expression reads an application's, a proxy's or a probe's series."""
    return any(not PLATFORM_METRIC.match(tree.get_metric(selector)) for selector in tree.list_selectors(node))


def is_outcome(label: str, value: str) -> bool:
    """Return True if a label, given a value or pattern, describes the response rather than the request or server."""
    return bool(_OUTCOME_LABEL.search(label) or (label != "le" and _STATUS_CODE.match(value)))


def is_internal_state(node: Node) -> bool:
    """Return True for a cache, size, age or role. These can look like errors or latency, but restarts move them."""
    matchers = [matcher for selector in tree.list_selectors(node)[:1] for matcher in selector.matchers]
    if any(m.label != "le" and _STATUS_CODE.match(m.value) for m in matchers):
        return False
    return any(_INTERNAL_STATE.search(m.value) for m in matchers if m.label == "__name__" or is_outcome(m.label, ""))


def derive_signal(condition: Condition) -> Signal:
    """Classify a condition, after removing the constants and filters around its value."""
    condition = _unwrap(condition)
    value = condition.value
    metrics = [tree.get_metric(selector) for selector in tree.list_selectors(value)]
    is_quotient = any(isinstance(n, Binary) for n in tree.walk(value)) or "_bucket" in "".join(metrics)
    if is_internal_state(value):
        return Signal(condition, Quantity.RATE if _is_counted(value) and not is_quotient else Quantity.GAUGE)
    if isinstance(value, Call) and value.function == "histogram_quantile" and len(value.arguments) == 2:
        counted = _to_rate(tree.add_matchers(value.arguments[1], Matcher("le", "=", "+Inf")))
        return _build_distribution(condition, metrics, counted)
    if isinstance(value, Binary) and value.operator == "/" and _is_counted(value.left) and _is_counted(value.right):
        total = _unwrap_filters(value.right)
        if metrics[0].endswith("_sum"):
            return _build_distribution(condition, metrics, _to_rate(total))
        if value.matching == Matching():
            value = replace(value, left=_default_to_zero(_unwrap_filters(value.left), total), right=total)
        if condition.sign < 0:
            limit = None if condition.threshold is None else 1 - condition.threshold
            condition, value = Condition(value, 1, limit), Binary("-", Number(1), value)
        quantity = Quantity.SLOW_RATIO if any(name.endswith("_bucket") for name in metrics) else Quantity.ERROR_RATIO
        return Signal(replace(condition, value=value), quantity, _to_rate(total))
    if any(isinstance(n, Call) and n.function in _RATES for n in tree.walk(value)):
        total = tree.rewrite_matchers(value, lambda matchers: (m for m in matchers if not is_outcome(m.label, m.value)))
        if total == value or condition.sign < 0:
            return Signal(condition, Quantity.RATE)
        outcomes = _list_outcome_labels(value)
        if not isinstance(value, Aggregate) or set(outcomes).isdisjoint(value.labels) == value.without:
            value, total = (Aggregate("sum", n, outcomes, without=True) for n in (value, total))
        return derive_signal(Condition(Binary("/", value, total), 1, None))
    if condition.sign < 0 or any(isinstance(n, Binary) for n in tree.walk(value)):
        return Signal(condition, Quantity.GAUGE)
    return _build_distribution(condition, metrics, None)


def shorten_ranges(node: Node, seconds: float) -> Node:
    """Shorten averaging ranges, so that a step appears when it happened. Totals keep their scale."""

    def change(n: Node) -> Node:
        if not isinstance(n, Call) or n.function not in _AVERAGES | _TOTALS or not n.arguments:
            return n
        *parameters, selector = n.arguments
        if not isinstance(selector, Selector) or not selector.range_seconds or selector.range_seconds <= seconds:
            return n
        call = Call(n.function, (*parameters, replace(selector, range_seconds=seconds)))
        return Binary("*", call, Number(selector.range_seconds / seconds)) if n.function in _TOTALS else call

    return tree.rewrite(node, change)


def _build_distribution(condition: Condition, metrics: list[str], traffic: Node | None) -> Signal:
    """Describe a quantile, mean or gauge. Only a unit in the metric's name can show that it is a duration."""
    words = re.split("[_:]", metrics[0]) if metrics else []
    scale = next((_SECONDS_PER_UNIT[word] for word in words if word in _SECONDS_PER_UNIT), None)
    if scale is None:
        return Signal(condition, Quantity.PER_REQUEST if traffic and "bytes" not in words else Quantity.GAUGE, traffic)
    if scale != 1:
        value = Binary("*", condition.value, Number(scale))
        condition = Condition(value, condition.sign, condition.threshold and condition.threshold * scale)
    return Signal(condition, Quantity.LATENCY, traffic)


def _unwrap(condition: Condition) -> Condition:
    """Move constant factors and terms from the value to the threshold."""
    value, sign, limit = _unwrap_filters(condition.value), condition.sign, condition.threshold
    if isinstance(value, Aggregate) and value.operator in ("max", "min", "avg"):
        inner = _unwrap(Condition(value.expression, sign, limit))
        if isinstance(inner.value, Binary) or (isinstance(inner.value, Call) and "quantile" in inner.value.function):
            return inner
    if isinstance(value, Binary):
        left, right = _fold_constant(value.left), _fold_constant(value.right)
        if value.operator == "-" and left is not None:
            return _unwrap(Condition(value.right, -sign, None if limit is None else left - limit))
        if value.operator == "*" and (factor := left or right) and factor > 0:
            return _unwrap(Condition(value.right if left else value.left, sign, limit and limit / factor))
        if value.operator == "/" and right and right > 0:
            return _unwrap(Condition(value.left, sign, limit and limit * right))
        if value.operator == "/" and isinstance(value.left, Binary) and value.left.operator == "*":  # 100 * a / b
            numerator = _unwrap(Condition(value.left, sign, limit))
            return replace(numerator, value=replace(value, left=numerator.value))
    return Condition(value, sign, limit)


def _unwrap_filters(node: Node) -> Node:
    """Remove the guards against missing data and division by zero, which would hide a loss of traffic."""
    if isinstance(node, Call) and node.function in ("clamp_min", "clamp_max", "round") and node.arguments:
        return _unwrap_filters(node.arguments[0])
    if isinstance(node, Binary) and not node.bool_:
        is_guard = node.operator in ("or", *_COMPARISONS) and not tree.list_selectors(node.right)
        if is_guard or node.operator == "and":
            return _unwrap_filters(node.left)
    return node


def _fold_constant(node: Node) -> float | None:
    if isinstance(node, Number):
        return node.value
    if isinstance(node, Binary) and node.operator in _ARITHMETIC:
        left, right = _fold_constant(node.left), _fold_constant(node.right)
        if left is not None and right is not None and (right or node.operator != "/"):
            return _ARITHMETIC[node.operator](left, right)
    return None


def _is_counted(node: Node) -> bool:
    return any(isinstance(n, Call) and n.function in _RATES | _TOTALS for n in tree.walk(node))


def _default_to_zero(errors: Node, total: Node) -> Node:
    """Supply the baseline of an error counter, which does not exist before the first error."""
    return Binary("or", errors, Binary("*", Number(0), total))


def _to_rate(node: Node) -> Node:
    return tree.rewrite(
        node, lambda n: Call("rate", n.arguments) if isinstance(n, Call) and n.function in _RATES else n
    )


def _list_outcome_labels(node: Node) -> tuple[str, ...]:
    matchers = (matcher for selector in tree.list_selectors(node) for matcher in selector.matchers)
    return tuple(dict.fromkeys(m.label for m in matchers if is_outcome(m.label, m.value)))
