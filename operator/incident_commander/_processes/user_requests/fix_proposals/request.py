"""A proposed fix as a user or a model writes it. The docstrings appear in the MCP and OpenAPI schemas."""

import json
from contextlib import suppress
from typing import Annotated, Any, Self

from pydantic import ConfigDict, Field, WithJsonSchema, model_validator

from incident_commander._fixes.actions.patch.document import KUBECTL_PATCH, STORED_PATCH, load_patch, parse_patch
from incident_commander._fixes.actions.patch.text import is_text_patch
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import (
    MAX_PATCH_LENGTH,
    MAX_PROPOSED_STEPS,
    FixProposalSpec,
    PatchType,
    ProposedStep,
    StepTarget,
)
from incident_commander.api.meta import Model, ShortText
from incident_commander.api.plan import ACTION_TRAITS, ActionName, PromQLCheck
from incident_commander.errors import Refusal

_ACTIONS = [name.value for name, traits in ACTION_TRAITS.items() if traits.is_proposable]
_SHORT_NAMES = {
    "deploy": "deployment",
    "sts": "statefulset",
    "ds": "daemonset",
    "ro": "rollout",
    "po": "pod",
    "cj": "cronjob",
    "svc": "service",
    "cm": "configmap",
    "ing": "ingress",
    "netpol": "networkpolicy",
    "quota": "resourcequota",
    "limits": "limitrange",
    "pvc": "persistentvolumeclaim",
    "hpa": "horizontalpodautoscaler",
    "pdb": "poddisruptionbudget",
}


class _Input(Model):
    model_config = ConfigDict(
        extra="forbid", defer_build=False, use_attribute_docstrings=True, coerce_numbers_to_str=True
    )


class FixStep(_Input):
    """One change to one object. Set exactly one of patch, revert and action."""

    target: ShortText
    """KIND/NAME, for example deployment/web. For a revert, it is the changed object, which may be a shared one."""
    patch: dict[str, Any] | list[dict[str, Any]] | str | None = None
    """As for kubectl patch: an object with only the fields to change, or a list of JSON Patch operations."""
    patch_type: PatchType | None = None
    """Default: text for one or a list of {key, old, new}, json for another list, otherwise strategic."""
    revert: ShortText | None = None
    """The 12-digit hexadecimal ID of a recorded change to the target."""
    action: Annotated[ActionName, WithJsonSchema({"type": "string", "enum": [*_ACTIONS]})] | None = None
    """For example RestartRollout, RollbackRollout (toRevision), ScaleWorkload (replicas) or DeletePod.
    RollbackHelmRelease, on a workload, also restores its Secrets. RunJob and SetField are for the team's custom fixes.
    """
    parameters: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """The action's parameters, for example {"replicas": "4"}."""

    @model_validator(mode="after")
    def _validate(self) -> Self:
        if sum(map(bool, (self.patch, self.revert, self.action))) != 1:
            raise ValueError("set exactly one of patch, revert and action; a patch cannot be empty")
        if self.parameters and not self.action:
            raise ValueError("parameters need an action")
        self.to_step()
        return self

    def to_step(self) -> ProposedStep:
        """Return the stored form."""
        patch = self.patch or ""
        text = _disambiguate(patch) if isinstance(patch, str) else _to_json(patch)
        if len(text) > MAX_PATCH_LENGTH:
            raise ValueError(f"the patch exceeds {MAX_PATCH_LENGTH} characters; send only the fields that change")
        is_list = text.lstrip().startswith(("[", "- "))
        inferred = PatchType.TEXT if _is_text_patch(text) else PatchType.JSON if is_list else PatchType.STRATEGIC
        return ProposedStep(
            target=_parse_target(
                self.target, is_revert=bool(self.revert), is_custom=self.action is ActionName.SET_FIELD
            ),
            patch=text or None,
            patch_type=self.patch_type or inferred,
            revert=self.revert or None,
            action=self.action,
            parameters=self.parameters,
        )


class FixCheck(PromQLCheck, _Input):
    """An instant PromQL query, each of whose samples must satisfy: value OPERATOR threshold."""

    model_config = _Input.model_config


Steps = Annotated[list[FixStep], Field(min_length=1, max_length=MAX_PROPOSED_STEPS, description="Applied in order.")]
Reason = Annotated[
    str, Field(min_length=1, max_length=1024, description="The cause and its evidence, for the approver.")
]
IncidentName = Annotated[ShortText | None, Field(description="Default: the workload's ongoing Incident, or a new one.")]
Checks = Annotated[tuple[FixCheck, ...], Field(max_length=4, description="Added to the operator's own checks.")]
After = Annotated[ShortText | None, Field(description="Only to repeat an identical fix: the finished attempt's name.")]


class FixRequest(_Input):
    """A proposed fix."""

    steps: Steps
    reason: Reason
    incident: IncidentName = None
    checks: Checks = ()
    after: After = None

    def to_spec(self, author: str) -> FixProposalSpec:
        """Return the stored form."""
        steps = [step.to_step() for step in self.steps]
        return FixProposalSpec(
            author=author, reason=self.reason, incident=self.incident or None, steps=steps, checks=list(self.checks)
        )


def _to_json(patch: Any) -> str:
    return json.dumps(patch, sort_keys=True, ensure_ascii=False)


def _disambiguate(text: str) -> str:
    """Return the text, or kubectl's reading of it as JSON if the operator would refuse it or read it differently."""
    try:
        meaning = _to_json(load_patch(text, KUBECTL_PATCH))
    except Refusal:
        return text  # Screening reports the error.
    with suppress(Refusal):
        if _to_json(load_patch(text, STORED_PATCH)) == meaning:
            return text
    return meaning


def _is_text_patch(text: str) -> bool:
    try:
        return is_text_patch(parse_patch(text))
    except Refusal:
        return False  # Screening reports the error.


def _parse_target(target: str, *, is_revert: bool, is_custom: bool) -> StepTarget:
    resource, _, name = target.partition("/")
    if is_revert:  # A list of changes names CoreDNS with its namespace. The change's ID identifies the object.
        name = name.rpartition("/")[2]
    if not name.strip(".") or not all(character.isalnum() or character in "-.:" for character in name):
        raise ValueError("the target must be KIND/NAME without a namespace, for example deployment/web")
    if is_custom:
        return StepTarget(kind=resource, name=name)
    singular, _, group = resource.lower().partition(".")
    for kind in (*kinds.ALL, kinds.ROLLOUT):
        is_in_group = group in ("", kind.group, f"{kind.version}.{kind.group}")
        if is_in_group and _SHORT_NAMES.get(singular, singular) in (kind.kind.lower(), kind.plural):
            return StepTarget(kind=kind.kind, name=name)
    if is_revert and singular.isalnum():  # The operator finds a custom resource in the change journals.
        return StepTarget(kind=resource.partition(".")[0], name=name)
    raise ValueError(f"{resource!r} is not a supported kind; use for example deployment, configmap or service")
