"""Growing backlogs, replication lag and cache evictions, and the workloads that they describe."""

import re
from statistics import median

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, list_metric_changes
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.workload import Workload

SERVER_KINDS = {
    Measure.BACKLOG: ("kafka", "amqp"),
    Measure.REPLICATION_LAG: ("mysql", "postgresql", "mongodb", "redis", "mssql"),
    Measure.EVICTIONS: ("redis", "memcached"),
}
_MIN_INCREASE = {Measure.BACKLOG: 100.0, Measure.REPLICATION_LAG: 30.0, Measure.EVICTIONS: 10.0}
"""The smallest noticeable increase, in messages, seconds and evictions per second respectively."""
_MIN_GROWTH_FACTOR, _MIN_REMAINING_RATIO = 3.0, 0.7
"""The required growth, and the fraction of the peak that must remain. Below that, the backlog is draining."""
_QUEUE_LABELS = ("queue", "queue_name", "topic")
_EXPORTER_NAME = re.compile(r"export|metrics|burrow|lag", re.IGNORECASE)


def get_backlogs(case: Case) -> dict[str, Movement]:
    """Map broker and consumer references to their growing backlog metrics."""
    by_workload: dict[str, Movement] = {}
    for movement in list_metric_changes(case):
        if (
            movement.measure is Measure.BACKLOG
            and has_sustained_growth(movement)
            and (subject := resolve_subject(case, movement)) is not None
        ):
            by_workload.setdefault(subject.ref, movement)
    return by_workload


def has_sustained_growth(movement: Movement) -> bool:
    """Return True if the series grew noticeably and is not draining."""
    if (
        movement.alerted
        or movement.rise_factor < _MIN_GROWTH_FACTOR
        or movement.increase < _MIN_INCREASE[movement.measure]
        or not movement.points
    ):
        return False
    values = [value for _, value in movement.points]
    return median(values[-3:]) >= _MIN_REMAINING_RATIO * max(
        median(values[n : n + 3]) for n in range(max(1, len(values) - 2))
    )


def resolve_subject(case: Case, movement: Movement) -> Workload | None:
    """Return the server or consumer that a series describes. An exporter maps to its namespace's only such server."""
    subject = _find_consumer(case, movement) or case.by_ref.get(movement.subject)
    if (
        subject is None
        or stores.detect_datastore(subject) in SERVER_KINDS[movement.measure]
        or not _EXPORTER_NAME.search(subject.ref)
    ):
        return subject
    namespace = subject.namespace
    servers = [
        w
        for w in case.workloads
        if stores.detect_datastore(w) in SERVER_KINDS[movement.measure] and w.namespace == namespace
    ]
    return servers[0] if len(servers) == 1 else subject


def _find_consumer(case: Case, movement: Movement) -> Workload | None:
    """Return the queue's consumer: the only workload, apart from brokers and exporters, with metrics for it."""
    queue = next((movement.labels[key] for key in _QUEUE_LABELS if movement.labels.get(key)), "")
    if movement.measure is not Measure.BACKLOG or not queue:
        return None
    users = _index_workloads_by_queue(case).get(queue, set())
    consumers = [
        w
        for w in case.workloads
        if w.ref in users and not stores.detect_datastore(w) and not _EXPORTER_NAME.search(w.ref)
    ]
    return consumers[0] if len(consumers) == 1 else None


@cached_per_case
def _index_workloads_by_queue(case: Case) -> dict[str, set[str]]:
    by_queue: dict[str, set[str]] = {}
    for group in case.evidence.series.values():
        for series in group:
            for key in _QUEUE_LABELS:
                if series.labels.get(key):
                    by_queue.setdefault(series.labels[key], set()).add(
                        get_subject_resolver(case).resolve(series.labels)
                    )
    return by_queue
