"""The UsersServed check for Jobs and other objects that serve no requests. Pure."""

from datetime import datetime

from incident_commander._fixes.verification.service.served import ServedReason, build_served_check, build_unknown_check
from incident_commander.api.incident import Alert, Check, CheckResult

_COMPLETED_RUNS = ("Completed", "LastJobCompleted")


def check_runs(health: Check | None, name: str, *, was_alerting: bool, may_stop_work: bool) -> Check:
    """Build the check for an object that serves no requests. A Job's runs count like requests."""
    has_run = has_completed_run(health)
    if may_stop_work and not has_run:
        return build_unknown_check(f"no measurement shows that {name} still does its work")
    message = f"{name} has completed a run with the fix" if has_run else f"{name} serves no requests"
    return build_served_check(
        CheckResult.PASS, ServedReason.SERVED if was_alerting else ServedReason.NOTHING_FAILED, message
    )


def has_completed_run(health: Check | None) -> bool:
    """Return True if the target's health check shows that its Jobs since the fix have completed."""
    return health is not None and health.reason in _COMPLETED_RUNS


def is_earlier_job_failure(alert: Alert, written_at: datetime) -> bool:
    """Return True for an alert about a Job that failed before the write. It fires until that Job is deleted."""
    return alert.name == "KubeJobFailed" and alert.starts_at < written_at
