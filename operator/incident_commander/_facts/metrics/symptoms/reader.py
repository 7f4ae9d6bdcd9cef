"""Query one condition's value, its traffic and its splits."""

import math
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial

from incident_commander._core.ports import Metrics, Query, Series
from incident_commander._facts.metrics.requests.catalogue import PROBE_STATUS, PROBE_SUCCESS
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.outcomes import (
    build_client_error_matcher,
    is_client_error_metric,
    is_outcome,
)
from incident_commander._facts.metrics.symptoms.signals import (
    Condition,
    derive_signal,
    is_internal_state,
    shorten_ranges,
)
from incident_commander._facts.metrics.symptoms.steps import Points, Step, average
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom, get_baseline
from incident_commander._facts.metrics.symptoms.tenancy import find_mixed_clusters
from incident_commander._facts.promql.lookback import measure_lookback
from incident_commander._facts.promql.syntax import (
    Aggregate,
    Binary,
    Call,
    Node,
    Number,
    PromQLError,
    Selector,
)
from incident_commander.errors import QueryRefused

SYMPTOM_QUERY = "alert_symptom"
POD_LABELS = ("pod", "exported_pod", "pod_name", "kubernetes_pod_name", "k8s_pod_name", "k8s.pod.name")
REPLICA_LABELS = (*POD_LABELS, "instance", "server")
"""Labels that can identify one replica."""

_PER_POD_LABELS = frozenset(
    (*POD_LABELS, "__name__", "le", "uid", "id", "node", "pod_template_hash", "controller_revision_hash")
)
_ADDRESS = re.compile(r"(?:[\d.]+|\[[\da-f:]+\]):\d+")
_POD_SUFFIX = re.compile(r"(?:(?:-[bcdfghjklmnpqrstvwxz2456789]{6,10})?-[a-z0-9]{5}|-\d+)$")
_MAX_RATIO_OVERSHOOT = 0.2
"""Rates of two counters are extrapolated separately, so a share can leave the range of 0 to 1 by a little."""
_DENIALS = frozenset({"401", "402", "403", "407", "410", "423", "429", "451"})
"""The status codes with which a server refuses a request on purpose."""
_DETAIL_LABELS = ("reason", "type", "cause", "kind")
_MAX_SERIES, _MAX_SERVICES = 100, 20
_HISTORY_BEFORE_ALERT, _MAX_HISTORY = timedelta(minutes=75), timedelta(hours=12)
_STEP_SECONDS, _MAX_POINTS = 15, 720
_SAMPLING_SECONDS, _MIN_WINDOW_SECONDS, _SCRAPES_PER_WINDOW = 120, 60, 2.5


class SymptomReader:
    """The queries of one measurement. Each distinct query is sent once."""

    def __init__(self, metrics: Metrics, alerted_at: datetime, now: datetime) -> None:
        self._metrics, self._now = metrics, now
        self._alerted_at = min(now, max(alerted_at, now - _MAX_HISTORY))
        self._responses: dict[tuple[Node, datetime | None], list[Series]] = {}

    async def read(self, condition: Condition, labels: Mapping[str, str], splits: int) -> Symptom | None:
        """Measure the service that the labels identify, split by up to ``splits`` labels."""
        signal, inputs = derive_signal(condition), await self._count_samples(condition)
        if not inputs:
            return None
        condition, own = signal.condition, partial(_select, identify(labels))
        scrape, window = _estimate_intervals(inputs)
        value, worst = shorten_ranges(condition.value, window), max if condition.sign > 0 else min
        results = own(await self.query(value))
        if not (points := _combine(results, worst)):
            return None
        is_check = signal.quantity is Quantity.GAUGE and condition.sign < 0 and max(v for _, v in points) == 1
        promql, selector = tree.format_node(value), tree.list_selectors(value)[0]
        traffic = own(await self.query(shorten_ranges(signal.traffic, window))) if signal.traffic else None
        first, *others = (identify(series.labels).items() for series in own(inputs) or results)
        symptom = Symptom(
            fingerprint="",
            metric=tree.get_metric(selector) or "the alert's value",
            promql=promql,
            quantity=Quantity.AVAILABILITY if is_check and not is_internal_state(value) else signal.quantity,
            sign=condition.sign,
            threshold=condition.threshold,
            scrape_seconds=scrape,
            window_seconds=max(window, measure_lookback(promql).total_seconds()),
            points=points,
            traffic=None if traffic is None else _combine(traffic, sum),
            labels=dict(sorted(set(first).intersection(*others))),
        )
        if not _is_plausible(symptom) or _mixes_clusters(inputs, results):
            symptom = replace(symptom, quantity=Quantity.GAUGE)
        if (step := symptom.step) is None:
            return symptom
        codes = await self._list_client_errors(symptom, step, value, own)
        may_be_denial = not codes or not all(code.isdigit() and code not in _DENIALS for code in codes)
        symptom = replace(symptom, is_refusal=bool(codes), may_be_denial=may_be_denial)
        if not splits:
            return symptom
        by_label = {}
        for label in _select_split_labels(value, own(inputs))[:splits]:
            groups: dict[str, list[Series]] = {}
            for series in own(await self.query(tree.keep_label(value, label))):
                groups.setdefault(series.labels.get(label, ""), []).append(series)
            by_label[label] = {name: _combine(group, worst) for name, group in groups.items() if name}
        matchers = tree.list_selectors(value)[-1].matchers  # a ratio's total, which includes new status codes
        new = Binary("unless", Selector(matchers), Selector(matchers, None, window))
        appeared = await self.query(_limit(new), datetime.fromtimestamp(step.first_bad_at, UTC))
        return replace(symptom, splits=by_label, began_as_new_series=bool(own(appeared)))

    async def _list_client_errors(
        self, symptom: Symptom, step: Step, value: Node, own: Callable[[list[Series]], list[Series]]
    ) -> set[str]:
        """Return the client errors' codes if less than half of a step in failures remains without them, or lately."""
        recent = max(step.first_bad_at, symptom.points[-1][0] - symptom.window_seconds)
        starts = (step.first_bad_at, recent) if symptom.is_ongoing(self._now) else (step.first_bad_at,)
        selectors = [Selector(selector.matchers) for selector in tree.list_selectors(value)]
        if symptom.metric == PROBE_SUCCESS:
            named = (m._replace(value=PROBE_STATUS) if m.value == PROBE_SUCCESS else m for m in selectors[0].matchers)
            results = own(await self.query(Selector(tuple(named))))
            failed = [(at, float(400 <= v < 500)) for s in results for at, v in s.points if not 200 <= v < 400]
            codes = {f"{v:.0f}" for s in results for at, v in s.points if at >= step.first_bad_at and 400 <= v < 500}
            return codes if any((average(failed, start) or 0) > 0.5 for start in starts) else set()
        if symptom.quantity not in (Quantity.ERROR_RATIO, Quantity.SLOW_RATIO):
            return set()
        if is_client_error_metric(symptom.metric):
            return {"4xx"}
        series = [s for node in dict.fromkeys(selectors) for s in own(await self.query(_limit(node), self._now))]
        pairs = {pair for s in series for pair in s.labels.items() if is_outcome(*pair) or pair[0] in _DETAIL_LABELS}
        present = sorted({m for k, v in pairs if (m := build_client_error_matcher(k)).matches({k: v})})
        if not present:
            return set()
        without = tree.add_matchers(value, *(matcher._replace(operator="!~") for matcher in present))
        rest, whole = (
            [(average(points, start) or 0) - (get_baseline(points, step) or 0) for start in starts]
            for points in (_combine(own(await self.query(without)), max), symptom.points)
        )
        codes = {v for k, v in pairs if build_client_error_matcher(k).matches({k: v})}
        return codes if any(part < total / 2 for part, total in zip(rest, whole, strict=True)) else set()

    async def read_services(self, condition: Condition) -> list[Symptom]:
        """Measure each service in the condition's result, split by replica."""
        if not (inputs := await self._count_samples(condition)):
            return []
        value = shorten_ranges(derive_signal(condition).condition.value, _estimate_intervals(inputs)[1])
        # A rule may name its service only in the numerator. The ratio of any other service is then meaningless.
        matchers = tree.list_selectors(value)[0].matchers
        results = [
            s for s in await self.query(value) if all(m.matches(s.labels) for m in matchers if m.label in s.labels)
        ]
        services = {tuple(sorted(identify(series.labels).items())): series.labels for series in results}
        symptoms = [await self.read(condition, services[key], 1) for key in sorted(services)[:_MAX_SERVICES]]
        return list(filter(None, symptoms))

    async def query(self, node: Node, at: datetime | None = None) -> list[Series]:
        """Run an instant query, or a range query without ``at``. A rejected query has no data."""
        if (node, at) not in self._responses:
            try:
                self._responses[node, at] = await self._send(Query(SYMPTOM_QUERY, tree.format_node(node)), at)
            except QueryRefused, PromQLError:
                self._responses[node, at] = []
        return self._responses[node, at]

    async def _send(self, query: Query, at: datetime | None) -> list[Series]:
        if at is not None:
            return await self._metrics.query(query, at)
        start = self._alerted_at - _HISTORY_BEFORE_ALERT
        step = _STEP_SECONDS * math.ceil((self._now - start).total_seconds() / _MAX_POINTS / _STEP_SECONDS)
        start = datetime.fromtimestamp(start.timestamp() // step * step, UTC)  # Every voter reads the same samples.
        return await self._metrics.query_range(query, start, self._now, step)

    async def _count_samples(self, condition: Condition) -> list[Series]:
        """Count the samples of input series when the alert began, which gives their labels and scrape interval."""
        signal = derive_signal(condition)
        for selector in tree.list_selectors(signal.traffic or signal.condition.value)[:2]:
            counts = _limit(Call("count_over_time", (Selector(selector.matchers, _SAMPLING_SECONDS),)))
            # Pods that were replaced in a period have fewer samples in it.
            earlier = self._alerted_at - timedelta(seconds=2 * _SAMPLING_SECONDS)
            if inputs := await self.query(counts, self._alerted_at):
                return inputs + await self.query(counts, earlier)
        return []


def _is_plausible(symptom: Symptom) -> bool:
    """Return False for a supposed share that is larger than its total, or negative."""
    levels = (symptom.step.before, symptom.step.after) if symptom.step else (symptom.points[-1][1],)
    return not symptom.quantity.is_ratio or all(-_MAX_RATIO_OVERSHOOT <= v <= 1 + _MAX_RATIO_OVERSHOOT for v in levels)


def _mixes_clusters(inputs: Sequence[Series], results: Sequence[Series]) -> bool:
    """Return True if the results combine several clusters, so that their step may be another cluster's."""
    if not find_mixed_clusters([series.labels for series in inputs]):
        return False
    used = (series.labels for result in results[:_MAX_SERVICES] for series in _select(identify(result.labels), inputs))
    return bool(find_mixed_clusters(list(used)))


def _limit(node: Node) -> Node:
    return Aggregate("topk", node, (), False, Number(10 * _MAX_SERIES))


def _estimate_intervals(counts: Sequence[Series]) -> tuple[float, int]:
    """Return the scrape interval, and the shortest range that gives a steady rate."""
    scrape = _SAMPLING_SECONDS / max(1, *(series.points[-1][1] for series in counts))
    return scrape, max(_MIN_WINDOW_SECONDS, round(_SCRAPES_PER_WINDOW * scrape))


def _select(service: Mapping[str, str], results: Iterable[Series]) -> list[Series]:
    return [s for s in results if all(service.get(k, v) == v for k, v in identify(s.labels).items())]


def identify(labels: Mapping[str, str]) -> dict[str, str]:
    """Return the labels that a pod shares with its peers and replacements."""
    shared = {k: v for k, v in labels.items() if k not in _PER_POD_LABELS and not _ADDRESS.fullmatch(v)}
    return shared | {name: _POD_SUFFIX.sub("", labels[name]) for name in POD_LABELS if name in labels}


def _combine(group: Iterable[Series], merge: Callable[[list[float]], float]) -> Points:
    by_time: dict[float, list[float]] = {}
    for series in group:
        for at, value in series.points:
            if math.isfinite(value):
                by_time.setdefault(at, []).append(value)
    return tuple((at, merge(values)) for at, values in sorted(by_time.items()))


def _select_split_labels(value: Node, inputs: Sequence[Series]) -> list[str]:
    """Return the labels that partition the input series differently, those of replicas first."""
    selectors = tree.list_selectors(value)
    # A label that tells a ratio's failures from its total would only split off the failures.
    outcomes = {matcher.label for matcher in set(selectors[0].matchers) ^ set(selectors[-1].matchers)}
    pairs = {pair for series in inputs for pair in series.labels.items()}
    outcomes |= {name for name, text in pairs if is_outcome(name, text)}
    names = sorted({name for name, _ in pairs} - outcomes - {"__name__", "le", "quantile"})
    by_partition: dict[tuple[int, ...], str] = {}
    for name in sorted(names, key=lambda name: (name not in POD_LABELS, name not in REPLICA_LABELS)):
        ranks: dict[str | None, int] = {}
        partition = tuple(ranks.setdefault(series.labels.get(name), len(ranks)) for series in inputs)
        is_useful = name in POD_LABELS or len(ranks) > 1
        if is_useful and len(ranks) <= _MAX_SERIES:
            by_partition.setdefault(partition, name)
    return list(by_partition.values())
