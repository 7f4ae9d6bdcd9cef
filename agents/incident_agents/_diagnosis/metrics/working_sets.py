"""Container memory usage from live queries or recorded series."""

import re
from collections.abc import Callable, Iterator
from functools import partial

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.metrics.exporters import drop_corrupt_points, get_metric_name
from incident_agents._diagnosis.metrics.exporters.series import get_pod_name
from incident_agents._diagnosis.metrics.measures import Measure, measure_of
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object, Series
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.series import Points, get_recent_median, merge_restarts, to_arrays
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Citation

Cite = Callable[[str], Citation]
"""A function that cites a series with the given description."""

_MEMORY_METRICS = (
    "container_memory_working_set_bytes",
    "k8s_pod_memory_working_set_bytes",
    "container_memory_usage_bytes",
    "process_resident_memory_bytes",
)
"""Memory metrics from cAdvisor, OpenTelemetry, cAdvisor including page cache, and client libraries."""
_PARTIAL_METRIC = re.compile(r"heap|jvm|pool|buffer|cache|swap|^go_|gc_|percent|ratio|util|virtual", re.IGNORECASE)
"""Names of metrics that are ratios or cover only part of a process's memory."""
_MIN_BYTES, _MAX_LIMIT_FACTOR = 1024 * 1024, 1.3
"""The plausible range of a working set: a minimum in bytes, and a maximum multiple of the memory limit."""


def working_set(
    case: Case, workload: Workload, pod: Object, container: str, *, exact: bool = False
) -> tuple[Points, Cite | None]:
    """Return a container's memory series in bytes and a citation builder, or ((), None) without recent data.

    Unless ``exact`` is set, another memory metric may substitute for the working set.
    """
    measured = case.evidence.metrics.get("container_memory_working_set")
    if measured is not None:
        points = merge_restarts(
            series.points
            for series in measured.series
            if series.labels.get("pod") == fields.name(pod) and series.labels.get("container") == container
        )
        if get_recent_median(points, case.now.timestamp(), 1) is not None:
            return points, partial(citing.cite_metric, measured.query)
    for name, series in _iter_container_series(case, workload, pod, container):
        if get_recent_median(series.points, case.now.timestamp(), 1) is not None:
            if exact and "working_set" not in get_metric_name(name, series):
                break
            return list(series.points), partial(citing.cite_series, name, series)
    return (), None


def _iter_container_series(case: Case, workload: Workload, pod: Object, container: str) -> Iterator[tuple[str, Series]]:
    """Yield a container's recorded memory series, then its workload's if that runs nothing else."""
    single_container = len(fields.items(pod, "spec", "containers")) == 1
    for name, series in _find_memory_series(case):
        labels = series.labels
        container_name = (
            labels.get("container") or labels.get("k8s_container_name") or (container if single_container else "")
        )
        if (get_pod_name(labels), container_name) == (fields.name(pod), container):
            yield name, series
    if single_container and len(workload.active_pods) == 1:
        limit = fields.quantity(fields.items(pod, "spec", "containers")[0], "resources", "limits", "memory")
        for name, series in _index_by_workload(case).get(workload.ref, ()):
            if _MIN_BYTES <= to_arrays(series.points)[1].max(initial=0) <= _MAX_LIMIT_FACTOR * float(limit or "inf"):
                yield name, series


@cached_per_case
def _find_memory_series(case: Case) -> Iterator[tuple[str, Series]]:
    """Yield recorded memory series, starting with those closest to the kernel's accounting.

    Names match by substring, since recording rules embed the metric (``level:metric:operations``).
    """
    candidates = [
        (name, s, get_metric_name(name, s).replace(".", "_"))
        for name, group in case.evidence.series.items()
        for s in group
    ]
    for wanted in _MEMORY_METRICS:
        yield from ((name, drop_corrupt_points(s)) for name, s, metric in candidates if wanted in metric)


@cached_per_case
def _index_by_workload(case: Case) -> dict[str, list[tuple[str, Series]]]:
    """Group the total-memory series that have no pod label by workload reference."""
    subjects = get_subject_resolver(case)
    index: dict[str, list[tuple[str, Series]]] = {}
    for name, group in case.evidence.series.items():
        if measure_of(name) is not Measure.MEMORY or _PARTIAL_METRIC.search(name):
            continue
        for series in group:
            if not get_pod_name(series.labels) and (ref := subjects.resolve(series.labels)):
                index.setdefault(ref, []).append((name, drop_corrupt_points(series)))
    return index
