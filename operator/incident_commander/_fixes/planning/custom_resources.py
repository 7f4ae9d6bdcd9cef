"""The custom resource that a SetField step names, and its owner's offer. Pure."""

import re
from collections.abc import Iterator, Mapping
from fnmatch import fnmatchcase
from typing import Literal

import yaml
from pydantic import ValidationError

from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.fields import decode
from incident_commander._fixes.actions.job_offer import MAX_OFFER_LENGTH, Audience, ParameterBounds, get_offer_text
from incident_commander._fixes.actions.set_field import get_key
from incident_commander._fixes.planning import template
from incident_commander.api.custom_fields import name_resource
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import ANNOTATION_OFFER
from incident_commander.api.plan import ActionName, Step
from incident_commander.api.runbook import Runbook, RunbookStep
from incident_commander.errors import Refusal

_NAME = re.compile(r"[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?")


class FieldOffer(Audience):
    """The values that may be set, by path or annotation name."""

    target: str = "*"
    undo: Literal["Automatic", "Manual"] = "Automatic"
    parameters: dict[str, ParameterBounds]


def require_field_offered(incident: Incident, runbook: Runbook | None, step: Step, resource: Object) -> None:
    """Raise ``Refusal`` (``NotOffered``, ``InvalidOffer``) unless the resource's owner allows this write."""
    if runbook is None:
        raise Refusal("NotOffered", f"the Runbook that would change {step.target} no longer exists")
    key, target = get_key(step.parameters), incident.spec.target_ref
    value = step.parameters.get("value") or str(decode(step.operations[0].value))
    if step.target.namespace != incident.metadata.namespace:
        problem = f"is offered only to Incidents in namespace {step.target.namespace}"
    else:
        problem = explain_unoffered_field(runbook, step, resource, value, target.short_ref if target else "")
    if problem:
        raise Refusal("NotOffered", f"{key} of {step.target} {problem}")


def explain_unoffered_field(
    runbook: Runbook, step: Step | RunbookStep, resource: Object, value: str | None, target: str | None
) -> str:
    """Return why the resource's offer does not cover the step, or an empty string. Raises ``Refusal``.

    A ``value`` or ``target`` of None is not yet known, and is not checked.
    """
    name, alerts, (first, *others) = runbook.metadata.name, set(runbook.spec.match.alerts), runbook.spec.steps
    offer, key = (
        next((offer for offer in parse_field_offers(resource) if offer.runbook == name), None),
        get_key(step.parameters),
    )
    if first.name != step.name or any(other.action is not ActionName.ESCALATE for other in others):
        return "must be set by the Runbook's first step, and only Escalate may follow"
    if offer is None or key not in offer.parameters:
        return f"is not offered to Runbook {name}; its owner must add it to the annotation {ANNOTATION_OFFER}"
    if not alerts or not alerts <= set(offer.alerts):
        return f"is offered for {', '.join(offer.alerts)[:500]}; limit the Runbook's spec.match.alerts to these"
    if target is not None and not fnmatchcase(target, offer.target):
        return f"is offered only to Incidents about {offer.target[:256]}"
    if step.parameters.get("undo", "Automatic") != offer.undo:
        return f"is offered with undo: {offer.undo}; set the same undo in the offer and in the step's parameters"
    requirement = "" if value is None else offer.parameters[key].explain_mismatch(value)
    return requirement and f"must {requirement[:300]}, not {value!r}"


def parse_field_offers(resource: Object) -> list[FieldOffer]:
    """Return the offers of a custom resource. Raises ``Refusal`` (``InvalidOffer``)."""
    text, location = get_offer_text(resource), f"{reference(resource)}: metadata.annotations[{ANNOTATION_OFFER}]"
    if len(text) > MAX_OFFER_LENGTH:
        raise Refusal("InvalidOffer", f"{location}: may have at most {MAX_OFFER_LENGTH} characters")
    try:
        # BaseLoader yields only strings, so that `on` keeps its spelling.
        offers = yaml.BaseLoader(text).get_single_data() or []
        return [FieldOffer.model_validate(offer) for offer in (offers if isinstance(offers, list) else [offers])]
    except (yaml.YAMLError, RecursionError) as error:
        raise Refusal("InvalidOffer", f"{location}: not YAML: {getattr(error, 'problem', 'unreadable')}") from error
    except ValidationError as error:
        first = error.errors()[0]
        problem = "must be a YAML mapping" if first["type"] == "model_type" else first["msg"]
        raise Refusal("InvalidOffer", f"{'.'.join([location, *map(str, first['loc'])])}: {problem}") from error


def resolve_resource(incident: Incident, step: RunbookStep, values: Mapping[str, str]) -> TargetRef | None:
    """Return the step's resource in the Incident's namespace, or None if its name is unknown or invalid."""
    if step.resource is None or any(iter_resource_errors(step)):
        return None
    try:
        name = template.expand(step.resource.name, values)
    except Refusal:
        return None
    if not _NAME.fullmatch(name):
        return None
    return TargetRef(
        api_version=step.resource.api_version, kind=step.resource.kind, namespace=incident.metadata.namespace, name=name
    )


def iter_resource_errors(step: RunbookStep) -> Iterator[str]:
    """Yield the problems of a Runbook step's ``resource``."""
    if (resource := step.resource) is None:
        if step.action is ActionName.SET_FIELD:
            yield "SetField needs the apiVersion, kind and name of a custom resource"
        return
    if step.names_built_in_object and step.on == "Target":
        if not _NAME.fullmatch(resource.name):
            yield f"{resource.name!r} is not a literal object name"
        return
    if step.action is not ActionName.SET_FIELD or step.on != "Target":
        yield "only a SetField step without actOn takes a resource"
    if not name_resource(TargetRef(api_version=resource.api_version, kind=resource.kind, name=resource.name)):
        yield f"{resource.kind} of {resource.api_version} is not a third-party custom resource that SetField supports"
    try:
        if not template.list_references(resource.name) and not _NAME.fullmatch(resource.name):
            yield f"{resource.name!r} is not a valid object name"
    except ValueError as error:
        yield str(error)
