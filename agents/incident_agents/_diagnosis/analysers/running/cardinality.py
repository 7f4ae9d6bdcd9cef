"""Attribution of a metrics collector's OOM kills to a release that increased series cardinality."""

from collections.abc import Iterator
from datetime import timedelta

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_MAX_RELEASE_AGE = timedelta(days=1)
_MONITORS = ("servicemonitors.monitoring.coreos.com", "podmonitors.monitoring.coreos.com")
_REMEDY = (
    "Remove the high-cardinality label (customer, session, path) from its metrics, or revert the release. Until "
    "then, drop the label with metricRelabelings and set sampleLimit. Raise the collector's memory limit until it "
    "starts."
)


def find_cardinality_source(case: Case, collector: Workload) -> Iterator[Finding]:
    """Yield a finding if exactly one scraped workload was released within the last day."""
    released = [
        (w, age)
        for w in _find_scraped_workloads(case)
        if w is not collector and (age := _hours_since_release(case, w)) is not None
    ]
    if len(released) != 1:
        return
    workload, hours = released[0]
    yield build_workload_finding(
        Cause.APPLICATION_ERROR,
        workload,
        confidence=estimate(Basis.CIRCUMSTANTIAL, timing=True),
        summary=(
            f"{workload.ref} probably exposes too many series since its release {hours} h ago, the only recent "
            f"release among the workloads that {collector.short_ref} scrapes"
        ),
        evidence=[citing.cite_object(workload.revisions[0].source, "metadata.creationTimestamp")],
        facts={"remedy": _REMEDY},
    )


def _hours_since_release(case: Case, workload: Workload) -> int | None:
    """Return the whole hours since the workload's newest revision, or None if it is not recent."""
    since = workload.revisions[0].since if workload.revisions else None
    if since is None or case.now - since > _MAX_RELEASE_AGE:
        return None
    return int((case.now - since).total_seconds() // 3600)


@cached_per_case
def _find_scraped_workloads(case: Case) -> Iterator[Workload]:
    """Yield the workloads selected by a ServiceMonitor or PodMonitor, or annotated with prometheus.io/scrape."""
    monitors = [monitor for kind in _MONITORS for monitor in case.evidence.objects.get(kind, ())]
    for workload in case.workloads:
        pod_annotations = fields.strings(workload.object, "spec", "template", "metadata", "annotations")
        if pod_annotations.get("prometheus.io/scrape") == "true" or any(
            _selects(case, candidate, workload) for candidate in monitors
        ):
            yield workload


def _selects(case: Case, monitor: Object, workload: Workload) -> bool:
    namespaces = fields.get_strings(monitor, "spec", "namespaceSelector", "matchNames") or [fields.namespace(monitor)]
    any_namespace = fields.flag(monitor, "spec", "namespaceSelector", "any") is True
    selector = fields.strings(monitor, "spec", "selector", "matchLabels")
    if not any_namespace and workload.namespace not in namespaces:
        return False
    services = (s for s in case.services(workload.namespace) if case.is_behind(workload, s))
    labels = [workload.labels, *(fields.strings(service, "metadata", "labels") for service in services)]
    return any(selects(selector, label_set) for label_set in labels)
