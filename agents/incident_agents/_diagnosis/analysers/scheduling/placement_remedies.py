"""Advice for relaxing the placement constraints that make a pod unschedulable."""

from collections.abc import Mapping, Sequence

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology.nodes import RENAMED
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, placement
from incident_commander.api import kinds
from incident_commander.api.causes import Cause


def advise_on_constraint(case: Case, pod: Object, constraint: str) -> str:
    """Return advice for relaxing the constraint, or "" if there is nothing specific to add.

    Also return "" right after a rollout, because rolling back is the quicker fix.
    """
    workload = case.workload_of(pod)
    if workload is not None and workload.recent_rollout and workload.before(Cause.UNSCHEDULABLE_AFFINITY) is not None:
        return ""
    target = workload.short_ref if workload is not None else f"Pod/{fields.name(pod)}"
    if constraint == "nodeSelector":
        return _advise_on_node_selector(
            case.evidence.list_objects(kinds.NODE), fields.strings(pod, "spec", "nodeSelector"), target
        )
    if constraint in ("podAntiAffinity", "hostPort") and workload is not None and workload.surges:
        return workload.recreate_advice
    if constraint == "hostPort" and (conflict := _find_port_conflict(case, pod, workload)) is not None:
        return (
            f"{conflict[0]} already uses host port {conflict[1]}. Change or remove the hostPort of one of the two "
            "workloads."
        )
    if constraint in ("podAntiAffinity", "hostPort"):
        rule = "its podAntiAffinity" if constraint == "podAntiAffinity" else "its hostPort"
        alternative = ", or make the rule preferred instead of required" if constraint == "podAntiAffinity" else ""
        fewer = "" if workload is not None and workload.health.desired == 1 else ", or run fewer replicas"
        return Remedy(
            f"Each pod of {target} needs its own node ({rule}): add a node{fewer}{alternative}.", target=target
        )
    return _advise_on_spread(case, pod, workload, target) if constraint == "topologySpreadConstraints" else ""


def find_missing_topology_key(case: Case, pod: Object) -> str:
    """Return a required topologyKey that no node has as a label, or "". The scheduler skips nodes without it.

    https://kubernetes.io/docs/concepts/scheduling-eviction/topology-spread-constraints/#implicit-conventions
    """
    labels = [placement.get_labels(node) for node in case.evidence.list_objects(kinds.NODE)]
    rules = fields.items(pod, "spec", "topologySpreadConstraints")
    keys = (fields.text(rule, "topologyKey") for rule in rules if rule.get("whenUnsatisfiable") != "ScheduleAnyway")
    return next((key for key in keys if any(labels) and not any(key in node_labels for node_labels in labels)), "")


def _advise_on_spread(case: Case, pod: Object, workload: Workload | None, target: str) -> str:
    """Return advice for a topology spread constraint that cannot be satisfied."""
    relaxed_setting = f"whenUnsatisfiable: ScheduleAnyway in topologySpreadConstraints of {target}"
    if (key := find_missing_topology_key(case, pod)) in RENAMED:
        return Remedy(
            f"Set the topologyKey of {target} to {RENAMED[key]}: nodes no longer have the old label.", target=target
        )
    if key:
        return (
            f"Set {relaxed_setting}, or a topologyKey that the nodes have; or label each node: `kubectl label nodes "
            f"<NODE> {key}=<VALUE>`"
        )
    if workload is not None and workload.kind != "Deployment":
        return f"Add a node where {target} has fewest pods, or set {relaxed_setting}."
    return (
        f"Set {relaxed_setting}, or matchLabelKeys: [pod-template-hash], so that pods of the old revision do not count."
    )


def _find_port_conflict(case: Case, pod: Object, workload: Workload | None) -> tuple[str, int] | None:
    """Return the reference and port of another workload that uses one of the pod's host ports, or None."""
    ports = _get_host_ports(pod)
    for other in (w for w in case.workloads if w is not workload) if ports else ():
        for port in (_get_host_ports(other.active_pods[0]) & ports) if other.active_pods else ():
            return other.ref, port
    return None


def _get_host_ports(pod: Object) -> set[int]:
    """Return the pod's host ports. With hostNetwork, every container port is a host port."""
    key = "containerPort" if fields.flag(pod, "spec", "hostNetwork") else "hostPort"
    ports = (port for container in fields.items(pod, "spec", "containers") for port in fields.items(container, "ports"))
    return {number for port in ports if (number := fields.integer(port, key)) is not None}


def _advise_on_node_selector(nodes: Sequence[Object], selector: Mapping[str, str], target: str) -> str:
    """Return advice about the first nodeSelector label that no node has.

    Return "" if nodes were not collected or only the combination of labels is missing.
    """
    if not nodes:
        return ""
    for key, value in selector.items():
        if any(placement.get_labels(node).get(key) == value for node in nodes):
            continue
        if (replacement := RENAMED.get(key)) is not None:
            return Remedy(
                f"Replace {key} with {replacement} in the nodeSelector of {target}: nodes no longer have the old "
                "label.",
                target=target,
            )
        return Remedy(
            explanation=f"No node has the label {key}={value}.",
            action=f"Correct the nodeSelector of {target}, or run: `kubectl label nodes <NODE> {key}={value}`",
            target=target,
        )
    return ""


def advise_on_renamed_taint(pod: Object, taint: str) -> str:
    """Return advice if the pod tolerates the taint only under its deprecated name, otherwise ""."""
    former = next((old for old, new in RENAMED.items() if new == taint), "")
    if former and any(toleration.get("key") == former for toleration in fields.items(pod, "spec", "tolerations")):
        return f"Add a toleration for {taint}, which has replaced the taint {former}."
    return ""
