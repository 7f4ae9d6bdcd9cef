"""Validation of Runbook step parameters. The rules are those of the actions themselves."""

import re

from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.actions.action import Parameters
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.job_offer import VARIABLE_NAME
from incident_commander._fixes.actions.patch.document import parse_patch
from incident_commander._fixes.actions.steps import iter_parameter_refusals
from incident_commander._fixes.planning.custom_resources import iter_resource_errors
from incident_commander.api.fix_proposal import PatchType
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import Runbook, RunbookStep
from incident_commander.errors import Refusal

_PROPOSED_TO_GIT = [
    name
    for name in ActionName
    if name not in (ActionName.GITOPS_PROPOSAL, ActionName.ESCALATE, ActionName.PATCH_OBJECT)
]


def wrong_parameters(runbook: Runbook) -> list[str]:
    """Return an error, with its field path, for each unknown, missing or invalid parameter."""
    return [
        f"Runbook {runbook.metadata.name}: spec.steps[{index}].parameters: {problem}"
        for index, step in enumerate(runbook.spec.steps)
        for problem in _list_parameter_errors(step)
    ] + [
        f"Runbook {runbook.metadata.name}: spec.steps[{index}].resource: {problem}"
        for index, step in enumerate(runbook.spec.steps)
        for problem in iter_resource_errors(step)
    ]


def _list_parameter_errors(step: RunbookStep) -> list[str]:
    """Return the reasons why the step's action would refuse its parameters for every target."""
    name, parameters = step.action, dict(step.parameters)
    literals = {key: text for key, text in parameters.items() if "${" not in text}
    if ActionName.PATCH_OBJECT in (name, parameters.get("action")):
        return _list_patch_errors(step)
    if name is ActionName.GITOPS_PROPOSAL and parameters.get("action"):
        if (proposed := parameters.pop("action")) != literals.pop("action", None):
            return []  # The action, and so its parameters, are known only once an Incident exists.
        if proposed not in _PROPOSED_TO_GIT:
            return [f"{name} cannot propose action {proposed!r}; use one of {', '.join(_PROPOSED_TO_GIT)}"]
        name = ActionName(proposed)
    action = CATALOGUE[name]
    takes = action.takes
    if step.runs_template:
        takes = Parameters(("template",), optional=tuple(filter(re.compile(VARIABLE_NAME).fullmatch, parameters)))
    refusals = list(iter_parameter_refusals(name, takes, parameters, parameters.keys() - literals.keys()))
    try:
        if not refusals:
            action.check_literals(parameters, literals)
    except Refusal as refusal:
        refusals.append(refusal)
    return list(map(str, refusals))


def _list_patch_errors(step: RunbookStep) -> list[str]:
    """Return the errors of a PatchObject step. A Runbook cannot hold a manifest, which fits only one version."""
    types = [patch_type.value for patch_type in PatchType if patch_type is not PatchType.MANIFEST]
    if not step.patch or step.parameters not in ({}, *({"type": patch_type} for patch_type in types)):
        return [f"PatchObject needs the field patch, and takes only the parameter type: {', '.join(types)}"]
    try:
        parse_patch(step.patch)
    except Refusal as refusal:
        return [redact(str(refusal))]
    return []
