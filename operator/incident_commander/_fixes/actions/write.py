"""The API requests that apply a step and undo a recorded one. Pure."""

from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.actions.authorship import get_authorship, list_editors
from incident_commander._fixes.actions.fields import decode
from incident_commander._fixes.actions.handover import prepare_handover
from incident_commander._fixes.actions.json_patch import (
    JSONPatch,
    already_applied,
    already_undone,
    is_target,
    is_untouched,
    json_patch,
    require_target,
    undo_patch,
)
from incident_commander._fixes.actions.restore.span import recreates_target
from incident_commander.api import kinds
from incident_commander.api.incident import NOTHING_TO_UNDO, StepRecord
from incident_commander.api.jobs import PlannedJob
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import ANNOTATION_MADE_BY
from incident_commander.api.plan import ACTION_TRAITS, ActionName, Op, Operation, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

EXECUTION_TIMEOUT = timedelta(minutes=10)
"""The time after the intent record at which the coordinator abandons an attempt.

Matches ``CoordinatorSettings.execution_seconds``.
"""
RESTORING_ACTIONS = (ActionName.ROLLBACK_ROLLOUT, ActionName.REVERT_CHANGE)


@dataclass(frozen=True, slots=True)
class Address:
    """The kind, namespace and name of an object that may not exist."""

    kind: Kind
    namespace: str | None
    name: str

    def __str__(self) -> str:
        """Format as ``Kind/namespace/name``."""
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
    job: PlannedJob | None = None
    """If set, the body is built from this template."""
    proposed: tuple[Step, Object] | None = None
    """A PatchObject step and the live object, with which the result of a dry run is compared."""
    recreates: bool = False
    """Whether the created object existed before, and returns to its previous applier."""


def get_address(target: TargetRef) -> Address:
    """Return the target's address, or raise ``Refusal`` (``KindUnknown``)."""
    kind = kinds.find_kind(target.api_version, target.kind)
    if kind is None:
        raise Refusal("KindUnknown", f"{target}: {target.api_version} {target.kind} is not a supported kind")
    return Address(kind, target.namespace if kind.namespaced else None, target.name)


def written_address(step: Step | StepRecord) -> Address:
    """Return the address that the step writes to: the object it creates, or else its target."""
    ref = step.target
    if step.action is ActionName.SET_FIELD and (kind := kinds.custom_kind(ref.api_version, ref.kind)):
        return Address(kind, ref.namespace, ref.name)
    return (
        get_address(build_target_ref(_decode_created_object(step.operations)))
        if step.verb is Verb.CREATE
        else get_address(step.target)
    )


def is_configuration(step: Step) -> bool:
    """Return False for a containment or a trigger, which a deployment must neither lift nor repeat."""
    return not ACTION_TRAITS[step.action].is_liftable and not step.is_trigger


def build_apply_request(step: Step, current: Object) -> Write:
    """Build the request that applies the step to exactly the version ``current`` of its target.

    Raises ``Refusal`` (``TargetReplaced``, ``PreImageChanged``), or ``ValueError`` if the step writes nothing.
    """
    if step.verb is Verb.DELEGATE:
        raise Refusal(Reason.OUTSIDE_CATALOGUE, f"only the approver writes step {step.name}")
    if step.verb is Verb.PATCH:
        request = _patch_request(step, current, json_patch(step, current), restores=is_configuration(step))
        return replace(request, proposed=(step, current)) if step.is_patch else request
    if current or not recreates_target(step):
        require_target(step, current)
    if step.verb is Verb.CREATE:
        manifest = _decode_created_object(step.operations)
        return Write(Verb.CREATE, written_address(step), manifest, job=step.job, recreates=recreates_target(step))
    if step.verb in (Verb.DELETE, Verb.EVICT):
        uid, version = (fields.text(current, "metadata", key) for key in ("uid", "resourceVersion"))
        return Write(step.verb, get_address(step.target), uid=uid, resource_version=version)
    raise ValueError(f"step {step.name} writes nothing")


def is_done(step: Step | StepRecord, live: Object | None) -> bool:
    """Return True if the live object ``live`` (None if missing) shows the step's result."""
    if step.job is not None:
        return live is not None
    if step.verb is Verb.CREATE:
        return live is not None and _has_step_marker(_decode_created_object(step.operations), live)
    if step.verb in (Verb.DELETE, Verb.EVICT):
        gone = live is None or not is_target(step, live)
        return gone or bool(fields.text(live, "metadata", "deletionTimestamp"))
    return live is not None and already_applied(step, live)


def is_ours(step: Step | StepRecord, live: Object | None) -> bool:
    """Return True if the live object shows that the executor applied this step, even if it changed later.

    A deleted object or removed field is no evidence. An executor write long after the intent belongs to another
    Incident, because this one had released the object.
    """
    if step.verb is not Verb.PATCH:
        return step.verb is Verb.CREATE and is_done(step, live)
    if live is None or not is_target(step, live):
        return False
    authors = get_authorship(step, live)
    intended = step.intended_at if isinstance(step, StepRecord) else None
    return authors.by_executor and (
        intended is None or authors.at is None or authors.at <= intended + EXECUTION_TIMEOUT
    )


def is_undone(record: StepRecord, live: Object | None) -> tuple[str, str] | None:
    """Return a reason and message if nothing remains to undo, otherwise None."""
    if record.is_trigger:
        return NOTHING_TO_UNDO, "a triggered operation cannot be reversed"
    if record.verb is Verb.EVICT or (record.verb is Verb.DELETE and not record.undo_operations):
        return NOTHING_TO_UNDO, "nothing to undo, because its controller has replaced it"
    if record.verb is Verb.DELETE:
        if live is None:
            return None
        if is_target(record, live) and record.target.uid:
            return "Undone", "it was not deleted"
        if _has_step_marker(_decode_created_object(record.undo_operations), live):
            return "Undone", "it was recreated"
        return Reason.TARGET_REPLACED, "it was recreated externally"
    if record.verb is Verb.CREATE:
        created = written_address(record)
        if live is None or fields.text(live, "metadata", "deletionTimestamp"):
            return "Undone", f"{created} is gone"
        ours = _has_step_marker(_decode_created_object(record.operations), live)
        return None if ours else (Reason.TARGET_REPLACED, f"{created} was recreated")
    if live is None:
        return Reason.TARGET_DELETED, "it does not exist any more"
    if not is_target(record, live):
        return Reason.TARGET_REPLACED, "it was recreated"
    return ("Undone", "has its previous values") if already_undone(record, live) else None


def build_undo_request(record: StepRecord, live: Object | None) -> Write:
    """Build the request that undoes a recorded step, given the live object ``live``.

    Raises ``Refusal``: ``NotUndoable``, ``ChangedSince`` if the object was changed externally, or ``AuthorUnknown`` if
    the change may not be the executor's.
    """
    if not record.undo_possible or record.verb is Verb.DELEGATE:
        raise Refusal("NotUndoable", "this action has no undo")
    at = written_address(record)
    if record.reason == Reason.FOUND_DONE:
        raise Refusal(
            "AuthorUnknown",
            f"{at}: the change may have been made externally, so it is not reverted",
        )
    if record.verb is Verb.DELETE:
        return Write(Verb.CREATE, at, _decode_created_object(record.undo_operations), recreates=True)
    if live is None:
        raise ValueError(f"{at} does not exist")
    if record.verb is Verb.CREATE:
        generation = fields.integer(live, "metadata", "generation")
        editor = next((holder for holder in list_editors(live) if not holder.is_controller_manager), None)
        if editor is not None or (record.result_generation is not None and generation != record.result_generation):
            attribution = f" by {editor}" if editor is not None else ""
            raise Refusal(
                Reason.CHANGED_SINCE,
                f"{at} was changed since{attribution}, so it is not deleted; delete it manually if needed",
            )
        # No resourceVersion precondition: controllers update the status constantly.
        return Write(Verb.DELETE, at, uid=fields.text(live, "metadata", "uid"))
    patch = undo_patch(record, live)
    _require_executor_authorship(record, live)
    return _patch_request(record, live, patch, restores=True)


def _patch_request(step: Step | StepRecord, current: Object, patch: JSONPatch, *, restores: bool) -> Write:
    # A subresource ignores managedFields in the request.
    ownership = [] if step.subresource else prepare_handover(current, restores=restores)
    return Write(Verb.PATCH, written_address(step), [*patch, *ownership], step.subresource)


def _require_executor_authorship(record: StepRecord, current: Object) -> None:
    """Raise ``Refusal`` (``ChangedSince``, ``AuthorUnknown``) unless only the executor wrote the current values."""
    authors = get_authorship(record, current)
    if authors.others:
        managers = ", ".join(map(str, authors.others[:3]))
        raise Refusal(
            Reason.CHANGED_SINCE,
            f"{record.target}: {managers} also wrote these values and now manages them, so they are not reverted",
        )
    # A cordon or suspension writes the same value every time, so only its time identifies it.
    if ACTION_TRAITS[record.action].is_liftable and authors.by_executor and not is_ours(record, current):
        raise Refusal(
            Reason.CHANGED_SINCE,
            f"{record.target} was changed again for a later Incident, which may need these values, so they are not "
            "reverted",
        )
    if authors.unmanaged and not authors.by_executor and not is_untouched(record, current):
        raise Refusal(
            "AuthorUnknown",
            f"{record.target}: metadata.managedFields does not show who wrote the current values, so they are not "
            "reverted. Compare them with status.execution and revert manually if needed",
        )


def _decode_created_object(operations: list[Operation]) -> Object:
    """Return the object that the operations create."""
    operation = next((op for op in operations if op.op is Op.ADD and op.path == ""), None)
    value = decode(operation.value) if operation is not None else None
    if not isinstance(value, dict):
        raise Refusal("NotAnObject", "the step contains no object to create")
    return value


def _has_step_marker(expected: Object, current: Object) -> bool:
    """Return True if the live object carries the marker of the step that created ``expected``."""
    mark = fields.text(expected, "metadata", "annotations", ANNOTATION_MADE_BY)
    return bool(mark) and fields.text(current, "metadata", "annotations", ANNOTATION_MADE_BY) == mark
