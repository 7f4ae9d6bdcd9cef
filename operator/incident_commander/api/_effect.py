"""A workload's state before a fix, and the fix's effect on it."""

from __future__ import annotations

import enum

from incident_commander.api.meta import Model, ShortText, TargetRef


class FixEffect(enum.StrEnum):
    """How a fix that failed verification compares with the state before it. Worse means because of the fix."""

    BETTER = "Better"
    UNCHANGED = "Unchanged"
    WORSE = "Worse"


class WorkloadState(Model):
    """A workload's pods at one moment."""

    workload: TargetRef
    """The workload."""
    desired: int
    """Number of desired pods."""
    serving: int
    """Number of pods that are ready, other than briefly between crashes."""
    updated_serving: int
    """Number of serving pods of the newest revision."""
    flapping: int = 0
    """Number of pods that are ready only between crashes."""
    failure: ShortText = ""
    """Why pods of the newest revision fail, such as CrashLoopBackOff. Empty if they do not."""

    @property
    def is_healthy(self) -> bool:
        """Whether the workload has pods and all of them serve."""
        return self.serving >= self.desired > 0 and not self.failure
