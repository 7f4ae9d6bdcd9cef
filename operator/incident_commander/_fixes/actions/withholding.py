"""Keeps configuration values out of plans. Pure.

A value is replaced with a reference (``withheld``) if the executor can read it again: from a revision of the workload,
from a Job's CronJob, from the change journals, or from the part of the target that the step leaves unchanged.
"""

import hashlib
from typing import Any

import jsonpointer

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.settings import find_opaque_tokens, has_secret_setting, mask_field
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.fields import decode, encode, pointer
from incident_commander._fixes.actions.patch.merge import iter_leaves
from incident_commander._fixes.actions.patch.text import split_at_credentials
from incident_commander._fixes.actions.restore.span import get_span
from incident_commander.api.plan import ActionName, FieldValue, Operation, Step, Undo
from incident_commander.errors import Refusal

_TEMPLATE = pointer("spec", "template")


def protect_step(step: Step, target: Object) -> Step:
    """Return the step as a plan stores it. Raises ``Refusal`` (``LooksLikeSecret``) if it would expose a credential."""
    protected = withhold_values(step)
    if (
        step.is_patch
        or step.target.kind in ("ConfigMap", "CronJob", "Ingress", "HTTPRoute")
        or (get_span(step) and step.target.kind == "Service")
    ):
        _refuse_opaque_literals(protected)
    if reason := _find_undo_obstacle(step, protected, target):
        return protected.model_copy(update={"undo": Undo(possible=False, reason=reason)})
    return protected


def withhold_values(step: Step) -> Step:
    """Replace values that are not clearly harmless with references. A step that has references is returned as is."""
    if has_withheld_values(step):
        return step
    before = {field.path: decode(field.value) for field in step.pre_image}
    after = {operation.path: decode(operation.value) for operation in step.operations}
    undo = [_withhold(step, operation, after) for operation in step.undo.operations]
    return step.model_copy(
        update={
            "operations": [_withhold(step, operation, before) for operation in step.operations],
            "pre_image": [_withhold(step, field, after) for field in step.pre_image],
            "undo": step.undo.model_copy(update={"operations": undo}),
        }
    )


def has_withheld_values(step: Step) -> bool:
    """Return True if the step's operations or pre-image contain a reference."""
    return any(f'{{"{withheld.KEY}":' in (field.value or "") for field in _list_fields(step))


def digest_text(step: Step, text: str) -> withheld.Reference:
    """Return the reference with which a step on this target withholds the text."""
    return withheld.build_digest_reference(text, _compute_salt(step))


def _compute_salt(step: Step) -> str:
    return hashlib.sha256((step.target.uid or str(step.target)).encode()).hexdigest()[:8]


def _list_fields(step: Step) -> list[FieldValue | Operation]:
    return [*step.operations, *step.pre_image]


def _withhold[Field: (FieldValue, Operation)](step: Step, field: Field, opposite: dict[str, object]) -> Field:
    """Return the field with possibly sensitive text replaced by digest references.

    ``opposite`` has, by path, the target's content at the time when this field would be written.
    """
    if field.value is None:
        return field
    salt = _compute_salt(step)
    other = opposite.get(field.path)
    has_source = not field.path or (field.path.startswith(_TEMPLATE) and step.action is not ActionName.SET_FIELD)
    if step.is_patch and field in step.operations:  # No revision has the new values yet.
        has_source = False

    def refer(text: str, _: str) -> object:
        """Replace the parts of the text that can later be read from the cluster with digest references."""
        if text == step.parameters.get("value"):
            return text
        if has_source or text in withheld.iter_strings(other):
            return withheld.build_digest_reference(text, salt)
        if not isinstance(other, str):
            return text
        if not step.is_patch:
            return withheld.refer_to_shared_lines(text, other, salt)
        if step.target.kind != "ConfigMap":
            return withheld.refer_around_edit(text, other, salt)
        return withheld.refer_around_edits(split_at_credentials(field.path.rpartition("/")[2], text, other), salt)

    value = decode(field.value)
    masked = mask_field(_name_path(step, field.path), value, refer)
    return field if masked == value else field.model_copy(update={"value": encode(masked, field.path)})


def _name_path(step: Step, path: str) -> list[str]:
    """Split a JSON Pointer, replacing list indexes with the item names that the pre-image pins."""
    pins = {field.path: field.value for field in step.pre_image}
    parts = [jsonpointer.unescape(part) for part in path.split("/")[1:]]
    names = (pins.get(pointer(*parts[: index + 1], "name")) for index in range(len(parts)))
    return [str(decode(name)) if name and part.isdigit() else part for part, name in zip(parts, names, strict=True)]


def _refuse_opaque_literals(step: Step) -> None:
    """Raise ``Refusal`` (``LooksLikeSecret``) if the step would store a token that looks like a credential."""
    for field in _list_fields(step):
        path, value = _name_path(step, field.path), withheld.mask_references(decode(field.value))
        for text in _list_opaque_texts(path, value):
            label = next(label for label, leaf in iter_leaves(value, field.path, ".".join(path)) if leaf == text)
            raise Refusal(
                "LooksLikeSecret",
                f"{label} of {step.target} looks like a credential and cannot be stored in a plan;"
                f" {'change' if step.is_patch else 'revert'} it manually",
            )


def _list_opaque_texts(path: list[str], value: object) -> list[str]:
    texts: list[str] = []
    mask_field(path, value, lambda text, _: texts.append(text))
    return [text for text in texts if find_opaque_tokens(text) or has_secret_setting(text)]


def _find_undo_obstacle(literal: Step, protected: Step, target: Object) -> str:
    """Explain why the values that the undo needs will be gone after the step. Empty if they remain readable."""
    needed: list[Any] = [decode(operation.value) for operation in protected.undo.operations]
    if not withheld.has_references(needed):
        return ""
    owners = {fields.text(owner, "kind") for owner in fields.items(target, "metadata", "ownerReferences")}
    if literal.target.kind == "Job" and "CronJob" not in owners:
        return "plans do not store the Job's configuration values; recreate it from its manifest"
    if fields.integer(target, "spec", "revisionHistoryLimit") == 0:
        try:
            withheld.resolve(needed, [decode(operation.value) for operation in literal.operations])
        except Refusal:
            return "spec.revisionHistoryLimit is 0, so no revision retains the current configuration values"
    return ""
