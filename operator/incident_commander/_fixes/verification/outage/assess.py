"""Reduce one poll's signals to the facts of the verdict table."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._core.tables.verdict.facts import (
    Attribution,
    Basis,
    Change,
    Effect,
    Evidence,
    Failure,
    FollowUp,
    OutageState,
    Service,
    Window,
)
from incident_commander._facts.workloads.health.course import RolloutProgress
from incident_commander._fixes.verification.observation import CHANGE_IN_PLACE, WORKLOAD_HEALTHY, Observation
from incident_commander._fixes.verification.outage.signals import Signal, combine, read_checks, read_pods
from incident_commander.api.effect import WorkloadState
from incident_commander.api.incident import CheckResult, StepRecord
from incident_commander.api.plan import VerificationPlan

INCONCLUSIVE_GRACE_PERIOD = timedelta(minutes=5)
"""Extra time for inconclusive checks, for example while Prometheus restarts."""
MIN_HEALTHY_TIME = timedelta(seconds=90)
"""A workload that stays healthy this long after a change is considered to have been helped by it."""
_MAX_METRICS_DELAY = timedelta(minutes=30)
"""Extra time for a queue exporter that reports late. It ends as soon as the samples arrive or stop."""

# In each list, the first entry whose signals are all present gives the fact.
_SERVICE = (
    (Signal.HARM, Service.FAILED),
    (Signal.PODS_STARTING | Signal.DEGRADED, Service.DEGRADED),  # A slow start fails no fix, but loses requests.
    (Signal.PODS_RECOVERING, Service.RECOVERING),
    (Signal.PODS_FAIL, Service.FAILING),
    (Signal.DEGRADED, Service.DEGRADED),
    (Signal.UNSETTLED, Service.UNSETTLED),
    (Signal.NEW_FAILURE, Service.DEGRADED),
    (Signal.REQUESTS_FAIL, Service.FAILING),
    (Signal.CHECK_FAILS, Service.FAILING),
    (Signal.ALERT_FIRES, Service.ALERTING),
    (Signal.NO_DATA, Service.UNKNOWN),
    (Signal.DOUBT, Service.UNKNOWN),
    (Signal.NONE, Service.HEALTHY),
)
_EFFECT = (
    (Signal.HARM, Effect.WORSE),
    (Signal.REVERTED, Effect.UNCHANGED),
    (Signal.NOT_SERVED | Signal.PODS_WORSE, Effect.WORSE),
    (Signal.ONLY_OLD_PODS_SERVE | Signal.PODS_WORSE, Effect.WORSE),
    (Signal.NOT_SERVED, Effect.UNCHANGED),  # Better pods or series only mean that the symptom is hidden.
    (Signal.ONLY_OLD_PODS_SERVE, Effect.UNCHANGED),
    (Signal.SYMPTOM_RELAPSED, Effect.TEMPORARY),
    (Signal.SYMPTOM_RECOVERED, Effect.BETTER),
    (Signal.SYMPTOM_BETTER, Effect.BETTER),
    (Signal.SYMPTOM_WORSE | Signal.PODS_WORSE, Effect.WORSE),
    (Signal.SYMPTOM_WORSE | Signal.DOUBT, Effect.UNCHANGED),
    (Signal.SYMPTOM_WORSE | Signal.PODS_COMPARABLE, Effect.WORSE),
    (Signal.REQUESTS_BETTER, Effect.BETTER),
    (Signal.PODS_WORSE, Effect.WORSE),
    (Signal.NEW_OUTAGE | Signal.PODS_FAIL_AS_BEFORE | Signal.DOUBT, Effect.UNCHANGED),
    (Signal.NEW_OUTAGE | Signal.PODS_FAIL_AS_BEFORE, Effect.WORSE),
    (Signal.PODS_STILL_CRASH, Effect.UNCHANGED),
    (Signal.PODS_BETTER | Signal.SYMPTOM_UNCHANGED, Effect.PODS_ONLY),
    (Signal.PODS_BETTER, Effect.BETTER),
    (Signal.IMPROVING, Effect.BETTER),
    (Signal.PODS_FAIL, Effect.UNCHANGED),
    (Signal.REQUESTS_FAIL, Effect.UNCHANGED),
    (Signal.NO_DATA, Effect.UNKNOWN),
    (Signal.NONE, Effect.UNCHANGED),
)
_EVIDENCE = (
    (Signal.NO_DATA, Evidence.INCOMPLETE),
    (Signal.NOTHING_FAILED, Evidence.NOTHING_FAILED),
    (Signal.SYMPTOM_RECOVERED, Evidence.MEASURED),
    (Signal.REQUESTS_BETTER, Evidence.MEASURED),
    (Signal.NONE, Evidence.INDIRECT),
)
_ROLLOUT = {
    RolloutProgress.ADVANCING: Change.ARRIVING,
    RolloutProgress.UNTESTED: Change.ARRIVING,
    RolloutProgress.BLOCKED: Change.BLOCKED,
}
_MAY_RECOVER = (RolloutProgress.ADVANCING, RolloutProgress.UNTESTED, RolloutProgress.RESTARTED)


@dataclass(frozen=True, slots=True)
class Fix:
    """A fix's plan and history, which the assessment needs besides the latest poll."""

    plan: VerificationPlan
    started_at: datetime
    pods_before: WorkloadState | None = None
    steps: Sequence[StepRecord] = ()
    basis: Basis = Basis.DIAGNOSED
    patches: int = 1
    follow_up: FollowUp = FollowUp.CLEAR
    were_pods_healthy: bool = False
    """Whether the pods stayed healthy for a while with the fix."""
    has_recovered: bool = False
    """Whether the condition Recovered was set with the fix."""
    has_same_cause: bool = False
    """Whether the follow-up diagnosis found the plan's own cause again."""
    soaks_until: datetime | None = None
    """Until when healthy pods may only be between two failures."""
    failure: Failure = Failure.KNOWN


@dataclass(frozen=True, slots=True)
class Assessment:
    """The facts, and the time until their window ends."""

    state: OutageState
    remaining: timedelta
    poll_seconds: float
    """The delay of the next poll, which falls on the end of the window at the latest."""


def assess(observation: Observation, fix: Fix, now: datetime) -> Assessment:
    """Assess the outage at one poll."""
    signals = _read_signals(observation, fix)
    service, effect = assess_service(signals), assess_effect(signals)
    if observation.failed_permanently and (service is Service.FAILING or Signal.REVERTED in signals):
        service = Service.FAILED
    window, ends_at = _assess_window(observation, fix, signals, now)
    change = _assess_change(observation, fix, signals, window)
    attribution = _assess_attribution(observation, fix, signals, service, effect)
    evidence = _select(_EVIDENCE, signals)
    state = OutageState(window, service, effect, attribution, change, evidence, fix.basis, fix.follow_up, fix.failure)
    remaining = ends_at - now
    return Assessment(state, remaining, max(min(float(fix.plan.poll_seconds), remaining.total_seconds()), 0.05))


def assess_service(signals: Signal) -> Service:
    """Return how users are served. Every judgement of recovery, with or without a fix, reads this fact."""
    return _select(_SERVICE, signals)


def assess_effect(signals: Signal) -> Effect:
    """Return the effect of a fix on requests and dependants, the measured symptom and the pods, in that order."""
    return _select(_EFFECT, signals)


def get_crash_soak(before: WorkloadState | None) -> timedelta:
    """Return how long pods that ran between crashes must stay healthy. Any rollout hides the crashes for one run."""
    seconds = before.seconds_until_crash if before else None
    return timedelta(seconds=seconds) + MIN_HEALTHY_TIME if seconds else timedelta()


def _select[Value](entries: Sequence[tuple[Signal, Value]], signals: Signal) -> Value:
    return next(value for required, value in entries if required in signals)


def _read_signals(observation: Observation, fix: Fix) -> Signal:
    """Add what only a live poll shows to the signals that the executor also has."""
    is_overwritten, failure = bool(observation.changed_since), observation.new_failure
    signals = read_checks(c for c in observation.checks if not (is_overwritten and c.name == CHANGE_IN_PLACE))
    pods = observation.state or (observation.service.target.pods if observation.service else None)
    is_undecided = Signal.PODS_FAIL in signals and not observation.failed_permanently
    is_returning = observation.progress is RolloutProgress.WAITING and fix.were_pods_healthy
    live = {
        Signal.PODS_RECOVERING: is_undecided and (observation.progress in _MAY_RECOVER or is_returning),
        Signal.PODS_STARTING: is_undecided and observation.is_starting,
        Signal.NEW_FAILURE: failure is not None and failure.is_overdue and not observation.failed_permanently,
        Signal.NO_DATA | Signal.NO_CHECKS: not observation.checks,
        Signal.OVERWRITTEN: is_overwritten,
    }
    return signals | combine(live) | read_pods(fix.pods_before, pods, fix.steps)


def _assess_change(observation: Observation, fix: Fix, signals: Signal, window: Window) -> Change:
    if Signal.OVERWRITTEN in signals:
        return Change.OVERWRITTEN
    if Signal.REVERTED in signals:
        may_take_effect = not observation.is_reverted and window in Window.SETTLING | Window.OPEN  # As a resize does.
        return Change.PARTLY_REVERTED if fix.patches > 1 and not may_take_effect else Change.REVERTED
    if Signal.PODS_FAIL in signals:
        return _ROLLOUT.get(observation.progress, Change.IN_EFFECT)
    if observation.scaled_to_zero:
        return Change.IDLE
    return Change.UNLOADED if observation.untested_readers else Change.IN_EFFECT


def _assess_attribution(
    observation: Observation, fix: Fix, signals: Signal, service: Service, effect: Effect
) -> Attribution:
    if observation.scaled_to_zero and Signal.HARM not in signals:
        return Attribution.OTHER
    owner = observation.owners.recovery if service is Service.HEALTHY else observation.owners.failure
    if owner.attribution is not Attribution.THIS_FIX:
        return owner.attribution
    if effect is Effect.WORSE or fix.has_same_cause:
        return Attribution.THIS_FIX
    have_pods_relapsed = fix.were_pods_healthy and Signal.PODS_FAIL in signals
    has_relapsed = have_pods_relapsed or fix.has_recovered or effect is Effect.TEMPORARY
    is_outgrown = Signal.MORE_CAPACITY | Signal.DEGRADED in signals and Signal.PODS_FAIL not in signals
    return Attribution.UNCLEAR if has_relapsed or is_outgrown else Attribution.THIS_FIX


def _assess_window(observation: Observation, fix: Fix, signals: Signal, now: datetime) -> tuple[Window, datetime]:
    """Return the window's state, and when the present wait ends."""
    length = timedelta(seconds=fix.plan.window_seconds)
    extensions = (
        (Signal.NO_CHECKS, timedelta()),
        (Signal.OVERWRITTEN, length),
        (Signal.PODS_RECOVERING, length),
        (Signal.UNSETTLED, INCONCLUSIVE_GRACE_PERIOD),
        (Signal.SYMPTOM_AWAITED, _MAX_METRICS_DELAY),
        (Signal.SYMPTOM_UNKNOWN, INCONCLUSIVE_GRACE_PERIOD),  # A short window may end before the next sample.
        (Signal.ALERT_FIRES, max(length, observation.alert_lookback)),
        (Signal.NONE, min(length, INCONCLUSIVE_GRACE_PERIOD)),
    )
    ends_at = fix.started_at + length
    extended_to = ends_at + _select(extensions, signals)
    if now < min(fix.started_at + timedelta(seconds=fix.plan.settle_seconds), ends_at):
        return Window.SETTLING, ends_at
    if fix.soaks_until and observation.result(WORKLOAD_HEALTHY) is CheckResult.PASS:
        ends_at = max(ends_at, fix.soaks_until)
    if now < ends_at:
        return Window.OPEN, ends_at
    return (Window.EXTENDED, extended_to) if now < extended_to else (Window.OVER, now)
