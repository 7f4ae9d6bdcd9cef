"""Check a proposed fix against the other Incidents of its outage, whose alerts may show a failure that it hides."""

from collections.abc import Collection, Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Metrics
from incident_commander._facts.kube.incidents import iter_incidents
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.promql import queries
from incident_commander._fixes.verification.service.jobs import is_earlier_job_failure
from incident_commander._fixes.verification.service.served import ServedReason
from incident_commander._processes.coordinator.alerts import check_alerts_resolved
from incident_commander._processes.coordinator.fix_proposals.backends import observe_backends
from incident_commander._processes.coordinator.relations.intent import MAX_RELATED_GAP
from incident_commander._processes.coordinator.relations.roots import is_ongoing
from incident_commander._processes.coordinator.symptom_check import observe_symptoms
from incident_commander._processes.coordinator.verification.timeline import get_write_time
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.failure import OutageMode
from incident_commander.api.incident import Attempt, Check, CheckResult, Incident
from incident_commander.api.statement import MIN_CONFIDENCE
from incident_commander.errors import MetricsUnavailable

_UNEXPLAINED = (Cause.UNKNOWN, Cause.NETWORK_LATENCY)
"""NetworkLatency is also the guess for slow requests that nothing else explains."""


async def confirm_served(
    cluster: Cluster,
    metrics: Metrics | None,
    incident: Incident,
    attempt: Attempt,
    served: Check,
    now: datetime,
    unconnected: Collection[str] = (),
) -> Check:
    """Lower a passing UsersServed check if a sibling fails or a backend is idle. Raises ``ClusterError``.

    ``unconnected`` has the workloads that neither call those of the fix nor are called by them.
    """
    if served.result is not CheckResult.PASS or served.reason == ServedReason.NOTHING_FAILED:
        return served
    # Resolved Incidents are included, because an alert also resolves when requests stop.
    incidents = [other async for other in iter_incidents(cluster, incident.metadata.namespace)]
    onset = _get_onset(incident, now)
    siblings = [other for other in incidents if _may_share_outage(incident, other, abs(_get_onset(other, now) - onset))]
    if metrics:
        targets = {str(other.spec.target_ref) for other in siblings}
        served = await observe_backends(
            cluster, metrics, incident, attempt, served=served, sibling_targets=targets, onset=onset, now=now
        )
        if served.result is not CheckResult.PASS:
            return served
    others = list(filter(is_ongoing, incidents))
    if metrics and (message := await _find_unreported_failure(metrics, incident, others, now)):
        served = served.model_copy(update={"result": CheckResult.INCONCLUSIVE, "message": message[:1024]})
    written_at = get_write_time(attempt, incident.status.verification)
    for other in (other for other in siblings if other.key != incident.key and is_ongoing(other)):
        if _reports_earlier_job(other, written_at):
            continue
        spec = incident.spec.model_copy(update={"alerts": other.spec.alerts, "target_ref": other.spec.target_ref})
        symptom, _, series = await observe_symptoms(
            cluster, metrics, incident.model_copy(update={"spec": spec}), attempt, now, is_overtaken=False
        )
        is_unconnected = str(spec.target_ref) in unconnected and other.status.cascade is None
        if is_unconnected and _is_separate(attempt, series, written_at):
            continue
        outdated = {alert.name for alert in spec.alerts if symptom and alert.fingerprint in symptom.outdated_alerts}
        alerts = [alert for alert in spec.alerts if alert.name not in outdated]
        resolved = await check_alerts_resolved(metrics, alerts, spec.target_ref, now)
        if resolved.result is CheckResult.PASS:
            continue
        message = f"Incident {other.metadata.name} appears to be the same outage: {resolved.message}"
        served = served.model_copy(update={"result": CheckResult.INCONCLUSIVE, "message": message[:1024]})
    return served


def _is_separate(attempt: Attempt, series: Sequence[Symptom], written_at: datetime) -> bool:
    """Return True if an unconnected workload's failure began after the write, or the outage was one of failing pods."""
    onsets = [symptom.step.first_bad_at for symptom in series if symptom.step]
    is_later = bool(onsets) and min(onsets) > written_at.timestamp()
    return is_later or bool(attempt.before and attempt.before.failure)


def _reports_earlier_job(incident: Incident, written_at: datetime) -> bool:
    """Return True if the Incident only reports a Job that failed before the write, which no fix can resolve."""
    target, alerts = incident.spec.target_ref, incident.spec.alerts
    is_job = target is not None and target.kind == kinds.JOB.kind
    return is_job and all(is_earlier_job_failure(alert, written_at) for alert in alerts)


async def _find_unreported_failure(metrics: Metrics, incident: Incident, others: list[Incident], now: datetime) -> str:
    """Describe a new failing probe or alert that no Incident has. Alertmanager's grouping delays alerts by minutes."""
    scope = queries.equals("namespace", incident.metadata.namespace or "")
    known = [alert.labels.items() for owner in (incident, *others) for alert in owner.spec.alerts]
    for promql in (f'ALERTS{{{scope},alertstate="firing",severity!~"info|none"}}', f"probe_success{{{scope}}} == 0"):
        query = queries.expression("failing_signals", promql)
        try:
            current = await metrics.query(query, now)
            chronic = await metrics.query(query, _get_onset(incident, now) - MAX_RELATED_GAP) if current else []
        except MetricsUnavailable as error:
            return f"the namespace's other alerts and probes could not be read: {error}"
        for series in current:
            labels = {key: value for key, value in series.labels.items() if key not in ("__name__", "alertstate")}
            if any(old.labels == series.labels for old in chronic) or any(labels.items() <= items for items in known):
                continue
            name = labels.get("alertname")
            return (
                f"alert {name} is firing in the namespace" if name else f"the probe of {labels.get('instance')} fails"
            )
    return ""


def _get_onset(incident: Incident, now: datetime) -> datetime:
    """Return when the outage began. An alert that fires again after an undo has a later start."""
    return min([incident.metadata.creation_timestamp or now, *(alert.starts_at for alert in incident.spec.alerts)])


def _may_share_outage(incident: Incident, other: Incident, onset_gap: timedelta) -> bool:
    """Return True if the other Incident waits for this one, or began with it and has no separate cause."""
    if other.status.cascade is not None and other.status.cascade.incident == incident.key:
        return True
    failure, is_elsewhere = other.status.failure, str(other.spec.target_ref) != str(incident.spec.target_ref)
    if is_elsewhere and failure is not None and failure.identity.mode is not OutageMode.ALERT_ONLY:
        return False  # Its alerts are about its own failing pods, so they do not measure this workload.
    suspects = {str(incident.spec.target_ref), *(str(h.object) for h in incident.status.hypotheses)}
    return onset_gap <= MAX_RELATED_GAP and not any(
        h.cause not in _UNEXPLAINED and h.confidence >= MIN_CONFIDENCE and str(h.object) not in suspects
        for h in other.status.hypotheses[:1]
    )
