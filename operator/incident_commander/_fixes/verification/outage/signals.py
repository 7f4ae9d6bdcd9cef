"""Translate checks and pods into signals, so that no later step reads a check's name, reason or message."""

from collections.abc import Iterable, Sequence
from enum import Flag, auto

from incident_commander._facts.metrics.service.comparison import Trend, compare_pods
from incident_commander._facts.metrics.service.pods import NOT_STARTED
from incident_commander._facts.metrics.symptoms.recovery import Course
from incident_commander._fixes.verification.bystanders import BYSTANDERS_HEALTHY, NEW_PODS_START
from incident_commander._fixes.verification.cause import CAUSE_GONE, SERVICE_RESTORED
from incident_commander._fixes.verification.observation import ALERT_RESOLVED, CHANGE_IN_PLACE, WORKLOAD_HEALTHY
from incident_commander._fixes.verification.service.harm import SERVICE_NOT_WORSE, ServiceReason
from incident_commander._fixes.verification.service.served import USERS_SERVED, ServedReason
from incident_commander._fixes.verification.symptom import SYMPTOM_RECOVERED
from incident_commander.api.effect import WorkloadState
from incident_commander.api.incident import Check, CheckResult, StepRecord
from incident_commander.api.plan import ActionName


class Signal(Flag):
    """One reading. A poll yields any combination of them."""

    NONE = 0
    HARM = auto()
    """Requests or dependants have failed since the write, and did not before."""
    DEGRADED = auto()
    UNSETTLED = auto()
    NEW_FAILURE = auto()
    """An alert's series has failed for minutes since the write."""
    REQUESTS_FAIL = auto()
    NOT_SERVED = auto()
    """Nearly all requests fail, are refused or have vanished with the write."""
    NEW_OUTAGE = auto()
    """Most requests fail beside failing pods, and succeeded before the write."""
    REQUESTS_BETTER = auto()
    NOTHING_FAILED = auto()
    SYMPTOM_RECOVERED = auto()
    SYMPTOM_BETTER = auto()
    SYMPTOM_RELAPSED = auto()
    SYMPTOM_UNCHANGED = auto()
    SYMPTOM_WORSE = auto()
    SYMPTOM_UNKNOWN = auto()
    SYMPTOM_AWAITED = auto()
    """The samples that can judge the fix are still to come."""
    PODS_FAIL = auto()
    PODS_RECOVERING = auto()
    PODS_STARTING = auto()
    """No pod is Ready yet, and none has failed."""
    PODS_WORSE = auto()
    PODS_BETTER = auto()
    PODS_STILL_CRASH = auto()
    """The number of Ready pods only shows where they are between two crashes."""
    PODS_FAIL_AS_BEFORE = auto()
    """At least half of the pods serve and the others fail, exactly as before the fix, which added no capacity."""
    ONLY_OLD_PODS_SERVE = auto()
    PODS_COMPARABLE = auto()
    """Pods served before and the fix added no capacity, so a change in the symptom is the fix's own."""
    MORE_CAPACITY = auto()
    CHECK_FAILS = auto()
    IMPROVING = auto()
    ALERT_FIRES = auto()
    NO_DATA = auto()
    NO_CHECKS = auto()
    DOUBT = auto()
    REVERTED = auto()
    OVERWRITTEN = auto()


AGAINST_FIX = Signal.HARM | Signal.SYMPTOM_WORSE | Signal.REVERTED
"""With any of these, a failure after a fix is left to the verdict."""
_DEFAULTS = {CheckResult.FAIL: Signal.CHECK_FAILS, CheckResult.INCONCLUSIVE: Signal.NO_DATA}
_BY_RESULT = {
    (WORKLOAD_HEALTHY, CheckResult.FAIL): Signal.PODS_FAIL,
    (ALERT_RESOLVED, CheckResult.FAIL): Signal.ALERT_FIRES,
    (CHANGE_IN_PLACE, CheckResult.FAIL): Signal.REVERTED,
    (USERS_SERVED, CheckResult.FAIL): Signal.REQUESTS_FAIL,
    (BYSTANDERS_HEALTHY, CheckResult.FAIL): Signal.HARM,
    (BYSTANDERS_HEALTHY, CheckResult.INCONCLUSIVE): Signal.DOUBT,
    (SERVICE_NOT_WORSE, CheckResult.FAIL): Signal.HARM,
    (SERVICE_NOT_WORSE, CheckResult.INCONCLUSIVE): Signal.DOUBT,
}
_BY_REASON: dict[str, dict[str | None, Signal]] = {
    SERVICE_NOT_WORSE: {
        ServiceReason.BETTER: Signal.REQUESTS_BETTER,
        ServiceReason.DEGRADED: Signal.DEGRADED,
        ServiceReason.UNSETTLED: Signal.UNSETTLED,
        ServiceReason.UNKNOWN: Signal.NO_DATA,
    },
    USERS_SERVED: {
        ServedReason.BETTER: Signal.IMPROVING,
        ServedReason.NOTHING_FAILED: Signal.NOTHING_FAILED,
        ServedReason.NEW_OUTAGE: Signal.NEW_OUTAGE,
        ServedReason.NOT_SERVED: Signal.NOT_SERVED,
        ServedReason.NO_LONGER_SERVED: Signal.HARM,
    },
    SYMPTOM_RECOVERED: {
        Course.RECOVERED: Signal.SYMPTOM_RECOVERED,
        Course.BETTER: Signal.SYMPTOM_BETTER,
        Course.MIXED: Signal.SYMPTOM_BETTER | Signal.SYMPTOM_UNCHANGED,
        Course.RELAPSED: Signal.SYMPTOM_RELAPSED,
        Course.UNCHANGED: Signal.SYMPTOM_UNCHANGED,
        Course.WORSE: Signal.SYMPTOM_WORSE,
        Course.AWAITED: Signal.SYMPTOM_UNKNOWN | Signal.SYMPTOM_AWAITED,
        Course.UNKNOWN: Signal.SYMPTOM_UNKNOWN,
    },
}
_QUERY_REASONS: dict[str | None, Signal] = {Course.BETTER: Signal.IMPROVING}
_FOLLOW_UP_CHECKS = (CAUSE_GONE, SERVICE_RESTORED, NEW_PODS_START)


def read_checks(checks: Iterable[Check]) -> Signal:
    """Return the signals of the checks that measure the service. A follow-up diagnosis measures nothing."""
    signals = Signal.NONE
    for check in (check for check in checks if check.name not in _FOLLOW_UP_CHECKS):
        signals |= _BY_RESULT.get((check.name, check.result), _DEFAULTS.get(check.result, Signal.NONE))
        signals |= _BY_REASON.get(check.name, _QUERY_REASONS).get(check.reason, Signal.NONE)
    return signals


def read_pods(before: WorkloadState | None, after: WorkloadState | None, steps: Sequence[StepRecord]) -> Signal:
    """Compare the workload's pods before and after the write of ``steps``."""
    if before is None or after is None:
        return Signal.NONE
    trend, has_grown = compare_pods(before, after), adds_capacity(before, after, steps)
    was_serving = before.is_healthy or (before.updated_serving > 0 and after.is_healthy)
    return combine(
        {
            Signal.PODS_WORSE: trend is Trend.WORSE or (_is_resize(steps) and _has_lost_pods(before, after)),
            Signal.PODS_BETTER: trend is Trend.BETTER,
            Signal.PODS_STILL_CRASH: bool(before.seconds_until_crash and after.seconds_until_crash),
            Signal.PODS_FAIL_AS_BEFORE: _fails_as_before(before, after) and not has_grown,
            Signal.ONLY_OLD_PODS_SERVE: _has_never_served(steps, after),
            Signal.PODS_COMPARABLE: was_serving and not has_grown,
            Signal.MORE_CAPACITY: has_grown,
        }
    )


def combine(readings: dict[Signal, bool]) -> Signal:
    """Return the signals that are present."""
    return Signal(sum(signal.value for signal, is_present in readings.items() if is_present))


def adds_capacity(before: WorkloadState | None, after: WorkloadState, steps: Sequence[StepRecord]) -> bool:
    """Return True if the workload has more or larger pods since the fix."""
    return _is_resize(steps) or (before is not None and after.desired > before.desired)


def _fails_as_before(before: WorkloadState, after: WorkloadState) -> bool:
    is_same = before.serving == before.updated_serving == after.updated_serving
    return bool(before.failure and after.failure) and is_same and 2 * before.serving >= before.desired


def _has_never_served(steps: Sequence[StepRecord], after: WorkloadState) -> bool:
    """Return True if the fix only changed the pod template, its pods fail, and those that serve have an older one."""
    if not after.failure or not after.serving or after.updated_serving:
        return False
    return all(
        str(step.target) == str(after.workload) and all(op.path.startswith("/spec/template") for op in step.operations)
        for step in steps
    )


def _has_lost_pods(before: WorkloadState, after: WorkloadState) -> bool:
    """Compare a failing revision with the same revision with other resources, which may not fit on any node.

    Pods that started and then failed do fit, and an undo would only add the original failure to theirs.
    """
    worked = before.updated_serving + before.flapping
    return after.failure == NOT_STARTED and after.serving + after.flapping < min(worked, after.desired)


def _is_resize(steps: Sequence[StepRecord]) -> bool:
    return any(
        step.action is ActionName.SET_RESOURCES
        or (step.action is ActionName.PATCH_OBJECT and all("/resources" in op.path for op in step.operations))
        for step in steps
    )
