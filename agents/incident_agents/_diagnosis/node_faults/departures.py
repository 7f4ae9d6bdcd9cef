"""Workloads with no ready pod after their node was shut down or scaled down."""

from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.symptoms.explained_alerts import ended_at
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_SHUTDOWN_REASONS = frozenset(("Terminated", "NodeShutdown", "Shutdown"))
"""Pod status reasons set by the kubelet during graceful node shutdown. Early versions used ``Shutdown``.

https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/nodeshutdown/nodeshutdown_manager.go
"""
_SCALE_DOWN_REASON = "ScaleDown"
"""Cluster Autoscaler's event about each pod that it evicts: "deleting pod for node scale down".
https://github.com/kubernetes/autoscaler/blob/master/cluster-autoscaler/core/scaledown/actuation/drain.go"""


def find_pods_lost_with_node(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload that lost its pods with a node.

    Jobs and failing replacement pods are left to other analysers.
    """
    for workload in case.workloads:
        if workload.kind in ("Job", "CronJob") or workload.ready:
            continue
        removed = [
            (pod, finding)
            for pod in workload.pods
            if (finding := _explain_pod_removal(case, workload, pod)) is not None
        ]
        names = {fields.name(pod) for pod, _ in removed}
        replacements = (pod for pod in workload.active_pods if fields.name(pod) not in names)
        if (
            removed
            and workload.health.healthy is False
            and all(_is_starting_normally(case, pod) for pod in replacements)
        ):
            yield removed[0][1]


def _is_starting_normally(case: Case, pod: Object) -> bool:
    """Return True if the pod is scheduled and has no warnings or failures."""
    warned = any(fields.text(event, "type") == "Warning" for event in case.events(pod))
    return not (
        warned or pods.find_container_problems(pod) or fields.condition(pod, "PodScheduled").get("status") != "True"
    )


def _explain_pod_removal(case: Case, workload: Workload, pod: Object) -> Finding | None:
    """Return a finding if the pod was removed by a node scale-down or shutdown."""
    name, host = fields.name(pod), fields.text(pod, "spec", "nodeName")
    node, reason = f"node {host}" if host else "node", fields.text(pod, "status", "reason")
    if events := case.events(pod, _SCALE_DOWN_REASON):
        remover, reason, evidence = "cluster-autoscaler", _SCALE_DOWN_REASON, [citing.cite_event(events[0])]
        summary = f"the autoscaler evicted pod {name} to scale down its {node}"
        remedy = (
            "Wait for the replacement pod. To prevent a recurrence, run two replicas with a PodDisruptionBudget, or "
            'annotate the pods with cluster-autoscaler.kubernetes.io/safe-to-evict: "false".'
        )
    elif reason in _SHUTDOWN_REASONS and case.fresh(ended_at(pod) or fields.created(pod)):
        remover, evidence = "kubelet", [citing.cite_object(pod, f"status.{part}") for part in ("reason", "message")]
        summary = f"pod {name} was terminated because its {node} was shut down"
        replaced = (
            "No controller will replace this pod: delete and recreate it."
            if workload.kind == "Pod"
            else _REPLACEMENT_REMEDY
        )
        remedy = f"{replaced} If the node is a spot instance, keep some replicas on on-demand nodes."
    else:
        return None
    return build_workload_finding(
        Cause.REMOVED_BY_CONTROLLER,
        workload,
        [pod],
        confidence=estimate(Basis.OBSERVED, alternatives=1),
        summary=f"{summary}, and no other pod is known to be ready",
        evidence=evidence,
        facts={"remover": remover, "reason": reason, "remedy": remedy},
    )


_REPLACEMENT_REMEDY = "Check that a replacement pod exists (kubectl get pods). The terminated pod can be deleted."
