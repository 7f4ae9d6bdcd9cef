"""The alerts that the detector sends. Neither Prometheus nor Alertmanager has a record of them."""

import enum
from collections.abc import Sequence

from incident_commander.api.incident import Alert, AlertStatus

SOURCE_LABELS = {"source": "incident-commander-detector"}
REQUEST_SOURCE_LABEL, REQUEST_SIGNAL_LABEL = "request_source", "request_signal"
QUEUE_LABEL = "queue"
AWAITED_TOOL_LABEL = "awaited_tool"
"""On an alert that may page but starts no fix: the tool that may still roll the release back."""
DOUBT_LABEL = "doubt"
HEALED_ANNOTATION = "healed_by_itself"
"""On a resolved alert: none of its namespace's objects was edited or replaced while it fired."""


class AlertDoubt(enum.StrEnum):
    """Why a regression alert may report no fault. It is the value of the label ``doubt``."""

    WARM_UP = "WarmUp"
    """Nearly all requests fail, but not yet for longer than a cold start."""
    INTENDED = "Intended"
    """A part of the requests get client errors, as after an endpoint was retired."""
    LATE_ONSET = "LateOnset"
    """The errors began minutes after the change."""


class DetectedFailure(enum.StrEnum):
    """The names of the detector's alerts."""

    CRASH_LOOP = "DetectedCrashLoop"
    IMAGE_PULL = "DetectedImagePullFailure"
    POD_CREATION = "DetectedPodCreationFailure"
    OOM_KILLS = "DetectedOOMKills"
    NO_ENDPOINTS = "DetectedNoEndpoints"
    REGRESSION = "DetectedRegression"
    BACKLOG = "DetectedBacklog"
    STALLED_START = "DetectedStalledStart"


def is_detected(alert: Alert) -> bool:
    """Return True for an alert of the detector."""
    return SOURCE_LABELS.items() <= alert.labels.items()


def is_regression(alert: Alert) -> bool:
    """Return True for the detector's alert about request or queue metrics. Its others concern object status."""
    return is_detected(alert) and alert.name in (DetectedFailure.REGRESSION, DetectedFailure.BACKLOG)


def is_backlog(alert: Alert) -> bool:
    """Return True for the detector's alert about a worker whose consumption has fallen."""
    return is_detected(alert) and alert.name == DetectedFailure.BACKLOG


def are_all_detected(alerts: Sequence[Alert]) -> bool:
    """Return True if there are alerts, and none of them comes from an alert rule."""
    return bool(alerts) and all(map(is_detected, alerts))


def get_awaited_tool(alerts: Sequence[Alert]) -> str:
    """Return the tool whose rollback every firing alert waits for, or an empty string."""
    firing = (alert for alert in alerts if alert.status is AlertStatus.FIRING)
    tools = [alert.labels.get(AWAITED_TOOL_LABEL, "") if is_detected(alert) else "" for alert in firing]
    return tools[0] if tools and all(tools) else ""


def is_unconfirmed(alerts: Sequence[Alert], *doubts: AlertDoubt) -> bool:
    """Return True if alerts fire, and each is a regression alert with one of these doubts."""
    firing = [alert for alert in alerts if alert.status is AlertStatus.FIRING]
    return bool(firing) and all(is_regression(alert) and alert.labels.get(DOUBT_LABEL) in doubts for alert in firing)


def is_only_stalled_start(alerts: Sequence[Alert]) -> bool:
    """Return True if alerts fire, and each only reports that new pods take unusually long to start."""
    firing = [alert for alert in alerts if alert.status is AlertStatus.FIRING]
    return bool(firing) and all(is_detected(alert) and alert.name == DetectedFailure.STALLED_START for alert in firing)
