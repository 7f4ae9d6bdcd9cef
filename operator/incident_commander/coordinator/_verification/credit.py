"""Measure the workloads whose steps may be a fix's own, and attribute those steps."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from incident_commander.api._effect import MAX_MEASURED_CALLERS
from incident_commander.api.incident import Attempt, Incident
from incident_commander.coordinator._served import list_uncounted_alerts
from incident_commander.coordinator._verification.timeline import Surroundings
from incident_commander.evidence._attribution.facts import Link
from incident_commander.evidence._service.comparison import Trend
from incident_commander.evidence._service.gather import read_service
from incident_commander.evidence._service.history import ServiceHistory, WorkloadHistory
from incident_commander.evidence._symptoms.gather import measure_symptoms
from incident_commander.evidence._symptoms.symptom import Symptom
from incident_commander.evidence._symptoms.tenancy import Tenant
from incident_commander.evidence.evidence import build_target_ref, reference
from incident_commander.ports import Cluster, Metrics
from incident_commander.verification._credit.steps import (
    ServiceStep,
    locate_pod_steps,
    locate_request_steps,
    locate_symptom_steps,
)
from incident_commander.verification._outage.facts import Attribution
from incident_commander.verification._service.harm import LOOKBACK
from incident_commander.verification.observation import Owners


async def select_affected(
    cluster: Cluster,
    metrics: Metrics,
    tenant: Tenant,
    surroundings: Surroundings,
    history: ServiceHistory,
    subject: str,
) -> tuple[ServiceHistory, list[ServiceStep]]:
    """Return the workloads that judge the fix, and their steps. Raises ``ClusterError`` or ``MetricsUnavailable``.

    A caller that another change has harmed is left to its own alerts, unless it is the plan's ``subject``. A neighbour
    that an undiagnosed fix has harmed is measured like a caller.
    """
    timeline, now = surroundings.timeline, history.now
    written_at = timeline.fix.at

    async def locate(workload: WorkloadHistory) -> list[ServiceStep]:
        if workload.series or timeline.is_diagnosed:
            return list(locate_request_steps(workload, written_at, now))
        alerts = await list_uncounted_alerts(metrics, tenant, ServiceHistory(now, workload))
        symptoms, _ = await measure_symptoms(metrics, alerts, tenant, now, split=False)
        return list(locate_symptom_steps(str(workload.pods.workload), symptoms, written_at, now))

    def list_harm(steps: list[ServiceStep], link: Link) -> list[Attribution]:
        return [timeline.attribute_step(step, link).attribution for step in steps if step.trend is Trend.WORSE]

    steps, affected = await locate(history.target), list[WorkloadHistory]()
    for caller in history.callers:
        located = await locate(caller)
        if set(list_harm(located, Link.PATH)) != {Attribution.OTHER} or str(caller.pods.workload) == subject:
            steps, affected = [*steps, *located], [*affected, caller]
    for neighbour in () if timeline.is_diagnosed else await _read_neighbours(cluster, metrics, surroundings, history):
        located = await locate(neighbour)
        if Attribution.THIS_FIX in list_harm(located, Link.NEIGHBOUR):
            steps, affected = [*steps, *located], [neighbour, *affected]
    return replace(history, callers=affected[:MAX_MEASURED_CALLERS]), steps


def find_owners(
    surroundings: Surroundings,
    incident: Incident,
    attempt: Attempt,
    steps: Sequence[ServiceStep],
    symptoms: Sequence[Symptom],
    now: datetime,
) -> Owners:
    """Attribute the steps in requests and pods. The alerts' series are less exact, so they are the fallback."""
    timeline, record = surroundings.timeline, incident.status.verification
    workload, written_at = timeline.fix.main_edit.object, timeline.fix.at
    steps = steps or list(locate_symptom_steps(str(incident.spec.target_ref or workload), symptoms, written_at, now))
    pod_steps = locate_pod_steps(
        str(workload),
        surroundings.list_pods(workload),
        written_at,
        record.well_since if record else None,
        were_failing=attempt.before is not None and not attempt.before.is_healthy,
    )
    return timeline.find_owners(str(workload), [*steps, *pod_steps], now)


async def _read_neighbours(
    cluster: Cluster, metrics: Metrics, surroundings: Surroundings, history: ServiceHistory
) -> list[WorkloadHistory]:
    timeline = surroundings.timeline
    wanted = set(timeline.list_neighbours()).difference(str(caller.pods.workload) for caller in history.callers)
    refs = [build_target_ref(obj) for obj in surroundings.topology.workloads if reference(obj) in wanted]
    if not refs:
        return []
    at, target = timeline.fix.at, history.target.pods.workload
    read = await read_service(
        cluster, metrics, target, at - LOOKBACK, history.now, dependants=refs, with_callers=False, changed_at=at
    )
    return list(read.callers) if read else []
