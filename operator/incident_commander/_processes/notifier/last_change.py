"""The most recent changes before an Incident, for its notifications."""

import asyncio
import json
from collections.abc import Iterator, Sequence
from datetime import datetime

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


async def last_changes(history: ChangeHistory, incident: Incident) -> tuple[str, ...]:
    """Describe the latest journaled change of the target and of a related object. Empty if there is none."""
    began = began_at(incident)
    if began is None or incident.spec.target_ref is None:
        return ()
    try:
        async with asyncio.timeout(_TIMEOUT_SECONDS):
            edits = await read_preceding_changes(history, incident)
    except ClusterError, TimeoutError:
        return ()
    return tuple(describe_last_edits(select_related_edits(edits, incident), str(incident.spec.target_ref), began))


def describe_last_edits(changes: Sequence[ObjectChange], ref: str, started_at: datetime) -> Iterator[str]:
    """Describe at most one edit of the target and one of another object.

    For example: ``image 1.4 → 1.5, by kubectl edit 2 min before the first alert``.
    """
    edits = [edit for edit in changes if edit.change_type in _REPORTED_EDITS]
    for is_target in (True, False):
        if (edit := next((edit for edit in edits if (edit.ref == ref) is is_target), None)) is not None:
            yield (
                f"{'' if is_target else f'{edit.version.kind.kind} {edit.version.name}: '}"
                f"{_describe_edit(edit, started_at)}"
            )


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
