"""Work out the writes and commands that take a change back, while keeping later edits where that is possible."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from incident_agents.diagnosis._attribution.admission import is_refused_by, list_mutated_pods
from incident_agents.diagnosis.case import Case, cached_per_case, group_by
from incident_agents.diagnosis.workload import Workload
from incident_commander.actions._restore.compute import Obstacle, RestoreRefused, compute_restore
from incident_commander.actions._restore.span import Span
from incident_commander.actions._restore.table import Reverter, find_reverter
from incident_commander.actions.ownership import find_declared_owner
from incident_commander.api.plan import ActionName
from incident_commander.evidence._workloads.changes import Change, ChangeKind, ObjectEdit
from incident_commander.evidence.config_state import has_started_since
from incident_commander.evidence.edited import ObjectChange, list_edits
from incident_commander.evidence.kube import fields
from incident_commander.planning._change_steps import Reversal
from incident_commander.ports import Object, Version
from incident_commander.ports.change_history import Unavailable

_EDITABLE = (ChangeKind.CONFIG, ChangeKind.SCALING, ChangeKind.AUTOSCALER, ChangeKind.SERVICE, ChangeKind.ROUTE)


@dataclass(slots=True)
class Revert:
    """The way back from a change."""

    writes: list[Reversal] = field(default_factory=list)
    """Empty unless the executor can revert every part that can be reverted at all."""
    entries: list[ObjectChange] = field(default_factory=list)
    """The journal entries for ``kubectl incident revert``."""
    deviations: list[str] = field(default_factory=list)
    """How the result differs from the state before the change."""
    obstacles: list[str] = field(default_factory=list)
    """Why parts of the change cannot be reverted."""
    is_last_edit: bool = True
    """Whether each write only takes back the last edit of an object that exists."""
    is_recorded: bool = True
    """Whether the entries cover every write."""
    needs_user: bool = False

    @property
    def is_needed(self) -> bool:
        """Whether any part of the change is still in effect."""
        return bool(self.writes or self.entries or self.obstacles)


def plan_revert(case: Case, change: Change, subject: Workload | None) -> Revert:
    """Return at most one write for each object. A new pod template also makes the pods load reverted configuration."""
    revert = Revert()
    edits = [edit for edit in change.edits if edit.kind is not ChangeKind.RESTART]
    groups = group_by(edits, lambda edit: str(edit.object))
    for ref in sorted(groups, key=lambda ref: (ref in case.by_ref, min(edit.kind.value for edit in groups[ref]))):
        _add_object(case, groups[ref], revert)
    written = {str(write.target) for write in revert.writes}
    for edit in [edit for edit in edits if str(edit.object) in written]:
        for write in _iter_follow_ups(case, change, edit, subject):
            if all(str(write.target) != str(other.target) for other in revert.writes):
                revert.writes.append(write)
    if revert.needs_user:
        revert.writes.clear()
    return revert


def _add_object(case: Case, edits: Sequence[ObjectEdit], revert: Revert) -> None:
    target, journal = edits[0].object, _index_journal(case).get(str(edits[0].object), [])
    entries, refusal = _select_entries(edits, journal)
    write = _revert_last_edit(case, edits, journal)
    if write is None and refusal is not None and refusal.obstacle is Obstacle.NOTHING_TO_CHANGE:
        last = edits[-1]
        if not (last.is_current and last.recorded and (hidden := last.recorded.version.changed_redactions)):
            return
        refusal = RestoreRefused(Obstacle.REDACTED, "its previous values are redacted in the change journals", hidden)
    revert.entries += entries
    if write is not None:
        revert.is_recorded &= bool(entries)
        revert.writes.append(write)
        if write.action is ActionName.ROLLBACK_ROLLOUT and any(edit.kind is ChangeKind.SCALING for edit in edits):
            revert.deviations.append(f"{target.short_ref} remains scaled")
        return
    revert.is_last_edit = False
    if entries:
        before, after = entries[-1].before, entries[0].version
        reverter = find_reverter(target.kind, target.namespace, Span.between(before, after).change_type)
        revert.needs_user |= edits[0].is_shared or reverter is Reverter.USER
        revert.writes.append(Reversal.restore(target, before, after))
        if len(entries) > len(edits):
            revert.deviations.append(f"it also discards a later edit of {target.short_ref}")
    elif rollback := _roll_back(case, edits):
        revert.is_recorded = False
        revert.writes.append(rollback)
        revert.deviations.append(f"it also discards a later release of {target.short_ref}")
    else:
        revert.obstacles.append(str(refusal))
        revert.deviations.append(f"{target.short_ref} remains {edits[-1].verb}")


def _revert_last_edit(case: Case, edits: Sequence[ObjectEdit], journal: Sequence[ObjectChange]) -> Reversal | None:
    """Return the write that needs only a revision or the previous version, if nothing has changed since."""
    last = edits[-1]
    if last.is_shared or any(edit.verb in ("created", "deleted", "re-created") for edit in edits):
        return None
    if any(edit.kind is ChangeKind.RELEASE and edit.is_current for edit in edits):
        return _roll_back(case, edits)
    if (entry := last.recorded) is not None and journal:
        is_whole = not entry.version.redacted and not (entry.before and entry.before.redacted)
        if len(edits) > 1 or journal[0].id != entry.id or not is_whole or Change((last,)).is_own:
            return None
    return Reversal(ActionName.REVERT_CHANGE, last.object) if last.kind in _EDITABLE and last.is_current else None


def _roll_back(case: Case, edits: Sequence[ObjectEdit]) -> Reversal | None:
    previous = next(filter(None, (edit.previous_revision for edit in edits)), None)
    if previous is None:
        return None
    # If the previous rollout failed, an earlier revision was serving before the change.
    released = case.by_ref.get(str(edits[0].object))
    served = released.served if released is not None and released.previous_healthy == "false" else None
    number = min(revision.number for revision in (previous, served) if revision)
    return Reversal(ActionName.ROLLBACK_ROLLOUT, edits[0].object, str(number))


def _select_entries(
    edits: Sequence[ObjectEdit], journal: Sequence[ObjectChange]
) -> tuple[list[ObjectChange], RestoreRefused | None]:
    """Return an object's entries to revert, newest first: the edits', and later ones that changed the same fields."""
    recorded = [edit.recorded for edit in reversed(edits) if edit.recorded is not None]
    reasons = (edit.recorded.unavailable if edit.recorded else Unavailable.NOT_RECORDED for edit in edits)
    if missing := next((reason for reason in reasons if reason not in (None, Unavailable.WITHHELD)), None):
        return [], RestoreRefused(Obstacle.NOT_RECORDED, f"for {edits[0].object.short_ref}, {missing.explanation}")
    keys = {(entry.id, entry.version.at) for entry in recorded}
    indexes = [index for index, entry in enumerate(journal) if (entry.id, entry.version.at) in keys]
    refusal = RestoreRefused(Obstacle.NOTHING_TO_CHANGE, "it was reverted")
    if not indexes:
        return recorded, None
    current, before = journal[0].version, journal[indexes[-1]].before
    if current.digest == (before.digest if before else ""):
        return [], refusal
    if edits[0].is_shared:
        altering = [journal[index] for index in indexes if journal[index].change_type != "Restarted"]
        return altering, None if altering else refusal
    for newest in range(indexes[0], -1, -1):
        try:
            compute_restore(current.kind, _build_object(current), before, journal[newest].version)
        except RestoreRefused as error:
            refusal = error
            if error.obstacle is not Obstacle.CHANGED_SINCE:
                break
        else:
            later, *earlier = journal[newest : indexes[-1] + 1]
            return [later, *(entry for entry in earlier if entry.change_type not in ("Deleted", "Restarted"))], None
    return [], refusal


@cached_per_case
def _index_journal(case: Case) -> dict[str, list[ObjectChange]]:
    return group_by(list_edits(case.evidence.versions), lambda entry: entry.ref)


def _build_object(version: Version) -> Object | None:
    """Stand in for the live object, which the evidence holds only in part. The planner reads the real one."""
    if version.content is None:
        return None
    identity = {"name": version.name, "namespace": version.namespace, "uid": version.uid}
    return version.kind.body(**version.content | {"metadata": fields.mapping(version.content, "metadata") | identity})


def _iter_follow_ups(case: Case, change: Change, edit: ObjectEdit, subject: Workload | None) -> Iterator[Reversal]:
    """Yield the writes for workloads that would not notice the revert: their pods loaded the edit, or were refused."""
    written = set(map(str, change.objects))
    for workload in (case.by_ref[ref] for ref in sorted(edit.workloads & case.by_ref.keys())):
        has_loaded = edit.kind is ChangeKind.CONFIG and any(has_started_since(p, edit.at) for p in workload.active_pods)
        if (workload is subject or workload.ref in written) and (has_loaded or list_mutated_pods(workload, edit)):
            yield Reversal(ActionName.RESTART_ROLLOUT, workload.target)
        elif is_refused_by(case, workload, edit) and not find_declared_owner(workload.object, {})[1].reverts:
            yield Reversal.retry(workload.target)
