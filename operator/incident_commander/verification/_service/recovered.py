"""Decide before the end of the verification window whether users are served again."""

from __future__ import annotations

from datetime import timedelta
from typing import NamedTuple

from incident_commander.api._effect import WorkloadState
from incident_commander.api.incident import CheckResult
from incident_commander.evidence.health.course import RolloutProgress
from incident_commander.verification._service.harm import SERVICE_NOT_WORSE, ServiceReason
from incident_commander.verification._service.served import USERS_SERVED, ServedReason
from incident_commander.verification._symptom import SYMPTOM_RECOVERED
from incident_commander.verification.bystanders import BYSTANDERS_HEALTHY
from incident_commander.verification.observation import ALERT_RESOLVED, CHANGE_IN_PLACE, WORKLOAD_HEALTHY, Observation

_MIN_HEALTHY_TIME = timedelta(minutes=1)
_MAX_ERROR_RATIO = 0.05
"""Delays the condition if no alert's series shows the usual level. It decides no verdict."""
_PRECONDITIONS = (WORKLOAD_HEALTHY, BYSTANDERS_HEALTHY, SERVICE_NOT_WORSE, USERS_SERVED)
"""Checks that may have passed during the failure too."""
_STARTING = (RolloutProgress.ADVANCING, RolloutProgress.WAITING)


class RecoveryReport(NamedTuple):
    """Whether the service has recovered, and the evidence."""

    is_recovered: bool
    message: str


def report_recovery(
    observation: Observation, pods_before: WorkloadState | None, healthy_for: timedelta
) -> RecoveryReport | None:
    """Return what one poll shows about recovery, or None if it shows nothing.

    The evidence must be what showed the failure: a series, else failing pods, else the alerts and the plan's queries.
    """
    if observation.new_failure:
        return RecoveryReport(False, observation.new_failure.message)
    if observation.reason(USERS_SERVED) == ServedReason.NOTHING_FAILED:
        return None
    checks = {
        check.name: check for check in (*observation.checks, *observation.previews) if check.name != CHANGE_IN_PLACE
    }
    is_measured = SYMPTOM_RECOVERED in checks
    rests_on_pods = pods_before is not None and not pods_before.is_healthy and WORKLOAD_HEALTHY in checks
    if is_measured or rests_on_pods:  # An alert lags behind its data.
        checks.pop(ALERT_RESOLVED, None)
        evidence = [checks[SYMPTOM_RECOVERED if is_measured else WORKLOAD_HEALTHY]]
    else:
        evidence = [check for name, check in checks.items() if name not in _PRECONDITIONS]
    # Pods also come and go in a healthy service, for example when it scales.
    pods = observation.service.target.pods if observation.service else None
    is_starting = observation.progress in _STARTING and not (pods and pods.failure)
    for check in checks.values():
        is_churn = check.name == WORKLOAD_HEALTHY and is_starting
        is_harm = check.reason in (ServiceReason.DEGRADED, ServiceReason.UNSETTLED)
        if is_harm or (check.result is CheckResult.FAIL and not is_churn):
            return RecoveryReport(False, check.message)
    if observation.service is not None and not is_measured:
        target = observation.service.target
        for counts in target.requests:
            if counts.error_ratio >= _MAX_ERROR_RATIO and (counts.failures or 0) > 1:
                return RecoveryReport(False, f"{target.name} fails {counts.error_ratio:.0%} of requests")
    is_settled = WORKLOAD_HEALTHY not in checks or (healthy_for >= _MIN_HEALTHY_TIME and not observation.scaled_to_zero)
    is_passing = all(check.result is CheckResult.PASS for check in checks.values())
    if not (evidence and observation.is_complete and is_settled and is_passing):
        return None
    return RecoveryReport(True, "; ".join(check.message for check in evidence))
