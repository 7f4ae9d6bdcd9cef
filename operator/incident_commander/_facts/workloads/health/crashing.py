"""Detect pod failures after a change that are clear enough to stop waiting for recovery."""

import re
from datetime import datetime, timedelta
from itertools import product

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects, owns
from incident_commander._facts.kube.pods import ContainerProblem
from incident_commander._facts.kube.revisions import is_in_newest_revision, list_revisions
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.workloads.health.state import describe
from incident_commander._facts.workloads.pod_history import has_lost_readiness
from incident_commander.api import kinds

FAILURE_GRACE_PERIOD = timedelta(seconds=90)
_BLOCK_GRACE_PERIOD = timedelta(seconds=75)
"""Long enough to attach a volume, or for an autoscaler to add a node that it has at hand."""
_MIN_RESTARTS = 2
"""This many restarts rule out a container that merely started before its dependencies."""
_MAX_STALL = timedelta(minutes=5)
"""Long enough for a dependency's failover or a new node."""
_EXCEEDED_QUOTA = re.compile(r"exceeded quota: (?P<name>[\w.-]+), requested: (?P<only_pods>(?:count/)?pods=1, used)?")
"""The API server lists only the resources that would exceed the quota."""
MAX_RECORDING_DELAY = timedelta(seconds=10)
"""A change can create pods this long before it is recorded as applied."""


def describe_persistent_failures(obj: Object, objects: Objects, since: datetime, now: datetime) -> str:
    """Describe the failures of new pods that are past the grace period; empty if there are none.

    Pods from before the change are ignored, because they may be in backoff and not have retried yet.
    """
    history = list_revisions(obj, objects)
    live = (pod for pod in list_pods(obj, objects) if not pods.is_terminating(pod))
    updated = [pod for pod in live if is_in_newest_revision(pod, obj, history) is not False]
    if fields.text(obj, "kind") == kinds.CRON_JOB.kind:  # A Job keeps the template with which it was created.
        jobs = [job for job in objects.get(kinds.JOB.resource, ()) if (fields.created(job) or since) >= since]
        updated = [pod for pod in updated if any(owns(job, pod) for job in jobs)]
    stalled = [_is_stalled(pod, since, now) for pod in updated if not pods.is_finished(pod)]
    if stalled and all(stalled):
        return f"every updated pod has been unready or unschedulable for {_MAX_STALL.total_seconds():.0f} s"
    if any(stalled) and not any(map(pods.is_ready, updated)):  # An autoscaler keeps adding pods to an outage.
        return f"no updated pod is ready, and the first has not been for {_MAX_STALL.total_seconds():.0f} s"
    problems = tuple(
        problem
        for pod in updated
        if _is_new(pod, since, now)
        for problem in pods.find_container_problems(pod)
        if _is_persistent(problem)
    )
    return f"{describe(problems)}, for more than {FAILURE_GRACE_PERIOD.total_seconds():.0f} s" if problems else ""


def describe_blocked_rollout(obj: Object, objects: Objects, since: datetime, now: datetime) -> str:
    """Describe the old pods that block a rollout; empty if there are none.

    In a StatefulSet with OrderedReady pod management, no pod is replaced while one is unready:
    https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback
    """
    if fields.text(obj, "kind") == "Deployment":
        if now - since < _BLOCK_GRACE_PERIOD:
            return ""
        return _describe_blocked_surge(obj, objects, now) or _describe_refused_surge(obj, objects, since)
    if fields.text(obj, "kind") != "StatefulSet" or fields.text(obj, "spec", "podManagementPolicy") == "Parallel":
        return ""
    members, history = list_pods(obj, objects), list_revisions(obj, objects)
    if now - since < FAILURE_GRACE_PERIOD or any(
        pods.is_terminating(pod) or is_in_newest_revision(pod, obj, history) is not False for pod in members
    ):
        return ""
    problems = tuple(
        problem for pod in members for problem in pods.find_container_problems(pod) if _is_persistent(problem)
    )
    return f"the rollout is blocked until the failing pods are deleted: {describe(problems)}" if problems else ""


def _describe_blocked_surge(obj: Object, objects: Objects, now: datetime) -> str:
    """Describe an old pod that holds what its replacement needs, while the Deployment waits for that replacement."""
    members = [pod for pod in list_pods(obj, objects) if not pods.is_finished(pod)]
    history = list_revisions(obj, objects)
    old = [pod for pod in members if is_in_newest_revision(pod, obj, history) is False]
    new = [pod for pod in members if pod not in old]
    if any(map(pods.is_terminating, members)) or any(pods.phase(pod) != "Pending" for pod in new):
        return ""
    waiting = (pod for pod in new if now - (fields.created(pod) or now) >= _BLOCK_GRACE_PERIOD)
    for pod, holder in product(waiting, sorted(old, key=pods.is_ready)):
        if conflict := _find_conflict(pod, holder):
            name, namespace = fields.name(holder), fields.namespace(holder)
            return (
                f"the rollout is blocked by the old pod {name}, because {conflict} keeps its replacement from "
                f"starting. To let it proceed, run kubectl delete pod {name} -n {namespace}"
            )
    return ""


def _describe_refused_surge(obj: Object, objects: Objects, since: datetime) -> str:
    """Describe a quota that the old pods fill, so that it refuses a replacement that needs no more than they do."""
    refusal, history = fields.condition(obj, "ReplicaFailure"), list_revisions(obj, objects)
    quota = _EXCEEDED_QUOTA.search(fields.text(refusal, "message"))
    refused_at = fields.parse_moment(fields.text(refusal, "lastTransitionTime"))
    if quota is None or refusal.get("status") != "True" or (refused_at or since) < since - MAX_RECORDING_DELAY:
        return ""
    members = [pod for pod in list_pods(obj, objects) if not pods.is_finished(pod)]
    are_old = all(is_in_newest_revision(pod, obj, history) is False for pod in members)
    if not (members and are_old and len(history) > 1) or any(map(pods.is_terminating, members)):
        return ""
    new, old = ([c.get("resources") for c in fields.items(r.template, "spec", "containers")] for r in history[:2])
    if new != old and not quota["only_pods"]:
        return ""
    return (
        f"the rollout is blocked by the old pods, because ResourceQuota {quota['name']} has no room for a replacement "
        "beside them. To let it proceed, raise the quota, or set maxSurge to 0 and maxUnavailable to 1"
    )


def _find_conflict(pod: Object, holder: Object) -> str:
    """Name what a Pending pod cannot have while the other pod exists, or return an empty string."""
    node, holder_node = (fields.text(member, "spec", "nodeName") for member in (pod, holder))
    message = fields.text(fields.condition(pod, "PodScheduled"), "message")
    claims = sorted(_list_claims(pod) & _list_claims(holder))
    is_unmounted = fields.condition(pod, "PodReadyToStartContainers").get("status") == "False"
    conflicts = {
        "pod anti-affinity": "anti-affinity" in message and (_repels(pod, holder) or _repels(holder, pod)),
        "its host port": "free ports" in message and _list_host_ports(pod) & _list_host_ports(holder),
        f"its use of PersistentVolumeClaim {', '.join(claims)}": claims
        and ("ReadWriteOncePod" in message or (is_unmounted and node not in ("", holder_node))),
    }
    return next((name for name, is_present in conflicts.items() if is_present and holder_node), "")


def _repels(pod: Object, other: Object) -> bool:
    terms = fields.items(pod, "spec", "affinity", "podAntiAffinity", "requiredDuringSchedulingIgnoredDuringExecution")
    return any(matches_selector(fields.strings(other, "metadata", "labels"), t.get("labelSelector")) for t in terms)


def _list_claims(pod: Object) -> set[str]:
    return {fields.text(v, "persistentVolumeClaim", "claimName") for v in fields.items(pod, "spec", "volumes")} - {""}


def _list_host_ports(pod: Object) -> set[int | None]:
    ports = (port for container in fields.items(pod, "spec", "containers") for port in fields.items(container, "ports"))
    return {fields.integer(port, "hostPort") for port in ports} - {None, 0}


def _is_new(pod: Object, since: datetime, now: datetime) -> bool:
    """Return True for a pod created since the change and older than the failure grace period."""
    created = fields.created(pod)
    return created is not None and since - MAX_RECORDING_DELAY <= created <= now - FAILURE_GRACE_PERIOD


def _is_stalled(pod: Object, since: datetime, now: datetime) -> bool:
    """Return True if the pod lost readiness or found no node after the change, and has stayed so."""
    scheduled = fields.condition(pod, "PodScheduled")
    if scheduled.get("reason") == "Unschedulable":
        stalled_at = fields.created(pod)
    elif any(has_lost_readiness(pod, container) for container in pods.containers(pod)):
        stalled_at = fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime")
    else:
        return False
    return stalled_at is not None and since - MAX_RECORDING_DELAY <= stalled_at <= now - _MAX_STALL


def _is_persistent(problem: ContainerProblem) -> bool:
    """Return True if the container crashed repeatedly or never started."""
    return problem.reason != "NotReady" and (problem.exit_code is None or problem.restarts >= _MIN_RESTARTS)
