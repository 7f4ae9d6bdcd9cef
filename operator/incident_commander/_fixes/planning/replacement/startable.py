"""Refuse a plan whose new pods are known not to start. Pure."""

from collections.abc import Sequence

from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.kube import pods
from incident_commander._facts.kube.revisions import pods_of_revision
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._fixes.actions.patch.effects import starts_workload
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.replacement.order import list_active_pods, list_replaced_pods
from incident_commander._fixes.planning.replacement.references import list_missing_references
from incident_commander.errors import Refusal

_MAX_NAMES = 3


def require_startable(writes: Sequence[Write]) -> None:
    """Raise ``Refusal`` (``CannotStart``) if the new pods would lack a ConfigMap, Secret, key or claim."""
    for write in filter(_creates_pods, writes):
        holders = [write.situation.target, *list_active_pods(write.situation)]
        if missing := list_missing_references(write.plan.steps, write.situation, holders):
            message = f"the pods of {write.step.target} could not start without {format_names(missing, _MAX_NAMES)}"
            raise Refusal("CannotStart", message)


def _creates_pods(write: Write) -> bool:
    """Return True for a start, a rollout of serving pods, and a restored template whose pods are not all running."""
    step, situation = write.step, write.situation
    if not step.changes_pod_template:
        return starts_workload(step)
    if write.source is None:
        return any(map(pods.is_ready, list_replaced_pods(step, situation)))
    retained = pods_of_revision(write.revision, list_active_pods(situation)) if write.revision else ()
    return len(retained) < desired_pods(situation.target)
