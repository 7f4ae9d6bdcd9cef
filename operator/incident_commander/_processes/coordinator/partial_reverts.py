"""Report the fields that remain changed after a fix that reverted only part of an edit."""

from collections.abc import Iterator, Sequence
from contextlib import suppress

from incident_commander._core.ports import ChangeHistory, Cluster, Object
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._facts.kube.owners import scale_target
from incident_commander._facts.redaction.markers import redact_content
from incident_commander._fixes.actions.json_patch import preview_patch
from incident_commander._fixes.actions.restore.compute import (
    RestoreRefused,
    compute_restore,
    format_paths,
    trace_revert,
)
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import written_address
from incident_commander.api.incident import Attempt, StepOutcome
from incident_commander.api.kinds import HORIZONTAL_POD_AUTOSCALER
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.errors import ClusterError, Refusal


async def describe_partial_reverts(cluster: Cluster, history: ChangeHistory, attempt: Attempt) -> str:
    """Describe the rest of the edits that the attempt partly reverted. Unreadable objects are skipped."""
    notes: list[str] = []
    for step in (s for s in attempt.steps if s.outcome is StepOutcome.APPLIED and s.undo_operations):
        with suppress(ClusterError, Refusal):
            at = written_address(step)
            edits = list_edits(await history.versions(at.kind, at.namespace, at.name))
            if edits and (live := await fetch_object(cluster, at)):
                autoscalers = await cluster.list(HORIZONTAL_POD_AUTOSCALER, at.namespace)
                is_scaled = any(scale_target(hpa, {at.kind.resource: [live]}) for hpa in autoscalers)
                unfixed = preview_patch(step.model_copy(update={"operations": step.undo_operations}), live)
                notes += _describe_edits(edits, unfixed, live, ["/spec/replicas"] if is_scaled else [])
    return ". ".join([*dict.fromkeys(notes)][:2])  # More would not fit in the status message.


def _describe_edits(edits: Sequence[ObjectChange], unfixed: Object, live: Object, keep: Sequence[str]) -> Iterator[str]:
    """Describe each edit that is partly reverted in ``live``. A restored field belongs to its newest matching edit."""
    kind, restored_by_fix, edited_later = edits[0].version.kind, set[str](), set[str]()
    states = [redact_content(kind, obj) for obj in (unfixed, live)]
    for edit in (edit for edit in edits if edit.version.by != FIELD_MANAGER_EXECUTOR):
        if edit.before is None or edit.before.content is None or edit.version.content is None:
            continue
        own, was, now = (trace_revert(edit.before, edit.version, s, keep) for s in (edit.version.content, *states))
        restored = {*was.reverted, *was.conflicts} - {*now.reverted, *now.conflicts} - restored_by_fix
        if restored and (rest := [path for path in now.reverted if path not in edited_later]):
            note = f"An edit of {kind.kind}/{edit.version.name} was only partly reverted"
            note += f". Still changed: {format_paths(rest)}"
            with suppress(RestoreRefused):
                if (
                    not compute_restore(kind, live, edit.before, edit.version, keep=keep).skipped
                    and edit.revert_command
                ):
                    note += f". To revert the rest, run `{edit.revert_command}`"
            yield note
        restored_by_fix |= restored
        edited_later.update(own.reverted)
