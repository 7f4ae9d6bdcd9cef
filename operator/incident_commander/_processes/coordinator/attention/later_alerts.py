"""Measure the Critical alerts that began after a fix."""

from datetime import datetime

from incident_commander._facts.kube.rollouts import desired_pods, ready_pods
from incident_commander._processes.coordinator.alerts import check_alerts_resolved
from incident_commander._processes.coordinator.attention.deadline import PAGE_DEADLINE, list_critical_since
from incident_commander._processes.coordinator.failure.alert_series import read_alert_series
from incident_commander._processes.coordinator.failure.courses import is_about_pods, is_subsiding
from incident_commander._processes.coordinator.gather import CoordinatorContext
from incident_commander._processes.coordinator.view import View
from incident_commander.api.incident import CheckResult


async def describe_overdue_alert(context: CoordinatorContext, view: View, fixed_at: datetime | None) -> str:
    """Describe such an alert that is past its deadline and not seen to improve, or return an empty string."""
    metrics, target, now = context.metrics, view.target_object, view.now
    overdue = [
        alert for alert in list_critical_since(view.incident, fixed_at) if alert.starts_at + PAGE_DEADLINE <= now
    ]
    if target is not None and ready_pods(target) >= desired_pods(target):
        overdue = [alert for alert in overdue if not is_about_pods(alert)]
    for name in sorted({alert.name for alert in overdue}):
        alerts = [alert for alert in overdue if alert.name == name]
        series = await read_alert_series(context.cluster, metrics, view, alerts) if metrics else []
        if lasting := next((symptom for symptom in series if not is_subsiding(symptom, now)), None):
            return f"{name} is firing, and {lasting.noun} is {lasting.format_value(lasting.points[-1][1])}"
        if not series:
            # Alertmanager reports a resolution minutes later.
            check = await check_alerts_resolved(metrics, alerts, view.incident.spec.target_ref, now)
            if check.result is not CheckResult.PASS:
                return f"{name} is firing"
    return ""
