"""Values of the hypothesis facts that describe when and how a workload began to fail."""

from __future__ import annotations

import enum
from datetime import timedelta

MIN_HEALTHY_RUN = timedelta(minutes=1)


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
