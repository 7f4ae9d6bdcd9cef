"""Request validation and step construction shared by all actions."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from decimal import Decimal
from difflib import get_close_matches
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Parameters, StepRequest
from incident_commander._fixes.actions.fields import changes, field_value
from incident_commander._fixes.actions.values import parse_count
from incident_commander._fixes.actions.withholding import protect_step
from incident_commander.api.kinds import ROLLOUT, Kind, custom_kind
from incident_commander.api.plan import Risk, Step, Undo, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal


def check(request: StepRequest) -> Object:
    """Validate the request and return its target.

    Raises ``Refusal`` (``KindNotSupported``, ``TargetTerminating``, or one about a parameter).
    """
    action, target = request.action, request.situation.target
    kind = fields.text(target, "kind")
    custom = custom_kind(fields.text(target, "apiVersion"), kind) not in (None, ROLLOUT)
    if (custom and not action.on_any_kind) or (not custom and kind not in action.kinds):
        supported = ", ".join(sorted(action.kinds))
        raise Refusal("KindNotSupported", f"{action.name} acts on {supported}; {reference(target)} is none of them")
    for refusal in iter_parameter_refusals(action.name, action.takes, request.parameters):
        raise refusal
    if fields.text(target, "metadata", "deletionTimestamp"):
        raise Refusal("TargetTerminating", f"{reference(target)} is being deleted")
    return target


def iter_parameter_refusals(
    action: str, takes: Parameters, parameters: Mapping[str, str], unresolved: Collection[str] = ()
) -> Iterator[Refusal]:
    """Yield a refusal for each unknown, missing or invalid parameter. ``unresolved`` values are not parsed."""
    for name in (name for name in parameters if name not in takes.known):
        similar = get_close_matches(name, takes.known, n=1)
        hint = f"did you mean {similar[0]}?" if similar else f"valid parameters: {', '.join(takes.known) or 'none'}"
        yield Refusal("UnknownParameter", f"{action} has no parameter {name[:64]!r}; {hint}")
    given = {name for name, text in parameters.items() if text}
    given |= {total for total, increase in takes.relative.items() if increase in parameters}
    missing = [name for name in takes.needed if name not in given]
    for name in missing:
        alternative = f" or {takes.relative[name]!r}" if name in takes.relative else ""
        yield Refusal("MissingParameter", f"{action} needs the parameter {name!r}{alternative}")
    if takes.at_least_one and given.isdisjoint(takes.at_least_one):
        names = ", ".join((*takes.at_least_one, *takes.relative.values()))
        yield Refusal("MissingParameter", f"{action} needs one of {names}")
    for name, parser in takes.parsers.items():
        if name in parameters and name not in (*unresolved, *missing):
            try:
                _parse(action, takes, name, parameters[name], parser)
            except Refusal as refusal:
                yield refusal
    for total, increase in takes.relative.items():
        if total in parameters and increase in parameters:
            yield Refusal("BadParameter", f"{action} takes either {total} or {increase}; remove one")


def _parse[Value](action: str, takes: Parameters, name: str, text: str, parser: Callable[[str], Value]) -> Value:
    try:
        return parser(text)
    except ValueError as error:
        hint = f"; to increase the current value, use {takes.relative[name]}" if name in takes.relative else ""
        raise Refusal("BadParameter", f"{action}: {name} is {redact(text)[:64]!r}; {error}{hint}") from error


def require_parameter(request: StepRequest, name: str) -> str:
    """Return a required parameter, or raise ``Refusal`` (``MissingParameter``)."""
    value = request.parameters.get(name, "")
    if not value:
        raise Refusal("MissingParameter", f"{request.action.name} needs the parameter {name!r}")
    return value


def parse_whole_number(request: StepRequest, name: str) -> int:
    """Return a non-negative integer parameter, or raise ``Refusal`` (``MissingParameter``, ``BadParameter``)."""
    return _parse(request.action.name, request.action.takes, name, require_parameter(request, name), parse_count)


def cap_increase[Amount: (int, Decimal)](current: Amount, requested: Amount, maximum: Amount) -> Amount:
    """Cap an increase to the policy's maximum. Without headroom, return ``requested`` for the caller to refuse."""
    return min(requested, maximum) if current < maximum else requested


def require_related(situation: Situation, kind: Kind) -> Sequence[Object]:
    """Return the related objects of a kind. Raises ``Refusal`` (``NotObserved``) if they were not read."""
    if kind.resource not in situation.related:
        raise Refusal("NotObserved", f"the {kind.resource} of {reference(situation.target)} were not read")
    return situation.related[kind.resource]


def build_step(request: StepRequest, verb: Verb, **how: Any) -> Step:
    """Build a redacted step from the request and the ``Step`` fields in ``how``."""
    step = Step(
        name=request.step_name,
        action=request.action.name,
        target=build_target_ref(request.situation.target),
        parameters=dict(request.parameters),
        verb=verb,
        **how,
    )
    return protect_step(step.model_copy(update={"summary": redact(step.summary)}), request.situation.target)


def build_patch_step(
    request: StepRequest,
    *,
    values: Mapping[str, object],
    risk: Risk,
    summary: str,
    pins: Sequence[str] = (),
    subresource: str | None = None,
) -> Step:
    """Build a patch step, with pre-image and undo, that sets ``values`` by JSON Pointer.

    ``pins`` are fields that must not change because the paths depend on them, such as the name of the container at an
    index. Raises ``Refusal`` if there is nothing to change or a field cannot be recorded.
    """
    target = request.situation.target
    diff = changes(target, values)
    if not diff.operations:
        raise Refusal(Reason.NO_OP, f"{request.action.name} would not change {reference(target)}")
    recorded = [*(field_value(target, path) for path in pins), *diff.pre_image]
    return build_step(
        request,
        Verb.PATCH,
        subresource=subresource,
        operations=diff.operations,
        pre_image=list({field.path: field for field in recorded}.values()),
        undo=Undo(possible=True, operations=diff.undo),
        risk=risk,
        summary=summary[:1024],
    )
