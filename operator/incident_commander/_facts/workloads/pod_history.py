"""Infer from a pod's status whether it has started, served or crashed."""

from collections.abc import Iterable
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander.api.onset import MIN_HEALTHY_RUN, sum_backoff_seconds

_FIRST_STATUS_DELAY = timedelta(seconds=5)
"""A Ready=False condition set this soon after a pod's start time is the kubelet's initial one."""
_MIN_STABLE_UPTIME = timedelta(minutes=1)
"""How long a container must run after a crash to be considered stable."""
_STARTUP_PERIOD, _MAX_STARTUP_CRASH_RUN = timedelta(minutes=3), timedelta(seconds=10)
_MAX_FIRST_READY_DELAY = timedelta(minutes=30)
"""A Ready transition this long after the start is a recovery, not the end of startup."""


def find_start(pod: Object) -> datetime | None:
    """Return when the last of the pod's running containers started."""
    starts = (fields.moment(container.status, "state", "running", "startedAt") for container in pods.containers(pod))
    return max(filter(None, starts), default=None)


def measure_fastest_start(replicas: Iterable[Object]) -> timedelta:
    """Return the shortest time that a ready replica took to become ready, or zero if none shows it."""
    times = ((find_start(pod), readiness_changed_at(pod)) for pod in replicas if pods.is_ready(pod))
    durations = (ready - started for started, ready in times if started and ready)
    return min((d for d in durations if timedelta() <= d < _MAX_FIRST_READY_DELAY), default=timedelta())


def may_have_served(pod: Object) -> bool:
    """Return False only if the pod's status shows that it has never been ready."""
    started = fields.moment(pod, "status", "startTime") or fields.created(pod)
    changed = readiness_changed_at(pod)
    if pods.is_ready(pod) or started is None or changed is None:
        return pods.phase(pod) != "Pending"
    return changed - started > _FIRST_STATUS_DELAY


def has_lost_readiness(pod: Object, container: pods.Container) -> bool:
    """Return True if the pod became unready well after the running container started.

    The kubelet may record the previous container's termination shortly after the new one starts.
    """
    started, ready = fields.moment(container.status, "state", "running", "startedAt"), fields.condition(pod, "Ready")
    until = fields.moment(ready, "lastTransitionTime") if ready.get("status") == "False" else None
    return started is not None and until is not None and until - started > _MIN_STABLE_UPTIME


def has_recovered_since_exit(pod: Object, name: str, replicas: Iterable[Object]) -> bool:
    """Return True if the running container's last exit belongs to an earlier failure than the replicas' current one.

    That takes a replica whose container started after the exit, became ready and then lost readiness.
    """
    container = pods.container(pod, name)
    if container is None or not container.running:
        return False
    exited = fields.moment(container.status, "lastState", "terminated", "finishedAt")
    starts = (
        fields.moment(other.status, "state", "running", "startedAt")
        for replica in replicas
        if (other := pods.container(replica, name)) and has_lost_readiness(replica, other)
    )
    return exited is not None and any(start >= exited for start in filter(None, starts))


def has_only_crashed(
    pod: Object, container: pods.Container, now: datetime | None = None, reason: str = "OOMKilled"
) -> bool:
    """Return True if exits for this reason at startup, and backoff, fill the lifetime of an unprobed container's pod.

    The container must be down or, if ``now`` is known, have just restarted.
    """
    _, last = container.termination() or ("", {})
    started, finished = fields.moment(last, "startedAt"), fields.moment(last, "finishedAt")
    created = fields.created(pod)
    is_probed = container.spec.get("readinessProbe") or container.spec.get("startupProbe")
    running_since = fields.moment(container.status, "state", "running", "startedAt")
    is_restarting = bool(now and running_since and now - running_since <= MIN_HEALTHY_RUN / 2)
    is_looping = container.restarts > 0 and (is_restarting or not container.running) and not container.init
    if is_probed or last.get("reason") != reason or not (is_looping and created and started and finished):
        return False
    backoff = timedelta(seconds=sum_backoff_seconds(container.restarts - 1))  # The first restart is immediate.
    unexplained = started - created - backoff - container.restarts * (finished - started)
    return finished - started <= MIN_HEALTHY_RUN / 2 and unexplained < MIN_HEALTHY_RUN


def has_run(container: pods.Container) -> bool:
    """Return True if the container's command was executed."""
    last = container.termination()
    return container.running or (last is not None and last[1].get("reason") not in ("StartError", "ContainerCannotRun"))


def has_crashed_recently(pod: Object, now: datetime) -> bool:
    """Return True if one of the pod's containers exited or was restarted in the last minute."""
    return any(_has_restarted_recently(container, now) for container in pods.containers(pod))


def has_outlived_startup_crashes(pod: Object, container: pods.Container, now: datetime) -> bool:
    """Return True if a ready container last exited right after starting in a new pod, and has run far longer since."""
    last, created = fields.mapping(container.status, "lastState", "terminated"), fields.created(pod)
    started, finished = fields.moment(last, "startedAt"), fields.moment(last, "finishedAt")
    running_since = fields.moment(container.status, "state", "running", "startedAt")
    if not (container.ready and created and finished and running_since) or pods.was_oom_killed(pod):
        return False
    if started is None:  # A pod table does not show how long the last run took.
        return finished - created <= min(_STARTUP_PERIOD, now - running_since)
    is_startup_crash = finished - started <= _MAX_STARTUP_CRASH_RUN and finished - created <= _STARTUP_PERIOD
    return is_startup_crash and now - running_since >= 3 * _MAX_STARTUP_CRASH_RUN


def has_stable_container(pod: Object, now: datetime) -> bool:
    """Return True if an application container is running, other than briefly between crashes."""
    return any(c.running and not c.init and not _has_restarted_recently(c, now) for c in pods.containers(pod))


def find_working_container(pod: Object, now: datetime) -> pods.Container | None:
    """Return the main container or an init container if it is running, other than briefly between crashes.

    The main container is kubectl's default one. Sidecars, such as an exporter, keep running while it crashes.
    """
    containers = list(pods.containers(pod))
    default = fields.text(pod, "metadata", "annotations", "kubectl.kubernetes.io/default-container")
    main = sorted((c for c in containers if not c.init), key=lambda c: c.name != default)[:1]
    init = [c for c in containers if c.init and c.spec.get("restartPolicy") != "Always"]
    return next((c for c in (*init, *main) if c.running and not _has_restarted_recently(c, now)), None)


def is_still_starting(pod: Object, now: datetime) -> bool:
    """Return True if the pod's working container has not been ready since it started, as during crash recovery."""
    container = find_working_container(pod, now)
    if container is None or pods.is_ready(pod) or fields.flag(container.status, "ready"):
        return False
    started, changed = fields.moment(container.status, "state", "running", "startedAt"), readiness_changed_at(pod)
    return started is None or changed is None or changed - started <= _FIRST_STATUS_DELAY


def is_flapping(pod: Object, now: datetime) -> bool:
    """Return True if the pod is crash-looping and becomes ready between crashes."""
    if pods.is_ready(pod):
        return has_crashed_recently(pod, now)
    changed = readiness_changed_at(pod)
    last_runs = (last[1] for c in pods.containers(pod) if c.restarts and (last := c.termination()))
    starts = filter(None, (fields.moment(run, "startedAt") for run in last_runs))
    return changed is not None and may_have_served(pod) and any(start <= changed for start in starts)


def _has_restarted_recently(container: pods.Container, now: datetime) -> bool:
    times = (
        fields.moment(container.status, "state", "running", "startedAt"),
        fields.moment(container.status, "state", "terminated", "finishedAt"),
        fields.moment(container.status, "lastState", "terminated", "finishedAt"),
    )
    return container.restarts > 0 and any(now - at < _MIN_STABLE_UPTIME for at in filter(None, times))
