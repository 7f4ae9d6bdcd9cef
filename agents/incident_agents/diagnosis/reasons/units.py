"""A request or a limit that nobody can have meant: its unit is wrong, and the API server takes it as it stands."""

from __future__ import annotations

import re
from decimal import Decimal

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.reasons.reason import Reason
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind
from incident_commander.evidence import citing, fields

_TOO_LITTLE = (Cause.MEMORY_LIMIT_TOO_LOW, Cause.RESOURCE_LIMIT_REACHED, Cause.ADMISSION_REFUSED)
_TOO_MUCH = (Cause.UNSCHEDULABLE_RESOURCES, Cause.QUOTA_EXCEEDED, Cause.ADMISSION_REFUSED)
_WRITTEN = re.compile(r"(?P<number>\d{1,6})(?P<unit>m|Mi?|Gi?|)")
_EPHEMERAL = re.compile(r"ephemeral(?: local)? ?storage")
_CORES = 100
_GIB = 256
"""So many, for one container, are more often a slip than meant."""


def slip(case: Case, finding: Finding) -> Reason | None:
    """Of the resource that the finding is about, in the template or else the pod of its workload."""
    if finding.cause not in (*_TOO_LITTLE, *_TOO_MUCH):
        return None
    workload = next((case.by_ref[ref] for ref in sorted(finding.about) if ref in case.by_ref), None)
    if workload is None:
        return None
    holder, base = workload.object, "spec.template.spec"
    if not fields.items(holder, *base.split("."), "containers") and workload.pods:
        holder, base = workload.pods[0], "spec"
    about = _resource_mentions(finding)
    for n, container in enumerate(fields.items(holder, *base.split("."), "containers")):
        for part in ("limits", "requests"):
            before = fields.mapping(workload.previous_container(fields.text(container, "name")), "resources", part)
            for resource, written in fields.mapping(container, "resources", part).items():
                was = fields.text(before, resource)
                found = _meant(finding.cause, part, resource, str(written), was) if resource in about else None
                if found is not None:
                    where = f"{part}.{resource} of container {fields.text(container, 'name')}"
                    return Reason(
                        f"{where} is {written}, which is {found[0]}",
                        (citing.of_object(holder, f"{base}.containers[{n}].resources"),),
                        f"Write {found[1]} instead of {written} in {where}, if that was meant, and see to the unit of "
                        f"its {'request' if part == 'limits' else 'limit'} too.",
                        lasting=True,
                    )
    return None


def _resource_mentions(finding: Finding) -> str:
    """Return the facts and Kubernetes messages that name the resources a finding is about, in lower case."""
    if finding.cause is Cause.MEMORY_LIMIT_TOO_LOW:
        return "memory"
    messages = (c.value for c in finding.evidence if c.kind is not CitationKind.OBJECT or c.path.endswith("message"))
    text = " ".join((finding.facts.get("resource", ""), finding.facts.get("reason", ""), *messages))
    return _EPHEMERAL.sub("ephemeral-storage", text.lower())


def _meant(cause: Cause, part: str, resource: str, written: str, was: str) -> tuple[str, str] | None:
    """What it comes to, and what was probably meant. ``was``: in the revision before."""
    found = _WRITTEN.fullmatch(written)
    if found is None or not (number := Decimal(found["number"])):
        return None
    unit = found["unit"]
    if resource == "cpu":
        slipped = cause in _TOO_MUCH and (
            unit not in ("", "m") or (not unit and number >= _CORES) or was == f"{written}m"
        )
        return ("in whole cores", f"{number}m") if slipped else None
    if resource not in ("memory", "ephemeral-storage"):
        return None
    if cause in _TOO_LITTLE and part == "limits" and unit in ("m", ""):
        meant = f"{number}{'Gi' if not unit and number <= 16 else 'Mi'}"
        return "in thousandths of a byte (m is milli)" if unit else "in bytes", meant
    if cause in _TOO_MUCH and resource == "memory" and unit.startswith("G") and number >= _GIB:
        return "in gigabytes", f"{number}Mi"
    return None
