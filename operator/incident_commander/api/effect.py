"""A workload's state before a fix, and the fix's effect on it."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, TargetRef

MAX_MEASURED_CALLERS = 12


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
    seconds_until_crash: int | None = None
    """How long a pod of the newest revision ran before a recent crash, if between one and ten minutes."""

    @property
    def is_healthy(self) -> bool:
        """Whether the workload has pods and all of them serve."""
        return self.serving >= self.desired > 0 and not self.failure


class RequestCounts(Model):
    """The requests that one source of metrics counted in a period. Sources overlap, so their counts cannot be added."""

    source: ShortText
    """Name of the source."""
    is_self_reported: bool = False
    """True if the serving pods count the requests, so that those which reach no pod are missing."""
    seconds: int
    """Length of the period."""
    requests: int
    """Number of requests, without health checks and client errors."""
    failures: int | None = None
    """Number of failed requests. Absent if the source cannot show failures."""
    client_errors: int = 0
    """Number of further requests that got a client error, such as 404."""
    latency_milliseconds: int | None = None
    """Mean duration of a request. Absent if it was not measured."""

    @property
    def error_ratio(self) -> float:
        """The fraction of requests that are known to have failed."""
        return (self.failures or 0) / self.requests if self.requests else 0.0

    @property
    def rate(self) -> float:
        """Requests per second."""
        return self.requests / max(self.seconds, 1)

    @property
    def success_rate(self) -> float:
        """Successful requests per second."""
        return self.rate * (1 - self.error_ratio)


class WorkloadService(Model):
    """How one workload served in a period."""

    name: ShortText
    """The workload, as Kind/name."""
    pods: WorkloadState | None = None
    """Its pods at the end of the period, if they were observed then."""
    requests: Annotated[list[RequestCounts], Field(max_length=4)] = []
    """Its requests, for each source that has data."""


class ServiceMeasure(Model):
    """How a workload and its callers served in a period."""

    target: WorkloadService
    """The workload."""
    callers: Annotated[list[WorkloadService], Field(max_length=MAX_MEASURED_CALLERS)] = []
    """The workloads in its namespace that call it, or that depend on another object of the change."""

    @property
    def workloads(self) -> list[WorkloadService]:
        """The workload, followed by its callers."""
        return [self.target, *self.callers]
