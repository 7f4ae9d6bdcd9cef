"""Validation of Runbook step parameters. A step with unknown or missing parameters can never be planned."""

from __future__ import annotations

import re
from collections.abc import Iterator
from difflib import get_close_matches

from incident_commander.actions._job_offer import VARIABLE_NAME
from incident_commander.actions._set_field import iter_parameter_errors
from incident_commander.actions.action import Parameters
from incident_commander.actions.catalogue import CATALOGUE
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import Runbook, RunbookStep
from incident_commander.planning._custom_resources import iter_resource_errors


def wrong_parameters(runbook: Runbook) -> list[str]:
    """Return an error, with its field path, for each unknown or missing parameter."""
    return [
        f"Runbook {runbook.metadata.name}: spec.steps[{index}].parameters: {problem}"
        for index, step in enumerate(runbook.spec.steps)
        for problem in _iter_parameter_errors(step)
    ] + [
        f"Runbook {runbook.metadata.name}: spec.steps[{index}].resource: {problem}"
        for index, step in enumerate(runbook.spec.steps)
        for problem in iter_resource_errors(step)
    ]


def _iter_parameter_errors(step: RunbookStep) -> Iterator[str]:
    """Yield an error for each unknown or missing parameter of a Runbook step."""
    if ActionName.PATCH_OBJECT in (step.action, step.parameters.get("action")):
        if not step.patch or step.parameters not in (
            {},
            *({"type": t} for t in ("strategic", "merge", "json", "text")),
        ):
            yield "PatchObject needs the field patch, and takes only the parameter type: strategic, merge, json or text"
        return
    accepted = _get_accepted_parameters(step)
    if accepted is None:
        known = ", ".join(
            name for name in ActionName if name not in (step.action, ActionName.ESCALATE, ActionName.PATCH_OBJECT)
        )
        yield f"{step.action} cannot propose action {step.parameters['action']!r}; use one of {known}"
        return
    listed = ", ".join(accepted.known) or "none"
    for name in step.parameters:
        if name not in accepted.known:
            close_matches = get_close_matches(name, accepted.known, n=1)
            hint = f"did you mean {close_matches[0]}?" if close_matches else f"valid parameters: {listed}"
            yield f"{step.action} has no parameter {name!r}; {hint}"
    for name in accepted.needed:
        if not step.parameters.get(name):
            yield f"{step.action} needs the parameter {name!r}"
    if accepted.at_least_one and not any(step.parameters.get(name) for name in accepted.at_least_one):
        yield f"{step.action} needs one of {', '.join(accepted.at_least_one)}"
    elif step.action is ActionName.SET_FIELD:
        yield from (f"SetField {problem}" for problem in iter_parameter_errors(step.parameters, is_template=True))
    if step.action is ActionName.SET_ENV and "value" in step.parameters and not step.parameters.get("name"):
        yield f"{step.action} needs the parameter 'name' with 'value'"


def _get_accepted_parameters(step: RunbookStep) -> Parameters | None:
    """Return the step's accepted parameters, including those of a proposed action, or None if that is unknown."""
    if step.runs_template:
        return Parameters(("template",), optional=tuple(filter(re.compile(VARIABLE_NAME).fullmatch, step.parameters)))
    accepted, inner = CATALOGUE[step.action].takes, step.parameters.get("action", "")
    if step.action is not ActionName.GITOPS_PROPOSAL or not inner or "${" in inner:
        return accepted
    if inner not in set(ActionName) - {ActionName.GITOPS_PROPOSAL, ActionName.ESCALATE}:
        return None
    proposed = CATALOGUE[ActionName(inner)].takes
    return Parameters((*accepted.needed, *proposed.needed), proposed.at_least_one, proposed.optional)
