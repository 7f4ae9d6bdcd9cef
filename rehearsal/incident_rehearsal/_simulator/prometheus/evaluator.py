"""Evaluation of a parsed PromQL expression at one instant."""

import math
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import lru_cache

from incident_commander._facts.promql.syntax import (
    Aggregate,
    Binary,
    Call,
    Matching,
    Node,
    Number,
    PromQLError,
    Selector,
    Subquery,
    Text,
)
from incident_rehearsal._simulator.prometheus import functions
from incident_rehearsal._simulator.prometheus.labels import Labels, LabelSet
from incident_rehearsal._simulator.prometheus.tsdb import LOOKBACK_SECONDS, Tsdb


@dataclass(slots=True)
class Sample:
    """One element of an instant vector. ``at`` is when it was scraped."""

    labels: LabelSet
    value: float
    at: float


Vector = list[Sample]
Window = tuple[list[float], list[float]]
"""The times and the values of one series in a range."""
_PER_SAMPLE: Mapping[str, Callable[[float, list[float]], float]] = {
    "clamp_min": lambda value, extra: max(value, extra[0]),
    "clamp_max": lambda value, extra: min(value, extra[0]),
    "clamp": lambda value, extra: min(max(value, extra[0]), extra[1]),
    "round": lambda value, extra: math.floor(value / (extra or [1.0])[0] + 0.5) * (extra or [1.0])[0],
    "sort": lambda value, _: value,
    "sort_desc": lambda value, _: value,
    "timestamp": lambda value, _: value,
}
_SET_OPERATORS = frozenset({"and", "or", "unless"})


class Evaluator:
    """Evaluates PromQL syntax trees against a TSDB."""

    def __init__(self, tsdb: Tsdb) -> None:
        self._tsdb = tsdb

    def vector(self, node: Node, at: float) -> Vector:
        """Evaluate an expression to an instant vector. A scalar becomes one sample without labels."""
        value = self._evaluate(node, at)
        return [Sample(LabelSet(), value, at)] if isinstance(value, float) else value

    def _evaluate(self, node: Node, at: float) -> Vector | float:
        if isinstance(node, Selector):
            return self._select(node, at)
        if isinstance(node, Number):
            return node.value
        if isinstance(node, Aggregate):
            return self._aggregate(node, at)
        if isinstance(node, Binary):
            return self._evaluate_binary(node, at)
        if isinstance(node, Call):
            return self._evaluate_call(node, at)
        raise PromQLError(f"expected an instant vector or scalar, got {type(node).__name__.lower()}")

    def _select(self, node: Selector, at: float) -> Vector:
        """Evaluate an instant selector: the latest sample of each matching series that is not stale."""
        if node.range_seconds is not None:
            raise PromQLError("a range vector is not allowed here; use rate(...) or an ..._over_time function")
        samples, moment = [], at - node.offset_seconds
        for points in self._tsdb.select_between(node.matchers, moment - LOOKBACK_SECONDS, moment):
            sample = points.at(moment)
            if sample is not None:
                samples.append(Sample(points.labels, sample[1], sample[0]))
        return samples

    def _evaluate_range(self, node: Node, at: float) -> list[tuple[LabelSet, Window, float, float]]:
        """Return the labels, points, start and end of each series in a range vector."""
        if isinstance(node, Selector) and node.range_seconds is not None:
            end = at - node.offset_seconds
            start = end - node.range_seconds
            series = self._tsdb.select_between(node.matchers, start, end)
            return [(p.labels, p.between(start, end), start, end) for p in series]
        if isinstance(node, Subquery):
            return self._evaluate_subquery(node, at)
        raise PromQLError("a range vector is needed here, such as metric[5m]")

    def _evaluate_subquery(self, node: Subquery, at: float) -> list[tuple[LabelSet, Window, float, float]]:
        """Evaluate the inner expression at each multiple of the step. Return each series' labels, points and range."""
        start = at - node.range_seconds
        series: dict[Labels, Window] = {}
        moment = math.floor(start / node.step_seconds + 1) * node.step_seconds
        while moment <= at:
            for sample in self.vector(node.expression, moment):
                times, values = series.setdefault(sample.labels.pairs, ([], []))
                times.append(moment)
                values.append(sample.value)
            moment += node.step_seconds
        return [(LabelSet(key), points, start, at) for key, points in series.items()]

    def _evaluate_call(self, node: Call, at: float) -> Vector | float:
        name, arguments = node.function, node.arguments
        if name == "time":
            return at
        if name in functions.RANGE or name in ("rate", "increase", "delta", "predict_linear", "quantile_over_time"):
            return self._evaluate_range_function(name, arguments, at)
        if name == "absent_over_time":
            ranged = self._evaluate_range(arguments[0], at)
            return (
                []
                if any(times for _, (times, _), _, _ in ranged)
                else [Sample(_get_equality_labels(arguments[0]), 1.0, at)]
            )
        if name in ("label_replace", "histogram_quantile"):
            return (self._label_replace if name == "label_replace" else self._histogram_quantile)(arguments, at)
        if name in ("scalar", "absent"):
            vector = self.vector(arguments[0], at)
            if name == "scalar":
                return vector[0].value if len(vector) == 1 else math.nan
            return [] if vector else [Sample(_get_equality_labels(arguments[0]), 1.0, at)]
        if name == "vector":
            return self.vector(arguments[0], at)
        return self._evaluate_sample_function(name, arguments, at)

    def _evaluate_range_function(self, name: str, arguments: tuple[Node, ...], at: float) -> Vector:
        has_leading_parameter = name == "quantile_over_time"
        parameters = [
            self._evaluate_scalar(argument, at)
            for argument in (arguments[:1] if has_leading_parameter else arguments[1:])
        ]
        samples = []
        for labels, (times, values), start, end in self._evaluate_range(
            arguments[1 if has_leading_parameter else 0], at
        ):
            if not times:
                continue
            value = _apply_range_function(name, times, values, start, end, parameters)
            if value is not None:
                keeps_name = name == "last_over_time"
                samples.append(Sample(labels if keeps_name else labels.unnamed, value, at))
        return samples

    def _evaluate_sample_function(self, name: str, arguments: tuple[Node, ...], at: float) -> Vector:
        if name not in functions.VALUE and name not in _PER_SAMPLE:
            raise PromQLError(f"the simulated Prometheus does not support the function {name}")
        vector = self.vector(arguments[0], at)
        parameters = [self._evaluate_scalar(argument, at) for argument in arguments[1:]]
        if name == "timestamp":
            return [Sample(s.labels.unnamed, s.at, s.at) for s in vector]
        if name in functions.VALUE:
            return [Sample(s.labels.unnamed, functions.VALUE[name](s.value), s.at) for s in vector]
        transform = _PER_SAMPLE[name]
        return [Sample(s.labels.unnamed, transform(s.value, parameters), s.at) for s in vector]

    def _label_replace(self, arguments: tuple[Node, ...], at: float) -> Vector:
        target, template, source, pattern = (a.value if isinstance(a, Text) else "" for a in arguments[1:])
        return [
            Sample(_replace_label(sample.labels.pairs, target, template, source, pattern), sample.value, sample.at)
            for sample in self.vector(arguments[0], at)
        ]

    def _histogram_quantile(self, arguments: tuple[Node, ...], at: float) -> Vector:
        q = self._evaluate_scalar(arguments[0], at)
        groups: dict[Labels, tuple[LabelSet, list[tuple[float, float]]]] = {}
        for sample in self.vector(arguments[1], at):
            if "le" in sample.labels:
                labels = sample.labels.part(("le",), on=False)
                groups.setdefault(labels.pairs, (labels, []))[1].append((float(sample.labels["le"]), sample.value))
        return [Sample(labels, functions.interpolate_buckets(q, sorted(b)), at) for labels, b in groups.values()]

    def _evaluate_scalar(self, node: Node, at: float) -> float:
        value = self._evaluate(node, at)
        if isinstance(value, float):
            return value
        raise PromQLError("a number is needed here")

    def _aggregate(self, node: Aggregate, at: float) -> Vector:
        groups: dict[Labels, tuple[LabelSet, Vector]] = {}
        for sample in self.vector(node.expression, at):
            labels = sample.labels.part(node.labels, on=not node.without)
            groups.setdefault(labels.pairs, (labels, []))[1].append(sample)
        if node.parameter is None:
            fold = functions.AGGREGATE[node.operator]
            return [Sample(labels, float(fold([s.value for s in group])), at) for labels, group in groups.values()]
        parameter = self._evaluate_scalar(node.parameter, at)
        if node.operator == "quantile":
            return [
                Sample(labels, functions.quantile(parameter, [s.value for s in group]), at)
                for labels, group in groups.values()
            ]
        ordered = [
            sorted(group, key=lambda s: s.value, reverse=node.operator == "topk")[: int(parameter)]
            for _, group in groups.values()
        ]
        return [sample for group in ordered for sample in group]

    def _evaluate_binary(self, node: Binary, at: float) -> Vector | float:
        left, right = self._evaluate(node.left, at), self._evaluate(node.right, at)
        if node.operator in _SET_OPERATORS:
            if isinstance(left, float) or isinstance(right, float):
                raise PromQLError(f"{node.operator} needs vectors on both sides")
            return _apply_set_operator(node, left, right)
        if isinstance(left, float) and isinstance(right, float):
            if node.operator in functions.COMPARE:
                return float(functions.COMPARE[node.operator](left, right))
            return functions.apply_arithmetic(node.operator, left, right)
        if isinstance(right, float):
            return _combine_with_scalar(node, [(s, s.value, right) for s in left] if isinstance(left, list) else [])
        if isinstance(left, float):
            return _combine_with_scalar(node, [(s, left, s.value) for s in right])
        return _combine_vectors(node, left, right)


@lru_cache(maxsize=4096)
def _replace_label(pairs: Labels, target: str, template: str, source: str, pattern: str) -> LabelSet:
    labels = dict(pairs)
    if match := re.fullmatch(pattern, labels.get(source, "")):
        labels[target] = match.expand(re.sub(r"\$\{?(\d+)\}?", r"\\\1", template))
    return LabelSet((name, value) for name, value in labels.items() if value)


def _combine_with_scalar(node: Binary, triples: list[tuple[Sample, float, float]]) -> Vector:
    """Apply a binary operator between a vector and a scalar. Each triple is a sample and the two operands."""
    samples = []
    for sample, left, right in triples:
        combined = _combine(node, left, right, sample.value)
        if combined is not None:
            is_filter = node.operator in functions.COMPARE and not node.bool_
            samples.append(Sample(sample.labels if is_filter else sample.labels.unnamed, combined, sample.at))
    return samples


def _combine(node: Binary, left: float, right: float, sample_value: float) -> float | None:
    """Apply a binary operator. A comparison without ``bool`` filters: it returns ``sample_value`` or None."""
    compare = functions.COMPARE.get(node.operator)
    if compare is None:
        return functions.apply_arithmetic(node.operator, left, right)
    is_true = compare(left, right)
    if node.bool_:
        return float(is_true)
    return sample_value if is_true else None


def _combine_vectors(node: Binary, left: Vector, right: Vector) -> Vector:
    """Apply a binary operator to the series of two vectors whose labels match, one-to-one or many-to-one."""
    matching = node.matching
    many_side, one_side = (right, left) if matching.group == "group_right" else (left, right)
    by_key: dict[Labels, Sample] = {}
    for sample in one_side:
        key = _match_key(sample.labels, matching)
        if key in by_key:
            raise PromQLError("many-to-many matching: the labels of one side do not identify its series")
        by_key[key] = sample
    samples, used = [], set()
    for sample in many_side:
        key = _match_key(sample.labels, matching)
        partner = by_key.get(key)
        if partner is None:
            continue
        if not matching.group and key in used:
            raise PromQLError("many-to-one matching needs group_left or group_right")
        used.add(key)
        a, b = (partner, sample) if matching.group == "group_right" else (sample, partner)
        value = _combine(node, a.value, b.value, a.value)
        if value is not None:
            samples.append(Sample(_join_labels(node, sample, partner), value, sample.at))
    return samples


def _join_labels(node: Binary, sample: Sample, partner: Sample) -> LabelSet:
    """Return the result labels of two matched samples, copying those in ``group_left|right(...)`` from ``partner``."""
    if node.operator in functions.COMPARE and not node.bool_:
        base_labels = sample.labels
    elif node.matching.group:
        base_labels = sample.labels.unnamed
    else:
        base_labels = sample.labels.part(node.matching.labels, on=node.matching.on)
    if not node.matching.include:
        return base_labels
    labels = dict(base_labels)
    for name in node.matching.include:
        labels.pop(name, None)
        if name in partner.labels:
            labels[name] = partner.labels[name]
    return LabelSet(labels.items())


def _apply_set_operator(node: Binary, left: Vector, right: Vector) -> Vector:
    if node.operator == "or":
        present = {_match_key(sample.labels, node.matching) for sample in left}
        return left + [s for s in right if _match_key(s.labels, node.matching) not in present]
    others = {_match_key(sample.labels, node.matching) for sample in right}
    return [s for s in left if (_match_key(s.labels, node.matching) in others) == (node.operator == "and")]


def _apply_range_function(
    name: str, times: list[float], values: list[float], start: float, end: float, extra: list[float]
) -> float | None:
    if name in ("rate", "increase", "delta"):
        return functions.extrapolate(times, values, start, end, counter=name != "delta", per_second=name == "rate")
    points = list(zip(times, values, strict=True))
    if name == "predict_linear":
        line = functions.fit_regression(points, end)
        return None if line is None else line[1] + line[0] * extra[0]
    if name == "quantile_over_time":
        return functions.quantile(extra[0], values)
    return functions.RANGE[name](points)


def _match_key(labels: LabelSet, matching: Matching) -> Labels:
    """Return the labels by which ``on`` or ``ignoring`` pairs a series with one from the other operand."""
    return labels.part(matching.labels, on=matching.on).pairs


def _get_equality_labels(node: Node) -> LabelSet:
    """Return the labels of a selector's ``=`` matchers, which ``absent`` puts on its result."""
    if not isinstance(node, Selector):
        return LabelSet()
    return LabelSet((m.label, m.value) for m in node.matchers if m.operator == "=" and m.label != "__name__")
