"""Attribute alerts about a custom fix's failed Job to the Incident that started the Job.

The alerts are counted, not listed. They fire for as long as the Job is retained, so a listed one would reopen the
Incident and hide its target's recovery.
"""

from collections.abc import Mapping

from incident_commander import errors
from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.correlate import Arrival, Fate, Patch
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.draft import Draft, patch_of
from incident_commander._facts.intake.fingerprint import firing_key
from incident_commander._facts.intake.known import StoredIncident, summarise_incident
from incident_commander._facts.intake.severity import get_highest_severity, get_severity
from incident_commander._facts.intake.skew import sent_start
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.objects import MANAGED_BY
from incident_commander.api.jobs import JobResult
from incident_commander.api.kinds import INCIDENT, JOB


async def find_job_incident(cluster: Cluster, lane: Lane) -> StoredIncident | None:
    """Return the Incident that records the failure of the lane's Job, matched by UID, or None."""
    if lane.target is None or lane.target.kind != JOB.kind:
        return None
    try:
        job = await cluster.get(JOB, lane.namespace, lane.target.name)
    except errors.NotFound, errors.Forbidden:
        return None
    if MANAGED_BY.items() <= fields.strings(job, "metadata", "labels").items():
        async for page in iter_pages(cluster, INCIDENT, namespace=lane.namespace):
            for incident in page:
                if _has_failed_run(incident, fields.text(job, "metadata", "uid")):
                    return summarise_incident(incident)
    return None


def count_job_alerts(incident: StoredIncident, lane: Lane, arrivals: Mapping[int, Arrival]) -> Patch:
    """Count each alert once. One that is more severe than the Incident is left out, since it may need to page."""
    draft, outcomes = Draft.of(incident, lane), {}
    for index, arrival in arrivals.items():
        key = firing_key(arrival.alert.fingerprint, sent_start(arrival.alert))
        if draft.omitted.contains(key):
            outcomes[index] = Fate.UNCHANGED
        elif get_highest_severity((incident.severity, get_severity(arrival.alert.labels))) is incident.severity:
            draft.omitted, outcomes[index] = draft.omitted.with_firing(key), Fate.COUNTED
    return Patch(incident, patch_of(draft, incident) if draft.changed else [], outcomes)


def _has_failed_run(incident: Object, uid: str) -> bool:
    return any(
        run.get("uid") == uid and run.get("result") in (JobResult.FAILED, JobResult.UNKNOWN)
        for attempt in fields.items(incident, "status", "execution", "attempts")
        for step in fields.items(attempt, "steps")
        for run in fields.items(step, "runs")
    )
