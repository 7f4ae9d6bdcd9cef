"""Read the objects and request counts that a release is judged by."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta
from itertools import pairwise

import numpy as np

from incident_commander._releases.judge import MIN_STEP_SECONDS, Dependency, Traffic, find_deadline, judge_release
from incident_commander._releases.release import BASELINE, MAX_ANALYSIS, Release
from incident_commander._releases.statistics import Table
from incident_commander._releases.verdict import Analysis, Verdict
from incident_commander.api import kinds
from incident_commander.errors import Forbidden
from incident_commander.evidence._requests import counts
from incident_commander.evidence._requests.catalogue import Shape
from incident_commander.evidence._requests.discovery import discover_sources, read_objects
from incident_commander.evidence._requests.sources import RequestSignal, Source
from incident_commander.evidence._workloads.changes import Interval
from incident_commander.evidence.dependencies import iter_calls
from incident_commander.evidence.evidence import Evidence, build_target_ref, reference
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.topology import LONG_RUNNING_KINDS, Topology
from incident_commander.ports import ChangeHistory, Cluster, Metrics, Object

_SOURCE_OBJECTS = "request-sources"
"""The key in ``Evidence.objects`` of the objects that name request metrics. Some belong to other namespaces."""
_DISCOVERY_DELAY = timedelta(minutes=5)


async def read_evidence(
    cluster: Cluster, workload: Object, now: datetime, history: ChangeHistory | None = None
) -> Evidence:
    """Read the objects of a workload's namespace. They serve every release in it, and are not redacted."""
    namespace = fields.namespace(workload)
    objects = {_SOURCE_OBJECTS: await read_objects(cluster, namespace)}
    for kind in (*LONG_RUNNING_KINDS, kinds.REPLICA_SET, kinds.CONTROLLER_REVISION, kinds.POD, kinds.SERVICE):
        objects[kind.resource] = await cluster.list(kind, namespace)
    with suppress(Forbidden):
        objects[kinds.CONFIG_MAP.resource] = await cluster.list(kinds.CONFIG_MAP, namespace)
    versions = await history.since(namespace, now - MAX_ANALYSIS - BASELINE) if history else ()
    return Evidence(None, now, objects, namespace=namespace, versions=versions)


def keep_request_sources(evidence: Evidence) -> Evidence:
    """Reduce ``read_evidence``'s result to what is needed to judge a known release, regardless of its dependencies."""
    return replace(evidence, objects={_SOURCE_OBJECTS: evidence.objects[_SOURCE_OBJECTS]})


async def analyse_release(metrics: Metrics, evidence: Evidence, release: Release) -> Analysis:
    """Judge a release as of the capture of ``read_evidence``'s result. Raises ``MetricsUnavailable``.

    Sends up to three queries, and as many for each dependency before it reports a regression.
    """
    now, sources = evidence.captured_at, await _read_traffic(metrics, evidence, release.workload, release)
    analysis = judge_release(release, sources, now)
    if analysis.verdict is not Verdict.REGRESSED:
        return analysis
    topology, caller = Topology(evidence.objects), reference(release.workload)
    callees = {link.cause for link in iter_calls(evidence.objects, topology) if link.effect == caller}
    dependencies = [
        Dependency(
            build_target_ref(workload).short_ref,
            await _read_traffic(metrics, evidence, workload, release),
            _find_outage(workload, topology.pods_of(workload), release, now),
        )
        for kind in LONG_RUNNING_KINDS
        for workload in evidence.list_objects(kind)
        if reference(workload) in callees
    ]
    return judge_release(release, sources, now, dependencies) if dependencies else analysis


def _find_outage(workload: Object, members: Sequence[Object], release: Release, now: datetime) -> Interval | None:
    """Return a period around the release in which none of a dependency's present pods was ready."""
    transitions = [(fields.moment(fields.condition(p, "Ready"), "lastTransitionTime"), p) for p in members]
    if any(map(pods.is_ready, members)):
        recovered = min((at for at, pod in transitions if at and pods.is_ready(pod)), default=release.at)
        return Interval(release.at, recovered) if release.at < recovered <= find_deadline(release) else None
    writes = [fields.moment(entry, "time") for entry in fields.items(workload, "metadata", "managedFields")]
    failed = max(filter(None, [at for at, _ in transitions] or writes), default=now)
    # A dependency that was down throughout the baseline explains nothing.
    return Interval(release.at, now) if release.at - BASELINE < failed <= find_deadline(release) else None


async def _read_traffic(metrics: Metrics, evidence: Evidence, workload: Object, release: Release) -> list[Traffic]:
    """Read the best source that names pods, and the best that does not: only a proxy sees dropped connections."""
    start, end = release.at - BASELINE, min(evidence.captured_at, find_deadline(release))
    objects, best = evidence.objects[_SOURCE_OBJECTS], dict[bool, Source]()
    for source in await discover_sources(metrics, workload, objects, min(end, release.at + _DISCOVERY_DELAY)):
        best.setdefault(bool(source.pod_label), source)
    return [
        _tabulate(source, intervals, start.timestamp(), end.timestamp())
        for source in best.values()
        if (intervals := await counts.read_counts(metrics, source, start, end, MIN_STEP_SECONDS))
    ]


def _tabulate(source: Source, intervals: Sequence[counts.Interval], start: float, end: float) -> Traffic:
    """Arrange counts in steps that are long enough to contain a scrape of every pod."""
    scrapes = sorted((interval.pod, interval.end) for interval in intervals)
    gaps = [later - earlier for (pod, earlier), (other, later) in pairwise(scrapes) if pod == other]
    step = round(np.quantile(gaps or [MIN_STEP_SECONDS], 0.8, method="higher"))
    start = start // step * step
    tables: dict[str, Table] = defaultdict(lambda: np.zeros((math.ceil((end - start) / step), 5)))
    for interval in intervals:
        row = (interval.failures, interval.requests, interval.latency_seconds, interval.timed, 1)
        tables[interval.pod][math.ceil((interval.end - start) / step) - 1] += row
    has_errors, is_smoothed = RequestSignal.ERRORS in source.signals, source.shape is Shape.MOVING_AVERAGE
    return Traffic(source.name, start, step, dict(tables), has_errors, is_smoothed)
