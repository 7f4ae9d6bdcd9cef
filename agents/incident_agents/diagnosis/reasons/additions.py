"""A pod is refused for what its template does not have: a LimitRange or a webhook added it on the way."""

from __future__ import annotations

import re

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.reasons.reason import Reason
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.pods import all_containers
from incident_commander.ports import Object

_REFUSED = (Cause.ADMISSION_REFUSED, Cause.POD_SECURITY_REFUSED, Cause.QUOTA_EXCEEDED)
_LIMIT = re.compile(
    r"less than or equal to (cpu|memory|ephemeral-storage) limit|(cpu|memory) max limit to request ratio"
    r"|limited: \S*?limits\.(cpu|memory)="
)
"""The API server's validation, its LimitRanger, and a quota."""
_PLACE = re.compile(r"spec\.(?P<part>containers|initContainers)\[(?P<at>\d{1,3})\]")
_NAMES = re.compile(r'\bcontainers? ((?:"[a-z0-9-]{1,63}"(?:, )?)+)|(?:cpu|memory) for: ([a-z0-9,-]{1,300})')
"""Pod Security, and a quota that wants what some containers do not say."""


def added(case: Case, finding: Finding) -> Reason | None:
    """None where the refusal is about what the template says itself, or the template is not known."""
    if finding.cause not in _REFUSED or not finding.evidence:
        return None
    workload = next((case.by_ref[ref] for ref in sorted(finding.about) if ref in case.by_ref), None)
    spec = fields.mapping(workload.object, "spec", "template", "spec") if workload is not None else {}
    if workload is None or not fields.text(spec, "containers", 0, "image"):
        return None
    said = finding.evidence[0].value.replace('\\"', '"')
    return _container(workload, spec, said) or _default(case, workload, spec, said)


def _container(workload: Workload, spec: Object, said: str) -> Reason | None:
    own = {fields.text(one, "name") for one in all_containers(spec)}
    named = [name for found in _NAMES.findall(said) for name in re.findall(r"[a-z0-9-]+", " ".join(found))]
    beyond = [one[0] for one in _PLACE.finditer(said) if int(one["at"]) >= len(fields.items(spec, one["part"]))]
    strange = [f"container {name}" for name in named if name not in own] or beyond
    if not strange or own & set(named):
        return None
    return Reason(
        f"{strange[0]} is not in its template: a mutating webhook adds it to the pods of {workload.short}",
        (citing.of_object(workload.object, "spec.template.spec.containers"),),
        f"Mend {strange[0]} in the settings of its injector (kubectl get mutatingwebhookconfigurations), or switch the "
        f"injection off for {workload.short}: its own containers are not what is refused.",
    )


def _default(case: Case, workload: Workload, spec: Object, said: str) -> Reason | None:
    found, place = _LIMIT.search(said), _PLACE.search(said)
    if found is None:
        return None
    resource = "".join(found.groups(""))
    meant = [fields.mapping(spec, place["part"], int(place["at"]))] if place else fields.items(spec, "containers")
    without = next((one for one in meant if fields.value(one, "resources", "limits", resource) is None), None)
    if without is None:
        return None
    name, request = fields.text(without, "name"), fields.text(without, "resources", "requests", resource)
    lacking = f"container {name} has no {resource} limit of its own"
    remedy = Remedy(
        f"Set resources.limits.{resource} of container {name} in "
        f"{workload.short}{f' (at least its request, {request})' if request else ''}, or change "
        "the default of the LimitRange.",
        target=workload.short,
    )
    for limits in (one for one in case.evidence.of(kinds.LIMIT_RANGE) if fields.namespace(one) == workload.namespace):
        for n, item in enumerate(fields.items(limits, "spec", "limits")):
            if default := fields.text(item, "default", resource):
                words = f"{lacking}, and gets the default of LimitRange {fields.name(limits)}, {default}"
                return Reason(words, (citing.of_object(limits, f"spec.limits[{n}].default"),), remedy, lasting=True)
    if all_read(case.evidence, kinds.LIMIT_RANGE, workload.namespace):
        return None
    return Reason(f"{lacking}, and gets one as the default of a LimitRange", (), remedy, sure=False, lasting=True)
