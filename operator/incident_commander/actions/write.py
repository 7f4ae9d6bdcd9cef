"""From a step to the one request that carries it out, and from its record to the one that takes it back. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from incident_commander.actions.authorship import authorship, editors
from incident_commander.actions.fields import decode
from incident_commander.actions.handover import prepare_handover
from incident_commander.actions.json_patch import (
    JSONPatch,
    already_applied,
    already_undone,
    is_target,
    json_patch,
    require_target,
    undo_patch,
    untouched,
)
from incident_commander.api import kinds
from incident_commander.api.incident import StepRecord
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import ANNOTATION_MADE_BY
from incident_commander.api.plan import ActionName, Op, Operation, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal
from incident_commander.evidence import fields
from incident_commander.evidence.evidence import target_of
from incident_commander.ports import Object

CARRIED_OUT_WITHIN = timedelta(minutes=10)
"""After an intent; then the coordinator gives the attempt up (``CoordinatorSettings.execution_seconds``)."""
RESTORING_ACTIONS = (ActionName.ROLLBACK_ROLLOUT, ActionName.REVERT_CHANGE)


@dataclass(frozen=True, slots=True)
class Address:
    """Where an object is, or would be."""

    kind: Kind
    namespace: str | None
    name: str

    def __str__(self) -> str:
        """``Kind/namespace/name``."""
        return "/".join(part for part in (self.kind.kind, self.namespace, self.name) if part)


@dataclass(frozen=True, slots=True)
class Write:
    """One request. ``body`` is a JSON Patch or the object to create; UID and resourceVersion are preconditions."""

    verb: Verb
    at: Address
    body: Any = None
    subresource: str | None = None
    uid: str | None = None
    resource_version: str | None = None


def address(target: TargetRef) -> Address:
    """Where a target is. Raises ``Refusal`` (``KindUnknown``)."""
    kind = kinds.kind_of(target.api_version, target.kind)
    if kind is None:
        raise Refusal("KindUnknown", f"{target}: {target.api_version} {target.kind} is not a kind of the catalogue")
    return Address(kind, target.namespace if kind.namespaced else None, target.name)


def shows(step: Step | StepRecord) -> Address:
    """The object that shows whether the step was carried out: the target, or what the step makes."""
    return address(target_of(_object(step.operations))) if step.verb is Verb.CREATE else address(step.target)


def to_do(step: Step, current: Object) -> Write:
    """The request that carries the step out on ``current``, its target, and on no other version of it.

    Raises ``Refusal``: ``TargetReplaced``, ``PreImageChanged``. Raises ``ValueError`` for a step that writes nothing.
    """
    if step.verb is Verb.PATCH:
        return _patch_request(step, current, json_patch(step, current), restores=step.action in RESTORING_ACTIONS)
    require_target(step, current)
    if step.verb is Verb.CREATE:
        return Write(Verb.CREATE, shows(step), _object(step.operations))
    if step.verb in (Verb.DELETE, Verb.EVICT):
        uid, version = (fields.text(current, "metadata", key) for key in ("uid", "resourceVersion"))
        return Write(step.verb, address(step.target), uid=uid, resource_version=version)
    raise ValueError(f"step {step.name} writes nothing")


def is_done(step: Step | StepRecord, found: Object | None) -> bool:
    """Whether what stands at ``shows(step)`` (None: nothing) is what the step makes of it."""
    if step.verb is Verb.CREATE:
        return found is not None and _ours(_object(step.operations), found)
    if step.verb in (Verb.DELETE, Verb.EVICT):
        gone = found is None or not is_target(step, found)
        return gone or bool(fields.text(found, "metadata", "deletionTimestamp"))
    return found is not None and already_applied(step, found)


def is_ours(step: Step | StepRecord, found: Object | None) -> bool:
    """Whether what stands there proves that we carried the step out, whatever became of it since.

    An object that is gone proves nothing, nor does a field that was only removed. What we wrote long after the intent
    was for another Incident: this one had let go of the object.
    """
    if step.verb is not Verb.PATCH:
        return step.verb is Verb.CREATE and is_done(step, found)
    if found is None or not is_target(step, found):
        return False
    who = authorship(step, found)
    intended = step.intended_at if isinstance(step, StepRecord) else None
    return who.ours and (intended is None or who.at is None or who.at <= intended + CARRIED_OUT_WITHIN)


def is_undone(record: StepRecord, found: Object | None) -> tuple[str, str] | None:
    """Reason and message when there is nothing (more) to take back of a recorded step, else None."""
    if record.verb is Verb.EVICT or (record.verb is Verb.DELETE and not record.undo_operations):
        return "NothingToUndo", "its controller has made it anew"
    if record.verb is Verb.DELETE:
        if found is None:
            return None
        if is_target(record, found) and record.target.uid:
            return "Undone", "it was not deleted"
        if _ours(_object(record.undo_operations), found):
            return "Undone", "it was made again"
        return Reason.TARGET_REPLACED, "somebody has made it again"
    if record.verb is Verb.CREATE:
        made = shows(record)
        if found is None or fields.text(found, "metadata", "deletionTimestamp"):
            return "Undone", f"{made} is gone"
        ours = _ours(_object(record.operations), found)
        return None if ours else (Reason.TARGET_REPLACED, f"{made} is another object now")
    if found is None:
        return Reason.TARGET_DELETED, "it does not exist any more"
    if not is_target(record, found):
        return Reason.TARGET_REPLACED, "it is another object now"
    return ("Undone", "shows the values from before") if already_undone(record, found) else None


def to_undo(record: StepRecord, found: Object | None) -> Write:
    """The request that takes a recorded step back, given what stands at ``shows(record)``.

    Raises ``Refusal``: ``NotUndoable``, ``ChangedSince`` (somebody else changed it, so it is left alone),
    ``AuthorUnknown`` (it may be somebody else's).
    """
    if not record.undo_possible:
        raise Refusal("NotUndoable", "this action has no undo")
    at = shows(record)
    if record.reason == Reason.FOUND_DONE:
        raise Refusal("AuthorUnknown", f"{at}: somebody else may have done it, so it is left alone; decide by hand")
    if record.verb is Verb.DELETE:
        return Write(Verb.CREATE, at, _object(record.undo_operations))
    if found is None:
        raise ValueError(f"{at} does not exist")
    if record.verb is Verb.CREATE:
        generation = fields.integer(found, "metadata", "generation")
        by = next((holder for holder in editors(found) if not holder.of_controllers), None)
        if by is not None or (record.result_generation is not None and generation != record.result_generation):
            who = f" by {by}" if by is not None else ""
            raise Refusal(Reason.CHANGED_SINCE, f"{at} was changed since{who}, so it is left alone; decide by hand")
        # Not its resourceVersion: controllers write its status all the time.
        return Write(Verb.DELETE, at, uid=fields.text(found, "metadata", "uid"))
    patch = undo_patch(record, found)
    _require_ours(record, found)
    return _patch_request(record, found, patch, restores=True)


def _patch_request(step: Step | StepRecord, current: Object, patch: JSONPatch, *, restores: bool) -> Write:
    # A subresource ignores managedFields in the request.
    ownership = [] if step.subresource else prepare_handover(current, restores=restores)
    return Write(Verb.PATCH, address(step.target), [*patch, *ownership], step.subresource)


def _require_ours(record: StepRecord, found: Object) -> None:
    """The fields hold what was written: was it us? Raises ``Refusal``: ``ChangedSince``, ``AuthorUnknown``."""
    who = authorship(record, found)
    if who.others:
        by = ", ".join(map(str, who.others[:3]))
        raise Refusal(
            Reason.CHANGED_SINCE,
            f"{record.target}: what was written is what {by} wrote, too; it is theirs now, so it is left alone",
        )
    if who.nobodys and not who.ours and not untouched(record, found):
        raise Refusal(
            "AuthorUnknown",
            f"{record.target}: its metadata.managedFields do not say who wrote what stands there; it may be somebody"
            " else's, so it is left alone. Compare with status.execution and decide by hand",
        )


def _object(operations: list[Operation]) -> Object:
    """The whole object that a Create makes."""
    made = next((op for op in operations if op.op is Op.ADD and op.path == ""), None)
    value = decode(made.value) if made is not None else None
    if not isinstance(value, dict):
        raise Refusal("NotAnObject", "the step does not say which object it makes")
    return value


def _ours(wanted: Object, found: Object) -> bool:
    """Whether the object that stands there is the one that we made: it carries the mark of this step."""
    mark = fields.text(wanted, "metadata", "annotations", ANNOTATION_MADE_BY)
    return bool(mark) and fields.text(found, "metadata", "annotations", ANNOTATION_MADE_BY) == mark
