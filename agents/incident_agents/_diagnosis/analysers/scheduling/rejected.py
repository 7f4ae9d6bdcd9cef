"""Pods that the kubelet rejects at admission because of insufficient resources or an unhealthy device.

https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/lifecycle/predicate.go and
https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/cm/devicemanager/manager.go
"""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_REJECTION_REASON = re.compile(r"OutOf(?P<resource>\S+)|UnexpectedAdmissionError|TopologyAffinityError", re.IGNORECASE)
_DEVICE = re.compile(r"(?:unhealthy devices?|unavailable for) (?P<what>[\w./-]+)")


def find_kubelet_rejections(case: Case) -> Iterator[Finding]:
    """Yield a finding for each node and rejection reason, or for the workload if it may bypass the scheduler."""
    rejections = []
    for workload in case.workloads:
        rejected = [pod for pod in workload.pods if _is_rejected(case, pod)]
        if rejected and (finding := _check_scheduler_bypass(workload, rejected)) is not None:
            yield finding
        else:
            rejections += [(workload, pod) for pod in rejected]
    for pairs in group_by(
        rejections, lambda pair: (_get_node_name(pair[1]), fields.text(pair[1], "status", "reason"))
    ).values():
        name = _get_node_name(pairs[0][1])
        node = case.find(kinds.NODE, "", name) or {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}
        if name:
            yield _build_finding(node, [w for w, _ in pairs], [pod for _, pod in pairs])


def _is_rejected(case: Case, pod: Object) -> bool:
    created_at = fields.created(pod)
    reason = fields.text(pod, "status", "reason")
    return pods.phase(pod) == "Failed" and _REJECTION_REASON.fullmatch(reason) is not None and case.fresh(created_at)


def _get_node_name(pod: Object) -> str:
    return fields.text(pod, "spec", "nodeName")


def _check_scheduler_bypass(workload: Workload, rejected: list[Object]) -> Finding | None:
    """Return a finding if the template's nodeName pins pods to a full node, or may do so if the node is unknown.

    https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/#nodename
    """
    last, pinned_node = rejected[-1], _get_node_name(fields.mapping(workload.object, "spec", "template"))
    reason = fields.text(last, "status", "reason")
    resource = match["resource"] if (match := _REJECTION_REASON.fullmatch(reason)) is not None else ""
    if not resource or (_get_node_name(last) and not pinned_node):
        return None
    location = f"node {pinned_node}" if pinned_node else "their node"
    summary = f"{location} has insufficient {resource} and rejects pods of {workload.ref} ({reason})"
    remedy = Remedy(
        f"If the template of {workload.short_ref} sets spec.nodeName, replace it with a nodeSelector. Otherwise find "
        f"what uses {resource} on the node outside the scheduler's control (static pods, a second scheduler).",
        target=workload.short_ref,
    )
    evidence = [citing.cite_object(pod, "status.reason") for pod in rejected[-2:]]
    if pinned_node:
        summary += ": nodeName assigns them there, bypassing the scheduler"
        remedy = Remedy(
            f"Replace nodeName in the template of {workload.short_ref} with a nodeSelector so that the scheduler "
            "places "
            f"its pods. If they must run on node {pinned_node}, free {resource} there or request less.",
            target=workload.short_ref,
        )
        evidence.insert(0, citing.cite_object(workload.object, "spec.template.spec.nodeName"))
    return build_workload_finding(
        Cause.UNSCHEDULABLE_RESOURCES,
        workload,
        rejected,
        confidence=estimate(
            Basis.REPORTED if pinned_node else Basis.INTERPRETED, impact=workload.health.healthy is False
        ),
        summary=summary,
        evidence=evidence,
        facts={"resource": resource, "reason": reason, "remedy": remedy},
    )


def _build_finding(node: Object, workloads: list[Workload], rejected: list[Object]) -> Finding:
    """Build the finding for pods that a node's kubelet rejected at admission."""
    name, reason = fields.name(node), fields.text(rejected[-1], "status", "reason")
    message = clean_line(fields.text(rejected[-1], "status", "message"))
    match = _REJECTION_REASON.fullmatch(reason)
    device = _DEVICE.search(message)
    if match is not None and match["resource"]:
        cause, facts = Cause.NODE_PRESSURE, {"condition": reason}
        facts["remedy"] = (
            f"Node {name} has less free {match['resource']} than the scheduler assumes. Look for pods that bypass "
            "the scheduler (static pods, spec.nodeName, a second scheduler), or cordon the node."
        )
    else:
        device_name = device["what"] if device is not None else "the affected device"
        cause, facts = Cause.NODE_FAULTY, {}
        facts["remedy"] = (
            f"Restart the device plugin for {device_name} on node {name}, and check the device. Until then, cordon "
            "the node so that new pods run elsewhere."
        )
    has_impact = any(w.health.healthy is False for w in workloads)
    workload_refs = ", ".join(dict.fromkeys(workload.ref for workload in workloads))
    return build_object_finding(
        cause,
        node,
        confidence=estimate(Basis.REPORTED, impact=has_impact),
        summary=f"node {name} rejects pods scheduled on it ({workload_refs[:200]}): {reason}: {message}",
        evidence=[citing.cite_object(pod, "status.message") for pod in rejected[-3:]],
        facts={"node": name, "reason": reason, **facts},
        affected=workloads,
    )
