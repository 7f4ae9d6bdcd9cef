"""Determine which version of a ConfigMap a workload's pods are running with. Pure."""

from collections.abc import Collection, Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object, Version
from incident_commander._facts.changes.writes import list_edit_times
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.authors import last_alteration
from incident_commander._facts.kube.mounts import is_updated_in_place, keys_read, pod_spec
from incident_commander._facts.workloads.dependants import Dependant
from incident_commander.api import kinds

_MAX_CRASH_LOOP_RUN = timedelta(minutes=1)
_MAX_RELEASE_DURATION = timedelta(minutes=1)


def edited_at(config_map: Object, reader: Object, versions: Sequence[Version] = ()) -> datetime | None:
    """Return when a user last changed a key that the pod or workload reads."""
    return next(iter(list_edit_times(config_map, reader, versions)), None)


def relies_on_edit(
    reader: Dependant, config_map: Object, keys: Collection[str], at: datetime, now: datetime | None = None
) -> bool:
    """Return True if a healthy workload may be using the values written to these ConfigMap keys at ``at``.

    Whether an application reloads a mounted file is not visible, so it is assumed to, unless the edit broke it too.
    """
    source = (kinds.CONFIG_MAP, fields.name(config_map))
    specs = [pod_spec(obj) for obj in (reader.workload, *reader.pods)]
    if not any((read := keys_read(spec, source)) is None or not read.isdisjoint(keys) for spec in specs):
        return False
    if _is_released_without_pods(reader, at):
        return True
    working = [pod for pod in reader.pods if pods.is_ready(pod) or pods.phase(pod) == "Succeeded"]
    working = [pod for pod in working if now is None or not _is_between_crashes(pod, at, now)]
    succeeded = fields.moment(reader.workload, "status", "lastSuccessfulTime")
    newer = (pod for pod in reader.pods if has_started_since(pod, at) and (readiness_changed_at(pod) or at) >= at)
    broken = [problem for pod in newer for problem in pods.find_container_problems(pod)]
    # Timestamps have whole seconds. If the edit crashes new pods, one that works started before it in that second.
    since = at + timedelta(seconds=1) if any(problem.restarts for problem in broken) else at
    if any(has_started_since(pod, since) for pod in working) or (succeeded is not None and succeeded > at):
        return True
    return not broken and any(pods.is_ready(pod) and is_updated_in_place(pod_spec(pod), source) for pod in working)


def _is_released_without_pods(reader: Dependant, edited: datetime) -> bool:
    """Return True for a CronJob that was changed with the edit or since, and has yet to run."""
    edit = last_alteration(reader.workload) if fields.text(reader.workload, "kind") == kinds.CRON_JOB.kind else None
    has_run = any(has_started_since(pod, edited) for pod in reader.pods)
    return edit is not None and edit.at >= edited - _MAX_RELEASE_DURATION and not has_run


def _is_between_crashes(pod: Object, edited: datetime, now: datetime) -> bool:
    """Return True if a container crashed soon after starting with the edit, and has not yet run twice as long."""
    for container in pods.containers(pod):
        last = fields.mapping(container.status, "lastState", "terminated")
        started, finished = fields.moment(last, "startedAt"), fields.moment(last, "finishedAt")
        restarted = fields.moment(container.status, "state", "running", "startedAt")
        if started is None or finished is None or restarted is None or not fields.integer(last, "exitCode"):
            continue
        if started >= edited and (now - restarted) / 2 <= finished - started <= _MAX_CRASH_LOOP_RUN:
            return True
    return False


def has_started_since(pod: Object, at: datetime) -> bool:
    """Return True if a container of the pod started at or after that time."""
    states = (("state", "running"), ("state", "terminated"), ("lastState", "terminated"))
    starts = (fields.moment(c.status, *state, "startedAt") for c in pods.containers(pod) for state in states)
    return any(start >= at for start in starts if start is not None)


def readiness_changed_at(pod: Object) -> datetime | None:
    """Return when the pod last became ready or unready; for an unscheduled pod, when it was created."""
    return fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime") or fields.created(pod)
