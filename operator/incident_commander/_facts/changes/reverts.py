"""Recognise that one edit reverts another, whichever tool made it. Pure."""

from collections.abc import Iterable
from typing import NamedTuple

from incident_commander._facts.changes.differences import Difference
from incident_commander._facts.kube.revisions import RESTART_ANNOTATIONS


class FieldEdit(NamedTuple):
    """The change of one field of one object. The values are in any form that is equal for equal content."""

    ref: str
    path: str
    before: str
    after: str


def list_field_edits(ref: str, differences: Iterable[Difference]) -> frozenset[FieldEdit]:
    """Return the significant edits among an object's differences."""
    return select_significant(FieldEdit(ref, d.path, repr(d.before), repr(d.after)) for d in differences)


def select_significant(edits: Iterable[FieldEdit]) -> frozenset[FieldEdit]:
    """Drop restarts and line numbers, and the labels and annotations that only accompany other edits of an object."""
    kept = {
        edit._replace(path=edit.path.partition(" line ")[0])
        for edit in edits
        if not any(annotation in "".join(edit) for annotation in RESTART_ANNOTATIONS)
    }
    return frozenset({edit for edit in kept if "metadata." not in edit.path} or kept)


def invert(edits: Iterable[FieldEdit]) -> frozenset[FieldEdit]:
    """Return the edits that revert these."""
    return frozenset(edit._replace(before=edit.after, after=edit.before) for edit in edits)
