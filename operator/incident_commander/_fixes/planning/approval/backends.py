"""Find a restored selector that would mix the pods of several workloads behind one Service. Pure."""

from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.dependants import group_by_owner
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander.api import kinds
from incident_commander.api.blast_radius import Dependency

_MAX_NAMES = 3


def explain_mixed_backends(write: Write) -> str | None:
    """Name the workloads that would share the traffic. The edit may have been meant to keep one of them out."""
    if write.source is None or write.step.target.kind != kinds.SERVICE.kind or write.after is None:
        return None
    if fields.mapping(write.after, "spec", "selector") == fields.mapping(write.before, "spec", "selector"):
        return None
    related = write.situation.related
    selected = (pod for pod in list_pods(write.after, related) if not pods.is_finished(pod))
    names = [
        build_target_ref(each.workload).short_ref for each in group_by_owner(selected, Dependency.BACKEND, related)
    ]
    if len(names) < 2:
        return None
    return (
        f"the restored {write.step.target} would send traffic to {format_names(names, _MAX_NAMES)}, "
        "and the change may have been meant to exclude one"
    )
