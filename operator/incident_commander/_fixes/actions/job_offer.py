"""The annotation with which a CronJob's owner offers it as a fix, and the validation of parameters against it."""

import json
import re
from collections.abc import Mapping
from typing import Annotated, Any, Self

import re2
import yaml
from pydantic import BaseModel, Field, ValidationError, model_validator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api.meta import ShortText
from incident_commander.api.names import ANNOTATION_OFFER
from incident_commander.errors import Refusal

VARIABLE_NAME = r"^[A-Z][A-Z0-9_]{0,62}$"
MAX_OFFER_LENGTH = 8192
_DEFAULT_DEADLINE_SECONDS, _MAX_DEADLINE_SECONDS = 300, 3600
_INTEGER = re.compile(r"0|-?[1-9][0-9]*")
"""Without leading zeros, which shells read as octal."""

_Strings = Annotated[list[str], Field(min_length=1, max_length=64)]


class ParameterBounds(BaseModel, extra="forbid"):
    """The values that one parameter accepts."""

    enum: _Strings | None = None
    pattern: ShortText | None = None
    minimum: int | None = None
    maximum: int | None = None

    @model_validator(mode="after")
    def _require_one_type(self) -> Self:
        if set(self.model_dump(exclude_none=True)) not in ({"enum"}, {"pattern"}, {"minimum", "maximum"}):
            raise ValueError("set either enum, or pattern, or both minimum and maximum")
        if (self.minimum or 0) > (self.maximum or 0):
            raise ValueError("minimum is greater than maximum")
        if self.pattern is not None:
            _compile_pattern(self.pattern)
        return self

    def explain_mismatch(self, value: str) -> str:
        """Return the requirement that the value violates, or an empty string."""
        if not value.isprintable():
            return "contain only printable characters"
        if self.enum is not None:
            return "" if value in self.enum else f"be one of {', '.join(self.enum)}"
        if self.pattern is not None:
            return "" if _compile_pattern(self.pattern).fullmatch(value) else f"match {self.pattern}"
        fits = _INTEGER.fullmatch(value) and (self.minimum or 0) <= int(value) <= (self.maximum or 0)
        return "" if fits else f"be an integer from {self.minimum} to {self.maximum}"


class Audience(BaseModel, extra="forbid"):
    """The users of an offer: one Runbook for certain alerts, proposed fixes, or both."""

    runbook: ShortText = ""
    alerts: list[str] = []
    proposals: bool = False
    description: ShortText = ""
    """What the fix does and when it helps, for proposers."""

    @model_validator(mode="after")
    def _require_user(self) -> Self:
        is_for_runbook = {"runbook", "alerts"} & self.model_fields_set or not self.proposals
        if is_for_runbook and not {"runbook", "alerts"} <= self.model_fields_set:
            raise ValueError("set both runbook and alerts, or proposals: true, or all three")
        return self


class Offer(Audience):
    """The purpose for which a template may run. ``check`` and ``undo`` replace its command and arguments."""

    alerts: Annotated[list[ShortText], Field(min_length=1, max_length=32)] = []
    target: Annotated[str, Field(pattern=r"^[A-Z][A-Za-z0-9]*/[a-z0-9.*-]{1,253}$")]
    parameters: Annotated[
        dict[Annotated[str, Field(pattern=VARIABLE_NAME)], ParameterBounds], Field(max_length=15)
    ] = {}
    check: _Strings | None = None
    undo: _Strings | None = None


def get_offer_text(cron_job: Object) -> str:
    """Return the CronJob's offer annotation, or an empty string."""
    return fields.text(cron_job, "metadata", "annotations", ANNOTATION_OFFER)


def get_template_deadline(cron_job: Object) -> int:
    """Return the time limit of the template's Jobs in seconds."""
    return fields.integer(cron_job, "spec", "jobTemplate", "spec", "activeDeadlineSeconds") or _DEFAULT_DEADLINE_SECONDS


def parse_offer(cron_job: Object) -> Offer:
    """Return the offer of a usable template. Raises ``Refusal`` (``InvalidTemplate``), naming the field."""
    text, path = get_offer_text(cron_job), f"metadata.annotations[{ANNOTATION_OFFER}]"
    if not 0 < len(text) <= MAX_OFFER_LENGTH:
        raise _build_refusal(
            cron_job, path, f"is required as text (offer: |), with at most {MAX_OFFER_LENGTH} characters"
        )
    try:
        # BaseLoader yields only strings, so that `off` or `010` in a list keeps its spelling.
        offer = Offer.model_validate(yaml.BaseLoader(text).get_single_data())
    except (yaml.YAMLError, RecursionError) as error:
        raise _build_refusal(cron_job, path, f"not YAML: {getattr(error, 'problem', 'unreadable')}") from error
    except ValidationError as error:
        first = error.errors()[0]
        problem = "must be a YAML mapping" if first["type"] == "model_type" else first["msg"]
        path = ".".join([path, *map(str, first["loc"])])
        raise _build_refusal(cron_job, path, problem.removeprefix("Value error, ")) from error
    _check_template(cron_job, offer, path)
    return offer


def require_valid_parameters(cron_job: Object, offer: Offer, variables: Mapping[str, str]) -> None:
    """Raise ``Refusal`` unless the variables are exactly the offered parameters, each within its bounds."""
    template = reference(cron_job)
    if unknown := sorted(variables.keys() - offer.parameters.keys()):
        offered = ", ".join(offer.parameters) or "none"
        raise Refusal("UnknownParameter", f"{template} has no parameter {unknown[0]!r}; valid parameters: {offered}")
    for name, bounds in offer.parameters.items():
        if not (value := variables.get(name)):
            raise Refusal("MissingParameter", f"{template} needs the parameter {name!r}")
        if redact(value) != value:
            raise Refusal("LooksLikeSecret", f"parameter {name} looks like a credential; use a Secret in {template}")
        if requirement := bounds.explain_mismatch(value):
            raise Refusal("BadParameter", f"parameter {name} of {template} must {requirement[:300]}, not {value!r}")


def _check_template(cron_job: Object, offer: Offer, offer_path: str) -> None:
    path, spec = "spec.jobTemplate.spec", fields.mapping(cron_job, "spec", "jobTemplate", "spec")
    if not fields.flag(cron_job, "spec", "suspend"):
        raise _build_refusal(cron_job, "spec.suspend", "must be true, or the fix also runs on its schedule")
    if not 0 < get_template_deadline(cron_job) <= _MAX_DEADLINE_SECONDS:
        raise _build_refusal(cron_job, f"{path}.activeDeadlineSeconds", f"must be 1 to {_MAX_DEADLINE_SECONDS}")
    for key in ("completions", "parallelism"):
        if spec.get(key) not in (None, 1):
            raise _build_refusal(cron_job, f"{path}.{key}", "must be 1, because a fix runs in one pod")
    path, containers = f"{path}.template.spec.containers", fields.items(spec, "template", "spec", "containers")
    if len(containers) != 1:
        raise _build_refusal(cron_job, path, "must have one entry; move sidecars to initContainers")
    if not fields.text(spec, "template", "spec", "restartPolicy"):
        raise _build_refusal(cron_job, path.replace("containers", "restartPolicy"), "set it to Never")
    parts = {f"{path}[0].{key}": value for key, value in containers[0].items()}
    for field, value in (parts | {f"{offer_path}.check": offer.check, f"{offer_path}.undo": offer.undo}).items():
        if name := next((name for name in offer.parameters if f"$({name})" in json.dumps(value, default=str)), None):
            problem = f'Kubernetes would paste the parameter into $({name}); read the variable instead, as "${name}"'
            raise _build_refusal(cron_job, field, problem)


def _compile_pattern(pattern: str) -> Any:
    options = re2.Options()
    options.log_errors = False
    try:
        return re2.compile(pattern, options)
    except re2.error as error:
        raise ValueError("pattern is not a valid RE2 expression") from error


def _build_refusal(cron_job: Object, path: str, problem: str) -> Refusal:
    return Refusal("InvalidTemplate", f"{reference(cron_job)}: {path}: {problem}")
