"""A Job, such as a report, import or cleanup, started using a database just before the database degraded."""

import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.times import find_time
from incident_commander._facts.snapshot import citing
from incident_commander._facts.workloads.health import finished_at
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind

_LOAD_CAUSES = frozenset({Cause.DATABASE_CONNECTIONS_EXHAUSTED, Cause.DATABASE_LOCK_CONTENTION, Cause.DEPENDENCY_SLOW})
_SUSPEND_PATCH = '{"spec":{"suspend":true}}'
"""Terminates the pods: https://kubernetes.io/docs/concepts/workloads/controllers/job/#suspending-a-job."""
_MAX_LEAD_TIME = timedelta(minutes=20)
"""How long before the symptom or the first logged error the Job may have started."""
_TIMESTAMP_PREFIX_LENGTH = 80
"""The length of the line prefix that is searched for a timestamp."""
_MIN_RUN_INTERVAL = timedelta(hours=1)
"""A Job that runs more often than this also ran while the database was healthy."""


def attribute_to_job(case: Case, finding: Finding, store: Workload | None) -> Finding:
    """Attribute the finding to a Job or its CronJob if exactly one started just before the failure."""
    if finding.cause not in _LOAD_CAUSES or store is None or finding.object != store.target:
        return finding
    log_times = (
        find_time(citation.value[:_TIMESTAMP_PREFIX_LENGTH].encode())
        for citation in finding.evidence
        if citation.kind is CitationKind.LOG
    )
    times = [at for at in (case.symptom_at, *log_times) if at is not None]
    jobs = list(_list_overlapping_jobs(case, store, min(times))) if times else []
    if len(jobs) != 1:
        return finding
    owner, job, since = jobs[0]
    remedy = f"Run {owner.short_ref} in {owner.namespace} off-peak, in smaller batches, or against a replica."
    if finished_at(job) is None:
        pause = f"kubectl patch job {fields.name(job)} -n {owner.namespace} -p '{_SUSPEND_PATCH}'"
        remedy = f"Suspend the Job if it can be rerun off-peak or against a replica: `{pause}`"
    return replace(
        finding,
        object=owner.target,
        summary=finding.summary + f"; {owner.ref} started using it just before, at {since:%H:%M} UTC",
        evidence=(*finding.evidence[:2], citing.cite_object(job, "status.startTime"), *finding.evidence[2:]),
        facts={
            **finding.facts,
            "remedy": remedy,
            "avoid": f"restarting {store.name} or its clients",
        },
        affected=finding.affected | {owner.ref},
    )


def _list_overlapping_jobs(
    case: Case, server: Workload, onset: datetime
) -> Iterator[tuple[Workload, Object, datetime]]:
    for job in case.evidence.list_objects(kinds.JOB):
        since, owner = fields.moment(job, "status", "startTime"), case.workload_of(job)
        if since is None or owner is None or not onset - _MAX_LEAD_TIME <= since <= onset:
            continue
        completed_at, is_client = finished_at(job), server.ref in build_call_graph(case).get(owner.ref, ())
        if is_client and (completed_at is None or completed_at >= onset) and not _runs_frequently(case, owner, since):
            yield owner, job, since


def _runs_frequently(case: Case, owner: Workload, since: datetime) -> bool:
    """Return True if the Job runs several times an hour, according to its schedule or history."""
    if re.match(r"\S*[*,]", fields.text(owner.object, "spec", "schedule")):
        return True
    start_times = (
        fields.moment(job, "status", "startTime") for job in case.topology.list_owned(owner.object, kinds.JOB)
    )
    return any(at is not None and timedelta(0) < abs(since - at) < _MIN_RUN_INTERVAL for at in start_times)
