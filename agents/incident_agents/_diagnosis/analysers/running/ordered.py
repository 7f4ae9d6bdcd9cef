"""Detection of deadlocks in StatefulSets with OrderedReady pod management."""

import re
from collections.abc import Iterator
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_READY_TIMEOUT, _REPLACEMENT_TIMEOUT = timedelta(minutes=2), timedelta(seconds=10)
"""Time allowed for a pod to become ready, and for the controller to replace a pod that cannot start."""
_JOIN_TIMEOUT = timedelta(minutes=5)
"""Running members normally discover each other within this time."""
_REVISION_LABEL = "controller-revision-hash"
_QUORUM_KEYWORDS = ("quorum", "elect", "discover", "peers", "members", "nodes", "mnesia", "primary", "leader")
"""Lower-case keywords that preselect log lines about missing peers."""
_WAITING_FOR_PEERS = re.compile(
    r"election requires at least|not discovered|(master|leader|cluster-manager) not|no (known )?(leader|master|quorum)|"
    r"(have|without|lost|no|not|reach) .{0,12}quorum|waiting for .{0,40}(quorum|members|peers|nodes|mnesia|leader)|"
    r"not enough (nodes|members|peers)|non-primary",
    re.IGNORECASE,
)


def check_ordered_rollout(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield at most one finding for a StatefulSet that is blocked on an unready pod."""
    if fields.text(workload.object, "spec", "podManagementPolicy") in ("", "OrderedReady"):
        findings = [*_check_outdated_pod(case, workload), *_check_quorum_deadlock(case, workload)]
        yield from findings[:1]


def _check_quorum_deadlock(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield a finding if a pod needs a quorum to become ready, but its peers are only created once it is ready."""
    spec, living = workload.object, workload.active_pods
    replicas = fields.integer(spec, "spec", "replicas") or 1
    if not living or 2 * len(living) > replicas or any(pods.is_ready(pod) for pod in living):
        return
    pod = living[-1]
    created_at = fields.created(pod)
    if created_at is None or case.now - created_at < _JOIN_TIMEOUT:
        return
    for parsed_log in map(case.listen, case.logs(pod)):
        for remark in parsed_log.iter_containing(_QUORUM_KEYWORDS):
            if _WAITING_FOR_PEERS.search(remark.line) and parsed_log.recency(remark.last) >= RECENCY_RECENT:
                yield _build_deadlock_finding(workload, pod, replicas, citing.cite_log(parsed_log.log, remark.line))
                return


def _build_deadlock_finding(workload: Workload, pod: Object, replicas: int, log_line: Citation) -> Finding:
    """Build a finding that recommends parallel pod management.

    https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#parallel-pod-management
    """
    name, namespace = workload.name, workload.namespace
    return build_workload_finding(
        Cause.ROLLOUT_STUCK,
        workload,
        [pod],
        confidence=estimate(Basis.OBSERVED, "pod log"),
        summary=(
            f"pod {fields.name(pod)} waits for the other members of its cluster, but OrderedReady pod management "
            f"creates them only after it is ready: {len(workload.active_pods)} of {replicas} exist"
        ),
        evidence=[
            log_line,
            citing.cite_object(workload.object, "spec.podManagementPolicy"),
            citing.cite_object(workload.object, "status.replicas"),
        ],
        facts={
            "reason": "WaitsForOthers",
            "remedy": (
                "Delete only the StatefulSet, keeping its pods, and recreate it with podManagementPolicy: Parallel: "
                f"`kubectl delete statefulset {name} -n {namespace} --cascade=orphan`"
            ),
            "avoid": "deleting its claims: they still hold the members' data",
        },
    )


def _check_outdated_pod(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield a finding if an unready pod of a superseded revision blocks the rollout instead of being replaced."""
    spec = workload.object
    observed = fields.integer(spec, "status", "observedGeneration") == fields.integer(spec, "metadata", "generation")
    strategy = fields.text(spec, "spec", "updateStrategy", "type") or "RollingUpdate"
    update_revision = fields.text(spec, "status", "updateRevision")
    for pod in workload.pods if strategy == "RollingUpdate" and update_revision and observed else ():
        labels = fields.strings(pod, "metadata", "labels")
        created_at = fields.created(pod)
        if (
            pods.is_ready(pod)
            or pods.is_terminating(pod)
            or labels.get(_REVISION_LABEL, update_revision) == update_revision
            or _is_below_partition(spec, pod)
        ):
            continue
        problems = pods.find_container_problems(pod)
        only_unready = all(problem.reason == "NotReady" for problem in problems)
        if (
            problems
            and created_at is not None
            and case.now - created_at >= (_READY_TIMEOUT if only_unready else _REPLACEMENT_TIMEOUT)
        ):
            yield _build_outdated_pod_finding(workload, pod, labels[_REVISION_LABEL], update_revision)
            return


def _is_below_partition(spec: Object, pod: Object) -> bool:
    """Return True if the rolling update partition intentionally keeps the pod at its revision."""
    partition = fields.integer(spec, "spec", "updateStrategy", "rollingUpdate", "partition") or 0
    ordinal = fields.name(pod).rpartition("-")[2]
    return ordinal.isdigit() and int(ordinal) < partition


def _build_outdated_pod_finding(workload: Workload, pod: Object, revision: str, update_revision: str) -> Finding:
    """Build the finding for a StatefulSet update blocked by an unready pod of the old revision."""
    name = fields.name(pod)
    return build_workload_finding(
        Cause.ROLLOUT_STUCK,
        workload,
        [pod],
        confidence=estimate(Basis.REPORTED, "pod revision"),
        summary=(
            f"pod {name} is still on revision {revision} and is not becoming ready; OrderedReady pod management "
            f"blocks the update to {update_revision}: it continues once {name} is deleted"
        ),
        evidence=[
            citing.cite_object(workload.object, "status.updateRevision"),
            citing.cite_object(pod, "metadata.labels"),
            citing.cite_object(pod, "status.phase"),
        ],
        facts={
            "reason": "PodOfOldRevision",
            "remedy": (
                f"Delete pod {name} so that the controller recreates it with the current revision: `kubectl delete "
                f"pod {name} -n {workload.namespace}`"
            ),
            "avoid": "deleting its claim: the new pod reuses the data",
        },
    )
