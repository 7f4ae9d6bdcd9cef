"""Detect an outage that the verification window would hide from on-call. Pure."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import may_have_served
from incident_commander.api.incident import Alert, AlertStatus

_MAX_WAIT = timedelta(minutes=4)
"""Leaves a minute of the page deadline for polling and delivery."""


def has_lasting_outage(alerts: Sequence[Alert], members: Sequence[Object], since: datetime, now: datetime) -> bool:
    """Return True if an alert since the fix has fired for four minutes, pods are unready and none is starting."""
    is_overdue = any(a.status is AlertStatus.FIRING and since < a.starts_at <= now - _MAX_WAIT for a in alerts)
    return is_overdue and bool(_list_stuck_pods(members))


def find_relapse(members: Sequence[Object], since: datetime, now: datetime) -> datetime | None:
    """Return when the first unready pod failed, if that was after the fix."""
    onsets = (readiness_changed_at(pod) or now for pod in _list_stuck_pods(members))
    return onset if (onset := min(onsets, default=since)) > since else None


def _list_stuck_pods(members: Sequence[Object]) -> list[Object]:
    """Return the unready pods, or none while one of them is still starting."""
    unready = [pod for pod in members if not (pods.is_ready(pod) or pods.is_terminating(pod) or pods.is_finished(pod))]
    is_starting = any(fields.text(pod, "spec", "nodeName") and not may_have_served(pod) for pod in unready)
    return [] if is_starting else unready
