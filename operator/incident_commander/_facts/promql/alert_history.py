"""Determine from Prometheus' ``ALERTS`` series whether an alert is active, resolved or not evaluated there."""

import enum
import math
from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Metrics, Series
from incident_commander._facts.promql import queries
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import Alert
from incident_commander.api.meta import TargetRef

HISTORY = timedelta(minutes=30)
STEP_SECONDS = 30
_TOLERANCE_SECONDS = 1
"""Tolerance for millisecond rounding: the second-to-last sample is not exactly one step old."""
_COARSE_POINTS = 60
"""Samples requested for an alert older than ``HISTORY``; enough to show that it was evaluated."""


class Presence(enum.StrEnum):
    """The state of an alert in Prometheus. UNHEARD means that it is not evaluated there, or the query failed."""

    ACTIVE = "Active"
    ABSENT = "Absent"
    UNHEARD = "Unheard"


async def query_history(metrics: Metrics, alert: Alert, target: TargetRef | None, now: datetime) -> list[Series]:
    """Query ``ALERTS`` for the last 30 minutes or, if that is empty, since the alert started.

    Past and current state come from one response. A load-balanced replica may never have seen the alert, and combining
    its empty result with another replica's history would look like a resolution. Raises ``MetricsUnavailable``.
    """
    if is_detected(alert):
        return []
    query = queries.alert(alert.labels, target)
    history = await metrics.query_range(query, now - HISTORY, now, STEP_SECONDS)
    age = now - alert.starts_at
    if any(series.points for series in history) or age <= HISTORY:
        return history
    step = math.ceil(age.total_seconds() / _COARSE_POINTS)
    return await metrics.query_range(query, now - timedelta(seconds=step * _COARSE_POINTS), now, step)


def list_active_instances(history: Sequence[Series], now: datetime) -> list[Series]:
    """Return the alert instances that are firing or pending now.

    Caching query frontends (Thanos, Mimir) may move the last sample back by less than one step.
    """
    since = now.timestamp() - STEP_SECONDS + _TOLERANCE_SECONDS
    return [series for series in history if series.points and series.points[-1][0] > since]


def get_presence(history: Sequence[Series], now: datetime) -> Presence:
    """Return whether an alert is active, resolved (ABSENT) or unknown to this Prometheus (UNHEARD).

    An alert from another source, such as Grafana or another Prometheus, has no series here.
    """
    if list_active_instances(history, now):
        return Presence.ACTIVE
    return Presence.ABSENT if any(series.points for series in history) else Presence.UNHEARD
