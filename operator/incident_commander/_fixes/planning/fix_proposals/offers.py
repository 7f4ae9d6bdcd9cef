"""The custom fixes that their owners offer to proposers, and the check of a proposed step against them. Pure."""

from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime
from fnmatch import fnmatchcase

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.job_offer import ParameterBounds, parse_offer
from incident_commander._fixes.actions.set_field import get_key
from incident_commander._fixes.planning.custom_resources import FieldOffer, parse_field_offers
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef, format_time
from incident_commander.api.names import ANNOTATION_OFFER
from incident_commander.api.plan import ActionName, Step
from incident_commander.api.runbook import RunbookStep
from incident_commander.errors import Refusal

_OPT_IN = f"is not offered to proposals; its owner must set proposals: true in the annotation {ANNOTATION_OFFER}"


def require_open_offer(
    incident: Incident, step: Step | RunbookStep, target: TargetRef, situation: Situation | None, issued_at: datetime
) -> None:
    """Raise ``Refusal`` (``NotOffered``) unless the owner lets proposers use the step's template or field.

    Call it before the step is built, because the action's own refusals would reveal an object's content.
    """
    if ActionName.SET_FIELD in (step.action, step.parameters.get("action")):
        if problem := _explain_unoffered_field(
            incident, step.parameters, situation.target if situation else {}, issued_at
        ):
            raise Refusal("NotOffered", f"{get_key(step.parameters)} of {target} {problem}")
    elif step.action is ActionName.RUN_JOB and situation is not None:
        name, templates = step.parameters.get("template"), situation.related.get(kinds.CRON_JOB.resource, ())
        template = next((kinds.CRON_JOB.body(**obj) for obj in templates if fields.name(obj) == name), None)
        if template is not None and not parse_offer(template).proposals:  # The action refuses a missing one.
            raise Refusal("NotOffered", f"Job template {name} {_OPT_IN}")


def _explain_unoffered_field(
    incident: Incident, parameters: Mapping[str, str], resource: Object, issued_at: datetime
) -> str:
    key, subject = get_key(parameters), incident.spec.target_ref
    offer = next((offer for offer in _list_open_offers(resource) if key in offer.parameters), None)
    if offer is None:
        return f"{_OPT_IN}, and the chart value customResourceFields must list it"
    if not fnmatchcase(subject.short_ref if subject else "", offer.target):
        return f"is offered only to Incidents about {offer.target[:256]}"
    if parameters.get("undo", "Automatic") != offer.undo:
        return f"is offered with undo: {offer.undo}; set the same parameter undo"
    requirement = offer.parameters[key].explain_mismatch(parameters.get("value") or format_time(issued_at))
    return requirement and f"must {requirement[:300]}"


def describe_template(cron_job: Object) -> Object | None:
    """Return how to propose a Job template, or None if it is invalid or not offered to proposals."""
    with suppress(Refusal):
        if (offer := parse_offer(kinds.CRON_JOB.body(**cron_job))).proposals:
            bounds = {name: _describe_bounds(bounds) for name, bounds in offer.parameters.items()}
            return {
                "description": offer.description,
                "target": offer.target,
                "action": ActionName.RUN_JOB.value,
                "parameters": {"template": fields.name(cron_job), **bounds},
                "hasUndo": offer.undo is not None,
            }
    return None


def describe_fields(kind: kinds.Kind, resource: Object) -> list[Object]:
    """Return how to propose each field and annotation that a custom resource offers to proposals."""
    return [
        {
            "description": offer.description,
            "target": f"{kind.kind}.{kind.version}.{kind.group}/{fields.name(resource)}",
            "forIncidentsAbout": offer.target,
            "action": ActionName.SET_FIELD.value,
            "parameters": {
                "field" if key.startswith("/") else "annotation": key,
                "type": "String, Integer or Boolean" if bounds.minimum is None else "Integer",
                "value": _describe_bounds(bounds),
            }
            | ({"undo": offer.undo} if offer.undo == "Manual" else {}),
        }
        | ({} if key.startswith("/") else {"note": "if it starts a one-off operation, name it trigger, not annotation"})
        for offer in _list_open_offers(resource)
        for key, bounds in offer.parameters.items()
    ]


def _list_open_offers(resource: Object) -> list[FieldOffer]:
    """Return the offers to proposals. The error of an invalid annotation would quote it to a user without access."""
    with suppress(Refusal):
        return [offer for offer in parse_field_offers(resource) if offer.proposals]
    return []


def _describe_bounds(bounds: ParameterBounds) -> Object:
    return bounds.model_dump(exclude_none=True)
