"""PatchObject: apply a proposed patch or changed manifest."""

import json
from collections.abc import Mapping
from dataclasses import replace

import jsonpatch

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions import rollouts, withheld
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.json_patch import already_applied, json_patch
from incident_commander._fixes.actions.patch.apply import (
    apply_patch,
    list_changed_fields,
    normalize,
    require_same_credentials,
)
from incident_commander._fixes.actions.patch.bounds import require_bounds
from incident_commander._fixes.actions.patch.document import parse_patch
from incident_commander._fixes.actions.patch.effects import is_low_risk
from incident_commander._fixes.actions.patch.merge import refuse_patch
from incident_commander._fixes.actions.patch.result import require_allowed
from incident_commander._fixes.actions.patch.table import PATCHABLE_KINDS
from incident_commander._fixes.actions.patch.text import omit_safe_edits, require_redacted_lines
from incident_commander._fixes.actions.patch.variables import require_effective_variables
from incident_commander._fixes.actions.restore.diff import MAX_CHANGED_FIELDS, diff_fields
from incident_commander._fixes.actions.restore.table import SYSTEM_NAMESPACES
from incident_commander._fixes.actions.steps import build_patch_step, check, require_parameter
from incident_commander.api.fix_proposal import PatchType
from incident_commander.api.plan import ActionName, Risk, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

MAX_NAMED_FIELDS = 6
_UNVERSIONED = " (the manifest has no resourceVersion, so check that it overwrites no newer edit of these fields)"


class _PlannedResult(str):
    """The JSON of an object with a planned step applied. Unlike a parameter's value, a user cannot supply the type."""

    __slots__ = ()


class PatchObject(Action):
    """Parameters ``patch`` and ``type`` (strategic, merge, json, text or manifest).

    Only a FixProposal or a standing Runbook can use it. Both have ``patch`` as a field of the step.
    The planned step holds the resulting operations instead of the parameters.
    """

    name = ActionName.PATCH_OBJECT
    takes = Parameters(needed=("patch",), optional=("type",))
    kinds = frozenset(PATCHABLE_KINDS)

    def step(self, request: StepRequest) -> Step:
        """Build the patch step. Refuse fields outside the allow-list, credentials, and amounts above the limits."""
        target = check(request)
        if fields.namespace(target) in SYSTEM_NAMESPACES:
            raise Refusal("FieldNotAllowed", f"{reference(target)} is in a system namespace; a user must change it")
        try:
            return _build_step(request, *_compute_result(request))
        except Refusal as refusal:  # Messages quote the patch's keys.
            raise Refusal(refusal.reason, redact(str(refusal))[:1024]) from None


def get_replay_parameters(step: Step, target: Object) -> Mapping[str, str]:
    """Return the parameters that plan a step again. Raises ``Refusal`` if a patch no longer fits its target."""
    if not step.is_patch:
        return step.parameters
    write = step.model_copy(update={"verb": Verb.PATCH})
    if already_applied(write, target):
        raise Refusal(Reason.NO_OP, f"the patch would not change {reference(target)}")
    try:
        result = jsonpatch.apply_patch(target, withheld.resolve(json_patch(write, target), target))
    except Refusal as refusal:
        raise Refusal(Reason.PLAN_STALE, str(refusal)) from refusal
    except jsonpatch.JsonPatchException, jsonpatch.JsonPointerException, TypeError, ValueError:
        raise Refusal(Reason.PLAN_STALE, f"{step.target} no longer has the fields that the patch changes") from None
    if fields.text(result, "kind") != target["kind"]:
        raise Refusal(Reason.OUTSIDE_CATALOGUE, f"a patch cannot change the kind of {step.target}")
    return {**step.parameters, "patch": _PlannedResult(json.dumps(result))}


def _compute_result(request: StepRequest) -> tuple[Object, str]:
    """Return the patched object, and a caution for the step's summary."""
    text, patch_type = require_parameter(request, "patch"), request.parameters.get("type", PatchType.STRATEGIC)
    if isinstance(text, _PlannedResult):
        return json.loads(text), ""
    if patch_type not in list(PatchType):
        raise refuse_patch(f"its type must be one of {', '.join(PatchType)}")
    patch = parse_patch(text, request.situation.target)
    is_unversioned = patch_type == PatchType.MANIFEST and not fields.value(patch, "metadata", "resourceVersion")
    return apply_patch(request.situation.target, patch, PatchType(patch_type)), _UNVERSIONED if is_unversioned else ""


def _build_step(request: StepRequest, result: Object, caution: str) -> Step:
    target = request.situation.target
    require_allowed(target, result)
    require_same_credentials(target, omit_safe_edits(target, result))
    require_redacted_lines(target, result)
    before, after = normalize(target), normalize(result)
    require_bounds(request, before, after)
    require_effective_variables(before, after)
    # The annotations that normalize() hides must survive, so the map is never written whole.
    for side in (before, after):
        side["metadata"].setdefault("annotations", {})
    values, pins = diff_fields("", before, after)
    if len(values) + len(pins) > MAX_CHANGED_FIELDS or any(len(path) > 256 for path in values):
        raise refuse_patch(f"a step holds {MAX_CHANGED_FIELDS} fields with paths of up to 256 characters; split it")
    labels = [label.removeprefix("spec.template.spec.") for label in list_changed_fields(target, result)] or [*values]
    more = f" and {len(labels) - MAX_NAMED_FIELDS} more" if labels[MAX_NAMED_FIELDS:] else ""
    summary = f"patch {reference(target)}: {', '.join(labels[:MAX_NAMED_FIELDS])}{more}{caution}"
    step = build_patch_step(replace(request, parameters={}), values=values, pins=pins, risk=Risk.LOW, summary=summary)
    risk = Risk.LOW
    if step.changes_pod_template:
        if desired_pods(result) < desired_pods(target) and target["kind"] != "DaemonSet":
            raise refuse_patch("it both removes replicas and replaces the others; propose one change after the other")
        rollouts.require_rolling(result)
        risk = rollouts.assess_rollout_risk(result)
    return step.model_copy(update={"risk": risk if is_low_risk(step) else Risk.MEDIUM})
