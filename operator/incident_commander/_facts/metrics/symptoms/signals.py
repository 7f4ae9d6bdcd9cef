"""Derive from an expression's structure what it measures, which direction is worse, and its traffic. Pure."""

import operator
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import lru_cache

from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.outcomes import STATUS_CODE, Outcome, classify_share, is_outcome
from incident_commander._facts.metrics.symptoms.symptom import Quantity
from incident_commander._facts.promql.syntax import (
    Aggregate,
    Binary,
    Call,
    Matcher,
    Matching,
    Node,
    Number,
    Selector,
    Subquery,
)
from incident_commander._lazy_regex import compile_lazily

_COMPARISONS = frozenset({">", ">=", "<", "<=", "==", "!="})
_ARITHMETIC: dict[str, Callable[[float, float], float]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": operator.truediv,
}
_RATES = frozenset({"rate", "irate", "increase"})
_AVERAGES = frozenset({"rate", "irate", "avg_over_time", "min_over_time", "max_over_time", "quantile_over_time"})
_DISTRIBUTIONS = ("histogram_quantile", "histogram_avg", "histogram_fraction")
_TOTALS = frozenset({"increase", "sum_over_time", "count_over_time"})
PLATFORM_METRIC = re.compile(r"(?:kube|kubelet|container|node)_|(?:up|ALERTS)$")
"""Series about Kubernetes objects and scrapes, which the objects' own status explains better."""
_INTERNAL_STATE = compile_lazily(
    r"(?:^|[_:.])(?:hits?|miss(?:es)?|evict[a-z]*|cpu|gc|bytes|size|length|age|lag|behind|uptime|timestamp|is_leader)"
    r"(?:[_.](?:total|sum|count|bucket|seconds|ms|duration|pause|ratio|rate|max|master))*(?::|$)",
    re.IGNORECASE,
)
_SECONDS_PER_UNIT = {"seconds": 1.0, "milliseconds": 1e-3, "ms": 1e-3, "microseconds": 1e-6}
_DURATION = compile_lazily(
    r"(?i)duration|latenc|time|delay|elapsed|wait|millis|nanos|[_.](?:rtt?|ttfb|secs?|[nu]s)(?:_|$)"
)


@dataclass(frozen=True, slots=True)
class Condition:
    """A value and its limit. ``sign`` is 1 if higher is worse and -1 if lower is."""

    value: Node
    sign: int
    threshold: float | None
    quantity: Quantity | None = None
    """The measured quantity, if the catalogue or a ServiceProfile declares it. Otherwise its names must show it."""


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


def is_internal_state(node: Node) -> bool:
    """Return True for a cache, size, age or role. These can look like errors or latency, but restarts move them."""
    matchers = [matcher for selector in tree.list_selectors(node)[:1] for matcher in selector.matchers]
    if any(m.label != "le" and STATUS_CODE.match(m.value) for m in matchers):
        return False
    return any(_INTERNAL_STATE.search(m.value) for m in matchers if m.label == "__name__" or is_outcome(m.label, ""))


@lru_cache(maxsize=128)
def derive_signal(condition: Condition) -> Signal:
    """Classify a condition, after removing the constants and filters around its value."""
    condition = replace(_unwrap(condition), quantity=condition.quantity)
    value = condition.value
    is_computed = any(isinstance(n, Binary) for n in tree.walk(value)) or _calls(value, *_DISTRIBUTIONS)
    plain = Signal(condition, Quantity.RATE if _is_counted(value) and not is_computed else Quantity.GAUGE)
    if (is_internal_state(value) and not condition.quantity) or len(_list_offsets(value)) > 1:
        return plain
    match value:
        case Call("histogram_quantile", (_, buckets)) if _is_classic_histogram(buckets):
            signal = _build_distribution(condition, _to_rate(tree.add_matchers(buckets, Matcher("le", "=", "+Inf"))))
        case Call("histogram_quantile" | "histogram_avg", (*_, native)):
            signal = _build_distribution(condition, _count_native(native))
        case Call("histogram_fraction", (Number(lower), _, native)) if (lower > 0) == (condition.sign > 0):
            signal = _build_share(condition, Quantity.SLOW_RATIO, _count_native(native))
        case Binary("/") if _is_counted(value.left) and _is_counted(value.right):
            signal = _classify_quotient(condition, value)
        case _ if _calls(value, *_RATES):
            signal = _classify_filtered_rate(condition)
        case _:
            signal = (None if is_computed else _build_distribution(condition, None)) or Signal(
                condition, Quantity.GAUGE
            )
    return signal or plain


def _classify_quotient(condition: Condition, value: Binary) -> Signal | None:
    """Recognise a mean duration, or the failed, successful or fast share of a total."""
    part, total = _unwrap_filters(value.left), _unwrap_filters(value.right)
    if _list_periods(part) != _list_periods(total) or _is_amount(total) or _calls(value, *_DISTRIBUTIONS):
        return None
    if _is_amount(part):
        return _build_distribution(condition, _to_rate(total))
    # The sum of a check's samples over their count is its success ratio.
    is_check = _calls(part, "sum_over_time") and _calls(total, "count_over_time")
    outcome = classify_share(part, Number(1) if is_check else total)
    if outcome is not Outcome(condition.sign) and condition.quantity is not Quantity.ERROR_RATIO:
        return None
    if value.matching == Matching():
        condition = replace(condition, value=replace(value, left=_default_to_zero(part, total), right=total))
    is_bucket = any(m.label == "le" and "Inf" not in m.value for s in tree.list_selectors(part) for m in s.matchers)
    return _build_share(condition, Quantity.SLOW_RATIO if is_bucket else Quantity.ERROR_RATIO, _to_rate(total))


def _classify_filtered_rate(condition: Condition) -> Signal | None:
    """Measure a rate of failures as its ratio to the unfiltered rate."""
    value = condition.value
    total = tree.rewrite_matchers(value, lambda matchers: (m for m in matchers if not is_outcome(m.label, m.value)))
    if total == value or condition.sign < 0:
        return None
    outcomes = _list_outcome_labels(value)
    if not isinstance(value, Aggregate) or set(outcomes).isdisjoint(value.labels) == value.without:
        value, total = (Aggregate("sum", n, outcomes, without=True) for n in (value, total))
    ratio = Binary("/", value, total)
    return _classify_quotient(Condition(ratio, 1, None), ratio)


def _build_share(condition: Condition, quantity: Quantity, traffic: Node) -> Signal | None:
    """Express a share of good requests as the share of bad ones. Only a histogram of durations has slow requests."""
    if quantity is Quantity.SLOW_RATIO and not _is_duration(condition.value):
        return None
    if condition.sign < 0:
        limit = None if condition.threshold is None else 1 - condition.threshold
        condition = Condition(Binary("-", Number(1), condition.value), 1, limit)
    return Signal(condition, quantity, traffic)


@lru_cache(maxsize=128)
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


def _build_distribution(condition: Condition, traffic: Node | None) -> Signal | None:
    """Recognise a quantile, mean or gauge of durations. Only the metric's name can show that it is one."""
    if condition.sign < 0:
        return None
    scale = _find_unit(condition.value)
    if scale is None:
        is_duration = condition.quantity is Quantity.LATENCY or _is_duration(condition.value)
        return Signal(condition, Quantity.PER_REQUEST if traffic and is_duration else Quantity.GAUGE, traffic)
    if scale != 1:
        value = Binary("*", condition.value, Number(scale))
        condition = Condition(value, condition.sign, condition.threshold and condition.threshold * scale)
    return Signal(condition, Quantity.LATENCY, traffic)


def _unwrap(condition: Condition) -> Condition:
    """Move constant factors and terms from the value to the threshold."""
    value, sign, limit = _unwrap_filters(condition.value), condition.sign, condition.threshold
    if isinstance(value, Aggregate) and value.operator in ("max", "min", "avg", "sum"):
        inner = _unwrap(Condition(value.expression, sign, limit))
        if value.operator == "sum":
            return _pool(value, inner) or Condition(value, sign, limit)
        is_distribution = isinstance(inner.value, Call) and inner.value.function in (
            *_DISTRIBUTIONS,
            "quantile_over_time",
        )
        if is_distribution or isinstance(inner.value, Binary):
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


def _pool(total: Aggregate, inner: Condition) -> Condition | None:
    """Turn a sum of error ratios or latencies, which grows with the number of pods, into one of them."""
    value = inner.value
    if isinstance(value, Binary) and value.operator == "/":
        left, right = (replace(total, expression=_unwrap_filters(side)) for side in (value.left, value.right))
        matching = Matching() if value.matching.on or not total.without else value.matching
        inner = replace(inner, value=Binary("/", left, right, matching=matching))
    elif not (isinstance(value, Call) and value.function in _DISTRIBUTIONS):
        return None
    return inner if derive_signal(inner).quantity.is_service_level else None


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


def _calls(node: Node, *functions: str) -> bool:
    return any(isinstance(n, Call) and n.function in functions for n in tree.walk(node))


def _is_counted(node: Node) -> bool:
    return _calls(node, *_RATES, *_TOTALS)


def _get_first_metric(node: Node) -> str:
    return next(map(tree.get_metric, tree.list_selectors(node)), "")


def _find_unit(node: Node) -> float | None:
    """Return the seconds per unit of the first metric, if its name has a unit of time."""
    return next(filter(None, map(_SECONDS_PER_UNIT.get, re.split("[_:.]", _get_first_metric(node)))), None)


def _is_duration(node: Node) -> bool:
    return bool(_find_unit(node) or _DURATION.search(_get_first_metric(node)))


def _is_amount(node: Node) -> bool:
    """Return True for a sum of observed values, as opposed to a count of events."""
    is_named = re.search("[_.](?:sum|(?:[a-z]*seconds|ms)[_.]total)$", _get_first_metric(node))
    return bool(is_named) or _calls(node, "histogram_sum")


def _is_classic_histogram(node: Node) -> bool:
    keeps_bounds = any(isinstance(n, Aggregate) and "le" in n.labels for n in tree.walk(node))
    return keeps_bounds or "bucket" in _get_first_metric(node)


def _count_native(histogram: Node) -> Node:
    return Call("histogram_count", (_to_rate(histogram),))


def _list_offsets(node: Node) -> set[float]:
    return {selector.offset_seconds for selector in tree.list_selectors(node)}


def _list_periods(node: Node) -> set[float | None]:
    """Return the ranges that set a value's scale or reference period. A rate's range only smooths it."""
    totals = (
        s for n in tree.walk(node) if isinstance(n, Call) and n.function in _TOTALS for s in tree.list_selectors(n)
    )
    return {s.range_seconds for s in totals} | {n.range_seconds for n in tree.walk(node) if isinstance(n, Subquery)}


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
