"""A node refuses pods that the scheduler gave it: it counts otherwise, or a device of it is not well.

https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/lifecycle/predicate.go and
https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/cm/devicemanager/manager.go
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents.diagnosis.case import Case, grouped
from incident_agents.diagnosis.finding import Finding, of_object, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.lines import clean_line
from incident_commander.ports import Object

_SURE, _REPLACED = 88, 40
"""Its workload lacks pods, and it has enough by now: so it goes for a moment whenever a node starts anew."""
_UNPLACED = 70
"""Neither the node is known, nor who put the pods there."""
_REFUSED = re.compile(r"OutOf(?P<resource>\S+)|UnexpectedAdmissionError|TopologyAffinityError", re.IGNORECASE)
_DEVICE = re.compile(r"(?:unhealthy devices?|unavailable for) (?P<what>[\w./-]+)")


def refused(case: Case) -> Iterator[Finding]:
    """One finding for each node and reason, or for the workload, where it is not known to be the node's matter."""
    refused = []
    for workload in case.workloads:
        own = [pod for pod in workload.pods if _is_refused(case, pod)]
        if own and (found := _past_scheduler(workload, own)) is not None:
            yield found
        else:
            refused += [(workload, pod) for pod in own]
    for pairs in grouped(refused, lambda pair: (_node(pair[1]), fields.text(pair[1], "status", "reason"))).values():
        name = _node(pairs[0][1])
        node = case.find(kinds.NODE, "", name) or {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}
        if name:
            yield _finding(node, [w for w, _ in pairs], [pod for _, pod in pairs])


def _is_refused(case: Case, pod: Object) -> bool:
    made = fields.created(pod)
    reason = fields.text(pod, "status", "reason")
    return pods.phase(pod) == "Failed" and _REFUSED.fullmatch(reason) is not None and case.fresh(made)


def _node(pod: Object) -> str:
    return fields.text(pod, "spec", "nodeName")


def _past_scheduler(workload: Workload, refused: list[Object]) -> Finding | None:
    """Its template names a node that is full; or may do so, where nothing says on which node its pods were.

    https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/#nodename
    """
    last, bound = refused[-1], _node(fields.mapping(workload.object, "spec", "template"))
    reason = fields.text(last, "status", "reason")
    resource = short["resource"] if (short := _REFUSED.fullmatch(reason)) is not None else ""
    if not resource or (_node(last) and not bound):
        return None
    where = f"node {bound}" if bound else "their node"
    words = f"{where} has too little {resource} left, and refuses pods of {workload.ref} ({reason})"
    remedy = Remedy(
        f"If spec.nodeName in the template of {workload.short} passes by the scheduler, replace "
        f"it by a nodeSelector; else see who takes {resource} on their node past it (static pods, "
        "a second scheduler).",
        target=workload.short,
    )
    evidence = [citing.of_object(pod, "status.reason") for pod in refused[-2:]]
    if bound:
        words += ": nodeName puts them there, past the scheduler"
        remedy = Remedy(
            f"Replace nodeName in the template of {workload.short} by a nodeSelector, so that the "
            f"scheduler places its pods. If it must be node {bound}, free {resource} there, or "
            "request less.",
            target=workload.short,
        )
        evidence.insert(0, citing.of_object(workload.object, "spec.template.spec.nodeName"))
    return of_workload(
        Cause.UNSCHEDULABLE_RESOURCES,
        workload,
        refused,
        confidence=_REPLACED if workload.health.healthy is not False else _SURE if bound else _UNPLACED,
        summary=words,
        evidence=evidence,
        facts={"resource": resource, "reason": reason, "remedy": remedy},
    )


def _finding(node: Object, workloads: list[Workload], refused: list[Object]) -> Finding:
    name, reason = fields.name(node), fields.text(refused[-1], "status", "reason")
    message = clean_line(fields.text(refused[-1], "status", "message"))
    short = _REFUSED.fullmatch(reason)
    device = _DEVICE.search(message)
    if short is not None and short["resource"]:
        cause, facts = Cause.NODE_PRESSURE, {"condition": reason}
        facts["remedy"] = (
            f"Node {name} has less {short['resource']} left than the scheduler counts on: see who runs there past it "
            "(static pods, spec.nodeName, a second scheduler), or cordon it; new pods then go elsewhere."
        )
    else:
        what = device["what"] if device is not None else "its devices"
        cause, facts = Cause.NODE_FAULTY, {}
        facts["remedy"] = (
            f"Restart the device plugin for {what} on node {name}, and look at the device itself; until then cordon "
            "the node, so that new pods go elsewhere."
        )
    lacks = any(w.health.healthy is False for w in workloads)
    whose = ", ".join(dict.fromkeys(workload.ref for workload in workloads))
    return of_object(
        cause,
        node,
        confidence=_SURE if lacks else _REPLACED,
        summary=f"node {name} refuses pods that the scheduler gave it ({whose[:200]}): {reason}: {message[:300]}",
        evidence=[citing.of_object(pod, "status.message") for pod in refused[-3:]],
        facts={"node": name, "reason": reason, **facts},
        about=workloads,
    )
