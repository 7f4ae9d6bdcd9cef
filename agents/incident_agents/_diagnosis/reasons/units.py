"""Detect resource requests and limits with a mistyped unit, which the API server accepts as written."""

import re
from decimal import Decimal

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.reason import Reason
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.cited_fields import CitedField
from incident_commander.api.statement import CitationKind

_TOO_LOW_CAUSES = (Cause.MEMORY_LIMIT_TOO_LOW, Cause.RESOURCE_LIMIT_REACHED, Cause.ADMISSION_REFUSED)
_TOO_HIGH_CAUSES = (Cause.UNSCHEDULABLE_RESOURCES, Cause.QUOTA_EXCEEDED, Cause.ADMISSION_REFUSED)
_QUANTITY = re.compile(r"(?P<number>\d{1,6})(?P<unit>m|Mi?|Gi?|)")
_EPHEMERAL = re.compile(r"ephemeral(?: local)? ?storage")
_MIN_SUSPICIOUS_CORES = 100
_MIN_SUSPICIOUS_GIB = 256
"""For one container, values this large are usually typos."""


def explain_unit_typo(case: Case, finding: Finding) -> Reason | None:
    """Return a reason if the workload's request or limit for the affected resource has an implausible unit."""
    if finding.cause not in (*_TOO_LOW_CAUSES, *_TOO_HIGH_CAUSES):
        return None
    workload = next((case.by_ref[ref] for ref in sorted(finding.affected) if ref in case.by_ref), None)
    if workload is None:
        return None
    obj, base = workload.object, "spec.template.spec"
    if not fields.items(obj, *base.split("."), "containers") and workload.pods:
        obj, base = workload.pods[0], "spec"
    mentions = _collect_resource_mentions(finding)
    for n, container in enumerate(fields.items(obj, *base.split("."), "containers")):
        for part in ("limits", "requests"):
            before = fields.mapping(workload.previous_container(fields.text(container, "name")), "resources", part)
            for resource, quantity in fields.mapping(container, "resources", part).items():
                previous = fields.text(before, resource)
                correction = (
                    _guess_intended_quantity(finding.cause, part, resource, str(quantity), previous)
                    if resource in mentions
                    else None
                )
                if correction is not None:
                    location = f"{part}.{resource} of container {fields.text(container, 'name')}"
                    return Reason(
                        f"{location} is {quantity}, which is {correction[0]}",
                        (citing.cite_object(obj, f"{base}.containers[{n}].resources"),),
                        f"If this is a typo, change {location} from {quantity} to {correction[1]}. Also check the "
                        f"unit of its {'request' if part == 'limits' else 'limit'}.",
                        is_permanent_fix=True,
                    )
    return None


def _collect_resource_mentions(finding: Finding) -> str:
    """Return the facts and Kubernetes messages that name the resources a finding is about, in lower case."""
    if finding.cause is Cause.MEMORY_LIMIT_TOO_LOW:
        return "memory"
    messages = (
        c.value for c in finding.evidence if c.kind is not CitationKind.OBJECT or c.has_field(CitedField.MESSAGE)
    )
    text = " ".join((finding.facts.get("resource", ""), finding.facts.get("reason", ""), *messages))
    return _EPHEMERAL.sub("ephemeral-storage", text.lower())


def _guess_intended_quantity(
    cause: Cause, part: str, resource: str, quantity: str, previous: str
) -> tuple[str, str] | None:
    """Return how Kubernetes interprets the quantity and the likely intended value, or None if it is plausible."""
    match = _QUANTITY.fullmatch(quantity)
    if match is None or not (number := Decimal(match["number"])):
        return None
    unit = match["unit"]
    if resource == "cpu":
        is_typo = cause in _TOO_HIGH_CAUSES and (
            unit not in ("", "m") or (not unit and number >= _MIN_SUSPICIOUS_CORES) or previous == f"{quantity}m"
        )
        return ("in whole cores", f"{number}m") if is_typo else None
    if resource not in ("memory", "ephemeral-storage"):
        return None
    if cause in _TOO_LOW_CAUSES and part == "limits" and unit in ("m", ""):
        intended = f"{number}{'Gi' if not unit and number <= 16 else 'Mi'}"
        return "in thousandths of a byte (m is milli)" if unit else "in bytes", intended
    if cause in _TOO_HIGH_CAUSES and resource == "memory" and unit.startswith("G") and number >= _MIN_SUSPICIOUS_GIB:
        return "in gigabytes", f"{number}Mi"
    return None
