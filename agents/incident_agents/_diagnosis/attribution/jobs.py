"""Recognise running Jobs, and the runs of a CronJob that the service is not known to work with."""

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit, build_job_run
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._facts.workloads.health import finished_at
from incident_commander.api import kinds

_MAX_PRECEDENT_AGE = timedelta(hours=1)
"""The alert's series reaches back this far. A rarer run is unlikely to coincide with a failure by chance."""
_MAX_DURATION_FACTOR, _DURATION_MARGIN = 2, timedelta(seconds=30)
_MAX_HARMLESS_LEVEL = 0.25
"""The part of the failure's step that the series may have reached during a harmless run."""
_MAX_FIRST_RUN_DELAY = timedelta(minutes=10)


def is_running(case: Case, edit: ObjectEdit) -> bool:
    """Return True if the edit started a Job that suspending would stop."""
    job = case.object_of(edit.object) if edit.kind is ChangeKind.JOB else None
    if job is None or finished_at(job) is not None or fields.flag(job, "spec", "suspend"):
        return False
    return any(pods.phase(pod) == "Running" for pod in case.topology.pods_of(job))


def iter_unusual_runs(case: Case) -> Iterator[Change]:
    """Yield one change for each CronJob's running Jobs, without the routine ones. The timeline omits them all."""
    for cron_job in (workload for workload in case.workloads if workload.kind == kinds.CRON_JOB.kind):
        jobs = cron_job.objects.get(kinds.JOB.resource, ())
        edits = [
            edit
            for job in jobs
            if (edit := build_job_run(job, cron_job.object, case.evidence.captured_at))
            if is_running(case, edit) and not _is_routine(case, job, case.now - edit.at, jobs)
        ]
        edits.sort(key=lambda edit: edit.at)
        if edits and not _is_new_schedule(cron_job, edits[0].at, len(jobs)):
            yield Change(tuple(edits))


def _is_routine(case: Case, job: Object, duration: timedelta, runs: Sequence[Object]) -> bool:
    """Return True if the same containers recently ran for about as long, and did no harm."""
    for run in runs:
        start, end = fields.created(run), fields.moment(run, "status", "completionTime")
        if not (start and end) or case.now - end > _MAX_PRECEDENT_AGE:
            continue
        is_as_long = duration <= _MAX_DURATION_FACTOR * (end - start) + _DURATION_MARGIN
        if is_as_long and pod_spec(run) == pod_spec(job) and not _was_failing(case, start, end):
            return True
    return False


def _was_failing(case: Case, start: datetime, end: datetime) -> bool:
    return any(
        outage.step.scale(value) > _MAX_HARMLESS_LEVEL
        for outage in find_outages(case)
        for at, value in outage.symptom.points
        if start.timestamp() <= at <= end.timestamp()
    )


def _is_new_schedule(cron_job: Workload, started_at: datetime, runs: int) -> bool:
    """Return True for a new CronJob that would soon replace a suspended run. Its creation is then the suspect."""
    is_new = started_at - (fields.created(cron_job.object) or started_at) <= _MAX_FIRST_RUN_DELAY
    return is_new and runs > 1 and fields.text(cron_job.object, "spec", "concurrencyPolicy") != "Forbid"
