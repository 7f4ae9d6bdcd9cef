"""The verification verdict over a time window: Pass, Fail or Inconclusive.

The window is longer than the rule's ``for`` + scrape interval + rollout. Success is declared only at its end, because
an alert can clear briefly before a new pod crashes again. Failure can be declared earlier.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime, timedelta

from incident_commander.api.incident import CheckResult
from incident_commander.api.plan import VerificationPlan
from incident_commander.api.stored_text import format_checks
from incident_commander.evidence.health.course import RolloutProgress
from incident_commander.evidence.health.custom import CANARY_RETAINED
from incident_commander.verification._service.harm import SERVICE_NOT_WORSE, ServiceReason
from incident_commander.verification._service.served import USERS_SERVED, ServedReason
from incident_commander.verification._symptom import SYMPTOM_RECOVERED
from incident_commander.verification.bystanders import BYSTANDERS_HEALTHY
from incident_commander.verification.observation import ALERT_RESOLVED, WORKLOAD_HEALTHY, Observation

INCONCLUSIVE_GRACE_PERIOD = timedelta(minutes=5)
"""Extra time for inconclusive checks, for example while Prometheus restarts. Capped at one window."""
_UNDECIDED = {
    RolloutProgress.ADVANCING: "the rollout is still in progress",
    RolloutProgress.UNTESTED: "the failing pods have not started with the change",
}


@dataclass(frozen=True, slots=True)
class Verdict:
    """A verification verdict. If ``result`` is None, poll again in ``again_seconds``."""

    result: CheckResult | None
    message: str
    again_seconds: float = 0.0
    remaining: timedelta = field(default=timedelta(), compare=False)
    """The time until the current wait ends."""


def decide_verdict(
    plan: VerificationPlan, observation: Observation, *, started_at: datetime, now: datetime, helped: bool = False
) -> Verdict:
    """Return the verdict at ``now`` for a change made at ``started_at``.

    During the window, only a permanent failure after the settling time is decisive. At its end, any failed check gives
    Fail; otherwise an inconclusive check, or no checks at all, gives Inconclusive; otherwise Pass.

    A healthy workload whose alert still fires gets a second window, because alert rules cover past data. The result is
    then Inconclusive, since undoing a working fix is worse than escalating. A recovering workload also gets a second
    window, after which a progressing rollout, or a change that no failing pod has run, is Inconclusive. ``helped``
    means that the workload was healthy for a while after the change.
    """
    ends_at = started_at + timedelta(seconds=plan.window_seconds)
    return _judge_harm(plan, observation, ends_at - now) or _judge_window(plan, observation, started_at, now, helped)


def _judge_harm(plan: VerificationPlan, observation: Observation, remaining: timedelta) -> Verdict | None:
    """End the window as soon as requests show lasting harm, and extend it while that is undecided."""
    reason = observation.reason(SERVICE_NOT_WORSE)
    if reason == ServiceReason.WORSE or observation.reason(USERS_SERVED) == ServedReason.NO_LONGER_SERVED:
        return Verdict(CheckResult.FAIL, _format_checks(observation, CheckResult.FAIL))
    # A slow start does not fail the fix, but the requests that it loses must still page.
    is_slow_start = observation.is_starting and not observation.failed_permanently and reason == ServiceReason.DEGRADED
    if observation.failing & {WORKLOAD_HEALTHY, BYSTANDERS_HEALTHY} and not is_slow_start:
        return None
    message = format_checks(check for check in observation.checks if check.name == SERVICE_NOT_WORSE)
    if reason == ServiceReason.DEGRADED:
        return Verdict(CheckResult.INCONCLUSIVE, message)
    if reason == ServiceReason.UNSETTLED and remaining + INCONCLUSIVE_GRACE_PERIOD > timedelta():
        return _poll_again(plan, remaining + INCONCLUSIVE_GRACE_PERIOD, message)
    if (failure := observation.new_failure) and failure.is_overdue and not observation.failed_permanently:
        return Verdict(CheckResult.INCONCLUSIVE, failure.message)
    return None


def _judge_window(
    plan: VerificationPlan, observation: Observation, started_at: datetime, now: datetime, helped: bool
) -> Verdict:
    settled_at = started_at + timedelta(seconds=min(plan.settle_seconds, plan.window_seconds))
    ends_at = started_at + timedelta(seconds=plan.window_seconds)
    if now < ends_at:
        if observation.failed_permanently and now >= settled_at:
            return Verdict(
                CheckResult.FAIL, _format_checks(observation, CheckResult.FAIL) or "the workload failed permanently"
            )
        remaining = ends_at - now
        return _poll_again(plan, remaining, f"verifying for another {remaining.total_seconds():.0f} s")
    window = timedelta(seconds=plan.window_seconds)
    if _may_recover(observation, helped):
        if now < ends_at + window:
            return _poll_again(plan, ends_at + window - now, "waiting for the workload to become healthy")
        if reason := _UNDECIDED.get(observation.progress):
            return Verdict(CheckResult.INCONCLUSIVE, f"{reason}: {_format_checks(observation, CheckResult.FAIL)}")
    # A short window may end before the series has a sample from after the fix.
    is_unmeasured = observation.result(SYMPTOM_RECOVERED) is CheckResult.INCONCLUSIVE
    if is_unmeasured and observation.failing <= {ALERT_RESOLVED}:
        unknown, remaining = (
            _format_checks(observation, CheckResult.INCONCLUSIVE),
            ends_at + INCONCLUSIVE_GRACE_PERIOD - now,
        )
        return (
            _poll_again(plan, remaining, unknown)
            if remaining > timedelta()
            else Verdict(CheckResult.INCONCLUSIVE, unknown)
        )
    if observation.failing == {ALERT_RESOLVED} and (health := observation.result(WORKLOAD_HEALTHY)) is not None:
        state = "the workload is healthy" if health is CheckResult.PASS else "the workload has not failed since the fix"
        if now < (clears_by := ends_at + max(window, observation.alert_lookback)):
            return _poll_again(plan, clears_by - now, f"{state}; waiting for the alert to clear")
        alert = next(check.message for check in observation.checks if check.name == ALERT_RESOLVED)
        note = "".join(f" ({check.message})" for check in observation.checks if check.reason == CANARY_RETAINED)
        return Verdict(CheckResult.INCONCLUSIVE, f"{state}, but {alert}{note}")
    if not observation.checks:
        return Verdict(CheckResult.INCONCLUSIVE, "no checks were available to verify the fix")
    if failed := _format_checks(observation, CheckResult.FAIL):
        return Verdict(CheckResult.FAIL, failed)
    if unknown := _format_checks(observation, CheckResult.INCONCLUSIVE):
        remaining = ends_at + min(window, INCONCLUSIVE_GRACE_PERIOD) - now
        return (
            _poll_again(plan, remaining, unknown)
            if remaining > timedelta()
            else Verdict(CheckResult.INCONCLUSIVE, unknown)
        )
    return Verdict(CheckResult.PASS, _format_checks(observation, CheckResult.PASS))


def _poll_again(plan: VerificationPlan, remaining: timedelta, message: str) -> Verdict:
    return Verdict(None, message, max(min(float(plan.poll_seconds), remaining.total_seconds()), 0.05), remaining)


def _may_recover(observation: Observation, helped: bool) -> bool:
    """Return True if the workload may still recover. Starting or missing pods qualify only if the fix had helped."""
    recovering = (*_UNDECIDED, RolloutProgress.RESTARTED, *([RolloutProgress.WAITING] if helped else []))
    return (
        observation.unhealthy_with_change and not observation.failed_permanently and observation.progress in recovering
    )


def _format_checks(observation: Observation, result: CheckResult) -> str:
    return format_checks(check for check in observation.checks if check.result is result)
