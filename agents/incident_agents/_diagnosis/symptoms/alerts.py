"""Match firing alerts to workloads. An alert can show a problem that pod status does not."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.metrics.subjects import Subjects, get_subject_resolver
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.intake.severity import get_severity
from incident_commander._facts.intake.subjects.record import RESOLUTION_ANNOTATIONS, RESOLVED_TARGET
from incident_commander._facts.intake.target import get_alert_candidates
from incident_commander._facts.metrics.symptoms.signals import PLATFORM_METRIC
from incident_commander._facts.promql.alert_expression import COUNTER_SUFFIXES, list_selectors
from incident_commander.api.detection import is_detected, is_regression
from incident_commander.api.forwarding import FORWARDED_IN_GROUP
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.statement import Severity

_STATUS_ALERT = re.compile(
    r"replicas|rollout|generation|notready|crashloop|restart|containerwaiting|imagepull|scheduled|jobfailed|podpending",
    re.IGNORECASE,
)
"""Names of alerts that can be checked against Kubernetes object status."""
_SCRAPE_ALERT = re.compile(r"scrap|target.?(down|missing|absent|disappeared|discovery)", re.IGNORECASE)
"""Alerts about failed scrapes. A target that Prometheus cannot reach may still serve its clients."""
_APPLICATION_LABELS = (
    "namespace",
    "exported_namespace",
    "app",
    "app_kubernetes_io_name",
    "application",
    "workload",
    "destination_workload",
    "destination_workload_namespace",
    "service_name",
)
"""Labels that identify a workload in application metrics."""


@cached_per_case
def find_workload_alerts(case: Case) -> Iterator[tuple[Alert, Workload]]:
    """Yield each firing alert with its workload, limited to the target or the diagnosed namespace."""
    subjects = get_subject_resolver(case)
    for alert in case.alerts:
        workload = _find_workload(case, subjects, alert) if is_firing(case, alert) else None
        if workload is not None and case.is_in_scope(workload.ref, workload.namespace):
            yield alert, workload


def is_status_or_scrape_alert(alert: Alert) -> bool:
    """Return True if healthy object status overrides the alert: it concerns only object status or scraping."""
    return is_status_alert(alert) or is_scrape_alert(alert)


def is_status_alert(alert: Alert) -> bool:
    """Return True if the alert can be checked against this namespace's object status, unlike a caller's alert."""
    if FORWARDED_IN_GROUP in alert.annotations:
        return False
    if is_detected(alert):
        return not is_regression(alert)
    return _STATUS_ALERT.search(alert.name) is not None and not _reads_application(alert)


def is_scrape_alert(alert: Alert) -> bool:
    """Return True if the alert reports a failed Prometheus scrape."""
    if is_regression(alert):
        return False
    texts = (text for name, text in alert.annotations.items() if name not in RESOLUTION_ANNOTATIONS)
    return any(map(_SCRAPE_ALERT.search, (alert.name, *texts))) and not _reads_application(alert)


def _reads_application(alert: Alert) -> bool:
    """Return True if the expression counts an application's events, whatever the alert's name suggests."""
    metrics = (selector.metric or "" for selector in list_selectors(alert))
    return any(metric.endswith(COUNTER_SUFFIXES) and not PLATFORM_METRIC.match(metric) for metric in metrics)


def is_firing(case: Case, alert: Alert, *, any_severity: bool = False) -> bool:
    """Return True if the alert is firing. Info alerts are ignored unless ``any_severity`` is set."""
    if get_severity(alert.labels) is Severity.INFO and not any_severity:
        return False  # info alerts do not page
    # Prometheus sets endsAt to when the alert expires unless resent. Alertmanager's zero time is the year 1.
    expired = alert.ends_at is not None and alert.starts_at < alert.ends_at <= case.now
    return alert.status is AlertStatus.FIRING and not expired


def _find_workload(case: Case, subjects: Subjects, alert: Alert) -> Workload | None:
    """Return the workload that an alert's labels identify, following an HPA or Service to the workload behind it.

    Application labels such as ``app`` are the fallback, and must not contradict the alert's namespace.
    """
    objects = get_alert_candidates(alert)
    for ref in (*objects.refs, *objects.guesses):
        obj = case.object_of(ref)
        if obj is not None and ref.kind == "HorizontalPodAutoscaler":
            obj = case.topology.scale_target(obj)
        if obj is None:
            continue
        owner = find_service_backend(case, obj) if ref.kind == "Service" else case.workload_of(obj)
        if owner is not None:
            return owner
    if RESOLVED_TARGET in alert.annotations:
        return None
    app_labels = {label: alert.labels[label] for label in _APPLICATION_LABELS if label in alert.labels}
    workload_ref, namespace = (
        subjects.resolve(app_labels),
        alert.labels.get("exported_namespace") or alert.labels.get("namespace"),
    )
    workload = case.by_ref.get(workload_ref)
    return workload if workload is not None and namespace in (None, workload.namespace) else None
