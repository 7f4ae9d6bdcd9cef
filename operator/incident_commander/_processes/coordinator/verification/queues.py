"""Read the queues that judge a fix."""

from contextlib import suppress
from datetime import datetime

from incident_commander._core.ports import Cluster, Metrics
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander._facts.metrics.symptoms.recovery import Course
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.metrics.workers.gather import may_be_about_queue, measure_queues
from incident_commander._facts.metrics.workers.health import QUEUE_FACT
from incident_commander._fixes.verification.symptom import build_check
from incident_commander.api.incident import Check, Incident
from incident_commander.errors import MetricsUnavailable


def list_diagnosed_queues(incident: Incident) -> set[str]:
    """Return the queues whose failure the diagnosis measured."""
    return {hypothesis.facts[QUEUE_FACT] for hypothesis in incident.status.hypotheses if QUEUE_FACT in hypothesis.facts}


async def read_queues(
    cluster: Cluster, metrics: Metrics | None, incident: Incident, now: datetime, *, is_final: bool
) -> list[Symptom]:
    """Measure the target's queues: at every poll if an alert is about one, and else only before the verdict.

    Raises ``ClusterError``.
    """
    target, alerts = incident.spec.target_ref, incident.spec.alerts
    if metrics and target and target.kind in MEASURED_KINDS and (is_final or any(map(may_be_about_queue, alerts))):
        with suppress(MetricsUnavailable):
            known = list_diagnosed_queues(incident)
            return await measure_queues(cluster, metrics, target, alerts, now, known, may_list_config_maps=False)
    return []


async def check_worker_failure(
    cluster: Cluster, metrics: Metrics | None, incident: Incident, now: datetime
) -> list[Check]:
    """Return a failed check while an alerted worker consumes too little. A purge also ends a backlog alert."""
    queues = (s.queue for s in await read_queues(cluster, metrics, incident, now, is_final=False) if s.fingerprint)
    return [build_check(Course.UNCHANGED, q.describe()) for q in queues if q and q.state.is_worker_failure][:1]
