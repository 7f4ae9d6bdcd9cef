"""The AlertResolved check, which distinguishes a resolved alert from missing data."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.ports import Metrics
from incident_commander._facts.intake.correlate import MAX_ALERT_SPREAD
from incident_commander._facts.promql import queries
from incident_commander._facts.promql.alert_history import Presence, get_presence, list_active_instances, query_history
from incident_commander._facts.promql.scraping import describe_lost_source
from incident_commander._fixes.verification.observation import alert_check
from incident_commander.api.detection import is_detected
from incident_commander.api.evaluation import confirms_recovery
from incident_commander.api.incident import Alert, Check, Incident
from incident_commander.api.meta import TargetRef
from incident_commander.errors import MetricsUnavailable

_MAX_ALERT_NAMES = 10


async def check_alerts_resolved(
    metrics: Metrics | None, alerts: Sequence[Alert], target: TargetRef | None, now: datetime
) -> Check:
    """Check that every alert has resolved.

    The source is Prometheus if it evaluates the alert, otherwise Alertmanager. An alert also disappears when its
    metrics are no longer scraped; the result is then Inconclusive.
    """
    distinct = _deduplicate(alerts)
    if metrics is None:
        return _check_alertmanager(distinct, "no Prometheus is configured")
    inactive = []
    try:
        for alert in distinct:
            history = await query_history(metrics, alert, target, now)
            if active_series := list_active_instances(history, now):
                states = {series.labels.get("alertstate", "") for series in active_series}
                return alert_check(True, f"{alert.name} is still {'firing' if 'firing' in states else 'pending'}")
            inactive.append((alert, history))
        for alert, history in inactive:
            if lost := await describe_lost_source(metrics, alert, target, now, history):
                return alert_check(None, f"cannot confirm that {alert.name} resolved: {lost}")
    except MetricsUnavailable as error:
        return alert_check(None, f"cannot determine whether {_format_names(distinct)} is still firing: {error}")
    unevaluated = [alert for alert, history in inactive if get_presence(history, now) is Presence.UNHEARD]
    return (
        _check_alertmanager(unevaluated, "this Prometheus does not evaluate it")
        if unevaluated
        else _build_resolved_check(distinct)
    )


async def check_successor_alerts(metrics: Metrics | None, incident: Incident, now: datetime) -> list[Check]:
    """Return a failed check while a slower rule, which the outage has made pending for the target's pods, still is.

    That part of the outage has not ended, and its alert would otherwise open a second page.
    """
    target, alerts = incident.spec.target_ref, incident.spec.alerts
    ended_at = max((alert.ends_at or now for alert in alerts), default=None)
    if metrics is None or ended_at is None or now - ended_at > MAX_ALERT_SPREAD:
        return []
    if target is None or target.namespace is None or target.kind not in queries.KINDS_WITH_PODS:
        return []
    own_pods = queries.matches("pod", queries.pod_pattern(target.kind, target.name))
    scope = f"{queries.equals('namespace', target.namespace)},{own_pods}"

    async def list_names(selector: str, at: datetime) -> set[str]:
        series = await metrics.query(queries.expression("pending_alerts", f"ALERTS{{{selector}}}"), min(at, now))
        return {each.labels.get("alertname", "") for each in series}

    pending, healthy_at = f'{scope},alertstate="pending"', min(alert.starts_at for alert in alerts) - MAX_ALERT_SPREAD
    try:
        names = await list_names(pending, now)
        names = names and names & await list_names(pending, ended_at) - await list_names(scope, healthy_at)
    except MetricsUnavailable:
        return []
    return [alert_check(True, f"{name} has been pending since the outage") for name in sorted(names)[:1]]


def _check_alertmanager(alerts: Sequence[Alert], reason: str) -> Check:
    """Pass if Alertmanager confirmed that every alert resolved; otherwise return an Inconclusive check."""
    unconfirmed = next((alert for alert in alerts if not confirms_recovery(alert)), None)
    if unconfirmed is None:
        return _build_resolved_check(alerts)
    if is_detected(unconfirmed):
        return alert_check(None, f"the detector has not reported that {unconfirmed.name} resolved")
    return alert_check(None, f"Alertmanager has not confirmed that {unconfirmed.name} resolved, and {reason}")


def _build_resolved_check(alerts: Sequence[Alert]) -> Check:
    return alert_check(False, f"resolved: {_format_names(alerts)}")


def _format_names(alerts: Sequence[Alert]) -> str:
    return ", ".join(sorted({alert.name for alert in alerts}))


def _deduplicate(alerts: Sequence[Alert]) -> list[Alert]:
    """Return one alert per name, at most ten, preferring alerts that are not confirmed as resolved."""
    by_name = {alert.name: alert for alert in sorted(alerts, key=confirms_recovery, reverse=True)}
    return sorted(by_name.values(), key=confirms_recovery)[:_MAX_ALERT_NAMES]
