"""The check results of one verification poll."""

import operator
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from decimal import Decimal

from incident_commander._core.tables.verdict.facts import Attribution
from incident_commander._facts.workloads.health.course import RolloutProgress
from incident_commander.api.effect import ServiceMeasure, WorkloadState
from incident_commander.api.incident import Attempt, Check, CheckResult, Verification
from incident_commander.api.plan import PromQLCheck

WORKLOAD_HEALTHY = "WorkloadHealthy"
ALERT_RESOLVED = "AlertResolved"
CHANGE_IN_PLACE = "ChangeInPlace"

_COMPARE: dict[str, Callable[[Decimal, Decimal], bool]] = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
    "==": operator.eq,
    "!=": operator.ne,
}


@dataclass(frozen=True, slots=True)
class NewFailure:
    """Errors or latency that began, or came back, after the fix. An overdue one has to page now."""

    message: str
    is_overdue: bool
    is_outage: bool = False
    """Whether most requests have failed steadily since the rollout."""


@dataclass(frozen=True, slots=True)
class Owner:
    """The change that a state of the service is attributed to."""

    attribution: Attribution = Attribution.THIS_FIX
    message: str = ""
    """The other change, or why the fix does not fit."""


@dataclass(frozen=True, slots=True)
class Owners:
    """The attribution if the service turns out to fail, and if it turns out to be healthy."""

    failure: Owner = Owner()
    recovery: Owner = Owner()


@dataclass(frozen=True, slots=True)
class Observation:
    """All checks of one poll. ``failed_permanently``: waiting longer cannot make the workload healthy."""

    checks: tuple[Check, ...]
    failed_permanently: bool = False
    changed_since: str = ""
    """The client that overwrote the change, or made it before the executor did, and now owns the fields."""
    manual_undo: str = ""
    """With ``changed_since``: the fields that are still applied, and how to revert them."""
    untested_readers: str = ""
    """Describes the workloads that have not started with a proposed fix's ConfigMap data."""
    progress: RolloutProgress = RolloutProgress.FAILING
    """The trend of an unhealthy workload."""
    owners: Owners = field(default_factory=Owners)
    scaled_to_zero: bool = False
    """True if the workload is healthy only because it has no pods."""
    has_new_ready_pod: bool = False
    """Whether a pod of the target has started since the write and is ready."""
    alert_lookback: timedelta = timedelta()
    """How long the alerts can keep firing after the workload has recovered."""
    state: WorkloadState | None = None
    """The current state of the workload that the attempt recorded. Read only after a failed check or an undo."""
    service_before: ServiceMeasure | None = None
    service: ServiceMeasure | None = None
    previews: tuple[Check, ...] = ()
    """The present results of the checks that count only at the end of the window."""
    is_complete: bool = False
    """Whether the poll also queried Prometheus. Most polls during the window only read the pods."""
    new_failure: NewFailure | None = None
    is_starting: bool = False
    """Whether the workload waits for its first Ready pod, which has not failed."""
    relapsed_at: datetime | None = None
    """When the first of the unready pods failed, if that was after the fix and none is still starting."""
    has_outage_outlasted_fix: bool = False
    """Whether requests have failed steadily since the fix took effect, even if it may yet settle."""
    is_reverted: bool = False
    """Whether another client has restored a step's previous values."""
    edited_at: datetime | None = None
    """With ``changed_since``: the time of that edit, unless it starts a rollout."""

    def result(self, name: str) -> CheckResult | None:
        """Return the result of the named check, or None if it did not run."""
        return next((check.result for check in self.checks if check.name == name), None)

    def reason(self, name: str) -> str | None:
        """Return the reason of the named check, or None if it has none or did not run."""
        return next((check.reason for check in self.checks if check.name == name), None)

    @property
    def failing(self) -> set[str]:
        """The names of the failed checks."""
        return {check.name for check in self.checks if check.result is CheckResult.FAIL}


def was_reverted(measured: Verification | None, attempt: Attempt) -> bool:
    """Return True if verification found that the attempt's change was no longer applied."""
    checks = measured.checks if measured is not None and measured.attempt_id == attempt.id else []
    return Observation((*checks,)).result(CHANGE_IN_PLACE) is CheckResult.FAIL


def alert_check(firing: bool | None, detail: str) -> Check:
    """Build the AlertResolved check. ``firing`` is None if the alert's state is unknown."""
    if firing is None:
        return Check(name=ALERT_RESOLVED, result=CheckResult.INCONCLUSIVE, message=detail[:1024])
    result = CheckResult.FAIL if firing else CheckResult.PASS
    return Check(name=ALERT_RESOLVED, result=result, message=detail[:1024])


def check_promql(check: PromQLCheck, samples: Sequence[float] | None, problem: str = "") -> Check:
    """Check that every sample satisfies the comparison. Missing data is Inconclusive."""
    if samples is None:
        return _build_inconclusive_check(check, problem or "Prometheus could not be queried")
    if not samples:
        return _build_inconclusive_check(check, f"no data for {check.query}")
    compare, threshold = _COMPARE[check.operator], Decimal(check.threshold)
    values = [Decimal(repr(sample)) for sample in samples]
    if any(value.is_nan() for value in values):
        return _build_inconclusive_check(check, f"the query returned NaN: {check.query}")
    violations = [value for value in values if not compare(value, threshold)]
    examples = ", ".join(str(value) for value in (violations or values)[:3])
    condition = f"{check.operator} {check.threshold}"
    if violations:
        message = f"{len(violations)} of {len(values)} samples are not {condition}: {examples}"
        return Check(name=check.name, result=CheckResult.FAIL, message=message)
    return Check(name=check.name, result=CheckResult.PASS, message=f"all {len(values)} samples {condition}: {examples}")


def _build_inconclusive_check(check: PromQLCheck, message: str) -> Check:
    return Check(name=check.name, result=CheckResult.INCONCLUSIVE, message=message[:1024])
