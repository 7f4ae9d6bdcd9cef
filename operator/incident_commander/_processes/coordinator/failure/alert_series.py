"""Find new harm in the series behind the alerts, which may be metrics that the measure of service does not know."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Metrics
from incident_commander._facts.intake.correlate import RECURRENCE_WINDOW
from incident_commander._facts.intake.naming import short_hash
from incident_commander._facts.metrics.symptoms.gather import measure_symptoms
from incident_commander._facts.metrics.symptoms.recovery import Course, assess_recovery
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._processes.coordinator.failure.courses import (
    has_paused,
    is_about_pods,
    is_breaching,
    is_breaching_since,
)
from incident_commander._processes.coordinator.failure.identity import has_verdict_of_recovery, list_firing
from incident_commander._processes.coordinator.failure.rule import MAX_HARM_DELAY
from incident_commander._processes.coordinator.symptom_check import read_tenant
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.formatting.story import began_at
from incident_commander.api.failure import CurrentFailure
from incident_commander.api.incident import Alert
from incident_commander.errors import ClusterError, MetricsUnavailable

_WARM_UP_TIME = timedelta(minutes=2)
_TIMEOUT_SECONDS = 20.0


async def describe_harm_since(cluster: Cluster, metrics: Metrics, view: View, since: datetime | None) -> str:
    """Describe a series that is much worse than before a recent release or diagnosis, or return an empty string."""
    if since is None or not _WARM_UP_TIME < view.now - since <= MAX_HARM_DELAY:
        return ""
    for symptom in await _read_series(cluster, metrics, view, list_firing(view.incident)):
        change = assess_recovery(symptom, since, since + _WARM_UP_TIME, view.now)
        if change is not None and change.course is Course.WORSE:
            return f"{symptom.noun} has worsened to {symptom.format_value(symptom.points[-1][1])}"
    return ""


async def describe_harm_after_recovery(
    cluster: Cluster, metrics: Metrics, view: View, failure: CurrentFailure, ready_since: datetime | None
) -> str:
    """Describe a new alert's series that is bad in samples from after the pods recovered, or return an empty string."""
    if ready_since is None:
        return ""
    # A known alert that fires again qualifies only once, so that a flapping workload does not keep paging.
    new = [
        alert
        for alert in list_firing(view.incident)
        if short_hash(alert.name) not in failure.identity.alerts
        or (failure.changed_at is None and alert.starts_at > ready_since)
    ]
    for symptom in await _read_series(cluster, metrics, view, new) if new else ():
        if (view.now - ready_since).total_seconds() >= 2 * symptom.window_seconds and symptom.is_ongoing(view.now):
            return f"the pods are ready again, but {symptom.noun} is {symptom.format_value(symptom.points[-1][1])}"
    return ""


async def describe_hidden_outage(
    cluster: Cluster, metrics: Metrics, view: View, failure: CurrentFailure, *, is_released: bool
) -> str:
    """Describe a series that had recovered and fails again, or return an empty string.

    An alert with a long range fires throughout, so Alertmanager reports nothing new. Without a verdict or a release,
    the recovery must have outlasted a flap.
    """
    incident, is_excused = view.incident, has_verdict_of_recovery(view.incident)
    pause = timedelta() if is_excused else _WARM_UP_TIME if is_released else RECURRENCE_WINDOW
    known_at = failure.changed_at or began_at(incident) or view.now
    since = {alert.fingerprint: max(known_at, alert.starts_at) for alert in list_firing(incident)}
    lasting = [alert for alert in list_firing(incident) if view.now - since[alert.fingerprint] > pause]
    recent = [alert.model_copy(update={"starts_at": view.now}) for alert in lasting]  # This limits the history read.
    for symptom in await read_alert_series(cluster, metrics, view, recent):
        had_recovered = is_excused or has_paused(symptom, since[symptom.fingerprint], pause)
        if had_recovered and symptom.quantity.is_service_level and is_breaching(symptom, view.now):
            return f"{symptom.noun} had recovered, and is now {symptom.format_value(symptom.points[-1][1])}"
    return ""


async def describe_outage_after_replacement(
    cluster: Cluster, metrics: Metrics, view: View, failure: CurrentFailure, ready_since: datetime | None
) -> str:
    """Describe a series that still fails after a lost node's pods were replaced, or return an empty string."""
    if ready_since is None or ready_since <= (failure.changed_at or began_at(view.incident) or view.now):
        return ""
    for symptom in await _read_series(cluster, metrics, view, list_firing(view.incident)):
        if is_breaching_since(symptom, ready_since, view.now):
            level = symptom.format_value(symptom.points[-1][1])
            return f"the node's pods have been replaced, but {symptom.noun} is {level}"
    return ""


async def read_alert_series(cluster: Cluster, metrics: Metrics, view: View, alerts: Sequence[Alert]) -> list[Symptom]:
    """Return the series behind the alerts about the application, or none if they cannot be read."""
    if all(map(is_about_pods, alerts)):
        return []
    with suppress(ClusterError, MetricsUnavailable, TimeoutError):
        async with asyncio.timeout(_TIMEOUT_SECONDS):
            tenant = await read_tenant(cluster, view.incident)
            symptoms, _ = await measure_symptoms(metrics, alerts, tenant, view.now, split=False)
            return symptoms
    return []


async def _read_series(cluster: Cluster, metrics: Metrics, view: View, alerts: Sequence[Alert]) -> list[Symptom]:
    """Return the alerts' series that show how requests are served."""
    symptoms = await read_alert_series(cluster, metrics, view, alerts)
    return [symptom for symptom in symptoms if symptom.quantity.is_service_level and not symptom.is_refusal]
