"""Derives the recovery time and its stages from a trial's observations. Times are seconds since the fault."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from itertools import takewhile

from e2e.harness.api import Json

STABLE_SAMPLES = 10
_STAGE_BY_REASON = {"AlertReceived": "detect", "RoundOpened": "plan", "QuorumReached": "vote", "PlanApplied": "apply"}
STAGES = ("fail", *_STAGE_BY_REASON.values(), "start")
_START_ERRORS = ("ErrImagePull", "ImagePullBackOff", "CreateContainerConfigError", "CreateContainerError")


class Arm(StrEnum):
    """The recovery method of a trial."""

    HELM = "helm"
    OPERATOR = "operator"
    FLOOR = "floor"
    FLAGGER = "flagger"
    ALERT = "alert"


@dataclass(frozen=True)
class Sample:
    """One completed probe. ``is_healthy`` also requires all workloads to be rolled out and ready."""

    at: float
    error: str
    is_healthy: bool


@dataclass
class Measurement:
    """The record of one trial. ``problem`` says why it is invalid or unsafe."""

    fault: str
    arm: Arm
    is_detectable: bool
    failed_at: float | None = None
    recovered_at: float | None = None
    stages: dict[str, float] = field(default_factory=dict)
    outcomes: list[str] = field(default_factory=list)
    writes: list[tuple[float, str]] = field(default_factory=list)
    load: float = 0
    problem: str = ""
    samples: list[Sample] = field(default_factory=list)

    def count_requests(self) -> tuple[int, int]:
        """Return the failed and the total requests until the recovery, or until the trial ended without one."""
        samples = [sample for sample in self.samples if self.recovered_at is None or sample.at < self.recovered_at]
        return sum(bool(sample.error) for sample in samples), len(samples)


def has_failed_container(pod: Json, since: float) -> bool:
    """Return True if a container cannot start, or has crashed since the Unix time. Terminating pods are ignored."""
    if "deletionTimestamp" in pod["metadata"]:
        return False
    for status in pod["status"].get("containerStatuses", []):
        if status["state"].get("waiting", {}).get("reason") in _START_ERRORS:
            return True
        last_run = status["state"].get("terminated") or status.get("lastState", {}).get("terminated", {})
        # The kubelet truncates its timestamps to seconds.
        if last_run.get("exitCode") and last_run.get("finishedAt") and _parse(last_run["finishedAt"]) >= int(since):
            return True
    return False


def find_recovery(samples: Sequence[Sample], failed_at: float | None, *, is_outage: bool) -> float | None:
    """Return when the application recovered, or None unless it failed and has become stable since.

    An outage ends with the first of the final successful probes. If old pods keep serving, the rollout must finish too.
    """
    newest_first = [sample for sample in reversed(samples) if failed_at is not None and sample.at > failed_at]
    healthy = list(takewhile(lambda sample: sample.is_healthy, newest_first))
    if len(healthy) < STABLE_SAMPLES:
        return None
    served = list(takewhile(lambda sample: not sample.error, newest_first))
    return (served if is_outage else healthy)[-1].at


def split_stages(measurement: Measurement, incidents: Sequence[Json], injected_at: float) -> dict[str, float]:
    """Return the duration of each stage that was reached, following the Incident that got furthest."""
    timelines = [
        {
            _STAGE_BY_REASON[entry["reason"]]: _parse(entry["at"]) - injected_at
            for entry in reversed(incident.get("status", {}).get("timeline", []))
            if entry["reason"] in _STAGE_BY_REASON
        }
        for incident in incidents
    ]
    furthest = max([{}, *timelines], key=len)
    ends = {"fail": measurement.failed_at, **furthest, "start": measurement.recovered_at}
    durations, previous = {}, 0.0
    for stage in STAGES:
        if (end := ends.get(stage)) is not None:
            durations[stage], previous = end - previous, end
    return durations


def _parse(timestamp: str) -> float:
    return datetime.fromisoformat(timestamp).timestamp()
