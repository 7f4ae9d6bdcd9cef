"""SetField: set one field or annotation of a custom resource, for its operator to act on."""

import re
from collections.abc import Iterator, Mapping, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.authorship import last_writer
from incident_commander._fixes.actions.fields import ABSENT, encode, parent, pointer, read
from incident_commander._fixes.actions.ownership import OwnershipKind, get_ownership
from incident_commander._fixes.actions.steps import build_patch_step, check
from incident_commander.api.custom_fields import KEY_PATTERNS, NO_CUSTOM_FIELDS, name_resource
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_RESTARTED_AT
from incident_commander.api.plan import ActionName, Risk, Step, Undo
from incident_commander.errors import Refusal

_VALUE_PATTERNS = {"String": ".+", "Integer": "0|-?[1-9][0-9]{0,14}", "Boolean": "true|false", "Timestamp": ""}


class SetField(Action):
    """Sets a ``field`` (a JSON Pointer below ``/spec``), an ``annotation`` or a ``trigger`` of the step's ``resource``.

    ``type`` is String (default), Integer or Boolean, each with a ``value``, or Timestamp, the time of the plan.
    A trigger is an annotation that starts a one-off operation, such as a restart. It has no undo.
    With ``undo: Manual``, only a user can undo the step. The default is Automatic.
    See [custom resources](custom-resource-fixes.md).
    """

    name = ActionName.SET_FIELD
    kinds = frozenset[str]()
    on_any_kind = True
    takes = Parameters(at_least_one=tuple(KEY_PATTERNS), optional=("type", "value", "undo"))

    def check_literals(self, parameters: Mapping[str, str], literals: Mapping[str, str]) -> None:
        """Refuse parameters that do not fit together. Only ``value`` may have references."""
        _require_consistent(parameters, literals)
        if "value" in literals and literals.get("type", "String") == "String":
            _require_no_credential(get_key(parameters), [literals["value"]], "the resource")

    def step(self, request: StepRequest) -> Step:
        """Build the patch. The caller checks the administrator's list and the owner's offer."""
        ref, parameters = build_target_ref(request.situation.target), request.parameters
        if not name_resource(ref):
            raise Refusal("KindNotSupported", f"SetField acts on third-party custom resources; {ref} is not one")
        target = check(request)
        _require_consistent(parameters, parameters)
        if not request.situation.related:  # Only listed kinds are read.
            raise Refusal("FieldNotListed", NO_CUSTOM_FIELDS.explain_unlisted(ref, parameters))
        key, value = get_key(parameters), _parse_value(request)
        path = key if "field" in parameters else pointer("metadata", "annotations", key)
        old = read(target, path)
        if "field" in parameters and (not isinstance(read(target, parent(path)), dict) or isinstance(old, dict | list)):
            raise Refusal("NotAScalar", f"{key} of {ref} must be a string, integer or boolean in an existing object")
        _require_no_credential(key, [old, value], str(ref))
        change = f"{'unset' if old is ABSENT else encode(old, path)} → {encode(value, path)}"
        step = build_patch_step(
            request, values={path: value}, risk=Risk.MEDIUM, summary=f"set {key} of {ref}: {change}"
        )
        if not step.is_trigger:
            return step
        _require_not_in_git(target, path)
        return step.model_copy(update={"undo": Undo(possible=False, reason="a triggered operation cannot be reversed")})


def get_key(parameters: Mapping[str, str]) -> str:
    """Return the path or annotation name that a valid step sets."""
    return next(parameters[selector] for selector in KEY_PATTERNS if selector in parameters)


def _require_consistent(parameters: Mapping[str, str], literals: Mapping[str, str]) -> None:
    if problems := list(_iter_parameter_errors(parameters, is_template="value" not in literals)):
        raise Refusal("BadParameter", f"SetField {'; it also '.join(problems)}")


def _require_no_credential(key: str, values: Sequence[object], where: str) -> None:
    if any(redact(text) != text for text in (f"{key}={value}" for value in values if isinstance(value, str))):
        raise Refusal("LooksLikeSecret", f"{key} of {where} looks like a credential and cannot be stored in a plan")


def _iter_parameter_errors(parameters: Mapping[str, str], *, is_template: bool) -> Iterator[str]:
    """Yield the problems of a step's parameters. With ``is_template``, the value may have references."""
    selectors = [selector for selector in KEY_PATTERNS if selector in parameters]
    if len(selectors) != 1:
        yield "takes exactly one of field, annotation and trigger"
        return
    key, value_type, value = get_key(parameters), parameters.get("type", "String"), parameters.get("value", "")
    if not re.fullmatch(KEY_PATTERNS[selectors[0]], key):
        yield f"cannot set {key!r}; write a field like /spec/instances or an annotation like cnpg.io/hibernation"
    if "trigger" not in parameters and (value_type == "Timestamp" or key == ANNOTATION_RESTARTED_AT):
        yield "sets a timestamp only as a trigger, because restoring the old one would repeat the operation"
    if parameters.get("undo") not in (None, "Automatic", "Manual"):
        yield f"takes undo: Automatic or Manual, not {parameters['undo']!r}"
    elif "undo" in parameters and "trigger" in parameters:
        yield "cannot undo a trigger; remove the parameter undo"
    if (pattern := _VALUE_PATTERNS.get(value_type)) is None:
        yield f"has no type {value_type!r}; use one of {', '.join(_VALUE_PATTERNS)}"
    elif not pattern and value:
        yield "takes no value with type Timestamp"
    elif not (is_template and "${" in value) and not (re.fullmatch(pattern, value) and value.isprintable()):
        yield f"needs a value of type {value_type}, not {value!r}"


def _parse_value(request: StepRequest) -> str | int | bool:
    value_type, text = request.parameters.get("type", "String"), request.parameters.get("value", "")
    if value_type == "Timestamp":
        return format_time(request.issued_at)
    if value_type == "String" or "field" not in request.parameters:  # Annotations are always strings.
        return text
    return int(text) if value_type == "Integer" else text == "true"


def _require_not_in_git(target: Object, path: str) -> None:
    owner, (_, writer) = get_ownership(target), last_writer(target, [path])
    is_declared = writer is not None and (writer.operation == "Apply" or writer.manager.endswith("-controller"))
    if owner.kind is OwnershipKind.GITOPS and is_declared:
        raise Refusal(
            "OwnedByGitOps",
            f"{owner} would restore the trigger of {reference(target)} and so repeat the operation; remove it from git",
        )
