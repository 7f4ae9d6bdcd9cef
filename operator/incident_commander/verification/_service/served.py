"""The UsersServed check. A fix without a diagnosis may only hide its symptom, so it needs positive evidence. Pure."""

from __future__ import annotations

import enum
import math
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander.api._effect import ServiceMeasure, WorkloadService
from incident_commander.api.incident import Check, CheckResult
from incident_commander.evidence._requests.catalogue import Shape
from incident_commander.evidence._service.comparison import Aspect, Difference, Trend, compare_service
from incident_commander.evidence._service.history import ServiceHistory
from incident_commander.verification._service.harm import LOOKBACK, Change, measure_before, measure_latest

USERS_SERVED = "UsersServed"
MAX_ERROR_RATIO = 0.05
_MAX_CALLER_ERROR_RATIO, _OUTAGE_ERROR_RATIO = 0.5, 0.9
_MIN_RESTORED_REQUESTS = 20
_START_UP_MINUTES, _MIN_BASELINE_MINUTES = 2, 4
_MINUTE, _SCRAPE_DELAY = timedelta(minutes=1), timedelta(seconds=30)


class ServedReason(enum.StrEnum):
    """The reasons of the check."""

    SERVED = "Served"
    NOTHING_FAILED = "NothingFailed"
    BETTER = "Better"
    STILL_FAILING = "StillFailing"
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
    weakens_probe: bool = False
    is_loss_caused: bool = False
    """Whether the write, rather than a recovery or a monitoring outage, ended ``lost_series``."""
    unmeasured_alert: str = ""
    """An active alert about a workload whose requests are not counted."""
    is_alert_new: bool = False
    reroutes: bool = False
    is_scraping: bool = True
    lost_route: str = ""
    """How the write cut the workload off from its clients, which request counts need not show."""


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
    caller_limit = math.inf if _describe_successes(whole, subjects) else _MAX_CALLER_ERROR_RATIO
    limits = {w.name: MAX_ERROR_RATIO if w.name in subjects else caller_limit for w in latest.workloads}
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
        or bool(repaired or _describe_failures(before, limits))
    )
    if loss := next(_iter_losses(history, change, latest, subjects), None):
        lasting = next(_iter_losses(history, change, whole, subjects), None)
        # A working fix may also break a source of metrics.
        if is_settled and lasting and not (gains and lasting.aspect is Aspect.TRAFFIC):
            return _build_not_served(loss.message, was_serving)
        return build_unknown_check(loss.message)
    if failures := _describe_failures(latest, limits):
        if not is_settled:
            return build_unknown_check(failures)
        if repaired and not _fails_every_probe(history, {*signals.subjects} - repaired, start):
            return build_served_check(CheckResult.FAIL, ServedReason.BETTER, failures)
        is_down = any(_describe_errors(w, _OUTAGE_ERROR_RATIO) for w in whole.workloads if w.name in subjects)
        if is_down or (signals.readiness_doubt and not _describe_successes(whole, subjects)):
            return _build_not_served(failures, not was_failing)
        return build_served_check(CheckResult.FAIL, ServedReason.STILL_FAILING, failures)
    evidence = _describe_successes(whole, subjects | repaired)
    if doubt := _check_blind_spots(signals, bool(gains), bool(evidence), was_failing):
        return doubt if is_settled else build_unknown_check(doubt.message)
    reason = ServedReason.BETTER if gains or signals.is_alert_improving else ServedReason.SERVED
    message = evidence or "no requests are counted, so the pods' readiness decides"
    return build_served_check(CheckResult.PASS, reason if was_failing else ServedReason.NOTHING_FAILED, message)


def _fails_every_probe(history: ServiceHistory, names: Collection[str], since: datetime) -> bool:
    """Return True if a named caller's synthetic probe never passed. Unlike a status code, it can check the content."""
    series = (s for caller in history.callers if caller.pods.workload.short_ref in names for s in caller.series)
    probes = (s.count(since, history.now) for s in series if s.source.shape is Shape.PROBE)
    return any(counts and counts.failures == counts.requests > 1 for counts in probes)


def _check_blind_spots(signals: Signals, has_gains: bool, has_successes: bool, was_failing: bool) -> Check | None:
    """Fail a write that removed the means to judge it. Any other lack of evidence is Inconclusive."""
    if signals.lost_series and not has_gains:
        message = f"{signals.lost_series} has had no data since the fix, and nothing else shows a recovery"
        return _build_not_served(message, False) if signals.is_loss_caused else build_unknown_check(message)
    if signals.readiness_doubt and not has_successes:
        message = f"{signals.readiness_doubt}, and no metric shows a successful request"
        return _build_not_served(message, False) if signals.weakens_probe else build_unknown_check(message)
    if was_failing or not (alert := signals.unmeasured_alert):
        return None
    return _build_not_served(f"since the fix, {alert}", False) if signals.is_alert_new else build_unknown_check(alert)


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
        if workload.name in subjects or _describe_errors(before, _MAX_CALLER_ERROR_RATIO):
            for source in (counts.source for counts in before.requests):
                earlier = (_select_source(baseline.workloads[index], source) for baseline in baselines)
                later = _select_source(workload, source)
                losses = [compare_service(old, later).select(Trend.UNKNOWN) for old in earlier if old.target.requests]
                # A new service is scraped before its traffic arrives.
                steady = losses[: max(_MIN_BASELINE_MINUTES, len(losses) - _START_UP_MINUTES)]
                yield from losses[0] if all(steady) else ()


def _select_source(workload: WorkloadService, source: str) -> ServiceMeasure:
    requests = [counts for counts in workload.requests if counts.source == source]
    return ServiceMeasure(target=WorkloadService(name=workload.name, requests=requests))


def _describe_failures(measure: ServiceMeasure, limits: Mapping[str, float]) -> str:
    errors = (_describe_errors(w, limits[w.name]) for w in measure.workloads)
    return "; ".join(filter(None, errors))


def _describe_errors(workload: WorkloadService, min_ratio: float) -> str:
    ratio = max((counts.error_ratio for counts in workload.requests if (counts.failures or 0) > 1), default=0)
    return f"{workload.name} fails {ratio:.0%} of requests" if ratio >= min_ratio else ""


def _describe_successes(measure: ServiceMeasure, names: Collection[str]) -> str:
    for workload in (workload for workload in measure.workloads if workload.name in names):
        for counts in workload.requests:
            successes = 0 if counts.failures is None else counts.requests - counts.failures
            if 2 * successes > (total := counts.requests + counts.client_errors):
                return f"{workload.name} has served {successes:,} of {total:,} requests with the fix"
    return ""
