"""An object's state before its last edit, and that edit's author."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object, Version
from incident_commander._facts.changes.writes import MAX_JOURNAL_DELAY
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import last_alteration
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.redaction.trim import read_last_applied
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import StepRequest
from incident_commander._fixes.actions.authorship import FieldManager, last_writer, list_editors
from incident_commander._fixes.actions.fields import ABSENT, read, same
from incident_commander.errors import Refusal

MAX_EDIT_AGE = timedelta(hours=24)
"""Older edits are assumed to be intentional."""
MIN_STABLE_DURATION = timedelta(minutes=10)
"""A value in place for less time may itself have been an experiment or the fault."""


Settings = Callable[[Object], Mapping[str, object]]
"""Returns the revertible fields of one version of the target, by JSON pointer."""


def reverts_working_edit(request: StepRequest) -> bool:
    """Return the parameter ``evenIfReady``: the harm shows only in metrics, so ready pods do not refute it."""
    return request.parameters.get("evenIfReady") == "true"


def has_previous_version(situation: Situation) -> bool:
    """Return True if both change journals hold the target before and after its last edit."""
    uid = fields.text(situation.target, "metadata", "uid")
    return sum(version.uid == uid and version.content is not None for version in (situation.versions or ())[:2]) == 2


def is_journal_behind(situation: Situation, now: datetime) -> bool:
    """Return True if the target was edited so recently that the journals have yet to store the edit."""
    edit = last_alteration(situation.target)
    if situation.versions is None or edit is None or abs(now - edit.at) >= MAX_JOURNAL_DELAY:
        return False
    return not any(version.content == get_content(version.kind, situation.target) for version in situation.versions[:1])


def find_values_before_edit(situation: Situation, settings: Settings) -> dict[str, object]:
    """Return the previous value of each field that the last edit changed, or raise ``Refusal``.

    The journals separate edits exactly. The last-applied annotation is a fallback, because it also differs by every
    older edit.
    """
    target, manifest = situation.target, read_last_applied(situation.target)
    drift = _select_differing_values(target, settings(manifest)) if manifest else {}
    if has_previous_version(situation):
        after, before = (situation.versions or ())[:2]
        if after.redacted or before.redacted:
            # A redacted version cannot be written back, but it can confirm the annotation's values.
            edit = _select_differing_values(after.content or {}, settings(before.content or {}))
            if edit and all(path in drift and same(path, drift[path], value) for path, value in edit.items()):
                return edit
    elif drift := {path: value for path, value in drift.items() if value is not ABSENT or "/data/" not in path}:
        _, newest = last_writer(target, [path for path in drift if read(target, path) is not ABSENT])
        return {path: value for path, value in drift.items() if _find_writer(target, path) == newest}
    elif not situation.versions and any(value is not ABSENT for value in settings(manifest).values()):
        return {}
    return _select_differing_values(target, settings(find_previous_version(situation, settings)))


def _select_differing_values(target: Object, values: Mapping[str, object]) -> dict[str, object]:
    """Return the values, by JSON Pointer, that differ from the target's current ones."""
    return {path: value for path, value in values.items() if not same(path, read(target, path), value)}


def _find_writer(target: Object, path: str) -> FieldManager | None:
    """Return the last external manager of a field, or None if it has none or is absent."""
    return None if read(target, path) is ABSENT else last_writer(target, [path])[1]


def _was_stable(versions: Sequence[Version], parts: Sequence[object]) -> bool:
    """Return True if the last edit replaced initial values, or values older than ``MIN_STABLE_DURATION``."""
    after, before = parts[:2]
    if not isinstance(after, Mapping) or not isinstance(before, Mapping):
        return versions[1].created or versions[0].at - versions[1].at >= MIN_STABLE_DURATION
    replaced = {path: value for path, value in before.items() if after.get(path) != value}
    for version, part in zip(versions[1:], parts[1:], strict=True):
        if not isinstance(part, Mapping) or any(part.get(path) != value for path, value in replaced.items()):
            break
        if version.created or versions[0].at - version.at >= MIN_STABLE_DURATION:
            return True
    return False


def find_previous_version(situation: Situation, part: Callable[[Object], object]) -> Object:
    """Return the object before its last change, from the journals. ``part`` selects the fields to compare.

    Raises ``Refusal`` (``NothingRemembered``, ``NotKeptWhole`` or ``ChangedByOthers``).
    """
    target, versions = situation.target, situation.versions
    prefix = f"the previous state of {reference(target)} is unknown:"
    if versions is None:
        raise Refusal("NothingRemembered", f"{prefix} no change journal can be read")
    uids = {fields.text(target, "metadata", "uid"), *(version.uid for version in versions[:2])}
    if len(versions) < 2 or len(uids) > 1:
        raise Refusal("NothingRemembered", f"{prefix} the change journals lack it or disagree")
    latest, before = versions[:2]
    if latest.gap:
        raise Refusal("NothingRemembered", f"{prefix} {latest.gap.explanation}")
    if latest.content is None or before.content is None or latest.redacted or before.redacted:
        raise Refusal(
            "NotKeptWhole",
            f"{prefix} it is too large or contains secrets, so the change journals do not store it in full",
        )
    parts = [part(version.content or {}) for version in versions]
    if latest.content != get_content(latest.kind, target) or not _was_stable(versions, parts) or parts[0] in parts[2:]:
        raise Refusal("ChangedByOthers", f"{reference(target)} was changed more than once; revert it manually")
    return before.content


def last_edit(target: Object, changed: Iterable[str], now: datetime) -> tuple[FieldManager, datetime]:
    """Return the manager and time of the single edit that changed these fields.

    Raises ``Refusal`` (``ChangedByOthers`` or ``ChangedLongAgo``).
    """
    newest = next(iter(list_editors(target)), None)
    _, writer = last_writer(target, [path for path in changed if read(target, path) is not ABSENT])
    if newest is None or (writer is not None and writer != newest):
        raise Refusal("ChangedByOthers", f"{reference(target)} was changed again after the edit; revert it manually")
    at = fields.parse_moment(newest.time)
    if at is None or now - at > MAX_EDIT_AGE:
        raise Refusal(
            "ChangedLongAgo", f"{reference(target)} was last changed by {newest}, too long ago to revert automatically"
        )
    return newest, at
