"""The UsersServed check. A fix without a diagnosis may only hide its symptom, so it needs positive evidence. Pure."""

import enum
import math
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._facts.metrics.requests.counts import Interval
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.service.comparison import (
    MIN_ERROR_INCREASE,
    MIN_SLOWDOWN_MILLISECONDS,
    Aspect,
    Difference,
    Trend,
    compare_service,
    has_fewer_errors,
)
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._facts.metrics.service.statistics import MIN_EVIDENCE, add_min_effect, measure_divergence
from incident_commander._fixes.verification.service.harm import (
    BASELINE,
    LOOKBACK,
    Change,
    measure_before,
    measure_latest,
)
from incident_commander.api.effect import ServiceMeasure, WorkloadService
from incident_commander.api.incident import Check, CheckResult

USERS_SERVED = "UsersServed"
_MAJOR_ERROR_RATIO, _OUTAGE_ERROR_RATIO = 0.5, 0.9
_MAX_USUAL_ERROR_RATIO = 0.25
"""A higher level is an outage, however long it has lasted."""
_MIN_CHANCE_ERROR_RATIO = 0.01
"""Even a service without failures before the outage is allowed this many by chance."""
_MIN_RESTORED_REQUESTS, _MIN_OUTAGE_FAILURES = 20, 10
_MIN_DECLINE = 0.05
_MIN_FRESH_FAILURES, _MAX_NOISE_DEVIATIONS, _MIN_SLOWDOWN = 5, 2, 3
_MIN_FRESH_SECONDS, _FRESH_LAG_SECONDS = 45, 20
"""How long a fix gets, and how long after it took effect a scrape mostly counts requests that it served."""
_START_UP_MINUTES, _MIN_BASELINE_MINUTES = 2, 4
_MINUTE, _SCRAPE_DELAY = timedelta(minutes=1), timedelta(seconds=30)


class ServedReason(enum.StrEnum):
    """The reasons of the check."""

    SERVED = "Served"
    NOTHING_FAILED = "NothingFailed"
    BETTER = "Better"
    STILL_FAILING = "StillFailing"
    NEW_OUTAGE = "NewOutage"
    """Pods fail, and so do most requests, which succeeded before the write."""
    NOT_SERVED = "NotServed"
    """Requests fail, are refused or were hidden by the write, whatever the pods and the alerts report."""
    NO_LONGER_SERVED = "NoLongerServed"
    """Like ``NOT_SERVED``, but most requests succeeded before the write."""
    UNKNOWN = "Unknown"


@dataclass(frozen=True, slots=True)
class Signals:
    """The evidence besides requests, and how far the write may have altered it."""

    subjects: Collection[str] = ()
    """The Incident's workloads, which are callers in the measure if the fix wrote to their dependency."""
    was_alerting: bool = False
    is_alert_improving: bool = False
    lost_series: str = ""
    """A metric behind an alert that had data at the write and has none now."""
    readiness_doubt: str = ""
    """Why Ready pods no longer show that users are served."""
    unmeasured_alert: str = ""
    """An active alert about a workload whose requests are not counted."""
    new_harm: str = ""
    """Errors or latency since the write in the series of such an alert."""
    reroutes: bool = False
    is_scraping: bool = True
    lost_route: str = ""
    """How the write cut the workload off from its clients, which request counts need not show."""
    usual: ServiceMeasure | None = None
    """The service before the outage."""


@dataclass(frozen=True, slots=True)
class _Limits:
    """The error ratios above which workloads fail. That of a subject follows from its own level before the outage."""

    subjects: Collection[str]
    usual: ServiceMeasure | None
    judges_callers: bool

    def describe_failures(self, measure: ServiceMeasure, longer: ServiceMeasure) -> str:
        """Describe the failing workloads. A ``longer`` period can show that a few failures are not chance."""
        errors = (
            describe_errors(w, self._find_limit(w, other))
            for w, other in zip(measure.workloads, longer.workloads, strict=True)
        )
        return "; ".join(filter(None, errors))

    def _find_limit(self, workload: WorkloadService, longer: WorkloadService) -> float:
        if workload.name not in self.subjects:
            return _MAJOR_ERROR_RATIO if self.judges_callers else math.inf
        earlier = (
            c for w in (self.usual.workloads if self.usual else ()) if w.name == workload.name for c in w.requests
        )
        usual = max((counts.error_ratio for counts in earlier), default=0.0)
        usual = usual if usual <= _MAX_USUAL_ERROR_RATIO else 0.0
        chance = max(usual, _MIN_CHANCE_ERROR_RATIO)
        is_significant = any(
            counts.requests * measure_divergence(RequestSignal.ERRORS, counts.error_ratio, chance) >= MIN_EVIDENCE
            for counts in (*workload.requests, *longer.requests)
            if counts.error_ratio > chance
        )
        return add_min_effect(RequestSignal.ERRORS, usual, MIN_ERROR_INCREASE) if is_significant else math.inf


def build_served_check(result: CheckResult, reason: ServedReason, message: str) -> Check:
    """Build the check."""
    return Check(name=USERS_SERVED, result=result, reason=reason.value, message=message[:1024])


def build_unknown_check(message: str) -> Check:
    """Build the check for a lack of evidence."""
    return build_served_check(CheckResult.INCONCLUSIVE, ServedReason.UNKNOWN, message)


def check_served(history: ServiceHistory, change: Change, signals: Signals) -> Check:
    """Pass if requests succeed on every source that had them. Without requests, unaltered readiness is enough."""
    if signals.lost_route:
        return _build_not_served(signals.lost_route, True)
    if change.delivered_at is None or not signals.is_scraping:
        return build_unknown_check("not all pods run the fix" if signals.is_scraping else "Prometheus scrapes nothing")
    before, latest, pods = measure_before(history, change), measure_latest(history), change.pods_before
    start, subjects = change.delivered_at + _SCRAPE_DELAY, {latest.target.name, *signals.subjects}
    whole, is_settled = history.measure(start, history.now), history.now >= start + _MINUTE
    # Callers have other reasons to fail. They speak for the subjects only if those show no successful requests.
    limits = _Limits(subjects, signals.usual, judges_callers=not _describe_successes(whole, subjects))
    baseline = measure_before(history, change, BASELINE)
    had_failing_pods = pods is not None and bool(pods.failure or not pods.serving)
    gains = [
        gain
        for gain in compare_service(before, latest).select(Trend.BETTER)
        if not (gain.aspect is Aspect.PODS and signals.readiness_doubt)
    ]
    repaired = {gain.workload for gain in gains if gain.aspect is Aspect.ERRORS}
    was_serving = bool(_describe_successes(before, subjects))
    has_traffic = any(counts.requests >= _MIN_RESTORED_REQUESTS for counts in latest.target.requests)
    was_unreachable = signals.reroutes and has_traffic and not was_serving
    was_failing = (
        was_unreachable
        or signals.was_alerting
        or had_failing_pods
        or bool(repaired or limits.describe_failures(before, baseline))
    )
    if loss := next(_iter_losses(history, change, latest, subjects), None):
        lasting = next(_iter_losses(history, change, whole, subjects), None)
        # A working fix may also break a source of metrics.
        if is_settled and lasting and not (gains and lasting.aspect is Aspect.TRAFFIC):
            return _build_not_served(loss.message, was_serving)
        return build_unknown_check(loss.message)
    if failures := limits.describe_failures(latest, whole):
        if not is_settled:
            return build_unknown_check(failures)
        recent = history.measure(max(start, history.now - 2 * _MINUTE), history.now)
        pairs = zip(baseline.workloads, recent.workloads, strict=True)
        if repaired or any(has_fewer_errors(old, new) for old, new in pairs if old.name in subjects):
            return build_served_check(CheckResult.FAIL, ServedReason.BETTER, failures)
        is_down = any(describe_errors(w, _OUTAGE_ERROR_RATIO) for w in whole.workloads if w.name in subjects)
        if is_down or (signals.readiness_doubt and not _describe_successes(whole, subjects)):
            return _build_not_served(failures, not was_failing)
        is_new = history.target.pods.failure and all(_has_lost_most_requests(before, m) for m in (whole, latest))
        reason = ServedReason.NEW_OUTAGE if is_new else ServedReason.STILL_FAILING
        return build_served_check(CheckResult.FAIL, reason, failures)
    if signals.new_harm and not was_failing:
        return _build_not_served(signals.new_harm, True)
    evidence = _describe_successes(whole, subjects | repaired)
    if doubt := _describe_blind_spot(signals, bool(gains), bool(evidence), was_failing):
        return build_unknown_check(doubt)
    reason = ServedReason.BETTER if gains or signals.is_alert_improving else ServedReason.SERVED
    message = evidence or "no requests are counted, so the pods' readiness decides"
    return build_served_check(CheckResult.PASS, reason if was_failing else ServedReason.NOTHING_FAILED, message)


def check_residual_errors(latest: ServiceMeasure) -> Check | None:
    """Doubt a diagnosed fix whose workload fails more requests than any usual level, although no check fails."""
    failures = describe_errors(latest.target, _MAX_USUAL_ERROR_RATIO)
    return build_unknown_check(failures) if failures else None


def add_new_outage(checks: tuple[Check, ...], message: str) -> tuple[Check, ...]:
    """Fail the check on an outage that only an alert's series shows, unless counted requests already fail it."""
    if any(check.name == USERS_SERVED and check.result is CheckResult.FAIL for check in checks):
        return checks
    others = (check for check in checks if check.name != USERS_SERVED)
    return (*others, build_served_check(CheckResult.FAIL, ServedReason.NEW_OUTAGE, message))


def is_outage_lasting(history: ServiceHistory, change: Change, subjects: Collection[str]) -> bool:
    """Return True if a subject's healthy pods have failed most requests for longer than a rollout's dip, steadily."""
    now, start = history.now, history.now - _MINUTE - _SCRAPE_DELAY
    if change.delivered_at is None or start < change.delivered_at or not history.target.pods.is_healthy:
        return False
    named = (w for w in history.callers if w.name in subjects and w.pods.is_healthy)
    periods = (
        (s.count(start, now - _SCRAPE_DELAY), s.count(now - _MINUTE, now))
        for w in (history.target, *named)
        for s in w.series
    )
    return any(
        (old.failures or 0) >= _MIN_OUTAGE_FAILURES
        and new.error_ratio >= max(_MAJOR_ERROR_RATIO, old.error_ratio - _MIN_DECLINE)
        and old.error_ratio >= _MAJOR_ERROR_RATIO
        for old, new in periods
        if old and new
    )


def has_failure_outlasted(history: ServiceHistory, change: Change, subjects: Collection[str]) -> bool:
    """Return True if a subject's healthy pods have failed requests, or been slow, steadily since the delivery."""
    if (since := change.delivered_at) is None or (history.now - since).total_seconds() < _MIN_FRESH_SECONDS:
        return False
    named = (w for w in history.callers if w.name in subjects and w.pods.is_healthy)
    workloads = (history.target, *named) if history.target.pods.is_healthy else ()
    return any(_is_failing_steadily(s.intervals, change.began_at, since) for w in workloads for s in w.series)


def _is_failing_steadily(intervals: Sequence[Interval], written_at: datetime, effective_at: datetime) -> bool:
    """Compare the last scrape with the usual level, and with the previous scrape if that had the fix too."""
    fresh = [i for i in intervals if i.end >= effective_at.timestamp() + _FRESH_LAG_SECONDS]
    if not fresh:
        return False
    period = _SCRAPE_DELAY.total_seconds()
    earlier = [i for i in fresh if i.end <= fresh[-1].end - period]
    last, previous = ([i for i in part if i.end > part[-1].end - period] for part in (fresh, earlier))
    usual_until = min(intervals[0].end + BASELINE.total_seconds(), (written_at - _MINUTE).timestamp())
    usual = [i for i in intervals if i.end <= usual_until]
    return _has_steady_errors(usual, previous, last) or _is_steadily_slow(usual, previous, last)


def _has_steady_errors(usual: Sequence[Interval], previous: Sequence[Interval], last: Sequence[Interval]) -> bool:
    """One scrape is enough if nearly all of its requests fail. Fewer failures may be a decline."""
    (normal, _), (before, _), (ratio, count) = map(_measure_failures, (usual, previous, last))
    normal = normal if normal < _OUTAGE_ERROR_RATIO else 0.0
    if ratio * count < _MIN_FRESH_FAILURES or ratio < normal + max(_MIN_DECLINE, min(normal, _MAX_USUAL_ERROR_RATIO)):
        return False
    if not previous:
        return ratio >= _OUTAGE_ERROR_RATIO
    noise = math.sqrt(2 * before * (1 - before) / count)
    return before > normal and ratio >= before - max(_MIN_DECLINE * before, _MAX_NOISE_DEVIATIONS * noise)


def _is_steadily_slow(*periods: Sequence[Interval]) -> bool:
    """Return True if the second and third periods are far slower than the first, and show no decline."""
    counts = [sum(i.timed for i in period) for period in periods]
    if min(counts) < _MIN_RESTORED_REQUESTS:
        return False
    normal, before, latency = (sum(i.latency_seconds for i in p) / n for p, n in zip(periods, counts, strict=True))
    is_slow = min(before, latency) >= max(_MIN_SLOWDOWN * normal, normal + MIN_SLOWDOWN_MILLISECONDS / 1000)
    return is_slow and latency >= (1 - _MIN_DECLINE) * before


def _measure_failures(intervals: Sequence[Interval]) -> tuple[float, float]:
    """Return the fraction of requests with a server or client error, and the number of requests."""
    count = sum(i.requests + i.client_errors for i in intervals)
    return (min(1.0, sum(i.failures + i.client_errors for i in intervals) / count) if count else 0.0), count


def _describe_blind_spot(signals: Signals, has_gains: bool, has_successes: bool, was_failing: bool) -> str:
    """Describe how the means to judge the write are missing, or return an empty string."""
    if signals.lost_series and not has_gains:
        return f"{signals.lost_series} has had no data since the fix, and nothing else shows a recovery"
    if signals.readiness_doubt and not has_successes:
        return f"{signals.readiness_doubt}, and no metric shows a successful request"
    return "" if was_failing else signals.unmeasured_alert


def _has_lost_most_requests(before: ServiceMeasure, after: ServiceMeasure) -> bool:
    """Return True if the workload's error ratio has risen by at least half of all requests."""
    ratios = [counts.error_ratio for counts in before.target.requests if counts.requests]
    return bool(ratios and describe_errors(after.target, max(ratios) + _MAJOR_ERROR_RATIO))


def _build_not_served(message: str, was_serving: bool) -> Check:
    reason = ServedReason.NO_LONGER_SERVED if was_serving else ServedReason.NOT_SERVED
    return build_served_check(CheckResult.FAIL, reason, message)


def _iter_losses(
    history: ServiceHistory, change: Change, after: ServiceMeasure, subjects: Collection[str]
) -> Iterator[Difference]:
    """Yield the sources whose requests have vanished or become client errors, compared with every earlier minute."""
    ends = (change.began_at - n * _MINUTE for n in range(LOOKBACK // _MINUTE))
    baselines = [history.measure(end - _MINUTE, end) for end in ends]
    for index, workload in enumerate(after.workloads):
        before = baselines[0].workloads[index]
        if workload.name in subjects or describe_errors(before, _MAJOR_ERROR_RATIO):
            for source in (counts.source for counts in before.requests):
                earlier = (_select_source(baseline.workloads[index], source) for baseline in baselines)
                later = _select_source(workload, source)
                losses = [compare_service(old, later).select(Trend.UNKNOWN) for old in earlier if old.target.requests]
                # A new service is scraped before its traffic arrives.
                steady = losses[: max(_MIN_BASELINE_MINUTES, len(losses) - _START_UP_MINUTES)]
                lost = losses[0] if all(steady) else ()
                yield from (loss for loss in lost if not (change.has_lost_demand and loss.aspect is Aspect.TRAFFIC))


def _select_source(workload: WorkloadService, source: str) -> ServiceMeasure:
    requests = [counts for counts in workload.requests if counts.source == source]
    return ServiceMeasure(target=WorkloadService(name=workload.name, requests=requests))


def describe_errors(workload: WorkloadService, min_ratio: float) -> str:
    """Describe an error ratio of at least ``min_ratio``, or return an empty string."""
    ratio = max((counts.error_ratio for counts in workload.requests if (counts.failures or 0) > 1), default=0)
    return f"{workload.name} fails {ratio:.0%} of requests" if ratio >= min_ratio else ""


def _describe_successes(measure: ServiceMeasure, names: Collection[str]) -> str:
    for workload in (workload for workload in measure.workloads if workload.name in names):
        for counts in workload.requests:
            successes = 0 if counts.failures is None else counts.requests - counts.failures
            if 2 * successes > (total := counts.requests + counts.client_errors):
                return f"{workload.name} has served {successes:,} of {total:,} requests with the fix"
    return ""
