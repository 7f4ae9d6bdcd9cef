"""The API server's validation rules that a remediation could violate, with their real messages."""

import json
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from incident_commander import errors
from incident_commander._core.ports import Object
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api.kinds import Kind
from incident_commander.api.names import GROUP
from incident_commander.api.quantity import parse_quantity
from incident_commander.api.schemas import get_schemas
from incident_rehearsal._simulator.kindrules import qos_class
from incident_rehearsal._simulator.objects import copy_json, dig
from incident_rehearsal._simulator.structural import iter_violations

_NAME = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
_LABEL_VALUE = re.compile(r"(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?")
_IMMUTABLE = "field is immutable"

_POD_SPEC_PATHS: Mapping[str, tuple[str, ...]] = {
    "pods": ("spec",),
    "deployments.apps": ("spec", "template", "spec"),
    "replicasets.apps": ("spec", "template", "spec"),
    "statefulsets.apps": ("spec", "template", "spec"),
    "daemonsets.apps": ("spec", "template", "spec"),
    "jobs.batch": ("spec", "template", "spec"),
    "cronjobs.batch": ("spec", "jobTemplate", "spec", "template", "spec"),
}
_IMMUTABLE_FIELDS: Mapping[str, tuple[str, ...]] = {
    "deployments.apps": ("selector",),
    "replicasets.apps": ("selector",),
    "daemonsets.apps": ("selector",),
    "jobs.batch": ("selector", "completions", "template"),
}
_STATEFUL_SET_MUTABLE = frozenset(
    {
        "replicas",
        "ordinals",
        "template",
        "updateStrategy",
        "revisionHistoryLimit",
        "persistentVolumeClaimRetentionPolicy",
        "minReadySeconds",
    }
)
_POD_MUTABLE = frozenset({"activeDeadlineSeconds", "tolerations", "terminationGracePeriodSeconds"})


def validate(kind: Kind, new: Object, old: Object | None, subresource: str | None = None) -> None:
    """Raise ``Invalid`` with all validation errors, if there are any."""
    violations = list(_find_violations(kind, new, old, subresource))
    if violations:
        qualified = f"{kind.kind}.{kind.group}" if kind.group else kind.kind
        joined = violations[0] if len(violations) == 1 else f"[{', '.join(violations)}]"
        raise errors.Invalid(f'{qualified} "{new["metadata"].get("name", "")}" is invalid: {joined}')


def _find_violations(kind: Kind, new: Object, old: Object | None, subresource: str | None) -> Iterator[str]:
    """Yield an object's validation errors: from the CRD schema for the operator's kinds, else from built-in rules."""
    yield from _validate_metadata(new)
    schema = get_schemas().get(kind.resource) if kind.group == GROUP else None
    if schema is not None:
        yield from iter_violations(new, schema, old)
        return
    if subresource == "status":
        return
    path = _POD_SPEC_PATHS.get(kind.resource)
    if path is not None:
        yield from _validate_pod_spec(dig(new, *path) or {}, ".".join(path))
    yield from _VALIDATORS.get(kind.resource, _accept_any)(new)
    if old is not None:
        yield from _validate_update(kind, new, old, subresource)


def _validate_metadata(new: Object) -> Iterator[str]:
    name = str(new["metadata"].get("name", ""))
    if not _NAME.fullmatch(name) or len(name) > 253:
        yield (
            f"metadata.name: Invalid value: {json.dumps(name)}: a lowercase RFC 1123 subdomain must consist of lower "
            "case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character"
        )
    for key, value in (new["metadata"].get("labels") or {}).items():
        if not isinstance(value, str) or len(value) > 63 or not _LABEL_VALUE.fullmatch(value):
            yield f"metadata.labels: Invalid value: {json.dumps(value)}: a valid label must be ... (key {key})"
    size = sum(len(k) + len(str(v)) for k, v in (new["metadata"].get("annotations") or {}).items())
    if size > 256 * 1024:
        yield "metadata.annotations: Too long: may not be more than 262144 bytes"


def _validate_pod_spec(spec: Mapping[str, Any], path: str) -> Iterator[str]:
    containers = spec.get("containers") or []
    if not containers:
        yield f"{path}.containers: Required value"
    seen: set[str] = set()
    for number, container in enumerate(containers):
        container_path = f"{path}.containers[{number}]"
        name = str(container.get("name", ""))
        if not name:
            yield f"{container_path}.name: Required value"
        elif name in seen:
            yield f'{container_path}.name: Duplicate value: "{name}"'
        seen.add(name)
        if not container.get("image"):
            yield f"{container_path}.image: Required value"
        yield from _validate_resources(container.get("resources") or {}, f"{container_path}.resources")


def _validate_resources(resources: Mapping[str, Any], path: str) -> Iterator[str]:
    limits, requests = resources.get("limits") or {}, resources.get("requests") or {}
    for group, values in (("limits", limits), ("requests", requests)):
        for key, value in values.items():
            try:
                if parse_quantity(str(value)) < 0:
                    yield f'{path}.{group}.{key}: Invalid value: "{value}": must be greater than or equal to 0'
            except ValueError:
                raise errors.Invalid(
                    f"quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$': "
                    f"{path}.{group}.{key}",
                    status=400,
                    reason="BadRequest",
                ) from None
    for key, value in requests.items():
        if key in limits and parse_quantity(str(value)) > parse_quantity(str(limits[key])):
            yield (
                f'{path}.requests: Invalid value: "{value}": must be less than or equal to {key} limit of {limits[key]}'
            )


def _validate_workload(new: Object) -> Iterator[str]:
    spec = new["spec"]
    replicas = spec.get("replicas", 0)
    if not isinstance(replicas, int) or isinstance(replicas, bool):
        raise errors.Invalid("spec.replicas: expected an integer", status=400, reason="BadRequest")
    if replicas < 0:
        yield f"spec.replicas: Invalid value: {replicas}: must be greater than or equal to 0"
    labels = dig(spec, "template", "metadata", "labels") or {}
    if not spec.get("selector"):
        yield "spec.selector: Required value"
    elif not matches_selector(labels, spec["selector"]):
        yield (
            f"spec.template.metadata.labels: Invalid value: {json.dumps(labels)}: "
            "`selector` does not match template `labels`"
        )


def _validate_autoscaler(new: Object) -> Iterator[str]:
    low, high = new["spec"].get("minReplicas", 1), new["spec"].get("maxReplicas", 0)
    if high < 1:
        yield f"spec.maxReplicas: Invalid value: {high}: must be greater than 0"
    elif high < low:
        yield f"spec.maxReplicas: Invalid value: {high}: must be greater than or equal to `minReplicas`"


def _accept_any(_new: Object) -> Iterator[str]:
    return iter(())


def _validate_update(kind: Kind, new: Object, old: Object, subresource: str | None) -> Iterator[str]:
    """Yield an error for each change to immutable fields, and for a pod resize that changes the QoS class."""
    spec, before = new.get("spec") or {}, old.get("spec") or {}
    for field in _IMMUTABLE_FIELDS.get(kind.resource, ()):
        if spec.get(field) != before.get(field):
            yield f"spec.{field}: Invalid value: {json.dumps(spec.get(field))}: {_IMMUTABLE}"
    if kind.resource == "statefulsets.apps" and any(
        spec.get(field) != before.get(field) for field in (spec | before) if field not in _STATEFUL_SET_MUTABLE
    ):
        yield (
            "spec: Forbidden: updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', "
            "'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' "
            "are forbidden"
        )
    if kind.resource == "pods" and subresource == "resize":
        if qos_class(new) != qos_class(old):
            text = "Pod QOS Class may not change as a result of resizing"
            yield f"spec: Invalid value: {json.dumps(qos_class(old))}: {text}"
    elif kind.resource == "pods" and _select_immutable_fields(spec) != _select_immutable_fields(before):
        yield (
            "spec: Forbidden: pod updates may not change fields other than `spec.containers[*].image`,"
            "`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to "
            "existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was "
            "previously negative)"
        )


def _select_immutable_fields(spec: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a pod spec without the fields that an update may change."""
    fixed = copy_json({key: value for key, value in spec.items() if key not in _POD_MUTABLE})
    for container in fixed.get("containers") or []:
        container.pop("image", None)
    return dict(fixed)


_VALIDATORS: Mapping[str, Callable[[Object], Iterator[str]]] = {
    "deployments.apps": _validate_workload,
    "replicasets.apps": _validate_workload,
    "statefulsets.apps": _validate_workload,
    "horizontalpodautoscalers.autoscaling": _validate_autoscaler,
}
