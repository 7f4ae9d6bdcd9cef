"""Observe whether an approver's write has arrived, from the change journals or the workload."""

import enum
from collections.abc import Sequence

from incident_commander._core.ports import ChangeHistory, Cluster, Object, Version
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._fixes.actions.fields import has_recorded_value, pointer
from incident_commander._fixes.actions.json_patch import is_target
from incident_commander._fixes.actions.restore.combine import combine_changes
from incident_commander._fixes.actions.restore.compute import Obstacle, RestoreRefused
from incident_commander._fixes.actions.restore.preview import build_recorded_object
from incident_commander._fixes.actions.restore.table import ChangeType
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import get_address
from incident_commander.api.delegation import RecordedRevert
from incident_commander.api.incident import StepRecord
from incident_commander.api.plan import Step

_ANNOTATIONS = pointer("spec", "template", "metadata", "annotations")


class Progress(enum.Enum):
    """The state of the change that a step takes back."""

    IN_EFFECT = enum.auto()
    REVERTED = enum.auto()
    OVERWRITTEN = enum.auto()
    """The same fields now have a third value."""
    UNKNOWN = enum.auto()


async def read_progress(cluster: Cluster, history: ChangeHistory | None, step: Step | StepRecord) -> Progress:
    """Observe a delegated step. Raises ``ClusterError``."""
    if step.delegation is None or (revert := step.delegation.revert) is None:
        return assess_rollback(step, await fetch_object(cluster, get_address(step.target)))
    versions = await history.versions(revert.kind, revert.object.namespace, revert.object.name) if history else ()
    return assess_revert(revert, versions)


def assess_rollback(step: Step | StepRecord, workload: Object | None) -> Progress:
    """Judge a Helm rollback by the pod template's checksums, if it has any. Manual edits can alter its other fields."""
    if workload is None or not is_target(step, workload):
        return Progress.OVERWRITTEN
    operations = [op for op in step.operations if op.path.startswith(_ANNOTATIONS)] or step.operations
    if all(has_recorded_value(workload, operation) for operation in operations):
        return Progress.REVERTED
    paths = {operation.path for operation in operations}
    is_unchanged = all(has_recorded_value(workload, field) for field in step.pre_image if field.path in paths)
    return Progress.IN_EFFECT if is_unchanged else Progress.OVERWRITTEN


def assess_revert(revert: RecordedRevert, versions: Sequence[Version]) -> Progress:
    """Judge a revert by an object's versions, newest first."""
    reverted, _ = _split_history(revert, versions)
    return _assess_version(revert, reverted, versions[0]) if reverted and versions[0].confirmed else Progress.UNKNOWN


def find_reverting_change(revert: RecordedRevert, versions: Sequence[Version]) -> ObjectChange | None:
    """Return the entry with which the revert arrived. Reverting it in turn is the undo."""
    reverted, later = _split_history(revert, versions)
    return next((c for c in reversed(later) if _assess_version(revert, reverted, c.version) is Progress.REVERTED), None)


def _split_history(
    revert: RecordedRevert, versions: Sequence[Version]
) -> tuple[list[ObjectChange], list[ObjectChange]]:
    """Return the entries to revert and the later ones, both newest first. An ID means its last occurrence."""
    history = list_edits(versions)
    positions = {change.id: index for index, change in reversed([*enumerate(history)])}
    if not positions.keys() >= set(revert.changes):
        return [], []
    indexes = sorted(positions[id_] for id_ in revert.changes)
    return [history[index] for index in indexes], history[: indexes[0]]


def _assess_version(revert: RecordedRevert, reverted: Sequence[ObjectChange], version: Version) -> Progress:
    if revert.change_type == ChangeType.DELETED:
        return Progress.IN_EFFECT if version.is_deletion else Progress.REVERTED
    if version.missing_content is not None:
        return Progress.UNKNOWN
    if revert.change_type == ChangeType.CREATED and version.digest == reverted[0].version.digest:
        return Progress.IN_EFFECT  # An undo creates the object with another UID.
    before = reverted[-1].before
    if version.digest == (before.digest if before else ""):
        return Progress.REVERTED
    try:
        combine_changes(build_recorded_object(version), reverted, is_autoscaled=False)
    except RestoreRefused as refusal:
        return Progress.REVERTED if refusal.obstacle is Obstacle.NOTHING_TO_CHANGE else Progress.OVERWRITTEN
    return Progress.IN_EFFECT
