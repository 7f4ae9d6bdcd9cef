"""Validate manifests against the CRDs and the Kubernetes API types."""

import difflib
import re
from collections.abc import Iterator, Sequence
from typing import Any

from kubernetes.client import models
from pydantic import ValidationError

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.planning.fact_names import unknown_facts
from incident_commander._fixes.planning.promql import find_invalid_queries
from incident_commander._fixes.planning.runbooks import parse_runbook
from incident_commander._fixes.planning.step_parameters import wrong_parameters
from incident_commander._processes.coordinator.policy_review import review
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.kinds import REMEDIATION_POLICY, RUNBOOK, Kind
from incident_commander.api.names import GROUP
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.quantity import parse_quantity
from incident_commander.api.reasons import PolicyReason
from incident_commander.api.removed_settings import describe_removed_settings, is_auto_withheld
from incident_commander.api.runbook import Runbook
from incident_commander.api.schemas import Schema, get_schemas
from incident_commander.errors import Invalid, InvalidPayload
from incident_rehearsal._campaign.inputs.manifests import Manifest
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.objects import copy_json
from incident_rehearsal._simulator.validation import validate
from incident_rehearsal._simulator.writing import normalise_object

_QUANTITY_FIELDS = frozenset({"limits", "requests", "overhead", "target", "sizeLimit", "divisor"})
"""The client types quantities as strings, but the API server also accepts numbers."""
_POD_COUNT_PARENTS = ("spec", "spec.strategy.rollingUpdate", "spec.updateStrategy.rollingUpdate")
_POD_COUNT_FIELDS = ("minAvailable", "maxUnavailable", "maxSurge")


def load_policy(manifest: Manifest) -> RemediationPolicy:
    """Parse a RemediationPolicy. Raises ``InputError`` if it is invalid."""
    resource = _extract_resource(manifest, REMEDIATION_POLICY)
    try:
        policy = RemediationPolicy.model_validate(resource)
    except ValidationError as error:
        detail = error.errors()[0]
        raise manifest.build_error(f"{_format_path(detail['loc'])}: {detail['msg']}") from None
    if is_auto_withheld(spec := resource.get("spec") or {}):
        raise manifest.build_error(f"{describe_removed_settings(spec)}; see CHANGELOG.md, and delete them")
    if problem := next(_find_policy_problems(policy), None):
        raise manifest.build_error(problem)
    return policy


def _find_policy_problems(policy: RemediationPolicy) -> Iterator[str]:
    """Yield the policy errors that schema validation misses, such as fields that contradict each other."""
    spec = policy.spec
    if spec.mode is not Mode.OBSERVE and not spec.actions:
        yield f"spec.mode: {spec.mode} allows no fix with an empty spec.actions; leave it out for the default actions"
    window, settle = spec.verification.window_seconds, spec.verification.settle_seconds
    if window and settle and settle >= window:
        yield "spec.verification.settleSeconds: must be smaller than windowSeconds"
    try:
        parse_quantity(spec.limits.max_volume or "0")
    except ValueError as error:
        yield f"spec.limits.maxVolume: {error}"
    yield from (entry.message for entry in review(policy, (), (), EPOCH) if entry.reason == PolicyReason.INVALID_VALUE)


def load_runbook(manifest: Manifest) -> Runbook:
    """Parse a Runbook. Raises ``InputError`` if it is invalid."""
    prefix = f"Runbook {fields.name(manifest.body)}"
    try:
        runbook = parse_runbook(_extract_resource(manifest, RUNBOOK), prefix)
    except InvalidPayload as error:
        raise manifest.build_error(str(error).removeprefix(f"{prefix}: ")) from None
    if problems := [*unknown_facts(runbook, KNOWN), *wrong_parameters(runbook), *find_invalid_queries(runbook)]:
        raise manifest.build_error(problems[0].removeprefix(f"{prefix}: "))
    return runbook


def _extract_resource(manifest: Manifest, kind: Kind) -> Object:
    """Return the validated name and spec of a cluster-scoped custom resource."""
    if manifest.body["apiVersion"] != kind.api_version:
        raise manifest.build_error(f"apiVersion: must be {kind.api_version}")
    content = {key: value for key, value in manifest.body.items() if key not in ("metadata", "status")}
    if problem := next(_find_unknown_fields(content, get_schemas()[kind.resource], ()), None):
        raise manifest.build_error(problem)
    body = content | {"metadata": {"name": fields.name(manifest.body)}}
    validate_object(manifest, kind, body)
    return body


def _find_unknown_fields(value: Any, schema: Schema, path: tuple[str | int, ...]) -> Iterator[str]:
    if isinstance(value, list):
        for index, item in enumerate(value):
            yield from _find_unknown_fields(item, schema.get("items", {}), (*path, index))
    elif isinstance(value, dict) and (known := schema.get("properties")):
        for key, item in value.items():
            if key in known:
                yield from _find_unknown_fields(item, known[key], (*path, key))
            else:
                expected = ", ".join(difflib.get_close_matches(key, known, 1) or known)
                yield f"{_format_path((*path, key))}: unknown field; expected {expected}"


def validate_object(manifest: Manifest, kind: Kind, body: Object) -> list[str]:
    """Raise ``InputError`` for an object that the API server would reject. Return the paths of unknown fields."""
    try:
        return _check_object(kind, body)
    except Invalid as error:
        raise manifest.build_error(str(error)) from None


def explain_rejection(kind: Kind, body: Object) -> str:
    """Return why ``kubectl apply`` would reject a built-in object, or an empty string."""
    if body.get("apiVersion") != kind.api_version:
        return f"apiVersion: must be {kind.api_version}"
    try:
        return "; ".join(f"{path}: unknown field" for path in _check_object(kind, body))
    except Invalid as error:
        return str(error)


def _check_object(kind: Kind, body: Object) -> list[str]:
    if not fields.name(body):
        raise Invalid("metadata.name: must be a non-empty string")
    unknown_paths = [] if kind.group == GROUP else _check_types(kind, body)
    _check_pod_counts(body)
    defaulted = copy_json(body)
    normalise_object(kind, defaulted)
    try:
        validate(kind, defaulted, None)
    except Invalid as error:
        raise Invalid(str(error).split(" is invalid: ", 1)[-1]) from None
    return unknown_paths


def _check_types(kind: Kind, body: Object) -> list[str]:
    """Check a built-in object against the Kubernetes client's model and return the paths of unknown fields.

    Raises ``Invalid`` for any other mismatch.
    """
    unknown_paths = []
    try:
        getattr(models, kind.version.upper() + kind.kind).model_validate(body)
    except ValidationError as error:
        for detail in error.errors():
            path = _format_path(detail["loc"])
            is_number = detail["type"] == "string_type" and isinstance(detail["input"], int | float)
            if detail["type"] == "extra_forbidden":
                unknown_paths.append(path)
            elif not (is_number and _QUANTITY_FIELDS.intersection(detail["loc"][-2:])):
                problem = "Input should be a mapping" if detail["type"] == "model_type" else detail["msg"]
                raise Invalid(f"{path}: {problem}") from None
    return unknown_paths


def _check_pod_counts(body: Object) -> None:
    """Raise ``Invalid`` for an invalid disruption or rollout limit. The client's models accept any string."""
    for parent in _POD_COUNT_PARENTS:
        for name, value in fields.mapping(body, *parent.split(".")).items():
            if name in _POD_COUNT_FIELDS and value is not None and not re.fullmatch(r"[0-9]+%?", str(value)):
                raise Invalid(f"{parent}.{name}: must be a non-negative integer or a percentage like 25%")


def _format_path(parts: Sequence[str | int]) -> str:
    return "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in parts).lstrip(".")
