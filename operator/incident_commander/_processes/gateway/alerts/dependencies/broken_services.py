"""Open an Incident for a Service that has no ready pod. It contains nothing from the caller that named the Service."""

from contextlib import suppress
from datetime import datetime

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.intake.known import summarise_incident
from incident_commander._facts.intake.naming import incident_names, target_hash
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._processes.gateway.alerts.backends import BackendFinder
from incident_commander.api import kinds
from incident_commander.api.forwarding import LABEL_REPORTED_BY_CALLER
from incident_commander.api.incident import IncidentSpec
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import FIELD_MANAGER_GATEWAY, LABEL_TARGET_HASH, NOT_ARCHIVED
from incident_commander.errors import AlreadyExists, NotFound


async def report_broken_service(cluster: Cluster, backends: BackendFinder, ref: TargetRef, since: datetime) -> None:
    """Open an Incident unless the Service works, is idle, or has had one ``since``. Raises ``ClusterError``."""
    with suppress(NotFound, AlreadyExists):
        service = await cluster.get(kinds.SERVICE, ref.namespace, ref.name)
        if not await _is_broken(cluster, service):
            return
        backend = await backends.find(build_target_ref(service))
        target = (backend.lane.target if backend else None) or build_target_ref(service)
        if (
            (backend and backend.is_idle)
            or await _is_known(cluster, ref, since)
            or await _is_known(cluster, target, since)
        ):
            return
        description = f"Calls from another namespace to Service {ref.name} fail, and it has no ready pod."
        metadata = {
            "name": next(incident_names(target.name, target_hash(target), "", since, "")),
            "labels": {LABEL_TARGET_HASH: target_hash(target), LABEL_REPORTED_BY_CALLER: "true"},
        }
        body = kinds.INCIDENT.body(
            metadata=metadata, spec=IncidentSpec(target_ref=target, description=description).to_json()
        )
        await cluster.create(kinds.INCIDENT, ref.namespace, body, field_manager=FIELD_MANAGER_GATEWAY)


async def _is_broken(cluster: Cluster, service: Object) -> bool:
    selector = ",".join(f"{key}={value}" for key, value in fields.strings(service, "spec", "selector").items())
    if not selector or fields.text(service, "spec", "type") == "ExternalName":
        return False
    return not any(map(pods.is_ready, await cluster.list(kinds.POD, fields.namespace(service), labels=selector)))


async def _is_known(cluster: Cluster, target: TargetRef, since: datetime) -> bool:
    labels = f"{LABEL_TARGET_HASH}={target_hash(target)},{NOT_ARCHIVED}"
    incidents = map(summarise_incident, await cluster.list(kinds.INCIDENT, target.namespace, labels=labels))
    return any(known.escalated or known.reopenable or (known.finished_at or since) >= since for known in incidents)
