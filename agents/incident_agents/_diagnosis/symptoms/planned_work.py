"""Detect signs of maintenance, during which a scale-down may be intentional."""

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields


def describe_maintenance(case: Case, workload: Workload) -> str:
    """Describe a sign of maintenance in the namespace: another workload scaled to zero, or a new Job or bare pod."""
    for other in (w for w in case.workloads if w.namespace == workload.namespace and w is not workload):
        if fields.integer(other.object, "spec", "replicas") == 0 and case.events(other.object):
            return f"{other.ref} was scaled to zero as well"
        if other.kind in ("Job", "Pod") and case.fresh(fields.created(other.object)):
            return f"{other.ref} was started recently"
    return ""
