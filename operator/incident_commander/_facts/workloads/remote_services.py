"""Services that a namespace calls in other namespaces, and the consent to inspect them. Pure."""

import re

from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_FOLLOW_CALLS_TO, ANNOTATION_SHARE_HEALTH_WITH, SERVICE_DNS_NAME

_SHORT_HOST = re.compile(r"([-a-z0-9]+)\.([-a-z0-9]+)")


def resolve_remote_service(evidence: Evidence, host: str) -> tuple[str, str] | None:
    """Return the namespace and name of the Service behind a host or ExternalName alias, if it was not collected."""
    alias = evidence.find(kinds.SERVICE, evidence.namespace, host)
    host = fields.text(alias, "spec", "externalName") or host
    match = SERVICE_DNS_NAME.fullmatch(host) or _SHORT_HOST.fullmatch(host)
    if match is None or evidence.namespace in (None, match[2]) or evidence.find(kinds.SERVICE, match[2], match[1]):
        return None
    is_internal = match.re is SERVICE_DNS_NAME or evidence.find(kinds.NAMESPACE, None, match[2]) is not None
    return (match[2], match[1]) if is_internal else None


def list_followed_namespaces(evidence: Evidence) -> set[str]:
    """Return the other namespaces of the group, and those that agree by annotation to have calls followed."""
    caller = evidence.namespace or ""
    annotations = {
        fields.name(obj): fields.strings(obj, "metadata", "annotations")
        for obj in evidence.list_objects(kinds.NAMESPACE)
    }

    def allows(owner: str, annotation: str, other: str) -> bool:
        return any(name.strip() in ("*", other) for name in annotations.get(owner, {}).get(annotation, "").split(","))

    return {*evidence.group_namespaces} - {caller} | {
        callee
        for callee in annotations
        if allows(caller, ANNOTATION_FOLLOW_CALLS_TO, callee) and allows(callee, ANNOTATION_SHARE_HEALTH_WITH, caller)
    }
