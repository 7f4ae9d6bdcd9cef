"""Check whether the evidence is complete enough for a Healthy verdict."""

from collections.abc import Sequence

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.listing import SYSTEM
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

_POD_KINDS = (kinds.POD, kinds.REPLICA_SET)
_WORKLOAD_KINDS = (*_POD_KINDS, kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.JOB, kinds.CRON_JOB)
_POD_COUNT_FIELDS = {
    "Deployment": "replicas",
    "ReplicaSet": "replicas",
    "StatefulSet": "replicas",
    "DaemonSet": "currentNumberScheduled",
}
"""The status field that holds the pod count, by kind."""


def describe_unread_workloads(case: Case, workloads: list[Workload]) -> str:
    """Describe the namespace's workloads and pods that exist but were not read, or return an empty string."""
    return _describe_unread(case, workloads, _WORKLOAD_KINDS)


def describe_unread_target_pods(case: Case) -> str:
    """Describe the target's pods that exist but were not read, or return an empty string."""
    workloads = [w for w in case.workloads if w.ref in case.target_refs]
    return _describe_unread(case, workloads, _POD_KINDS)


def _describe_unread(case: Case, workloads: list[Workload], needed: Sequence[Kind]) -> str:
    """Describe the kinds that were only partly listed, or else a workload with fewer pods than its status reports."""
    if partial := [kind.resource for kind in needed if kind.resource in case.evidence.partial]:
        return f"{', '.join(partial)} could not all be read"
    incomplete = [(w, len(w.pods), expected) for w in workloads if len(w.pods) < (expected := _get_pod_count(w))]
    if not incomplete or not case.evidence.was_collected(kinds.POD):
        return ""
    workload, read, expected = incomplete[0]
    more = f", and {len(incomplete) - 1} more workloads are incomplete" if len(incomplete) > 1 else ""
    return f"only {read} of {expected} pods of {workload.ref} were read{more}"


@cached_per_case
def describe_missing_logs(case: Case) -> list[str]:
    """Describe the workloads whose logs are missing: the target and related ones, or all if there is no target.

    Logs are needed from every unhealthy pod, or from one pod if all are healthy. Pods that never started have no logs.
    System components matter only when they are unhealthy.
    """
    relevant = case.target_refs | case.near_refs
    missing = []
    for workload in case.workloads:
        if case.evidence.target is not None and workload.ref not in relevant:
            continue
        started = [p for p in workload.active_pods if any(c.running or c.termination() for c in pods.containers(p))]
        without_logs = [p for p in started if not any(True for _ in case.logs(p))]
        is_system = workload.namespace == SYSTEM != case.evidence.namespace
        if any(case.is_unhealthy(p) for p in without_logs) or (
            started and len(without_logs) == len(started) and not is_system
        ):
            missing.append(workload.ref)
    if not missing:
        return []
    more = f" and {len(missing) - _MAX_LISTED} more" if len(missing) > _MAX_LISTED else ""
    return [f"logs of {', '.join(missing[:_MAX_LISTED])}{more}"]


_MAX_LISTED = 3


def _get_pod_count(workload: Workload) -> int:
    return fields.integer(workload.object, "status", _POD_COUNT_FIELDS.get(workload.kind, "")) or 0
