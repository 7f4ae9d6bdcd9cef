"""Assess the health of the diagnosed target or namespace."""

import re
from dataclasses import replace
from datetime import timedelta

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.symptoms.coverage import describe_unread_target_pods, describe_unread_workloads
from incident_agents._diagnosis.symptoms.freshness import is_event_resolved
from incident_agents._diagnosis.symptoms.impact import find_inspected_workloads
from incident_agents._diagnosis.symptoms.old_jobs import has_job_failed, has_successful_successor, is_obsolete_job
from incident_agents._diagnosis.symptoms.restarts import describe_restarts, is_stable
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.health import WorkloadHealth, assess_workload_health
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

_STABLE_PERIOD = timedelta(minutes=10)
"""A container exit within this period makes its workload unhealthy."""
_STARTUP_GRACE, _MAX_STARTUP_GRACE = timedelta(minutes=1), timedelta(minutes=5)
"""The time a pod may take to become ready after its probes' initial delay, and the limit including that delay."""
_POD_CONTROLLERS = frozenset({"Deployment", "ReplicaSet", "StatefulSet", "DaemonSet"})
"""Kinds whose health is determined by their pods."""
_PARTIAL = "ReadInPart"
_MAX_OTHER_WORKLOADS, _JOB_POD_SUFFIX = 4, re.compile(r"-\d{8}-\w{5}$")


def assess_health(case: Case) -> WorkloadHealth | None:
    """Return the health of the target or, without one, of all workloads in scope. None if none can be assessed."""
    target = case.evidence.target
    if target is None:
        return _assess_all(case)
    if case.target is not None and (top := _find_replacing_controller(case, case.target)) is not None:
        state = _assess(case, build_target_ref(top), case.workload_of(top))
        message = f"the pod terminated and {reference(top)} replaced it: {state.message}"
        return replace(state, message=message)
    state = _assess(case, target, case.workload_of(case.target) if case.target is not None else None)
    if not state.healthy or target.kind not in _POD_CONTROLLERS:
        return state
    missing = describe_unread_target_pods(case)
    return replace(state, healthy=None, reason=_PARTIAL, message=missing) if missing else state


def _assess_all(case: Case) -> WorkloadHealth | None:
    """Return the combined health of the workloads in scope, or None if none can be assessed."""
    if not case.evidence.was_collected(kinds.POD):
        return None
    namespace = case.evidence.namespace
    workloads = [w for w in case.workloads if namespace is None or w.namespace == namespace]
    workloads = [w for w in workloads if not any(map(pods.is_overprovisioning_placeholder, w.active_pods))]
    workloads.sort(key=lambda w: (w.ref not in find_inspected_workloads(case), not _states_failure(w)))
    states = [
        _assess(case, w.target, w) for w in workloads if not (_is_leftover(case, w.object) or _is_outdated(case, w))
    ]
    assessed = [state for state in states if state.healthy is not None]
    starting = [state for state in states if state.reason == _STARTING and state.healthy is None]
    if not assessed and not starting:
        return None
    unhealthy = [state for state in assessed if not state.healthy]
    everything = TargetRef(api_version="v1", kind="Namespace", name="all")
    if unhealthy:
        message = (
            f"{len(unhealthy)} of {len(assessed)} workloads are unhealthy: {unhealthy[0].target}: "
            f"{unhealthy[0].message}"
        )
        named = [unhealthy[0], *(state for state in unhealthy if _FAILURE_REASON.search(state.message))]
        _, *others = group_by(named, lambda state: _JOB_POD_SUFFIX.sub("", str(state.target))).values()
        if case.evidence.pasted and others:
            message += f"; also {', '.join(str(group[0].target) for group in others[:_MAX_OTHER_WORKLOADS])}"
        return WorkloadHealth(everything, True, False, "Unhealthy", message)
    healthy_note = f"the {len(assessed)} workloads that could be assessed are healthy"
    if len(assessed) == 1:
        healthy_note = "the only workload that could be assessed is healthy"
    if starting:
        return WorkloadHealth(
            everything, True, None, _STARTING, f"{starting[0].target}: {starting[0].message}; {healthy_note}"
        )
    if missing := describe_unread_workloads(case, workloads):
        return WorkloadHealth(everything, True, None, _PARTIAL, f"{missing}; {healthy_note}")
    singular = "the only workload is healthy"
    summary = f"all {len(assessed)} workloads are healthy" if len(assessed) > 1 else singular
    return WorkloadHealth(everything, True, True, "Healthy", summary)


def _is_outdated(case: Case, workload: Workload) -> bool:
    """Return True if the pods' state was only inferred from pasted probe failures, and those have stopped."""
    containers = [c for pod in workload.pods for c in pods.containers(pod)] if case.evidence.pasted else []
    return (
        bool(containers)
        and all(key == "name" or key.endswith("Probe") for c in containers for key in c.spec)
        and all(len(c.spec) > 1 and c.status.get("state") == {"running": {}} for c in containers)
        and not any(map(fields.created, workload.pods))
        and all(is_event_resolved(case, event) for pod in workload.pods for event in case.events(pod))
    )


def _states_failure(workload: Workload) -> bool:
    """Return True if a container's status names a failure. Pods that are merely unready may be waiting for it."""
    problems = (problem for pod in workload.active_pods for problem in pods.find_container_problems(pod))
    return any(_FAILURE_REASON.search(problem.reason) for problem in problems)


_FAILURE_REASON = re.compile(r"Err|BackOff|Invalid|Killed|Cannot")
_STARTING, _RESTARTED = "Starting", "ContainersRestarted"


def is_starting(case: Case) -> bool:
    """Return True if the target has pods that are still within their startup grace period."""
    return (state := assess_health(case)) is not None and state.reason == _STARTING


def is_release_starting(case: Case, workload: Workload) -> bool:
    """Return True if a release has just replaced all pods, and the new ones have neither become ready nor failed."""
    is_new = workload.recent_release and workload.rollout_age is not None and workload.rollout_age <= 2 * _STARTUP_GRACE
    return is_new and not workload.ready and all(_is_pod_starting(case, pod) for pod in workload.active_pods)


def _assess(case: Case, target: TargetRef, workload: Workload | None) -> WorkloadHealth:
    """Assess one object's health, allowing for pods that are still starting.

    A recently Failed pod known only from a ``kubectl get`` table makes an otherwise healthy workload unhealthy.
    So does a pasted pod that flaps, because no alert reports its restarts.
    """
    since = case.now - _STABLE_PERIOD
    objects = workload.objects if workload is not None and workload.ref == str(target) else case.evidence.objects
    # An aborted Rollout needs a diagnosis even though its remaining pods are healthy.
    state = assess_workload_health(target, objects, since=None if target.kind == "Rollout" else since)
    if (
        workload
        and state.restarts
        and all(is_stable(case, p, c) for p in workload.active_pods for c in pods.containers(p))
    ):
        state = assess_workload_health(target, objects)
    is_ready = state.healthy or state.reason == _RESTARTED
    if is_ready and workload and case.evidence.pasted and (restarts := describe_restarts(case, workload.ready)):
        return replace(state, healthy=False, reason=_RESTARTED, message=restarts)
    if (
        state.healthy
        and workload is not None
        and target.kind in _POD_CONTROLLERS
        and (lost := _describe_recent_pod_failure(case, workload))
    ):
        return replace(state, healthy=False, reason="PodEnded", message=lost)
    if state.healthy is not False or state.failed or workload is None or target.kind not in _POD_CONTROLLERS:
        return state
    unready = [p for p in workload.active_pods if not pods.is_ready(p)]
    complete = len(workload.active_pods) >= (state.desired or 0)
    if not unready or not complete or not all(_is_pod_starting(case, p) for p in unready):
        return state
    if any(pods.count_restarts_since(p, since) for p in workload.active_pods):
        return state
    # New replicas of a revision with ready pods are assumed healthy. For a new revision it is too early to know.
    ready_owners = {_get_owner_name(p) for p in workload.ready}
    healthy = True if all(_get_owner_name(p) in ready_owners for p in unready) else None
    message = f"{len(workload.ready)} pods are ready, {len(unready)} are starting"
    return replace(state, healthy=healthy, reason=_STARTING, message=message)


def _describe_recent_pod_failure(case: Case, workload: Workload) -> str:
    """Describe a Failed pod known only from a ``kubectl get`` table, if it or a possible replacement is recent."""
    recent_owners = {
        _get_owner_name(p) for p in workload.pods if (at := fields.created(p)) is not None and case.fresh(at)
    }
    for pod in workload.pods:
        is_table_row = fields.mapping(pod, "status").keys() == {"phase", "reason"}
        if is_table_row and pods.phase(pod) == "Failed" and _get_owner_name(pod) in recent_owners:
            return f"{fields.name(pod)}: {fields.text(pod, 'status', 'reason')}, perhaps within the last hour"
    return ""


def _is_pod_starting(case: Case, pod: Object) -> bool:
    """Return True if the pod is within its startup grace period and has had no failure."""
    if any(problem.reason != "NotReady" or problem.restarts for problem in pods.find_container_problems(pod)):
        return False
    if pods.is_finished(pod) or fields.condition(pod, "PodScheduled").get("status") == "False":
        return False
    created_at = fields.created(pod)
    delays = [
        fields.integer(container.spec, probe, "initialDelaySeconds") or 0
        for container in pods.containers(pod)
        for probe in ("startupProbe", "readinessProbe")
    ]
    grace_period = min(_MAX_STARTUP_GRACE, _STARTUP_GRACE + timedelta(seconds=max(delays, default=0)))
    return created_at is not None and case.now - created_at <= grace_period


def _get_owner_name(pod: Object) -> str:
    owner = find_controller(pod)
    return owner.name if owner is not None else ""


def _find_replacing_controller(case: Case, pod: Object) -> Object | None:
    """Return the controller that replaces a Failed pod, or None for any other object."""
    top = case.topology.top(pod)
    failed = fields.text(pod, "kind") == "Pod" and pods.phase(pod) == "Failed"
    return top if failed and fields.text(top, "kind") in _POD_CONTROLLERS else None


def _is_leftover(case: Case, obj: Object) -> bool:
    """Return True for an obsolete failed Job, or a Failed pod whose controller has a ready pod."""
    if fields.text(obj, "kind") == "Job":
        return has_job_failed(obj) and (has_successful_successor(case, obj) or is_obsolete_job(case, obj))
    if fields.text(obj, "kind") != "Pod" or pods.phase(obj) != "Failed" or not (owner := _get_owner_name(obj)):
        return False
    others = (p for p in case.evidence.list_objects(kinds.POD) if fields.namespace(p) == fields.namespace(obj))
    return any(_get_owner_name(p) == owner and pods.is_ready(p) for p in others)
