"""Alert state derived from the last 30 minutes of Prometheus history. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from itertools import pairwise

from incident_commander._core.ports import Series
from incident_commander._facts.promql.alert_history import STEP_SECONDS, Presence, get_presence
from incident_commander.api.evaluation import confirms_recovery
from incident_commander.api.incident import Alert
from incident_commander.api.statement import AlertState

FLAPPING_STARTS = 3
"""An alert that started firing this many times within the history is flapping."""


@dataclass(frozen=True, slots=True)
class AlertView:
    """One alert of the Incident as Alertmanager reported it and as Prometheus sees it."""

    alert: Alert
    presence: Presence
    starts: int = 0
    """How many times the alert started firing within the history."""
    missing_source: str = ""
    """Why the alert's source metrics are missing. If set, a resolved alert does not indicate recovery."""


def summarise_alert(alert: Alert, history: Sequence[Series], now: datetime) -> AlertView:
    """Summarise an alert's series. An active alert has at least one start, even while pending."""
    current = get_presence(history, now)
    return AlertView(alert, current, max(_count_starts(history), int(current is Presence.ACTIVE)))


def combine_alert_states(views: Sequence[AlertView]) -> AlertState:
    """Return the combined state: firing if any alert is active, gone only if all have resolved.

    An alert unknown to Prometheus is gone once Alertmanager reports it resolved.
    """
    if not views:
        return AlertState.UNKNOWN
    if any(view.starts >= FLAPPING_STARTS for view in views if view.presence is not Presence.UNHEARD):
        return AlertState.FLAPPING
    if any(view.presence is Presence.ACTIVE for view in views):
        return AlertState.FIRING
    gone = (
        not view.missing_source
        and (view.presence is Presence.ABSENT or (view.presence is Presence.UNHEARD and confirms_recovery(view.alert)))
        for view in views
    )
    return AlertState.GONE if all(gone) else AlertState.UNKNOWN


def _count_starts(history: Sequence[Series]) -> int:
    """Count the periods in which any instance of the alert fired. A gap over 1.5 steps starts a new period."""
    firing = (series for series in history if series.labels.get("alertstate", "firing") == "firing")
    times = sorted({at for series in firing for at, _ in series.points})
    return bool(times) + sum(later - earlier > 1.5 * STEP_SECONDS for earlier, later in pairwise(times))
