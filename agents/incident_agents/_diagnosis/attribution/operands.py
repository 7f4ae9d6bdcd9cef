"""Treat what a controller wrote after an edit of its custom resource as a part of that edit."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change


def join_effects(timeline: Sequence[Change]) -> Iterator[Change]:
    """Yield each edit of a custom resource as a change of its own, with its effects, and the rest of the timeline.

    The rest of a deployment keeps its own way back, which does not need an approver's credentials.
    """
    edits = [edit for change in timeline for edit in change.edits]
    for change in timeline:
        yield from (add_effects(edit, edits) for edit in change.edits if edit.kind is ChangeKind.RESOURCE)
        if rest := tuple(e for e in change.edits if e.kind is not ChangeKind.RESOURCE and e.cause is None):
            yield Change(rest)


def add_effects(edit: ObjectEdit, edits: Sequence[ObjectEdit]) -> Change:
    """Return the edit with the writes that it caused. Only its revert takes those back."""
    effects = [replace(other, kind=ChangeKind.EFFECT) for other in edits if other.cause == edit.key]
    # The operand is edited again whenever its controller reconciles, which leaves the cause in place.
    return Change((edit, *(replace(effect, is_current=edit.is_current) for effect in effects)))
