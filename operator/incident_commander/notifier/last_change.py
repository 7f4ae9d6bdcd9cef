"""What was changed last before an Incident began: the first thing that people ask."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator, Sequence
from datetime import datetime

from incident_commander.api.incident import Incident
from incident_commander.errors import ClusterError
from incident_commander.evidence.edited import Edited
from incident_commander.history.audience import select_related_edits
from incident_commander.history.reports.surroundings import changed_before
from incident_commander.history.words.differences import Change
from incident_commander.history.words.plans import in_words
from incident_commander.history.words.story import began_at
from incident_commander.history.words.text import span
from incident_commander.ports import ChangeHistory

_SECONDS = 1.0
"""A message does not wait any longer for it."""
_TOLD = ("Changed", "Restarted")
_NOBODY = ("", "unknown")
"""As the API server names a client that does not say what it is."""
_SAID_ONLY = frozenset({"annotations", "labels"})


async def last_changes(history: ChangeHistory, incident: Incident) -> tuple[str, ...]:
    """Describe the latest journaled change of the target and of a related object. Empty if there is none."""
    began = began_at(incident)
    if began is None or incident.spec.target_ref is None:
        return ()
    try:
        async with asyncio.timeout(_SECONDS):
            found = await changed_before(history, incident)
    except (ClusterError, TimeoutError):
        return ()
    return tuple(told(select_related_edits(found, incident), str(incident.spec.target_ref), began))


def told(found: Sequence[Edited], ref: str, began: datetime) -> Iterator[str]:
    """``image 1.4 → 1.5, by kubectl edit 2 min before the first alert``; one of the target, one of others. Pure."""
    edits = [edit for edit in found if edit.what in _TOLD]
    for own in (True, False):
        if (edit := next((edit for edit in edits if (edit.ref == ref) is own), None)) is not None:
            yield f"{'' if own else f'{edit.version.kind.kind} {edit.version.name}: '}{_in_words(edit, began)}"


def _in_words(edit: Edited, began: datetime) -> str:
    by = f"{edit.by} " if edit.version.by not in _NOBODY else ""
    before = began - edit.version.at
    when = f"{span(before)} before the first alert" if before.total_seconds() >= 0 else "after the first alert"
    fields = [one.mask_values() for one in edit.differences if not _SAID_ONLY & {*one.path.split(".")}]
    changes = [Change(one.path, _json(one.before), _json(one.after)) for one in fields]
    what = "restarted" if edit.what == "Restarted" else in_words(changes) if changes else "its labels or annotations"
    return f"{what}, {by}{when}"


def _json(value: object) -> str | None:
    return json.dumps(value, ensure_ascii=False) if value is not None else None
