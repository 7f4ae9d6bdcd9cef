"""``trigger``: open an Incident manually."""

from __future__ import annotations

import secrets

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, IncidentSpec
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import LABEL_TARGET_HASH, NOT_ARCHIVED
from incident_commander.api.statement import Severity
from incident_commander.cli.render.text import styled
from incident_commander.cli.work.decide import FIELD_MANAGER
from incident_commander.cli.work.session import Desk, read_as
from incident_commander.cli.work.targets import parse_target
from incident_commander.evidence.redaction.outbound import redact
from incident_commander.intake.naming import target_hash
from incident_commander.intake.omitted import ANNOTATION_OMITTED, Omitted
from incident_commander.ports import Object


async def trigger(desk: Desk, target: str, *, reason: str, severity: Severity, operator_namespace: str) -> None:
    """Create an Incident for the target. Raises ``CommandError`` if one is already open."""
    desk.trying(f"open an Incident for {target}")
    kind, name = parse_target(target, desk.tried)
    namespace = desk.namespace if kind.namespaced else operator_namespace
    target_namespace = namespace if kind.namespaced else None
    desk.trying(
        f"read {kind.kind} {name}" + (f" in namespace {namespace}" if kind.namespaced else ""), target_namespace
    )
    target_object = await desk.cluster.get(kind, target_namespace, name)
    meta = target_object.get("metadata") or {}
    ref = TargetRef(
        api_version=kind.api_version,
        kind=kind.kind,
        namespace=target_namespace,
        name=name,
        uid=meta.get("uid"),
    )
    await _reject_duplicate(desk, ref, namespace)
    desk.trying(f"create an Incident for {ref} in namespace {namespace}")
    user = await desk.username()
    body = _build_incident(ref, namespace, redact(reason), severity, user)
    desk.trying(f"create an Incident for {ref} in namespace {namespace}")
    stored = await desk.cluster.create(kinds.INCIDENT, namespace, body, field_manager=FIELD_MANAGER)
    created = stored["metadata"]["name"]
    desk.out.print(styled(f"Incident {namespace}/{created} opened for {ref}."))
    desk.tell_command("Follow it", f"{desk.program} show {created} -n {namespace}")


async def _reject_duplicate(desk: Desk, ref: TargetRef, namespace: str) -> None:
    desk.trying(f"check whether an Incident is open for {ref}")
    labels = f"{LABEL_TARGET_HASH}={target_hash(ref)},{NOT_ARCHIVED}"
    for item in await desk.cluster.list(kinds.INCIDENT, namespace, labels=labels):
        incident = read_as(Incident, item, desk.tried)
        if not incident.status.phase.terminal:
            desk.trying(f"open a second Incident for {ref}")
            raise desk.no(
                f"Incident {incident.key} is already open, in phase {incident.status.phase}",
                f"follow that one: `{desk.program} show {incident.metadata.name} -n {namespace}`",
            )


def _build_incident(ref: TargetRef, namespace: str, reason: str, severity: Severity, user: str) -> Object:
    suffix = f": {reason}" if reason else ""
    name = f"manual-{ref.name[:40].strip('-.')}-{secrets.token_hex(4)}"
    return kinds.INCIDENT.body(
        metadata={
            "name": name.replace(".", "-"),
            "namespace": namespace,
            # Use the gateway's label, so that later alerts for this target join the Incident.
            "labels": {LABEL_TARGET_HASH: target_hash(ref)},
            "annotations": {ANNOTATION_OMITTED: Omitted().to_text()},
        },
        spec=IncidentSpec(severity=severity, target_ref=ref, description=f"Opened by {user}{suffix}").to_json(),
    )
