"""Recognise obsolete failed Jobs, which Kubernetes retains until they are deleted."""

from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.workloads.health import finished_at
from incident_commander.api import kinds

_MAX_RELEVANT_AGE = timedelta(days=1)


def has_job_failed(job: Object) -> bool:
    """Return True if the Job has the Failed condition."""
    return fields.condition(job, "Failed").get("status") == "True"


def has_successful_successor(case: Case, job: Object) -> bool:
    """Return True if a later Job of the same CronJob succeeded. The CronJob need not be in the evidence."""
    return find_later_success(case, job) is not None


def find_later_success(case: Case, job: Object) -> Object | None:
    """Return the first Job of the same CronJob that succeeded after this one failed."""
    owner, failed_at = find_controller(job), finished_at(job) or fields.created(job)
    later = [
        (finished, other)
        for other in (case.evidence.list_objects(kinds.JOB) if owner is not None and failed_at is not None else ())
        if find_controller(other) == owner
        and fields.namespace(other) == fields.namespace(job)
        and not has_job_failed(other)
        if (finished := finished_at(other)) is not None and (failed_at is None or finished > failed_at)
    ]
    return min(later, key=lambda pair: pair[0])[1] if later else None


def is_obsolete_job(case: Case, job: Object) -> bool:
    """Return True if the Job finished over a day ago, is not the target, and has no alert from the last day."""
    finished = finished_at(job)
    is_target = case.is_target(job)
    has_alert = any(
        fields.name(job) in alert.labels.values() and case.now - alert.starts_at <= _MAX_RELEVANT_AGE
        for alert in case.alerts
    )
    return finished is not None and case.now - finished > _MAX_RELEVANT_AGE and not is_target and not has_alert
