"""Measure whether the failure behind firing alerts has ended. An alert's range outlasts the outage by minutes."""

from contextlib import suppress
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.rollouts import desired_pods, ready_pods
from incident_commander._facts.metrics.service.recovery import LOOKBACK
from incident_commander._processes.coordinator.attention.impact import has_service_recovered
from incident_commander._processes.coordinator.failure.alert_series import read_alert_series
from incident_commander._processes.coordinator.failure.courses import is_draining
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.gather import CoordinatorContext
from incident_commander._processes.coordinator.paging.gather import try_read_service
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.formatting.story import began_at
from incident_commander.api import kinds
from incident_commander.api.detection import is_regression
from incident_commander.api.incident import Incident
from incident_commander.errors import ClusterError

_MAX_ALERT_DELAY = timedelta(minutes=10)
"""How long before its alert starts a failure may have been at its worst."""


async def is_namespace_deleted(cluster: Cluster, incident: Incident) -> bool:
    """Return True if the Incident's namespace is seen to be terminating."""
    with suppress(ClusterError):
        namespace = await cluster.get(kinds.NAMESPACE, None, incident.metadata.namespace or "")
        return bool(fields.text(namespace, "metadata", "deletionTimestamp"))
    return False


async def has_failure_ended(context: CoordinatorContext, view: View) -> bool:
    """Return True if the requests and every firing alert's series show a recovery.

    Whatever cannot be measured has not ended.
    """
    began, target = began_at(view.incident), view.target_object
    if (
        began is None
        or target is None
        or view.incident.spec.omitted_alerts
        or ready_pods(target) < desired_pods(target)
    ):
        return False
    return await _are_alerts_draining(context, view) and await _have_requests_recovered(context, view, began)


async def _are_alerts_draining(context: CoordinatorContext, view: View) -> bool:
    """Read the series of each firing alert. The detector's regressions are about the requests themselves."""
    firing = list_firing(view.incident)
    if context.metrics is None or not firing:
        return False
    alerts = [alert for alert in firing if not is_regression(alert)]
    series = await read_alert_series(context.cluster, context.metrics, view, alerts)
    is_complete = {alert.fingerprint for alert in alerts} <= {symptom.fingerprint for symptom in series}
    return is_complete and all(is_draining(symptom, view.now) for symptom in series)


async def _have_requests_recovered(context: CoordinatorContext, view: View, began: datetime) -> bool:
    target, start = view.incident.spec.target_ref, began - _MAX_ALERT_DELAY
    history = await try_read_service(
        context.cluster, context.metrics, target, start - LOOKBACK, view.now, with_callers=True
    )
    return history is not None and has_service_recovered(history, start)
