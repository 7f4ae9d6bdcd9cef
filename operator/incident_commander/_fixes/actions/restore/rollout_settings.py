"""The fields beside a pod template that govern its rollout, which a rollback can restore in the same write."""

from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions import rollouts
from incident_commander._fixes.actions.restore.compute import Obstacle, Restore, RestoreRefused, compute_restore
from incident_commander._fixes.actions.restore.span import Span
from incident_commander.errors import Refusal

WITH_SETTINGS = "withSettings"
"""A parameter of RollbackRollout, with the versions around the edit."""
ROLLOUT_SETTINGS = ("strategy", "updateStrategy", "minReadySeconds", "progressDeadlineSeconds")
"""Replicas follow the load rather than the release, and a lower revisionHistoryLimit would delete the undo's way."""


def restore_rollout_settings(situation: Situation, span: Span) -> Restore:
    """Return the write that reverts the span's rollout settings. Raises ``Refusal`` if it would hold back pods."""
    versions, target = situation.versions or (), situation.target
    before, after = span.select(versions)
    if situation.is_deleted or before is None or after.uid != fields.text(target, "metadata", "uid"):
        raise RestoreRefused(Obstacle.NOT_RECORDED, f"the change journals lack that edit of {reference(target)}")
    restore = compute_restore(after.kind, target, before, after, paths=[f"/spec/{name}" for name in ROLLOUT_SETTINGS])
    rollouts.require_rolling(restore.result or {})
    if fields.integer(restore.result, "spec", "updateStrategy", "rollingUpdate", "partition"):
        raise Refusal("RolloutPaused", f"the earlier partition of {reference(target)} would keep failing pods")
    return restore
