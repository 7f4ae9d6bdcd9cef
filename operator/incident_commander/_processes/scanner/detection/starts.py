"""Releases after which no pod has served for much longer than the workload's earlier starts took. Pure."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import may_have_served
from incident_commander._processes.scanner.detection.symptoms import (
    Symptom,
    has_unproven_release,
    is_part_of_rollout,
    may_await_dependency,
)
from incident_commander._processes.scanner.detection.workloads import Workload
from incident_commander.api.detection import DetectedFailure
from incident_commander.api.start import MIN_LOOP_RESTARTS, SILENT_START_GRACE

_MIN_STALL, _STALL_FACTOR = timedelta(seconds=60), 2
_MAX_START = timedelta(minutes=10)
"""A pod that became ready later than this has probably regained its readiness."""
_MAX_TERMINATION = timedelta(seconds=15)
"""This much of the old pods' shutdown counts towards the stall."""
_MAX_RELEASE_LAG = timedelta(minutes=5)
"""A workload that was down for longer before the release was not broken by it."""


@dataclass(frozen=True, slots=True)
class StartRecord:
    """How long a workload's pods took to become ready when it last served, and since when none has."""

    usual: timedelta
    down_since: datetime | None = None


def record_starts(records: Mapping[str, StartRecord], workloads: Sequence[Workload]) -> dict[str, StartRecord]:
    """Return the records of the workloads that serve or were seen to, by UID."""
    updated = {}
    for workload in filter(lambda workload: desired_pods(workload.object), workloads):
        uid = fields.text(workload.object, "metadata", "uid")
        record = records.get(uid)
        if workload.serving:
            usual = _measure_start(workload)
            updated[uid] = StartRecord(usual if usual is not None else record.usual if record else timedelta())
        elif record:
            updated[uid] = StartRecord(record.usual, record.down_since or workload.now)
    return updated


def find_stalled_start(
    workload: Workload, workloads: Sequence[Workload], records: Mapping[str, StartRecord]
) -> Symptom | None:
    """Return the symptom of a release that replaced the serving pods by pods that have yet to become ready."""
    record, released_at = records.get(fields.text(workload.object, "metadata", "uid")), workload.released_at
    if not (record and record.down_since and released_at and has_unproven_release(workload)):
        return None
    starting = [pod for pod in workload.new_pods if is_part_of_rollout(pod, workload) and not may_have_served(pod)]
    if not starting or released_at - record.down_since > _MAX_RELEASE_LAG:
        return None
    since, limit = max(record.down_since, released_at - _MAX_TERMINATION), max(_MIN_STALL, _STALL_FACTOR * record.usual)
    if workload.now < since + limit:
        return None
    # The log of a container that keeps exiting shows whether it needs a dependency, so the diagnosis decides.
    is_looping = any(not c.init and c.restarts >= MIN_LOOP_RESTARTS for pod in starting for c in pods.containers(pod))
    may_wait = not is_looping and workload.now < since + SILENT_START_GRACE
    if may_wait and may_await_dependency(workload, workloads, since, workload.now):
        return None
    usual = f", and its earlier pods started in {record.usual.total_seconds():.0f} s" if record.usual else ""
    message = f"no pod has been ready since {since:%H:%M:%S}Z{usual}"
    return Symptom(
        DetectedFailure.STALLED_START, workload.object, message, pods=workload.pods, revision=workload.revisions[0].name
    )


def _measure_start(workload: Workload) -> timedelta | None:
    """Return the shortest time from a serving pod's start on its node to its readiness."""
    unbroken = (pod for pod in workload.serving if not any(container.restarts for container in pods.containers(pod)))
    times = ((fields.moment(pod, "status", "startTime"), readiness_changed_at(pod)) for pod in unbroken)
    return min((end - start for start, end in times if start and end and end - start <= _MAX_START), default=None)
