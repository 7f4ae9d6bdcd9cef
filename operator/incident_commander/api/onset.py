"""Values of the hypothesis facts that describe when and how a workload began to fail."""

import enum
from datetime import timedelta

from incident_commander.api.causes import Cause

MIN_HEALTHY_RUN = timedelta(minutes=1)
_FIRST_BACKOFF_SECONDS, _MAX_BACKOFF_SECONDS, _BACKOFF_DOUBLINGS = 10, 300, 5
SHAREABLE_CAUSES = frozenset(
    {
        Cause.APP_NOT_ANSWERING,
        Cause.APPLICATION_ERROR,
        Cause.CONFIGURATION_CHANGED,
        Cause.CRASH_AFTER_ROLLOUT,
        Cause.CRASH_LOOP,
        Cause.DATABASE_CONNECTIONS_EXHAUSTED,
        Cause.DATABASE_CREDENTIALS_INVALID,
        Cause.DATABASE_READ_ONLY,
        Cause.DEPENDENCY_ADDRESS_WRONG,
        Cause.DEPENDENCY_DOWN,
        Cause.DEPENDENCY_SLOW,
        Cause.DNS_RESOLUTION_FAILURE,
        Cause.IMAGE_REGISTRY_UNREACHABLE,
        Cause.PROBE_MISCONFIGURED,
        Cause.TLS_CERTIFICATE_INVALID,
        Cause.UNKNOWN,
    }
)
"""Causes that the outage of a shared dependency can produce in a diagnosis of one namespace."""


class Onset(enum.StrEnum):
    """The fact ``failureOnset``, relative to the workload's last change. Absent if the change never ran healthily."""

    BEFORE_CHANGE = "BeforeChange"
    AFTER_SHORT_RUN = "AfterShortRun"
    AFTER_LONG_RUN = "AfterLongRun"


class FailureMode(enum.StrEnum):
    """The fact ``failureMode``: how the failure shows in pod status, whatever the application logs."""

    EXITING = "Exiting"
    UNREADY = "Unready"
    ALERT_ONLY = "AlertOnly"


def sum_backoff_seconds(restarts: int) -> int:
    """Return the total of the kubelet's default backoff before this many restarts."""
    doubling = _FIRST_BACKOFF_SECONDS * ((1 << min(restarts, _BACKOFF_DOUBLINGS)) - 1)
    return doubling + _MAX_BACKOFF_SECONDS * max(0, restarts - _BACKOFF_DOUBLINGS)
