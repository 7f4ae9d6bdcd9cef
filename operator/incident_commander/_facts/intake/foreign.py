"""Alerts to ignore: meta-alerts such as Watchdog, and alerts from other clusters."""

import enum
import re
from collections.abc import Mapping

from incident_commander._facts.intake.subjects.origin import list_differences
from incident_commander.api.incident import Alert


class IgnoreReason(enum.StrEnum):
    """The reason that an alert was ignored."""

    SIGNAL = "Signal"
    """A meta-alert: a heartbeat that always fires, or an inhibitor of other alerts."""
    OTHER_CLUSTER = "OtherCluster"
    """The labels name a different cluster."""
    NAMESPACE_DELETED = "NamespaceDeleted"
    """The alert is about an object in a namespace that is terminating, or that existed and is now gone."""
    UNREADABLE = "Unreadable"
    """It has neither labels nor annotations."""


_SIGNAL = re.compile(
    r"(prometheus|alertmanager|alerting)?(watchdog|heartbeat)|always(on|firing)|infoinhibitor|.*dead(mans?)(switch|snitch)"
)
_ALWAYS = re.compile(r"watchdog|heartbeat|always(on|firing)|inhibit")
"""Name fragments that mark a meta-alert when combined with ``severity: none``."""
_NON_LETTERS = re.compile(r"[^a-z]+")


def find_ignore_reason(alert: Alert, cluster: Mapping[str, str]) -> IgnoreReason | None:
    """Return why the alert may be ignored, or None. ``cluster`` holds this cluster's identifying labels, if any."""
    if is_signal(alert):
        return IgnoreReason.SIGNAL
    return IgnoreReason.OTHER_CLUSTER if is_of_other_cluster(alert.labels, cluster) else None


def is_signal(alert: Alert) -> bool:
    """Return True for a heartbeat or inhibitor alert."""
    name = _NON_LETTERS.sub("", alert.name.lower())
    if _SIGNAL.fullmatch(name):
        return True
    return alert.labels.get("severity", "").lower() == "none" and _ALWAYS.search(name) is not None


def is_of_other_cluster(labels: Mapping[str, str], cluster: Mapping[str, str]) -> bool:
    """Return True if a cluster label has a different value. An alert without those labels is accepted."""
    return bool(list_differences(labels, cluster))
