"""The most recent changes before an Incident, for its notifications."""

import asyncio
import json
from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import NamedTuple

from incident_commander._core.ports import ChangeHistory
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.text.phrases import format_duration
from incident_commander._fixes.actions.differences import Change
from incident_commander._reporting.formatting.plans import describe_changes
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.history.audience import select_related_edits
from incident_commander._reporting.reports.surroundings import read_preceding_changes
from incident_commander.api.incident import Incident
from incident_commander.errors import ClusterError

_TIMEOUT_SECONDS = 3.0
"""The longest that reading the change journal may delay a notification. It takes at least four requests."""
_REPORTED_EDITS = ("Changed", "Restarted")
_ANONYMOUS_MANAGERS = ("", "unknown")
"""Field manager names of clients that do not identify themselves."""
_METADATA_FIELDS = frozenset({"annotations", "labels"})


class LastChanges(NamedTuple):
    """The latest journaled change of the target and of a related object."""

    lines: tuple[str, ...] = ()
    change_cause: str = ""
    """The note of whoever deployed one of them."""


async def last_changes(history: ChangeHistory, incident: Incident) -> LastChanges:
    """Describe the changes before the Incident. Empty if there is none, or the journal does not answer."""
    began, target = began_at(incident), str(incident.spec.target_ref)
    if began is None or incident.spec.target_ref is None:
        return LastChanges()
    try:
        async with asyncio.timeout(_TIMEOUT_SECONDS):
            edits = select_related_edits(await read_preceding_changes(history, incident), incident)
    except ClusterError, TimeoutError:
        return LastChanges()
    return LastChanges(tuple(describe_last_edits(edits, target, began)), find_change_cause(edits, target))


def describe_last_edits(changes: Sequence[ObjectChange], ref: str, started_at: datetime) -> Iterator[str]:
    """Describe at most one edit of the target and one of another object.

    For example: ``image 1.4 → 1.5, by kubectl edit 2 min before the first alert``.
    """
    for edit in _select_last_edits(changes, ref):
        subject = "" if edit.ref == ref else f"{edit.version.kind.kind} {edit.version.name}: "
        yield f"{subject}{_describe_edit(edit, started_at)}"


def find_change_cause(changes: Sequence[ObjectChange], ref: str) -> str:
    """Return the change cause that the newer of those edits wrote."""
    edit = max(_select_last_edits(changes, ref), key=lambda edit: edit.version.at, default=None)
    return edit.change_cause if edit else ""


def _select_last_edits(changes: Sequence[ObjectChange], ref: str) -> Iterator[ObjectChange]:
    edits = [edit for edit in changes if edit.change_type in _REPORTED_EDITS]
    for is_target in (True, False):
        yield from [edit for edit in edits if (edit.ref == ref) is is_target][:1]


def _describe_edit(edit: ObjectChange, started_at: datetime) -> str:
    """Describe what an edit changed, which client made it, and when relative to the first alert."""
    by = f"{edit.attribution} " if edit.version.by not in _ANONYMOUS_MANAGERS else ""
    before = started_at - edit.version.at
    when = (
        f"{format_duration(before)} before the first alert" if before.total_seconds() >= 0 else "after the first alert"
    )
    fields = [field.mask_values() for field in edit.differences if not _METADATA_FIELDS & {*field.path.split(".")}]
    changes = [Change(field.path, _to_json(field.before), _to_json(field.after)) for field in fields]
    summary = (
        "restarted"
        if edit.change_type == "Restarted"
        else describe_changes(changes)
        if changes
        else edit.explain_missing_diff() or "its labels or annotations"
    )
    return f"{summary}, {by}{when}"


def _to_json(value: object) -> str | None:
    return json.dumps(value, ensure_ascii=False) if value is not None else None
