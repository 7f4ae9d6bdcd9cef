"""Reduce the diagnosis that follows a fix to one fact."""

from collections.abc import Sequence
from dataclasses import dataclass

from incident_commander._core.tables.verdict.facts import FollowUp
from incident_commander._fixes.verification.bystanders import NEW_PODS_START, check_new_pods_start
from incident_commander._fixes.verification.cause import (
    CAUSE_GONE,
    ERRORS_LOGGED,
    SERVICE_RESTORED,
    cause_check,
    check_service_restored,
    drop_unexplained_anomalies,
    find_remaining_cause,
)
from incident_commander.api.incident import Check, CheckResult
from incident_commander.api.plan import Plan
from incident_commander.api.statement import Diagnosis, Hypothesis

_FINDINGS: dict[tuple[str, CheckResult, str | None], FollowUp] = {
    (CAUSE_GONE, CheckResult.FAIL, None): FollowUp.CAUSE_REMAINS,
    (NEW_PODS_START, CheckResult.FAIL, None): FollowUp.CAUSE_REMAINS,
    (SERVICE_RESTORED, CheckResult.FAIL, ERRORS_LOGGED): FollowUp.ERRORS_LOGGED,
    (SERVICE_RESTORED, CheckResult.FAIL, None): FollowUp.SIDE_FINDING,
    (SERVICE_RESTORED, CheckResult.INCONCLUSIVE, None): FollowUp.UNCONFIRMED,
}


@dataclass(frozen=True, slots=True)
class Findings:
    """The follow-up's result, and the checks behind it."""

    follow_up: FollowUp = FollowUp.PENDING
    checks: Sequence[Check] = ()
    objection: Check | None = None
    """The most serious check that did not pass."""
    has_same_cause: bool = False
    new_cause: str = ""
    """The summary of a confident hypothesis, which explains a relapse."""


def read_follow_up(
    plan: Plan,
    diagnosis: Diagnosis | None,
    earlier: Sequence[Hypothesis],
    min_confidence: int,
    *,
    has_new_ready_pod: bool,
) -> Findings:
    """Read the follow-up diagnosis, which is None if it is overdue."""
    if diagnosis is None:
        unconfirmed = cause_check(plan, None, min_confidence)
        return Findings(FollowUp.UNCONFIRMED, [unconfirmed], unconfirmed)
    remaining = find_remaining_cause(plan, diagnosis, min_confidence)
    new_cause = next((h.summary for h in diagnosis.hypotheses[:1] if h.confidence >= min_confidence), "")
    if plan.is_proposed_fix:
        diagnosis = drop_unexplained_anomalies(diagnosis)
    checks = [cause_check(plan, diagnosis, min_confidence)]
    if checks[0].result is CheckResult.PASS:
        checks.append(check_service_restored(earlier, diagnosis))
        if plan.blast_radius and plan.blast_radius.untested_config:
            checks.append(check_new_pods_start(plan.blast_radius.untested_config, has_new_ready_pod))
    results = {(check.name, check.result, check.reason): check for check in checks}
    key = next((key for key in _FINDINGS if key in results), None)
    follow_up, objection = (_FINDINGS[key], results[key]) if key else (FollowUp.CLEAR, None)
    return Findings(follow_up, checks, objection, remaining is not None and remaining.cause is plan.cause, new_cause)
