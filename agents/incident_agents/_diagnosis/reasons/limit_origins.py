"""The source of a container's resource limit: a VPA, a LimitRange default or the newest revision."""

import re
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import Literal

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.quantity import format_cpu, format_memory
from incident_commander.api.statement import Citation

Resource = Literal["cpu", "memory"]

_VPA_ANNOTATION = re.compile(r"Pod resources updated by (?P<vpa>[a-z0-9.-]{1,253}):(?P<what>.*)", re.DOTALL)
"""https://github.com/kubernetes/autoscaler: vertical-pod-autoscaler/pkg/admission-controller/resource/pod/patch"""
_LIMIT_RANGER_ANNOTATION = re.compile(
    r"(?P<what>[a-z, -]{1,80}) limit for (?:init )?container (?P<container>[a-z0-9-]{1,63})"
)
"""https://github.com/kubernetes/kubernetes: plugin/pkg/admission/limitranger"""


@dataclass(frozen=True, slots=True)
class Origin:
    """The source of a limit.

    ``description`` follows the limit in the summary; ``autoscaler`` overrides the pod template.
    """

    description: str
    citations: tuple[Citation, ...]
    remedy: str = ""
    avoid: str = ""
    autoscaler: Object | None = None
    before: Decimal | None = None
    """The previous limit, or the limit in the pod template."""


def find_limit_origin(
    case: Case, workload: Workload, pod: Object, container: pods.Container, resource: Resource
) -> Origin | None:
    """Return what set or lowered the limit, or None if it is long-standing or its source is unknown."""
    limit = fields.quantity(container.spec, "resources", "limits", resource)
    if limit is None:
        return None
    template = workload.template_of(container.name)
    template_limit = fields.quantity(template, "resources", "limits", resource)
    if template and template_limit != limit:
        return _find_vpa_origin(case, workload, pod, container, resource, template_limit) or (
            _find_limit_range_origin(case, workload, pod, container, resource, limit)
            if template_limit is None
            else None
        )
    before = fields.quantity(workload.previous_container(container.name), "resources", "limits", resource)
    if not workload.previous_container(container.name) or (before is not None and before <= limit):
        return None
    changed_fields = [(obj, path) for obj, path in workload.differences(container.name) if path.endswith(".resources")]
    change = f"lowered from {_format_quantity(before, resource)}" if before is not None else "introduced"
    description = f"which the newest revision {change}"
    return Origin(description, tuple(citing.cite_object(obj, path) for obj, path in changed_fields), before=before)


def attribute_to_autoscaler(finding: Finding, set_by: Origin | None) -> Finding:
    """Make the autoscaler the finding's object if it controls the limit. Otherwise return the finding unchanged."""
    if set_by is None or set_by.autoscaler is None:
        return finding
    ref = reference(set_by.autoscaler)
    return replace(finding, object=build_target_ref(set_by.autoscaler), affected=finding.affected | {ref})


def _find_vpa_origin(
    case: Case,
    workload: Workload,
    pod: Object,
    container: pods.Container,
    resource: Resource,
    template_limit: Decimal | None,
) -> Origin | None:
    """Return the limit's origin if a VerticalPodAutoscaler set it."""
    match = _VPA_ANNOTATION.match(fields.text(pod, "metadata", "annotations", "vpaUpdates"))
    if match is None or f"{resource} limit" not in match["what"]:
        return None
    name, namespace = match["vpa"], workload.namespace
    vpa = case.find(kinds.VERTICAL_POD_AUTOSCALER, namespace, name)
    instead = f" instead of {_format_quantity(template_limit, resource)}" if template_limit is not None else ""
    template_note = (
        f" ({_format_quantity(template_limit, resource)} in the template of {workload.short_ref})"
        if template_limit is not None
        else ""
    )
    cited = [citing.cite_object(pod, "metadata.annotations")]
    for n, recommendation in enumerate(fields.items(vpa, "status", "recommendation", "containerRecommendations")):
        if vpa is not None and fields.text(recommendation, "containerName") == container.name:
            cited.append(citing.cite_object(vpa, f"status.recommendation.containerRecommendations[{n}].target"))
    return Origin(
        f"set by VerticalPodAutoscaler {name}{instead}",
        tuple(cited),
        remedy=(
            f"Set minAllowed.{resource} to cover peak usage{template_note}, or set updateMode Off, then delete the "
            f"pods: `kubectl edit vpa {name} -n {namespace}`"
        ),
        avoid=f"changing only {workload.short_ref}: its autoscaler overrides the pods' resources",
        autoscaler=vpa,
        before=template_limit,
    )


def _find_limit_range_origin(
    case: Case, workload: Workload, pod: Object, container: pods.Container, resource: Resource, limit: Decimal
) -> Origin | None:
    """Return the origin of a LimitRange default. Defaults apply at pod creation, so older pods are unaffected."""
    matches = _LIMIT_RANGER_ANNOTATION.finditer(
        fields.text(pod, "metadata", "annotations", "kubernetes.io/limit-ranger")
    )
    if not any(m["container"] == container.name and resource in m["what"] for m in matches):
        return None
    source = None
    for limit_range in case.evidence.list_objects(kinds.LIMIT_RANGE):
        for n, item in enumerate(fields.items(limit_range, "spec", "limits")):
            if (
                fields.namespace(limit_range) == workload.namespace
                and fields.quantity(item, "default", resource) == limit
            ):
                source = source or (limit_range, citing.cite_object(limit_range, f"spec.limits[{n}].default"))
    name = f"LimitRange {fields.name(source[0])}" if source is not None else "a LimitRange"
    unlimited_pods = [p for p in workload.ready if not _has_limit(p, container.name, resource)]
    older = ", which older pods do not have" if unlimited_pods else ""
    return Origin(
        f"the default of {name} for containers that set no limit{older}",
        (citing.cite_object(pod, "metadata.annotations"), *((source[1],) if source is not None else ())),
        avoid="deleting pods that run without that limit: their replacements will get it" if unlimited_pods else "",
    )


def _has_limit(pod: Object, name: str, resource: Resource) -> bool:
    container = pods.container(pod, name)
    return container is not None and fields.quantity(container.spec, "resources", "limits", resource) is not None


def _format_quantity(amount: Decimal | None, resource: Resource) -> str:
    if amount is None:
        return "none"
    return format_cpu(amount) if resource == "cpu" else format_memory(int(amount))
