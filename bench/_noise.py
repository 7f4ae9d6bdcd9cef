"""Add noise to a recording that must not change its diagnosis: chronic log errors and nearly idle services."""

import random
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta
from operator import itemgetter

from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object, Series, Span
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.transcript import IndexedLog
from incident_commander._facts.promql.trace_queries import SERVICE_GRAPH_GAP
from incident_commander._facts.snapshot.evidence import Evidence, Log
from incident_commander.api import kinds

IDLE_SERVICES = 30
_HISTORY_SECONDS, _STEP_SECONDS = 3600, 60
_IDLE_REQUESTS_PER_SECOND = 0.005


def add_steady_error(evidence: Evidence, workload: Workload, example: str, period: float, phase: float) -> Evidence:
    """Log the example every ``period`` seconds for an hour in one ready pod, between its own lines."""
    pod, end = workload.ready[0], evidence.captured_at.timestamp()
    log = next((log for log in evidence.logs if log.pod == fields.name(pod) and not log.previous), None)
    if log is None:
        container = fields.text(fields.items(pod, "spec", "containers")[0], "name")
        times = tuple(end - age for age in range(_HISTORY_SECONDS, 0, -10))
        lines = ("INFO request completed",) * len(times)
        log = Log(workload.namespace, fields.name(pod), container, False, lines, times=times)
    ages = (period * (n + phase) for n in range(int(_HISTORY_SECONDS / period)))
    added = [(end - age, line) for age in ages for line in example.splitlines()]
    rows = sorted([*zip(log.times or _iter_times(log, end), log.lines, strict=True), *added], key=itemgetter(0))
    merged = replace(log, lines=tuple(line for _, line in rows), times=tuple(at for at, _ in rows), numbers=())
    return replace(
        evidence,
        logs=[*(other for other in evidence.logs if other is not log), merged],
        baseline_logs=[other for other in evidence.baseline_logs if other.pod != log.pod],
    )


def _iter_times(log: Log, end: float) -> Iterator[float]:
    """Yield each line's own time, or else the previous line's. A log without timestamps is spread over the hour."""
    parsed = IndexedLog(log)
    latest = parsed.started_at
    for n in range(len(log.lines)):
        latest = parsed.get_timestamp(n) or latest
        yield latest.timestamp() if latest else end - _HISTORY_SECONDS * (1 - n / len(log.lines))


def add_idle_services(evidence: Evidence, caller: Workload, rng: random.Random) -> Evidence:
    """Add services with a request every few minutes and erratic latency and CPU usage. ``caller`` calls half of them.

    They have metrics and spans only if the recording has.
    """
    end, namespace = evidence.captured_at.timestamp(), caller.namespace
    objects = {resource: list(group) for resource, group in evidence.objects.items()}
    series = {name: list(group) for name, group in evidence.series.items()}
    spans, traced_from = list(evidence.spans), min((span.start for span in evidence.spans), default=end)
    for n in range(IDLE_SERVICES):
        name, is_called = f"idle{n}", n % 2 == 0
        for resource, obj in _build_workload(evidence, caller, name).items():
            objects.get(resource, []).append(obj)
        labels = {"namespace": namespace, "pod": f"{name}-0"}
        metrics = [
            ("request_rate", labels, _IDLE_REQUESTS_PER_SECOND, 0.5),
            ("request_latency_milliseconds", labels, 30.0, 1.2),
            ("pods_cpu_usage", labels, 0.003, 1.0),
        ]
        if is_called:
            metrics.append(
                (SERVICE_GRAPH_GAP, {"namespace": namespace, "client": caller.name, "server": name}, 2.0, 1.0)
            )
        for metric, source, level, spread in metrics if evidence.series else ():
            series.setdefault(metric, []).append(Series(source, tuple(_iter_jitter(end, level, spread, rng))))
        at = traced_from
        while (at := at + rng.expovariate(_IDLE_REQUESTS_PER_SECOND)) < end:
            trace, took, gap = f"{name}-{at}", 0.03 * rng.lognormvariate(0, 1.2), 0.002 * rng.lognormvariate(0, 1)
            spans.append(
                Span(trace, "s", "c" if is_called else "", name, "GET /", "server", at, took, False, namespace)
            )
            if is_called:
                spans.append(
                    Span(trace, "c", "", caller.name, "poll", "client", at, took + gap, False, namespace, peer=name)
                )
    return replace(evidence, objects=objects, series=series, spans=spans)


def _iter_jitter(end: float, level: float, spread: float, rng: random.Random) -> Iterator[tuple[float, float]]:
    """Yield a series that keeps each value for a few steps, as a windowed statistic of rare requests does."""
    value = level
    for age in range(_HISTORY_SECONDS // 2, -1, -_STEP_SECONDS):
        if rng.random() < _IDLE_REQUESTS_PER_SECOND * _STEP_SECONDS:
            value = level * rng.lognormvariate(0, spread)
        yield end - age, value


def _build_workload(evidence: Evidence, peer: Workload, name: str) -> dict[str, Object]:
    """Return a healthy, week-old StatefulSet and its pod on the peer's node, by resource."""
    created, labels = f"{evidence.captured_at - timedelta(days=7):%Y-%m-%dT%H:%M:%SZ}", {"app": name}
    metadata = {"name": name, "namespace": peer.namespace, "uid": name, "creationTimestamp": created, "labels": labels}
    spec = {"containers": [{"name": "app", "image": f"registry.example.com/{name}:1"}]}
    kind = {"apiVersion": "apps/v1", "kind": "StatefulSet"}
    owner = {**kind, "name": name, "uid": name, "controller": True}
    container = {"name": "app", "ready": True, "restartCount": 0, "state": {"running": {"startedAt": created}}}
    return {
        kinds.STATEFUL_SET.resource: {
            **kind,
            "metadata": {**metadata, "generation": 1},
            "spec": {
                "replicas": 1,
                "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": spec},
            },
            "status": dict.fromkeys(
                ("observedGeneration", "replicas", "readyReplicas", "updatedReplicas", "availableReplicas"), 1
            ),
        },
        kinds.POD.resource: {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {**metadata, "name": f"{name}-0", "uid": f"{name}-0", "ownerReferences": [owner]},
            "spec": {**spec, "nodeName": fields.text(peer.ready[0], "spec", "nodeName")},
            "status": {
                "phase": "Running",
                "startTime": created,
                "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": created}],
                "containerStatuses": [container],
            },
        },
    }
