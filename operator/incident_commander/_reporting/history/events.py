"""Builders for Kubernetes Events. Pure."""

import hashlib
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.actions.helm_drift import describe_outdated_release, list_overriding_steps
from incident_commander.api.incident import Incident
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_AUDIT_ERROR, ANNOTATION_AUDIT_SINK, API_VERSION, EVENT_COMPONENT
from incident_commander.api.reasons import Reason

_PATCHED_REASON = "PatchedOutsideHelm"


def build_event(
    incident: Incident, reason: Reason, message: str, *, key: str, now: datetime, warning: bool = False
) -> Object:
    """Build an Event about an Incident. Its name is derived from ``key``, so a retry creates no duplicate."""
    meta = incident.metadata
    reference = {
        "apiVersion": API_VERSION,
        "kind": "Incident",
        "namespace": meta.namespace,
        "name": meta.name,
        "uid": meta.uid,
        "resourceVersion": meta.resource_version,
    }
    return build_object_event(
        reference, reason.value, message, key=f"{meta.uid}/{key}/{reason}", now=now, warning=warning
    )


def build_patch_events(incident: Incident, now: datetime) -> list[Object]:
    """Build a warning on each object that the last attempt made differ from its Helm release."""
    return [
        build_object_event(
            step.target.to_json(),
            _PATCHED_REASON,
            f"Incident {incident.metadata.name} patched this {step.target.kind}. {describe_outdated_release(step)}",
            key=f"{attempt.id}/{step.target}",
            now=now,
            warning=True,
        )
        for attempt in incident.status.execution.attempts[-1:]
        for step in list_overriding_steps([attempt])
        if step.target.namespace
    ]


def build_object_event(
    involved: Object, reason: str, message: str, *, key: str, now: datetime, warning: bool = False
) -> Object:
    """Build an Event about any object. ``key`` must be unique to the object and the occurrence."""
    at = format_time(now)[:19] + "Z"
    suffix = hashlib.sha256(key.encode()).hexdigest()[:12]
    return {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": f"{involved['name'][:200]}.{suffix}", "namespace": involved["namespace"]},
        "involvedObject": involved,
        "reason": reason,
        "message": redact(message)[:1000],
        "type": "Warning" if warning else "Normal",
        "source": {"component": EVENT_COMPONENT},
        "reportingComponent": EVENT_COMPONENT,
        "firstTimestamp": at,
        "lastTimestamp": at,
        "count": 1,
    }


def build_sink_annotations(sink: str, error: str) -> dict[str, str]:
    """Build the annotations from which ``doctor`` reads an Event about a failing audit sink."""
    return {ANNOTATION_AUDIT_SINK: sink, ANNOTATION_AUDIT_ERROR: redact(error)[:1000]}
