"""What was measured once, check by check, before it is judged."""

from __future__ import annotations

import operator
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from decimal import Decimal

from incident_commander.api.incident import Attempt, Check, CheckResult, Verification
from incident_commander.api.plan import PromQLCheck
from incident_commander.evidence.health.course import Course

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
class Observation:
    """All checks of one poll. ``failed_for_good``: waiting longer cannot make the workload healthy."""

    checks: tuple[Check, ...]
    failed_for_good: bool = False
    changed_since: str = ""
    """Who made something else of what was written, or wrote it before we could: it is theirs now."""
    course: Course = Course.FAILING
    """Of a workload that is not healthy."""
    released_by: str = ""
    """Who has changed what its pods are made of since, beside what was written."""
    scaled_to_zero: bool = False
    """It is healthy, since it has no pod that could be ill."""
    has_new_ready_pod: bool = False
    """Whether a pod of the target has started since the write and is ready."""

    def result(self, name: str) -> CheckResult | None:
        """Of the check with that name; None: it was not made."""
        return next((check.result for check in self.checks if check.name == name), None)

    @property
    def ill_with_the_change(self) -> bool:
        """Whether the workload is not healthy though nobody has taken back what was written."""
        return (
            self.result(WORKLOAD_HEALTHY) is CheckResult.FAIL and self.result(CHANGE_IN_PLACE) is not CheckResult.FAIL
        )

    def fails_only(self, name: str) -> bool:
        """Whether the workload was measured healthy, and all that fails is the check with that name."""
        failing = {check.name for check in self.checks if check.result is CheckResult.FAIL}
        return failing == {name} and self.result(WORKLOAD_HEALTHY) is CheckResult.PASS


def reverted(measured: Verification | None, attempt: Attempt) -> bool:
    """Whether the attempt was seen not to be in place any more while it was measured."""
    checks = measured.checks if measured is not None and measured.attempt_id == attempt.id else []
    return Observation((*checks,)).result(CHANGE_IN_PLACE) is CheckResult.FAIL


def alert_check(firing: bool | None, detail: str) -> Check:
    """The alert check; ``firing`` None means that nobody could tell."""
    if firing is None:
        return Check(name=ALERT_RESOLVED, result=CheckResult.INCONCLUSIVE, message=detail[:1024])
    result = CheckResult.FAIL if firing else CheckResult.PASS
    return Check(name=ALERT_RESOLVED, result=result, message=detail[:1024])


def promql_check(check: PromQLCheck, samples: Sequence[float] | None, problem: str = "") -> Check:
    """Every sample must satisfy the comparison; no sample, or no Prometheus, is Inconclusive."""
    if samples is None:
        return _inconclusive(check, problem or "Prometheus could not be asked")
    if not samples:
        return _inconclusive(check, f"no data for {check.query}")
    compare, threshold = _COMPARE[check.operator], Decimal(check.threshold)
    values = [Decimal(repr(sample)) for sample in samples]
    if any(value.is_nan() for value in values):
        return _inconclusive(check, f"not a number among the samples of {check.query}")
    wrong = [value for value in values if not compare(value, threshold)]
    shown = ", ".join(str(value) for value in (wrong or values)[:3])
    wanted = f"{check.operator} {check.threshold}"
    if wrong:
        message = f"{len(wrong)} of {len(values)} samples are not {wanted}: {shown}"
        return Check(name=check.name, result=CheckResult.FAIL, message=message)
    return Check(name=check.name, result=CheckResult.PASS, message=f"all {len(values)} samples {wanted}: {shown}")


def _inconclusive(check: PromQLCheck, message: str) -> Check:
    return Check(name=check.name, result=CheckResult.INCONCLUSIVE, message=message[:1024])
