"""Check whether a change was the last one before the alerts began."""

from datetime import datetime, timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.symptoms.explained_alerts import find_unexplained_alerts
from incident_agents._diagnosis.symptoms.impact import find_affected_workloads
from incident_agents._diagnosis.symptoms.timeline import list_pod_edits
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander.api.incident import Alert

MAX_ALERT_LAG = timedelta(minutes=10)
"""Allows for the ``for`` duration of alerting rules."""
SAME_CHANGE_WINDOW = timedelta(seconds=30)
"""Changes this close together are treated as one deployment."""


def find_alert_after_change(case: Case, workload: Workload, at: datetime) -> Alert | None:
    """Return the first alert if it began soon after the change, may concern the workload, and no change intervened."""
    first = min(find_unexplained_alerts(case), key=lambda alert: alert.starts_at, default=None)
    if first is None or not timedelta(0) <= first.starts_at - at <= MAX_ALERT_LAG:
        return None
    subjects = [other for alert, other in find_workload_alerts(case) if alert is first]
    if not any(other in find_affected_workloads(case, workload) for other in subjects) and (
        subjects or _get_namespace(first) != workload.namespace
    ):
        return None
    others = (other for other in case.workloads if other is not workload and other.namespace == workload.namespace)
    has_later_change = any(
        at + SAME_CHANGE_WINDOW < when <= first.starts_at
        for other in others
        for when in _list_change_times(case, other)
    )
    return None if has_later_change else first


def _get_namespace(alert: Alert) -> str:
    return alert.labels.get("namespace", "")


def _list_change_times(case: Case, workload: Workload) -> list[datetime]:
    loaded = (edit.at for edit in list_pod_edits(case, workload) if edit.effective)
    deployed_at = workload.revisions[-1].since if workload.revisions else fields.created(workload.object)
    return list(filter(None, (deployed_at, *loaded)))
