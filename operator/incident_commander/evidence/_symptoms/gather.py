"""Query the series behind alerts, within one namespace."""

from __future__ import annotations

import asyncio
import math
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta

from incident_commander.api.detection import is_detected
from incident_commander.api.evaluation import is_measured
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.errors import MetricsUnavailable, QueryRefused
from incident_commander.evidence._promql_syntax import Aggregate, Call, Node, Number, PromQLError, Selector
from incident_commander.evidence._symptoms import tree
from incident_commander.evidence._symptoms.rules import expand_recorded, find_alert_rules
from incident_commander.evidence._symptoms.signals import (
    OUTCOME_LABEL,
    Condition,
    derive_signal,
    is_about_application,
    iter_conditions,
    shorten_ranges,
)
from incident_commander.evidence._symptoms.steps import Points
from incident_commander.evidence._symptoms.symptom import Quantity, Symptom
from incident_commander.evidence._symptoms.tenancy import Tenant, iter_confined
from incident_commander.evidence.lookback import measure_lookback
from incident_commander.ports import Metrics, Query, Series
from incident_commander.ports.metrics import Rule, RuleSource

SYMPTOM_QUERY = "alert_symptom"
POD_LABELS = ("pod", "exported_pod", "pod_name", "kubernetes_pod_name", "k8s_pod_name")
REPLICA_LABELS = (*POD_LABELS, "instance", "server")
"""Labels that can identify one replica."""

_PER_POD_LABELS = frozenset((*POD_LABELS, "uid", "id", "node", "pod_template_hash", "controller_revision_hash"))
_ADDRESS = re.compile(r"(?:[\d.]+|\[[\da-f:]+\]):\d+")
_POD_SUFFIX = re.compile(r"(?:(?:-[bcdfghjklmnpqrstvwxz2456789]{6,10})?-[a-z0-9]{5}|-\d+)$")
_MAX_ALERTS, _MAX_CONDITIONS, _MAX_READINGS, _MAX_SPLITS, _MAX_SERIES = 4, 3, 4, 4, 100
_HISTORY_BEFORE_ALERT, _MAX_HISTORY = timedelta(minutes=75), timedelta(hours=12)
_STEP_SECONDS, _MAX_POINTS = 15, 720
_SAMPLING_SECONDS, _MIN_WINDOW_SECONDS, _MAX_SCRAPE_SECONDS, _SCRAPES_PER_WINDOW = 300, 60, 120, 2.5


async def measure_symptoms(
    metrics: Metrics, alerts: Iterable[Alert], tenant: Tenant, now: datetime, *, split: bool = True
) -> tuple[list[Symptom], list[str]]:
    """Return the symptoms of up to four application alerts, and why others could not be measured.

    Raises ``MetricsUnavailable`` if Prometheus does not respond.
    """
    measurable = [alert for alert in alerts if is_measured(alert) and not is_detected(alert)]
    rules: Sequence[Rule] = ()
    if measurable and isinstance(metrics, RuleSource):
        with suppress(MetricsUnavailable):  # Many stores have no rules API.
            rules = await metrics.list_rules()
    plans: dict[object, tuple[_Reader, list[list[Condition]]]] = {}
    gaps = []
    for alert in sorted(measurable, key=lambda alert: (alert.status is not AlertStatus.FIRING, alert.starts_at)):
        try:
            for labels, conditions in _plan(alert, rules, tenant) if len(plans) < _MAX_ALERTS else ():
                reader = _Reader(metrics, alert, labels, now, split)
                plans.setdefault((conditions[0][0], *sorted(_identify(labels).items())), (reader, conditions))
        except PromQLError:
            gaps.append(f"the expression of alert {alert.name} is too large or uses unsupported PromQL")
    symptoms = await asyncio.gather(*(reader.read_best(conditions) for reader, conditions in plans.values()))
    return list(filter(None, symptoms)), gaps


def _plan(
    alert: Alert, rules: Sequence[Rule], tenant: Tenant
) -> Iterator[tuple[Mapping[str, str], list[list[Condition]]]]:
    """Yield, for each possible rule, the result's labels and each condition's confined readings."""
    for rule in find_alert_rules(alert, rules, tenant.namespace):
        # A tenant chooses its Service names and hosts, so they unlock no expression that it also chose.
        owner = tenant if rule.is_loaded else Tenant(tenant.namespace)
        distinct: dict[Node, list[Condition]] = {}
        for condition in iter_conditions(rule.expression):
            expanded = expand_recorded(condition.value, rules, {"namespace": tenant.namespace, **rule.labels})
            if is_about_application(expanded):
                values = (v for n in (expanded, condition.value) for v in iter_confined(n, owner, alert.labels))
                readings = [replace(condition, value=value) for value in dict.fromkeys(values)]
                distinct.setdefault(shorten_ranges(expanded, 1), readings[:_MAX_READINGS])
        conditions = list(filter(None, distinct.values()))
        # Beside a ratio or latency, a plain rate is only a guard for minimum traffic.
        service_level = [readings for readings in conditions if derive_signal(readings[0]).quantity.is_service_level]
        if conditions:
            yield rule.labels, (service_level or conditions)[:_MAX_CONDITIONS]


def _identify(labels: Mapping[str, str]) -> dict[str, str]:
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


@dataclass(frozen=True, slots=True)
class _Reader:
    """The queries for one alert."""

    metrics: Metrics
    alert: Alert
    labels: Mapping[str, str]
    now: datetime
    split: bool

    async def read_best(self, conditions: Sequence[Sequence[Condition]]) -> Symptom | None:
        """Return the first condition that stepped, or else the first with data."""
        fallback = None
        for readings in conditions:
            symptom = None
            for condition in readings:
                with suppress(QueryRefused, PromQLError):
                    symptom = symptom or await self._read(condition)
            if symptom is not None and symptom.step is not None:
                return symptom
            fallback = fallback or symptom
        return fallback

    async def _read(self, condition: Condition) -> Symptom | None:
        signal = derive_signal(condition)
        condition, selectors = signal.condition, tree.list_selectors(signal.traffic or signal.condition.value)
        inputs = await self._count_samples(selectors[0]) if selectors else []
        if not inputs:
            return None
        scrape = min(_SAMPLING_SECONDS / max(1, *(series.points[-1][1] for series in inputs)), _MAX_SCRAPE_SECONDS)
        window = max(_MIN_WINDOW_SECONDS, round(_SCRAPES_PER_WINDOW * scrape))
        value, worst = shorten_ranges(condition.value, window), max if condition.sign > 0 else min
        results = await self._query(value)
        points = _combine(filter(self._is_own, results), worst)
        if not points:
            return None
        is_check = signal.quantity is Quantity.GAUGE and condition.sign < 0 and max(v for _, v in points) == 1
        promql = tree.format_node(value)
        symptom = Symptom(
            fingerprint=self.alert.fingerprint,
            metric=tree.get_metric(tree.list_selectors(value)[0]) or "the alert's value",
            promql=promql,
            quantity=Quantity.AVAILABILITY if is_check else signal.quantity,
            sign=condition.sign,
            threshold=condition.threshold,
            scrape_seconds=scrape,
            window_seconds=max(window, measure_lookback(promql).total_seconds()),
            points=points,
            peers=[Series(s.labels, _combine([s], worst)) for s in results if not self._is_own(s)][:_MAX_SERIES],
        )
        if signal.traffic is not None:
            traffic = await self._query(shorten_ranges(signal.traffic, window))
            symptom = replace(symptom, traffic=_combine(filter(self._is_own, traffic), sum))
        labels = _select_split_labels(list(filter(self._is_own, inputs))) if self.split else []
        splits = await asyncio.gather(*(self._read_split(value, label, worst) for label in labels))
        return replace(symptom, splits=dict(zip(labels, splits, strict=True)))

    async def _count_samples(self, selector: Selector) -> list[Series]:
        """Count the samples of input series when the alert began, which gives their labels and scrape interval."""
        counts = Call("count_over_time", (Selector(selector.matchers, _SAMPLING_SECONDS),))
        promql = tree.format_node(Aggregate("topk", counts, (), False, Number(10 * _MAX_SERIES)))
        at = min(self.now, max(self.alert.starts_at, self.now - _MAX_HISTORY))
        return await self.metrics.query(Query(SYMPTOM_QUERY, promql), at)

    async def _read_split(self, value: Node, label: str, worst: Callable[[list[float]], float]) -> dict[str, Points]:
        groups: dict[str, list[Series]] = {}
        with suppress(QueryRefused):
            for series in filter(self._is_own, await self._query(tree.keep_label(value, label))):
                groups.setdefault(series.labels.get(label, ""), []).append(series)
        return {name: points for name, group in groups.items() if name and (points := _combine(group, worst))}

    async def _query(self, node: Node) -> list[Series]:
        start = max(min(self.alert.starts_at, self.now) - _HISTORY_BEFORE_ALERT, self.now - _MAX_HISTORY)
        step = _STEP_SECONDS * math.ceil((self.now - start).total_seconds() / _MAX_POINTS / _STEP_SECONDS)
        start = datetime.fromtimestamp(start.timestamp() // step * step, UTC)  # Every voter reads the same samples.
        return await self.metrics.query_range(Query(SYMPTOM_QUERY, tree.format_node(node)), start, self.now, step)

    def _is_own(self, series: Series) -> bool:
        own = _identify(self.labels)
        return all(own.get(name, value) == value for name, value in _identify(series.labels).items())


def _select_split_labels(inputs: Sequence[Series]) -> list[str]:
    """Return the labels that partition the input series differently, those of replicas first."""
    names = sorted({name for series in inputs for name in series.labels} - {"__name__", "le", "quantile"})
    by_partition: dict[tuple[int, ...], str] = {}
    for name in sorted(names, key=lambda name: (name not in POD_LABELS, name not in REPLICA_LABELS)):
        ranks: dict[str | None, int] = {}
        partition = tuple(ranks.setdefault(series.labels.get(name), len(ranks)) for series in inputs)
        is_useful = name in POD_LABELS or (len(ranks) > 1 and not OUTCOME_LABEL.search(name))
        if is_useful and len(ranks) <= _MAX_SERIES and tree.NAME.fullmatch(name):
            by_partition.setdefault(partition, name)
    return list(by_partition.values())[:_MAX_SPLITS]
