"""Creation of an Incident on a user's request, without an alert."""

import secrets

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.intake.naming import target_hash
from incident_commander._facts.intake.omitted import ANNOTATION_OMITTED, Omitted
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander.api import kinds
from incident_commander.api.incident import IncidentSpec
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import LABEL_TARGET_HASH, NOT_ARCHIVED
from incident_commander.api.statement import Severity


async def read_target_ref(cluster: Cluster, kind: kinds.Kind, namespace: str, name: str) -> TargetRef:
    """Return a reference to an existing object, pinned by UID. Raises ``ClusterError``."""
    scope = namespace if kind.namespaced else None
    uid = fields.text(await cluster.get(kind, scope, name), "metadata", "uid") or None
    return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=scope, name=name, uid=uid)


async def list_target_incidents(cluster: Cluster, target: TargetRef, namespace: str) -> list[Object]:
    """Return the target's Incidents that are not archived. Raises ``ClusterError``."""
    labels = f"{LABEL_TARGET_HASH}={target_hash(target)},{NOT_ARCHIVED}"
    return await cluster.list(kinds.INCIDENT, namespace, labels=labels)


def build_manual_incident(target: TargetRef, namespace: str, reason: str, severity: Severity, user: str) -> Object:
    """Build an Incident with the gateway's labels, so that later alerts about the target join it."""
    description = f"Opened by {user}: {redact(reason)}" if reason else f"Opened by {user}"
    name = f"manual-{target.name[:40].strip('-.')}-{secrets.token_hex(4)}"
    return kinds.INCIDENT.body(
        metadata={
            "name": name.replace(".", "-"),
            "namespace": namespace,
            "labels": {LABEL_TARGET_HASH: target_hash(target)},
            "annotations": {ANNOTATION_OMITTED: Omitted().to_text()},
        },
        spec=IncidentSpec(severity=severity, target_ref=target, description=description).to_json(),
    )
