"""The conditions under which an approver may start a stopped workload, or stop one backend of a Service."""

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.restore.table import OWNERSHIP_PREFIXES
from incident_commander.api import kinds
from incident_commander.errors import Refusal


def require_may_start(situation: Situation) -> None:
    """Raise ``Refusal`` if the workload was stopped on purpose, or if undoing its start would delete volumes.

    An HPA without an owner, and with a minimum of one or more, is inactive at zero replicas.
    """
    target, scalers = situation.target, situation.related.get(kinds.HORIZONTAL_POD_AUTOSCALER.resource, ())
    deciders = [owner.kind for obj in (target, *scalers) if (owner := find_controller(obj))]
    deciders += [reference(hpa) for hpa in scalers if fields.integer(hpa, "spec", "minReplicas") == 0]
    if deciders:
        raise Refusal("StoppedOnPurpose", f"{deciders[0]} decides how many replicas {reference(target)} has")
    if notes := _list_notes(situation):
        raise Refusal("StoppedOnPurpose", f"{reference(target)} was stopped and annotated with {min(notes)}")
    if fields.text(target, "spec", "persistentVolumeClaimRetentionPolicy", "whenScaled") == "Delete":
        raise Refusal("KeepsData", f"undoing the start of {reference(target)} would delete its volumes")


def has_other_backends(situation: Situation) -> bool:
    """Return True if the Deployment is stateless, and each of its Services has at least as many other ready pods."""
    ready = sum(fields.integer(peer, "status", "readyReplicas") or 0 for peer in situation.other_backends)
    return 0 < desired_pods(situation.target) <= ready and not has_claims(situation.target)


def _list_notes(situation: Situation) -> list[str]:
    """Return the annotations that the workload has gained since its last recorded version with replicas."""
    recorded = [version.content for version in situation.versions or () if version.content]
    if (running := next(filter(desired_pods, recorded), None)) is None:
        return []
    before, after = (fields.strings(content, "metadata", "annotations") for content in (running, recorded[0]))
    return [key for key in after.keys() - before.keys() if not key.startswith(OWNERSHIP_PREFIXES)]
