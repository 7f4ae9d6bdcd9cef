"""Measure the series behind the detector's regression alerts.

An alert names only a source and a signal. The expression and the threshold come from the reader's own data.
"""

import asyncio
import math
from bisect import bisect_right
from collections.abc import Awaitable, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta
from statistics import median_low

from incident_commander._core.ports import Cluster, Metrics, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.metrics.requests.catalogue import Shape
from incident_commander._facts.metrics.requests.counts import Interval, read_counts
from incident_commander._facts.metrics.requests.discovery import discover_sources, read_objects, restore_source
from incident_commander._facts.metrics.requests.expressions import format_signal
from incident_commander._facts.metrics.requests.sources import WITH_CLIENT_ERRORS, RequestSignal, Source
from incident_commander._facts.metrics.service.statistics import add_min_effect
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.reader import SymptomReader
from incident_commander._facts.metrics.symptoms.signals import Condition, shorten_ranges
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.metrics.symptoms.unalerted import SIGNALS
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher, parse
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.graph.build import select_configured_calls
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS, Topology
from incident_commander.api import kinds
from incident_commander.api.detection import REQUEST_SIGNAL_LABEL, REQUEST_SOURCE_LABEL, is_regression
from incident_commander.api.forwarding import get_origin_namespace
from incident_commander.api.incident import Alert
from incident_commander.errors import NotFound, QueryRefused

_MAX_ALERTS, _MAX_SPLITS, _MAX_PEERS = 2, 4, 12
_BASELINE_SECONDS = 1800
_COUNTED_SECONDS, _COUNTED_BASELINE_SECONDS = 900, 300
"""An older step has enough samples whose range covers only the failure."""
_MAX_UNALERTED_WORKLOADS = 4
_DECAY_REQUESTS = 512
"""The time constant of HAProxy's moving average, in requests."""


async def measure_regressions(
    cluster: Cluster,
    metrics: Metrics,
    alerts: Sequence[Alert],
    namespace: str,
    now: datetime,
    peers: Sequence[Object] | None = None,
    *,
    with_counts: bool = True,
) -> list[Symptom]:
    """Return the symptoms of the latest regression alerts. Raises ``ClusterError`` or ``MetricsUnavailable``.

    ``peers``, the most relevant first, adds what attribution needs: the splits, and those workloads' series.
    ``with_counts`` costs a query, which only a reader that states the level or compares it with logs needs.
    """
    local = (alert for alert in alerts if get_origin_namespace(alert) in ("", namespace))
    latest = sorted(filter(is_regression, local), key=lambda alert: alert.starts_at, reverse=True)[:_MAX_ALERTS]
    objects = await read_objects(cluster, namespace) if latest else []
    symptoms: list[Symptom] = []
    for alert in latest:
        workload = await _read_workload(cluster, namespace, alert)
        name = alert.labels.get(REQUEST_SOURCE_LABEL, "")
        source = await restore_source(metrics, name, workload, objects, now) if workload else None
        signal = next((s for s in RequestSignal if s == alert.labels.get(REQUEST_SIGNAL_LABEL)), None)
        if not (workload and source and signal):
            continue
        reader, at = SymptomReader(metrics, alert.starts_at, now), min(alert.starts_at, now)
        reading = _read_regression(reader, source, signal, at, 0 if peers is None else _MAX_SPLITS)
        if not (
            symptom := await (_read_with_counts(metrics, source, signal, now, reading) if with_counts else reading)
        ):
            continue
        if peers is None and signal is RequestSignal.LATENCY and source.shape is Shape.MOVING_AVERAGE:
            symptom = await _remove_lag(reader, source, symptom)
        is_refusal = symptom.is_refusal or source.name.endswith(WITH_CLIENT_ERRORS)
        symptoms.append(replace(symptom, fingerprint=alert.fingerprint, is_refusal=is_refusal))
        if peers is not None and symptom.step and alert is latest[0]:
            # The other signal shows whether the change ended an outage, and the request rate that a gauge lacks.
            compared = [(workload, source, other) for other in RequestSignal if other is not signal and source.latency]
            others = [peer for peer in peers if fields.name(peer) != fields.name(workload)][:_MAX_PEERS]
            discovered = await asyncio.gather(*(discover_sources(metrics, peer, objects, at) for peer in others))
            for peer, sources in zip(others, discovered, strict=True):
                compared += [(peer, s, signal) for s in sources if signal in s.signals][:1]
            symptoms += filter(None, await asyncio.gather(*(_read_peer(reader, *entry) for entry in compared)))
    return symptoms


async def measure_forwarded_regressions(
    cluster: Cluster, metrics: Metrics, alerts: Sequence[Alert], group: frozenset[str], now: datetime
) -> list[Symptom]:
    """Measure the regression alerts of callers in the group. Raises ``ClusterError`` or ``MetricsUnavailable``."""
    symptoms: list[Symptom] = []
    for namespace in sorted(group.intersection(map(get_origin_namespace, alerts))):
        copies = [alert for alert in alerts if get_origin_namespace(alert) == namespace]
        symptoms += await measure_regressions(cluster, metrics, copies, namespace, now)
    return symptoms


async def measure_unalerted(
    cluster: Cluster, metrics: Metrics, estimates: Sequence[Symptom], workloads: Sequence[Object], now: datetime
) -> list[Symptom]:
    """Measure estimated failures like regressions. Raises ``ClusterError`` or ``MetricsUnavailable``.

    Both the pods and a proxy are read, because pods do not count the requests that hang or never reach them.
    """
    objects, reader = await read_objects(cluster, fields.namespace(workloads[0])), SymptomReader(metrics, now, now)
    signals = sorted({SIGNALS[estimate.quantity] for estimate in estimates})
    names = {value for estimate in estimates for label, value in estimate.labels.items() if "namespace" not in label}

    async def measure(workload: Object) -> list[Symptom]:
        best: dict[tuple[RequestSignal, bool], Source] = {}
        for source in await discover_sources(metrics, workload, objects, now):
            for signal in (s for s in signals if s in source.signals and source.shape is not Shape.PROBE):
                best.setdefault((signal, bool(source.pod_label)), source)
        reads = (
            _read_with_counts(metrics, source, signal, now, _read_regression(reader, source, signal, now, _MAX_SPLITS))
            for (signal, _), source in best.items()
        )
        return [_label(symptom, workload) for symptom in await asyncio.gather(*reads) if symptom]

    named_first = sorted(workloads, key=lambda workload: fields.name(workload) not in names)
    groups = await asyncio.gather(*map(measure, named_first[:_MAX_UNALERTED_WORKLOADS]))
    return [symptom for group in groups for symptom in group]


def build_condition(source: Source, signal: RequestSignal) -> Condition:
    """Return the signal in the form that ``SymptomReader.read`` measures. It is already confined to the workload."""
    quantity = Quantity.ERROR_RATIO if signal is RequestSignal.ERRORS else Quantity.LATENCY
    return Condition(parse(format_signal(source, signal)), 1, None, quantity)


def list_peers(objects: Objects, namespace: str, target: str) -> list[Object]:
    """Return the namespace's workloads, starting with those that the target calls and then the latest released."""
    callees = set(select_configured_calls(Topology(objects)).list_callees(target, is_direct=True))
    local = [w for k in LONG_RUNNING_KINDS for w in objects.get(k.resource, ()) if fields.namespace(w) == namespace]
    local.sort(key=lambda w: fields.text(fields.condition(w, "Progressing"), "lastUpdateTime"), reverse=True)
    return sorted(local, key=lambda workload: reference(workload) not in callees)


async def _read_workload(cluster: Cluster, namespace: str, alert: Alert) -> Object | None:
    for kind in (*LONG_RUNNING_KINDS, kinds.ROLLOUT):
        if name := alert.labels.get(kind.kind.lower()):
            with suppress(NotFound):
                return await cluster.get(kind, namespace, name)
    return None


async def _read_regression(
    reader: SymptomReader, source: Source, signal: RequestSignal, at: datetime, splits: int
) -> Symptom | None:
    """Measure a signal with a threshold halfway up its rise, which separates the rise from earlier outages.

    Old pods dilute the rise, so the worst pod decides whether it is large enough.
    """
    if signal is RequestSignal.LATENCY and not source.latency:
        return None
    condition = build_condition(source, signal)
    if not (plain := await reader.read(condition, {}, 0)):
        return None
    value = shorten_ranges(condition.value, plain.window_seconds)

    async def read_values(seconds: float, by: str = "") -> list[float]:
        results = await reader.query(tree.keep_label(value, by) if by else value)
        return [v for s in results for t, v in s.points if 0 <= at.timestamp() - t <= seconds and math.isfinite(v)]

    if recent := await read_values(plain.window_seconds):
        usual = median_low(await read_values(_BASELINE_SECONDS))
        limit = add_min_effect(signal, usual)
        is_material = max(recent) >= limit or any(v >= limit for v in await read_values(15, source.pod_label))
        condition = replace(condition, threshold=(usual + max(recent)) / 2 if is_material else limit)
    return await reader.read(condition, {}, splits)


async def _read_with_counts(
    metrics: Metrics, source: Source, signal: RequestSignal, now: datetime, reading: Awaitable[Symptom | None]
) -> Symptom | None:
    """Await a symptom, and add the counts around its step if that is recent. Verification reads the same counts."""
    if signal is not RequestSignal.ERRORS:
        return await reading

    async def count() -> Sequence[Interval]:
        with suppress(QueryRefused):
            return await read_counts(metrics, source, now - timedelta(seconds=_COUNTED_SECONDS), now)
        return ()

    symptom, counts = await asyncio.gather(reading, count())
    if not (symptom and symptom.step and symptom.quantity is Quantity.ERROR_RATIO):
        return symptom
    start = symptom.step.last_normal_at - _COUNTED_BASELINE_SECONDS
    is_recent = now.timestamp() - start <= _COUNTED_SECONDS
    return replace(symptom, counts=[interval for interval in counts if interval.end > start]) if is_recent else symptom


async def _remove_lag(reader: SymptomReader, source: Source, symptom: Symptom) -> Symptom:
    """Solve a moving average for the mean of each window. At a low request rate, it stays high long after a fix.

    The busiest proxy's rate gives the smallest correction.
    """
    responses = source.select((Matcher(METRIC_NAME, "=", source.metric),))
    results = await reader.query(parse(f"max(sum by (instance) (rate({responses}[{symptom.window_seconds:.0f}s])))"))
    rates, points = {at: rate for series in results for at, rate in series.points}, []
    for at, value in symptom.points:
        index = bisect_right(symptom.points, (at - symptom.window_seconds, math.inf))
        since, earlier = symptom.points[index - 1]
        if index and (requests := rates.get(at, 0) * (at - since)) >= 1:
            retained = math.exp(-requests / _DECAY_REQUESTS)
            points.append((at, max(0.0, (value - retained * earlier) / (1 - retained))))
    return replace(symptom, points=points or symptom.points, traffic=sorted(rates.items()))


async def _read_peer(reader: SymptomReader, workload: Object, source: Source, signal: RequestSignal) -> Symptom | None:
    symptom = await reader.read(build_condition(source, signal), {}, 0)
    return symptom and _label(symptom, workload)


def _label(symptom: Symptom, workload: Object) -> Symptom:
    return replace(symptom, labels={"namespace": fields.namespace(workload), "job": fields.name(workload)})
