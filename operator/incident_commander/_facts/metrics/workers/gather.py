"""Read a worker's queues, and express them as the symptom of its alerts."""

import math
import re
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Metrics, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import pod_spec, read_by
from incident_commander._facts.kube.namespace_groups import read_group_namespaces
from incident_commander._facts.metrics.queues.bindings import Role, list_bindings
from incident_commander._facts.metrics.queues.counts import QueueInterval, read_queue
from incident_commander._facts.metrics.queues.discovery import discover_queues, read_queue_objects
from incident_commander._facts.metrics.queues.sources import QueueSource
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.signals import PLATFORM_METRIC
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.metrics.workers.flows import MIN_SHORTFALL, assess_queue, measure_flows
from incident_commander._facts.metrics.workers.health import QueueState
from incident_commander._facts.promql.alert_expression import list_selectors
from incident_commander._facts.promql.queue_catalogue import FAMILIES
from incident_commander._facts.promql.syntax import Selector
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api import kinds
from incident_commander.api.detection import QUEUE_LABEL, is_backlog, is_detected
from incident_commander.api.incident import Alert
from incident_commander.api.meta import TargetRef
from incident_commander.errors import Forbidden, NotFound, NotRecorded, QueryRefused

BASELINE = timedelta(minutes=30)
"""How much history before an alert or a change is read."""
MAX_QUEUES = 8
_MAX_HISTORY, _LATE_BASELINES = timedelta(hours=5), 3
_STEP_SECONDS, _MIN_WINDOW_SECONDS = 15, 60
_QUEUE_TERM = re.compile(
    r"queue|backlog|messages|consumer|celery|sidekiq|redis_(key|stream)|jobs_waiting", re.IGNORECASE
)
_QUEUE_LABELS = frozenset(family.queue_label for family in FAMILIES) - {"name"}


def may_be_about_queue(alert: Alert) -> bool:
    """Return True if the alert's labels or metrics suggest a queue. Without an expression, its name may."""
    if is_detected(alert):
        return is_backlog(alert)
    metrics = [selector.metric or "" for selector in list_selectors(alert)]
    if metrics and all(map(PLATFORM_METRIC.match, metrics)):
        return False
    return not _QUEUE_LABELS.isdisjoint(alert.labels) or any(map(_QUEUE_TERM.search, metrics or [alert.name]))


async def find_queues(
    cluster: Cluster,
    metrics: Metrics,
    workload: Object,
    at: datetime,
    known: Collection[str] = (),
    objects: Sequence[Object] = (),
) -> list[QueueSource]:
    """Discover a workload's queues. Raises ``ClusterError`` or ``MetricsUnavailable``.

    ``known`` names queues that it was seen to consume. A harmful edit may have removed them from its settings, and
    not every component may read the object that names them. ``objects`` saves a call of ``read_queue_objects``.
    """
    namespace = fields.namespace(workload)
    objects = list(objects or await read_queue_objects(cluster, namespace))
    if not any(obj["kind"] == kinds.CONFIG_MAP.kind for obj in objects):  # The coordinator may get, but not list them.
        for name in (name for kind, name in read_by(pod_spec(workload)) if kind == kinds.CONFIG_MAP):
            with suppress(Forbidden, NotFound, NotRecorded):
                objects.append(kinds.CONFIG_MAP.body(**await cluster.get(kinds.CONFIG_MAP, namespace, name)))
    if not (known or any(binding.role is Role.CONSUMES for binding in list_bindings(workload, objects))):
        return []
    namespaces = await read_group_namespaces(cluster, namespace)
    sources = await discover_queues(metrics, workload, objects, at, namespaces)
    if missing := sorted(set(known) - {source.queue for source in sources})[:MAX_QUEUES]:
        spec = {"targets": [build_target_ref(workload).short_ref], "queues": [{"name": name} for name in missing]}
        profile = kinds.SERVICE_PROFILE.body(metadata={"name": "known-queues", "namespace": namespace}, spec=spec)
        others = [obj for obj in objects if obj["kind"] != profile["kind"]]
        declared = await discover_queues(metrics, workload, [*others, profile], at, namespaces)
        sources = [*(source for source in declared if source.queue in missing), *sources]
    return sources[:MAX_QUEUES]


async def measure_queues(
    cluster: Cluster,
    metrics: Metrics,
    target: TargetRef,
    alerts: Sequence[Alert],
    now: datetime,
    known: Iterable[str] = (),
    *,
    may_list_config_maps: bool = True,
) -> list[Symptom]:
    """Return a symptom for each queue and each alert about it, worst first. An unalerted queue has no fingerprint.

    Raises ``ClusterError`` or ``MetricsUnavailable``.
    """
    detected = (alert.labels.get(QUEUE_LABEL, "") for alert in alerts if is_backlog(alert))
    since = min([now, *(alert.starts_at for alert in alerts)])
    symptoms = []
    kind = kinds.find_kind_by_name(target.kind) or kinds.DEPLOYMENT
    with suppress(NotFound, QueryRefused):
        workload = kind.body(**await cluster.get(kind, target.namespace, target.name))
        objects = await read_queue_objects(cluster, fields.namespace(workload), with_config_maps=may_list_config_maps)
        for source in await find_queues(cluster, metrics, workload, now, {*known, *detected} - {""}, objects):
            if symptom := build_symptom(source, await read_history(metrics, source, since, now), now):
                fingerprints = [alert.fingerprint for alert in alerts if _is_about(alert, source)]
                labels = {"namespace": fields.namespace(workload), "job": fields.name(workload)}
                symptoms += [replace(symptom, fingerprint=own, labels=labels) for own in fingerprints or [""]]
    return sorted(symptoms, key=lambda s: list(QueueState).index(s.queue.state) if s.queue else 0)


async def read_history(metrics: Metrics, source: QueueSource, since: datetime, now: datetime) -> list[QueueInterval]:
    """Read a queue up to now, with a baseline before an alert or a change. Raises ``MetricsUnavailable``."""
    # An alert on a late series begins long after the failure, and a baseline needs several of its periods.
    baseline = BASELINE * (_LATE_BASELINES if source.delay_seconds else 1)
    return await read_queue(metrics, source, max(since - baseline, now - _MAX_HISTORY), now)


def replace_gauges(symptoms: Iterable[Symptom], queues: Sequence[Symptom]) -> list[Symptom]:
    """Add the alerted queues. Where consumption is known, it replaces the alert's own value, such as the backlog."""
    alerted = [s for s in queues if s.fingerprint and s.queue and s.queue.state is not QueueState.UNKNOWN]
    replaced = {symptom.fingerprint for symptom in alerted}
    return [*alerted, *(s for s in symptoms if s.fingerprint not in replaced or s.quantity.is_ratio)]


def build_symptom(source: QueueSource, intervals: Sequence[QueueInterval], now: datetime) -> Symptom | None:
    """Express a queue as its shortfall, or as its backlog if consumption is not counted. None without samples."""
    if not intervals:
        return None
    flows, health = measure_flows(intervals), assess_queue(source.queue, intervals, now.timestamp())
    if health.is_silent and source.is_self_reported:
        health = replace(health, state=QueueState.UNKNOWN)
    scrape = max(health.pace_seconds or intervals[-1].seconds, _STEP_SECONDS)
    # Like a range query, repeat each value until the next update.
    ends = [*(flow.end for flow in flows[1:]), math.inf]
    samples = [
        (float(at), flow)
        for flow, end in zip(flows, ends, strict=False)
        for at in range(int(flow.end), int(min(end, flow.end + flow.seconds, now.timestamp() + 1)), _STEP_SECONDS)
    ]
    backlog = source.family.backlog[0]
    return Symptom(
        fingerprint="",
        metric=backlog.name,
        promql=tree.format_node(Selector(source.select(backlog))),
        quantity=Quantity.SHORTFALL if samples else Quantity.GAUGE,
        sign=1,
        threshold=MIN_SHORTFALL if samples else None,
        scrape_seconds=scrape,
        window_seconds=max(_MIN_WINDOW_SECONDS, 2 * scrape),
        points=[(at, flow.shortfall) for at, flow in samples] or [(i.end, i.backlog or 0.0) for i in intervals],
        traffic=[(at, max(flow.arrival_rate, flow.consumed_rate)) for at, flow in samples] or None,
        queue=replace(health, is_shared=bool(source.other_consumers)),
    )


def _is_about(alert: Alert, source: QueueSource) -> bool:
    named = {value for label, value in alert.labels.items() if label in _QUEUE_LABELS}
    return may_be_about_queue(alert) and (not named or source.queue in named)
