"""Whether a workload still lacks a pod that it has lost. Pure."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.workloads.pod_history import may_have_served
from incident_commander._facts.workloads.topology import Topology


def is_replaced(pod: Object, topology: Topology) -> bool:
    """Return True if the pod is terminating or evicted, and its workload has had all replicas without it.

    A successor that failed after it had served, or that belongs to another revision, has a failure of its own.
    """
    if not _is_gone(pod) or fields.integer(workload := topology.top(pod), "spec", "replicas") is None:
        return False
    live = (other for other in topology.pods_of(workload) if not _is_gone(other))
    successors = sum(may_have_served(other) or topology.owner(other) != topology.owner(pod) for other in live)
    return successors >= desired_pods(workload)


def _is_gone(pod: Object) -> bool:
    return pods.is_terminating(pod) or pods.is_finished(pod)
