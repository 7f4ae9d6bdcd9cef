"""Reads the inputs of an impact estimate, for finished and ongoing outages."""

from datetime import datetime

from pydantic import ValidationError
lazy import structlog

from incident_commander._core.ports import Cluster, Metrics
from incident_commander._facts.kube import fields
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.history.impact import estimate_impact
from incident_commander._reporting.history.service_signals import service_signals
from incident_commander._reporting.reports.verdicts import is_outage_ongoing
from incident_commander.api import kinds
from incident_commander.api.impact import Impact
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.service_profile import ServiceProfile, select_profile
from incident_commander.errors import Forbidden, NotFound


async def read_impact_so_far(cluster: Cluster, metrics: Metrics, incident: Incident, now: datetime) -> Impact | None:
    """Estimate the impact of an ongoing outage. Raises ``ClusterError`` or ``MetricsUnavailable``."""
    if not is_outage_ongoing(incident) or (began := began_at(incident)) is None:
        return None
    profile = await read_service_profile(cluster, incident)
    signals = await service_signals(metrics, await read_serving_workload(cluster, incident), began, now, profile)
    return estimate_impact(began, now, signals, profile)


async def read_serving_workload(cluster: Cluster, incident: Incident) -> TargetRef | None:
    """Return the object whose requests show the impact: an autoscaler's workload, or else the target."""
    ref, autoscaler = incident.spec.target_ref, kinds.HORIZONTAL_POD_AUTOSCALER
    if ref is None or ref.kind != autoscaler.kind:
        return ref
    try:
        scaled = fields.mapping(await cluster.get(autoscaler, ref.namespace, ref.name), "spec", "scaleTargetRef")
    except NotFound, Forbidden:
        return ref
    return ref.model_copy(update={"kind": fields.text(scaled, "kind"), "name": fields.text(scaled, "name")})


async def read_service_profile(cluster: Cluster, incident: Incident) -> ServiceProfile | None:
    """Read the target's ServiceProfile. Return None if there is none, or the CRD or the permission is missing."""
    ref = incident.spec.target_ref
    kind = kinds.find_kind(ref.api_version, ref.kind) if ref is not None else None
    if ref is None or kind is None or ref.namespace is None:
        return None
    try:
        stored = await cluster.list(kinds.SERVICE_PROFILE, ref.namespace)
    except NotFound, Forbidden:
        return None
    profiles = []
    for obj in stored:
        try:
            profiles.append(ServiceProfile.model_validate(obj))
        except ValidationError as error:
            structlog.get_logger(__name__).warning(
                "Skipping an invalid ServiceProfile", profile=fields.name(obj), error=str(error)
            )
    if not profiles:
        return None
    try:
        labels = fields.strings(await cluster.get(kind, ref.namespace, ref.name), "metadata", "labels")
    except NotFound, Forbidden:
        labels = {}
    return select_profile(ref, labels, profiles)
