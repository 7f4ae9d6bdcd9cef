"""What lets a pod find a node that its own rules keep it from: which rule, and how it is loosened."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import fields, placement
from incident_commander.ports import Object

RENAMED: Mapping[str, str] = {
    "node-role.kubernetes.io/master": "node-role.kubernetes.io/control-plane",
    "beta.kubernetes.io/arch": "kubernetes.io/arch",
    "beta.kubernetes.io/os": "kubernetes.io/os",
    "beta.kubernetes.io/instance-type": "node.kubernetes.io/instance-type",
    "failure-domain.beta.kubernetes.io/zone": "topology.kubernetes.io/zone",
    "failure-domain.beta.kubernetes.io/region": "topology.kubernetes.io/region",
}
"""Labels and taints that nodes do not have any more, and what they have instead:
https://kubernetes.io/docs/reference/labels-annotations-taints/"""


def loosened(case: Case, pod: Object, constraint: str) -> str:
    """The remedy for one of the constraints that the cause knows; empty where nothing more can be said.

    Of a release that came right before, the way back is shorter.
    """
    workload = case.workload_of(pod)
    if workload is not None and workload.recent_rollout and workload.before(Cause.UNSCHEDULABLE_AFFINITY) is not None:
        return ""
    short = workload.short if workload is not None else f"Pod/{fields.name(pod)}"
    if constraint == "nodeSelector":
        return _labelled(case.evidence.of(kinds.NODE), fields.strings(pod, "spec", "nodeSelector"), short)
    if constraint in ("podAntiAffinity", "hostPort") and workload is not None and workload.surges:
        return workload.one_by_one
    if constraint == "hostPort" and (taken := _taken(case, pod, workload)) is not None:
        return f"{taken[0]} has port {taken[1]} of the nodes already: give one of them another port, or do without one."
    if constraint in ("podAntiAffinity", "hostPort"):
        rule = "its podAntiAffinity" if constraint == "podAntiAffinity" else "its hostPort"
        looser = ", or make the rule preferred instead of required" if constraint == "podAntiAffinity" else ""
        return Remedy(
            f"Each pod of {short} wants a node for itself ({rule}): add a node, or run fewer replicas{looser}.",
            target=short,
        )
    return _spread(case, pod, workload, short) if constraint == "topologySpreadConstraints" else ""


def unlabelled(case: Case, pod: Object) -> str:
    """The label by which the pod must spread, and that no node has: the scheduler passes over nodes without it.

    https://kubernetes.io/docs/concepts/scheduling-eviction/topology-spread-constraints/#implicit-conventions
    """
    labels = [placement.labels_of(node) for node in case.evidence.of(kinds.NODE)]
    rules = fields.items(pod, "spec", "topologySpreadConstraints")
    keys = (fields.text(rule, "topologyKey") for rule in rules if rule.get("whenUnsatisfiable") != "ScheduleAnyway")
    return next((key for key in keys if any(labels) and not any(key in own for own in labels)), "")


def _spread(case: Case, pod: Object, workload: Workload | None, short: str) -> str:
    anyway = f"whenUnsatisfiable: ScheduleAnyway in topologySpreadConstraints of {short}"
    if (key := unlabelled(case, pod)) in RENAMED:
        return Remedy(
            f"Write {RENAMED[key]} as topologyKey of {short}: nodes do not have the old label any more.", target=short
        )
    if key:
        return (
            f"Set {anyway}, or a topologyKey that the nodes have; or label each: kubectl label nodes NODE {key}=VALUE"
        )
    if workload is not None and workload.kind != "Deployment":
        return f"Add a node where {short} has fewest pods, or set {anyway}."
    return f"Set {anyway}, or matchLabelKeys: [pod-template-hash], so that pods of the old revision do not count."


def _taken(case: Case, pod: Object, own: Workload | None) -> tuple[str, int] | None:
    """Another workload with a port of the node that the pod wants, and that port."""
    wanted = _host_ports(pod)
    for other in (w for w in case.workloads if w is not own) if wanted else ():
        for port in (_host_ports(other.living[0]) & wanted) if other.living else ():
            return other.ref, port
    return None


def _host_ports(pod: Object) -> set[int]:
    """On the node's network each port of a container is one of the node's."""
    key = "containerPort" if fields.flag(pod, "spec", "hostNetwork") else "hostPort"
    ports = (port for one in fields.items(pod, "spec", "containers") for port in fields.items(one, "ports"))
    return {number for port in ports if (number := fields.integer(port, key)) is not None}


def _labelled(nodes: Sequence[Object], selector: Mapping[str, str], short: str) -> str:
    """What no node has of a selector; nothing where the nodes were not read, or only the combination is missing."""
    if not nodes:
        return ""
    for key, value in selector.items():
        if any(placement.labels_of(node).get(key) == value for node in nodes):
            continue
        if (now := RENAMED.get(key)) is not None:
            return Remedy(
                f"Write {now} instead of {key} in nodeSelector of {short}: nodes do not have the old label any more.",
                target=short,
            )
        return Remedy(
            explanation=f"No node has the label {key}={value}:",
            action=f"correct nodeSelector of {short}, or: kubectl label nodes NODE {key}={value}",
            target=short,
        )
    return ""


def tolerated(pod: Object, taint: str) -> str:
    """What helps a pod that tolerates a taint by its former name."""
    former = next((old for old, new in RENAMED.items() if new == taint), "")
    if former and any(one.get("key") == former for one in fields.items(pod, "spec", "tolerations")):
        return f"Let it tolerate {taint} as well: nodes do not have the taint {former} any more."
    return ""
