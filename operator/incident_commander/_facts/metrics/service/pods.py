"""Count the pods with which a workload serves. Pure."""

from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.revisions import is_in_newest_revision, list_revisions
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import has_crashed_recently, is_flapping
from incident_commander.api.effect import WorkloadState

MEASURED_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "Rollout")
NOT_STARTED = "NotStarted"
"""The failure of a revision whose pods cannot be created, scheduled or given their volumes."""
_SETTLE_TIME = timedelta(minutes=1)
_CRASH_LOOKBACK = timedelta(minutes=10)
"""The kubelet considers a crash loop over once a container has run this long."""


def measure_state(workload: Object, objects: Objects, now: datetime, since: datetime | None = None) -> WorkloadState:
    """Count the workload's serving pods, and find why its newest revision fails. Restarts count from ``since``."""
    live = [pod for pod in list_pods(workload, objects) if not pods.is_terminating(pod) and not pods.is_finished(pod)]
    history = list_revisions(workload, objects)
    updated = {fields.name(pod): pod for pod in live if is_in_newest_revision(pod, workload, history) is not False}
    serving = {fields.name(pod) for pod in live if pods.is_ready(pod) and not has_crashed_recently(pod, now)}
    unsettled = {name for name, pod in updated.items() if now - (readiness_changed_at(pod) or now) < _SETTLE_TIME}
    is_serving = not serving.isdisjoint(updated)
    reasons = [
        problem.reason
        for name, pod in updated.items()
        for problem in pods.find_container_problems(pod)
        if not (problem.reason == "NotReady" and is_serving and name in unsettled)
    ]
    restarted = (pod for pod in updated.values() if pods.count_restarts_since(pod, since or now - _CRASH_LOOKBACK))
    if sum(container.restarts for pod in restarted for container in pods.containers(pod)) > (1 if is_serving else 0):
        reasons.append("Restarting")
    if reasons:  # A pod that has only just become ready may be about to crash like its peers.
        serving -= unsettled
    elif not is_serving and desired_pods(workload):
        reasons.append(NOT_STARTED)
    return WorkloadState(
        workload=build_target_ref(workload),
        desired=desired_pods(workload),
        serving=len(serving),
        updated_serving=len(serving.intersection(updated)),
        flapping=sum(is_flapping(pod, now) for pod in live),
        failure=next(iter(reasons), "")[:64],
        seconds_until_crash=max(_iter_crashed_runs(updated.values(), since or now - _CRASH_LOOKBACK), default=None),
    )


def _iter_crashed_runs(members: Iterable[Object], since: datetime) -> Iterator[int]:
    """Yield the seconds for which each container in a slow crash loop last ran."""
    for container in (c for pod in members for c in pods.containers(pod) if c.restarts and not c.init):
        _, last = container.termination() or ("", {})
        start, end = fields.moment(last, "startedAt"), fields.moment(last, "finishedAt")
        if start and end and end >= since and _SETTLE_TIME <= end - start <= _CRASH_LOOKBACK:
            yield int((end - start).total_seconds())
