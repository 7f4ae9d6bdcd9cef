"""Revert several of an object's journal entries in one write, as ``kubectl incident revert`` does."""

from collections.abc import Sequence
from dataclasses import replace

from incident_commander._core.ports import Object
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.kube.owners import scale_target
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.restore.compute import Obstacle, Restore, RestoreRefused, compute_restore
from incident_commander._fixes.actions.restore.diff import diff_fields
from incident_commander._fixes.actions.restore.table import Method
from incident_commander.api import kinds


def has_autoscaler(ref: str, objects: Objects) -> bool:
    """Return True if a HorizontalPodAutoscaler scales the workload ``Kind/namespace/name``."""
    scaled = (scale_target(hpa, objects) for hpa in objects.get(kinds.HORIZONTAL_POD_AUTOSCALER.resource, ()))
    return ref in map(reference, filter(None, scaled))


def combine_changes(live: Object | None, changes: Sequence[ObjectChange], *, is_autoscaled: bool) -> Restore:
    """Return one write that reverts an object's changes, given newest first. Raises ``RestoreRefused``."""
    kind, name = changes[0].version.kind, changes[0].ref
    # An autoscaler owns the replica count, but does not scale up from zero.
    keep = ["/spec/replicas"] if is_autoscaled and live is not None and desired_pods(live) else []
    restores: list[Restore] = []
    nothing = RestoreRefused(Obstacle.NOTHING_TO_CHANGE, f"the changes to {name} cancel each other out")
    for change in changes:
        state = restores[-1].result if restores else live
        if restores and state is None:
            raise RestoreRefused(Obstacle.CHANGED_SINCE, f"revert the creation and deletion of {name} separately")
        try:
            restores.append(compute_restore(kind, state, change.before, change.version, keep=keep))
        except RestoreRefused as refusal:
            if refusal.obstacle is not Obstacle.NOTHING_TO_CHANGE or len(changes) == 1:
                raise
    if not restores:
        raise nothing
    last, skipped = restores[-1], [path for restore in restores for path in restore.skipped]
    last = replace(last, notes=list(dict.fromkeys(note for restore in restores for note in restore.notes)))
    if live is None or last.result is None:
        return replace(last, method=last.method if live else Method.CREATE, live=live, values={}, skipped=skipped)
    values, pins = diff_fields("", live, last.result)
    if not values:
        raise nothing
    return replace(last, live=live, values=values, pins=pins, skipped=skipped)
