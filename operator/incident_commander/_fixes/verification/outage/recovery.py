"""The one judgement of recovery outside a verdict. Its callers only choose the checks."""

from collections.abc import Iterable, Iterator
from datetime import timedelta
from typing import NamedTuple

from incident_commander._core.tables.verdict.facts import Service
from incident_commander._facts.workloads.health.course import RolloutProgress
from incident_commander._fixes.verification.bystanders import BYSTANDERS_HEALTHY
from incident_commander._fixes.verification.observation import (
    ALERT_RESOLVED,
    CHANGE_IN_PLACE,
    WORKLOAD_HEALTHY,
    Observation,
)
from incident_commander._fixes.verification.outage.assess import assess_service
from incident_commander._fixes.verification.outage.signals import read_checks
from incident_commander._fixes.verification.service.harm import SERVICE_NOT_WORSE
from incident_commander._fixes.verification.service.served import (
    USERS_SERVED,
    ServedReason,
    build_served_check,
    describe_errors,
)
from incident_commander._fixes.verification.symptom import SYMPTOM_RECOVERED
from incident_commander.api.effect import WorkloadState
from incident_commander.api.incident import Check, CheckResult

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


def judge_recovery(checks: Iterable[Check]) -> bool | None:
    """Return whether the verdict table's fact Service is healthy for these checks, or None if it is unknown."""
    service = assess_service(read_checks(checks))
    return None if service is Service.UNKNOWN else service is Service.HEALTHY


def report_recovery(
    observation: Observation, pods_before: WorkloadState | None, healthy_for: timedelta
) -> RecoveryReport | None:
    """Return what a poll before the verdict shows about recovery, or None if it shows nothing.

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
    if WORKLOAD_HEALTHY in checks and _are_pods_unsettled(observation, healthy_for):
        checks[WORKLOAD_HEALTHY] = Check(name=WORKLOAD_HEALTHY, result=CheckResult.INCONCLUSIVE)
    judged = [*checks.values(), *(() if is_measured else _check_errors(observation))]
    if failed := next((check for check in judged if judge_recovery([check]) is False), None):
        return RecoveryReport(False, failed.message)
    if evidence and observation.is_complete and judge_recovery(judged):
        return RecoveryReport(True, "; ".join(check.message for check in evidence))
    return None


def _are_pods_unsettled(observation: Observation, healthy_for: timedelta) -> bool:
    """Return True if the pods show nothing yet. They also come and go in a healthy service, as when it scales."""
    if observation.result(WORKLOAD_HEALTHY) is CheckResult.PASS:
        return healthy_for < _MIN_HEALTHY_TIME or observation.scaled_to_zero
    pods = observation.service.target.pods if observation.service else None
    return observation.progress in _STARTING and not (pods and pods.failure)


def _check_errors(observation: Observation) -> Iterator[Check]:
    if observation.service and (errors := describe_errors(observation.service.target, _MAX_ERROR_RATIO)):
        yield build_served_check(CheckResult.FAIL, ServedReason.STILL_FAILING, errors)
