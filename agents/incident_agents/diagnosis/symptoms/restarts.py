"""Decide which container restarts are symptoms. Containers that restarted with their node are one event."""

from __future__ import annotations

from datetime import datetime, timedelta

from incident_agents.diagnosis.case import RECOVERED, Case, cached_per_case, group_by
from incident_commander.api.incident import AlertStatus
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.pod_history import has_outlived_startup_crashes
from incident_commander.ports import Object

_MAX_FAILED_START = timedelta(seconds=10)
_BOOT_TIME = timedelta(minutes=5)
"""Containers also crash for a while after a reboot, until the network and their dependencies are up."""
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
    return case.recovered(container) and not (is_flapping and state and _ran_for(state) < _MAX_FLAPPING_RUN)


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


def _ran_for(state: Object) -> timedelta:
    started, finished = fields.moment(state, "startedAt"), fields.moment(state, "finishedAt")
    return finished - started if started and finished else timedelta()
