"""Decide which container restarts are symptoms. Containers that restarted with their node are one event."""

from collections.abc import Iterable
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import RECOVERED, Case, cached_per_case, group_by
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.workloads.pod_history import has_outlived_startup_crashes
from incident_commander.api.incident import AlertStatus

_MAX_FAILED_START = timedelta(seconds=10)
_BOOT_TIME = timedelta(minutes=5)
"""Containers also crash for a while after a reboot, until the network and their dependencies are up."""
_RESTART_TIME = timedelta(minutes=1)
"""How long the kubelet may take to start a container that a reboot has stopped."""
_MIN_FLAPPING_RESTARTS, _MIN_FLAPPING_OOM_KILLS = 5, 3
_MAX_FLAPPING_RUN = timedelta(days=1)
_LAST_EXIT = ("lastState", "terminated")


@cached_per_case
def find_reboots(case: Case) -> dict[str, datetime]:
    """Return when each node last restarted: by its Event, or when the runtime lost several pods' containers."""
    members = (pod for workload in case.workloads for pod in workload.active_pods)
    reboots = {}
    for node, hosted in group_by(members, lambda pod: fields.text(pod, "spec", "nodeName")).items():
        lost = {
            fields.name(pod): at
            for pod in hosted
            for state in (fields.mapping(container.status, *_LAST_EXIT) for container in pods.containers(pod))
            if (pods.was_lost(state) or (state.get("exitCode") == 255 and _ran_for(state) > _BOOT_TIME))
            and (at := fields.moment(state, "finishedAt"))
        }
        times = [at for at in lost.values() if sum(abs(at - other).total_seconds() < 60 for other in lost.values()) > 1]
        times += filter(None, (fields.moment(e, "lastTimestamp") for e in case.events(f"Node/{node}", "Rebooted")))
        if times:
            reboots[node] = max(times)
    return reboots


def is_restarting_with_node(case: Case, pod: Object) -> bool:
    """Return True if the pod's unready containers were all lost moments ago, as in a reboot, and have not run since."""
    states = [fields.mapping(c.status, "state", "terminated") for c in pods.containers(pod) if not c.ready]
    times = [fields.moment(state, "finishedAt") if pods.was_lost(state) else None for state in states]
    return bool(times) and all(at is not None and case.now - at <= _RESTART_TIME for at in times)


def is_stable(case: Case, pod: Object, container: pods.Container) -> bool:
    """Return True if the container is ready or complete, and its restarts are history or were part of a reboot."""
    state = fields.mapping(container.status, *_LAST_EXIT)
    exited_at, booted_at = (
        fields.moment(state, "finishedAt"),
        find_reboots(case).get(fields.text(pod, "spec", "nodeName")),
    )
    if pods.phase(pod) == "Succeeded" or (container.init and not container.running and pods.is_ready(pod)):
        return True
    if case.is_oom_looping(container):
        return False
    if not container.ready or not container.restarts or not case.fresh(exited_at):
        return container.ready
    if has_outlived_startup_crashes(pod, container, case.now) or has_recovered_before_alerts(case, container):
        return True
    is_oom = state.get("reason") == "OOMKilled"
    if exited_at and booted_at and abs(exited_at - booted_at) <= _BOOT_TIME and not is_oom:
        return True
    is_flapping = container.restarts >= (_MIN_FLAPPING_OOM_KILLS if is_oom else _MIN_FLAPPING_RESTARTS)
    is_flapping = is_flapping and bool(state) and _estimate_run(pod, container) < _MAX_FLAPPING_RUN
    return case.recovered(container) and not is_flapping


def has_recovered_before_alerts(case: Case, container: pods.Container) -> bool:
    """Return True if the container could not start for a while, and had long recovered when the firing alerts began."""
    state = fields.mapping(container.status, *_LAST_EXIT)
    running_since = fields.moment(container.status, "state", "running", "startedAt")
    alerted_at = min((alert.starts_at for alert in case.alerts if alert.status is AlertStatus.FIRING), default=None)
    if not (container.ready and state and running_since and alerted_at) or state.get("reason") == "OOMKilled":
        return False
    return _ran_for(state) <= _MAX_FAILED_START and alerted_at - running_since >= RECOVERED


def is_pod_failing(case: Case, pod: Object) -> bool:
    """Return True if the pod is unhealthy now, rather than marked by earlier restarts."""
    return case.is_unhealthy(pod) and not all([is_stable(case, pod, c) for c in pods.containers(pod)] or [False])


def describe_restarts(case: Case, members: Iterable[Object]) -> str:
    """Describe the failing pod with the most restarts, or return an empty string if no pod's restarts are a symptom."""
    unstable = (
        (pod, container)
        for pod in members
        for container in pods.containers(pod)
        if container.restarts and case.is_unhealthy(pod) and not is_stable(case, pod, container)
    )
    if (worst := max(unstable, key=lambda pair: pair[1].restarts, default=None)) is None:
        return ""
    pod, container = worst
    exited_at = fields.moment(container.status, *_LAST_EXIT, "finishedAt")
    count = "once" if container.restarts == 1 else f"{container.restarts} times"
    last = f", last at {exited_at:%H:%M}Z" if exited_at else ""
    return f"pod {fields.name(pod)} is ready but has restarted {count}{last}"


def _estimate_run(pod: Object, container: pods.Container) -> timedelta:
    """Return the length of a restarted container's last run, or the mean of its runs if only the end is known."""
    state = fields.mapping(container.status, *_LAST_EXIT)
    created, finished = fields.created(pod), fields.moment(state, "finishedAt")
    if created and finished and not fields.moment(state, "startedAt"):
        return (finished - created) / container.restarts
    return _ran_for(state)


def _ran_for(state: Object) -> timedelta:
    started, finished = fields.moment(state, "startedAt"), fields.moment(state, "finishedAt")
    return finished - started if started and finished else timedelta()
