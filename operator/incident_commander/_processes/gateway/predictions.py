"""Storage of the scanner's predictions. It shares no queue or rate limit with alerts, so it cannot delay them."""

import asyncio
import contextlib
import time
from dataclasses import replace

import structlog

from incident_commander._adapters.telemetry.span_types import IncidentRef
from incident_commander._adapters.telemetry.tracing import trace_incident
from incident_commander._core.ports import Clock, Cluster
from incident_commander._facts.forecasting.catalogue import find_resource
from incident_commander._facts.intake.predictions import (
    MAX_OPEN_PER_NAMESPACE,
    build_predicted_incident,
    is_current,
    is_same_resource,
)
from incident_commander._facts.intake.storm import StormControl
from incident_commander._facts.intake.target import get_candidates
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.pod_limits import read_pod_limits
from incident_commander._processes.gateway.alerts.targets import TargetFinder
from incident_commander._processes.gateway.http_error import HttpRefusal
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.limit_lookup import LimitLookup
from incident_commander.api.names import FIELD_MANAGER_GATEWAY, LABEL_PREDICTED_TARGET
from incident_commander.api.prediction import PredictedSeries
from incident_commander.errors import AlreadyExists

PREDICTIONS_PATH = "/api/v1/predictions"
LIMITS_PATH = f"{PREDICTIONS_PATH}/limits"

_log = structlog.get_logger(__name__)


class PredictionReceiver:
    """The writer of predicted Incidents."""

    def __init__(self, cluster: Cluster, clock: Clock, settings: GatewaySettings) -> None:
        self._cluster = cluster
        self._clock = clock
        self._targets = TargetFinder(cluster, clock, StormControl(settings.storm), asyncio.Semaphore(1), settings)

    async def read_limits(self, lookup: LimitLookup) -> list[float | None]:
        """Return the limits that the pods' specs set. Raises ``ClusterError`` or ``HttpRefusal``."""
        resource = find_resource(lookup.resource)
        if resource is None or not resource.limit_option:
            raise HttpRefusal(400, "not a built-in resource whose limit is in the pod's spec", field="resource")
        return await read_pod_limits(self._cluster, resource, lookup.series)

    async def receive(self, series: PredictedSeries) -> str:
        """Return the resource's Incident as ``namespace/name``, creating it if needed.

        Raises ``ClusterError``, or ``HttpRefusal`` if the namespace has too many predictions.
        """
        # These are series labels, so a container named like an exporter is still the subject.
        labels = {key: value for key, value in series.labels.items() if key != "container"}
        lane = await self._targets.lane(replace(get_candidates(labels), suggested=()), series.labels)
        now = self._clock.now()
        predictions = await self._cluster.list(INCIDENT, lane.namespace, labels=LABEL_PREDICTED_TARGET)
        for incident in predictions:
            if is_same_resource(incident, series, lane.hash) and is_current(incident, now):
                return f"{lane.namespace}/{fields.name(incident)}"
        others = [other for other in predictions if not fields.items(other, "spec", "alerts")]
        if lane.storm or sum(is_current(other, now) for other in others) >= MAX_OPEN_PER_NAMESPACE:
            raise HttpRefusal(429, f"namespace {lane.namespace} has too many predictions; resolve the open ones")
        body = build_predicted_incident(series, await self._targets.present(lane), others, now)
        with contextlib.suppress(AlreadyExists):
            start_ns = time.time_ns()
            stored = await self._cluster.create(INCIDENT, lane.namespace, body, field_manager=FIELD_MANAGER_GATEWAY)
            incident_ref = IncidentRef.from_object(stored)
            with trace_incident("create incident", incident_ref, start_ns):
                _log.info("Predicted Incident created", incident=f"{incident_ref.namespace}/{incident_ref.name}")
        return f"{lane.namespace}/{fields.name(body)}"
