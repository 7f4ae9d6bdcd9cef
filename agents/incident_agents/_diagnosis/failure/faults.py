"""Find the objects whose own status, Events, metrics or logs show a fault, whether or not a workload is affected."""

from collections.abc import Iterator
from itertools import chain, islice

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.custom_resources.status_problems import find_status_problems
from incident_agents._diagnosis.failure.messages import is_suspect
from incident_agents._diagnosis.failure.requests import is_working
from incident_agents._diagnosis.localise.ranking import localise
from incident_agents._diagnosis.metrics.backlogs import get_backlogs, has_sustained_growth
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, list_metric_changes
from incident_agents._diagnosis.metrics.volumes import read_volume_usage
from incident_agents._diagnosis.symptoms.freshness import is_event_resolved, is_kubelet_startup_warning
from incident_agents._diagnosis.symptoms.log_errors import assess_lines
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.course import Course
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.names import GROUP
from incident_commander.api.statement import Citation

_MIN_FULL_RATIO, _MIN_SATURATION, _MIN_FLOOD_FACTOR = 0.9, 0.5, 10
_MAX_ERRORS_PER_LOG = 10


@cached_per_case
def find_faulty_refs(case: Case) -> frozenset[str]:
    """Return the references of the faulty objects."""
    return frozenset(chain(_iter_failed_statuses(case), _iter_warned(case), _iter_exhausted(case), _iter_erring(case)))


def _iter_failed_statuses(case: Case) -> Iterator[str]:
    """Yield the objects that report a problem or are stuck in deletion. Workloads have their own health."""
    skipped = {kind.resource for kind in (kinds.POD, kinds.EVENT, kinds.REPLICA_SET)}
    for resource, objects in case.evidence.objects.items():
        for obj in () if resource in skipped or resource.endswith(f".{GROUP}") else objects:
            if find_status_problems(obj) or fields.text(obj, "metadata", "deletionTimestamp"):
                yield reference(obj)
    if case.evidence.target is not None and case.target is None:
        yield str(case.evidence.target)


def _iter_warned(case: Case) -> Iterator[str]:
    """Yield the objects with an unresolved Warning event or an eviction, unless they serve their requests."""
    for event in case.evidence.list_objects(kinds.EVENT):
        is_eviction = "evict" in fields.text(event, "message").lower()
        if not (event.get("type") == "Warning" or is_eviction) or not case.is_fresh(event):
            continue
        if is_kubelet_startup_warning(case, event) or is_event_resolved(case, event):
            continue
        source = citing.cite_event(event).source
        kind = kinds.find_kind_by_name(source.kind)
        obj = case.find(kind, source.namespace, source.name) if kind else None
        workload = case.workload_of(obj) if obj is not None else None
        if workload is None or not is_working(case, workload):
            yield source.object_ref


def _iter_exhausted(case: Case) -> Iterator[str]:
    """Yield the full volumes, and the workloads and nodes that fall behind, are saturated or have degraded."""
    for claim in case.evidence.list_objects(kinds.PERSISTENT_VOLUME_CLAIM):
        if any(usage.ratio >= _MIN_FULL_RATIO for usage in read_volume_usage(case, claim, ())):
            yield reference(claim)
    yield from get_backlogs(case)
    movements = list_metric_changes(case)
    yield from (m.subject for m in movements if m.measure is Measure.REPLICATION_LAG and has_sustained_growth(m))
    if not any(movement.measure is Measure.LATENCY for movement in movements):  # no series would show the slowdown
        saturated = {movement.subject for movement in movements if _is_saturated(movement)}
        yield from saturated
        for workload in case.workloads:
            if any(f"Node/{fields.text(pod, 'spec', 'nodeName')}" in saturated for pod in workload.ready):
                yield workload.ref
    yield from (suspect.workload.ref for suspect in localise(case) if suspect.is_significant)


def _is_saturated(movement: Movement) -> bool:
    if movement.measure is Measure.REQUESTS:
        return bool(movement.before) and movement.rise_factor >= _MIN_FLOOD_FACTOR
    return movement.measure in (Measure.THROTTLING, Measure.DISK) and movement.after >= _MIN_SATURATION


def _iter_erring(case: Case) -> Iterator[str]:
    """Yield the workloads with an error that keeps recurring with no later success, or with a lasting faulty state."""
    for workload in case.workloads:
        if any(assess_lines(case, [cited]) >= Course.RECURRING for cited in _cite_frequent_errors(case, workload)):
            yield workload.ref


def _cite_frequent_errors(case: Case, workload: Workload) -> Iterator[Citation]:
    for log in case.listen_to(workload):
        groups = sorted(log.remarks, key=lambda group: (-group.count, -group.last))
        errors = (group.line for group in groups if is_suspect(case, log, group.line))
        yield from (citing.cite_log(log.log, line) for line in islice(errors, _MAX_ERRORS_PER_LOG))
