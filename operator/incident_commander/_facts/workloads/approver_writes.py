"""Recognise the edits with which an approver carries out a plan. Pure."""

from collections.abc import Iterable

from incident_commander._facts.changes.edits import ObjectEdit
from incident_commander.api.incident import StepRecord
from incident_commander.api.names import FIELD_MANAGER_REVERT
from incident_commander.api.plan import Step


def is_delegated_write(steps: Iterable[Step | StepRecord], edit: ObjectEdit) -> bool:
    """Return True for an edit by the approver's command, or by Helm in the release that a step rolls back.

    A removal has no author, so it counts only on the object that the step names. The caller checks the time.
    """
    return any(_is_written_by(step, edit) for step in steps)


def _is_written_by(step: Step | StepRecord, edit: ObjectEdit) -> bool:
    if (delegation := step.delegation) is None:
        return False
    revert = delegation.revert
    if not edit.author and str(edit.object) == str(revert.object if revert else step.target):
        return True
    return edit.author == FIELD_MANAGER_REVERT if revert else edit.helm_release == delegation.helm_release
