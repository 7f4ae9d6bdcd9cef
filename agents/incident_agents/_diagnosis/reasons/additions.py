"""Explain pod rejections caused by a LimitRange default or an injected container rather than by the template."""

import re

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.reason import Reason
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.pods import all_containers
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_REJECTION_CAUSES = (Cause.ADMISSION_REFUSED, Cause.POD_SECURITY_REFUSED, Cause.QUOTA_EXCEEDED)
_LIMIT_ERROR = re.compile(
    r"less than or equal to (cpu|memory|ephemeral-storage) limit|(cpu|memory) max limit to request ratio"
    r"|limited: \S*?limits\.(cpu|memory)="
)
"""Messages from API server validation, the LimitRanger plugin and ResourceQuota."""
_CONTAINER_PATH = re.compile(r"spec\.(?P<part>containers|initContainers)\[(?P<at>\d{1,3})\]")
_CONTAINER_NAMES = re.compile(r'\bcontainers? ((?:"[a-z0-9-]{1,63}"(?:, )?)+)|(?:cpu|memory) for: ([a-z0-9,-]{1,300})')
"""Container names in Pod Security and ResourceQuota rejections."""


def explain_admission_mutation(case: Case, finding: Finding) -> Reason | None:
    """Return a reason if the pod was rejected for something that admission added to its template."""
    if finding.cause not in _REJECTION_CAUSES or not finding.evidence:
        return None
    workload = next((case.by_ref[ref] for ref in sorted(finding.affected) if ref in case.by_ref), None)
    spec = fields.mapping(workload.object, "spec", "template", "spec") if workload is not None else {}
    if workload is None or not fields.text(spec, "containers", 0, "image"):
        return None
    message = finding.evidence[0].value.replace('\\"', '"')
    return _find_injected_container(workload, spec, message) or _find_default_limit(case, workload, spec, message)


def _find_injected_container(workload: Workload, spec: Object, message: str) -> Reason | None:
    """Attribute a pod's rejection to a mutating webhook if it names only containers that the template lacks."""
    declared = {fields.text(container, "name") for container in all_containers(spec)}
    rejected = [
        name for groups in _CONTAINER_NAMES.findall(message) for name in re.findall(r"[a-z0-9-]+", " ".join(groups))
    ]
    extra_paths = [
        match[0]
        for match in _CONTAINER_PATH.finditer(message)
        if int(match["at"]) >= len(fields.items(spec, match["part"]))
    ]
    injected = [f"container {name}" for name in rejected if name not in declared] or extra_paths
    if not injected or declared & set(rejected):
        return None
    return Reason(
        f"{injected[0]} is not in the pod template: a mutating webhook injects it into the pods of "
        f"{workload.short_ref}",
        (citing.cite_object(workload.object, "spec.template.spec.containers"),),
        f"Fix {injected[0]} in the injector's settings (kubectl get mutatingwebhookconfigurations), or disable "
        f"injection for {workload.short_ref}. The workload's own containers were not rejected.",
    )


def _find_default_limit(case: Case, workload: Workload, spec: Object, message: str) -> Reason | None:
    """Attribute a rejected resource limit to a LimitRange default if the container sets no such limit itself.

    The reason is unconfirmed if no default is visible and the namespace's LimitRanges were not all read.
    """
    match, path = _LIMIT_ERROR.search(message), _CONTAINER_PATH.search(message)
    if match is None:
        return None
    resource = "".join(match.groups(""))
    containers = [fields.mapping(spec, path["part"], int(path["at"]))] if path else fields.items(spec, "containers")
    unlimited = next(
        (container for container in containers if fields.value(container, "resources", "limits", resource) is None),
        None,
    )
    if unlimited is None:
        return None
    name, request = fields.text(unlimited, "name"), fields.text(unlimited, "resources", "requests", resource)
    problem = f"container {name} has no {resource} limit of its own"
    remedy = Remedy(
        f"Set resources.limits.{resource} of container {name} in "
        f"{workload.short_ref}{f' (at least its request, {request})' if request else ''}, or change "
        "the default of the LimitRange.",
        target=workload.short_ref,
    )
    for limit_range in (
        obj for obj in case.evidence.list_objects(kinds.LIMIT_RANGE) if fields.namespace(obj) == workload.namespace
    ):
        for n, item in enumerate(fields.items(limit_range, "spec", "limits")):
            if default := fields.text(item, "default", resource):
                summary = f"{problem}, and gets the default of LimitRange {fields.name(limit_range)}, {default}"
                return Reason(
                    summary,
                    (citing.cite_object(limit_range, f"spec.limits[{n}].default"),),
                    remedy,
                    is_permanent_fix=True,
                )
    if is_fully_listed(case.evidence, kinds.LIMIT_RANGE, workload.namespace):
        return None
    return Reason(
        f"{problem}, and gets one as the default of a LimitRange", (), remedy, confirmed=False, is_permanent_fix=True
    )
