"""Compare two measures of a service. Pure."""

import enum
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.service.statistics import MIN_EVIDENCE, add_min_effect, weigh_samples
from incident_commander.api.effect import RequestCounts, ServiceMeasure, WorkloadService, WorkloadState

MIN_TRAFFIC_RATIO = 0.3
MIN_ERROR_INCREASE, MIN_SLOWDOWN_MILLISECONDS = 0.03, 100
_HALF_VALUE_MILLISECONDS = 2000
"""When errors are weighed against latency, a response that takes this long counts as half a failure."""
_MIN_EXPECTED_REQUESTS = 20
_MIN_CLIENT_ERROR_INCREASE, _MIN_REPLACED_RATIO = 0.1, 0.25
_MAX_USUAL_CLIENT_ERRORS = 0.25
"""The ratio of client errors that is assumed for a period in which every request failed."""


class Trend(enum.StrEnum):
    """How the later measure compares with the earlier one, in order of precedence."""

    WORSE = "Worse"
    UNKNOWN = "Unknown"
    BETTER = "Better"
    UNCHANGED = "Unchanged"


class Aspect(enum.StrEnum):
    """The parts of a measure."""

    PODS = "Pods"
    ERRORS = "Errors"
    CLIENT_ERRORS = "ClientErrors"
    LATENCY = "Latency"
    TRAFFIC = "Traffic"


@dataclass(frozen=True, slots=True)
class Difference:
    """How one workload changed, according to its pods or to one source of metrics."""

    workload: str
    aspect: Aspect
    trend: Trend
    message: str
    source: str = ""
    cost: float = 0.0
    """How many more requests per second are served badly, at the earlier traffic. Negative for an improvement."""


@dataclass(frozen=True, slots=True)
class Comparison:
    """The differences between two measures."""

    differences: Sequence[Difference]

    @property
    def trend(self) -> Trend:
        """Worse if any workload is worse. Otherwise Unknown if data or traffic was lost, or nothing is comparable."""
        return next((trend for trend in Trend if self.select(trend)), Trend.UNKNOWN)

    @property
    def message(self) -> str:
        """The measurements that decide the trend."""
        messages = {difference.workload: difference.message for difference in self.select(self.trend)}
        return "; ".join(list(messages.values())[:3]) or "there are no measurements to compare"

    def select(self, trend: Trend) -> list[Difference]:
        """Return the differences with this trend."""
        return [difference for difference in self.differences if difference.trend is trend]


def compare_service(before: ServiceMeasure, after: ServiceMeasure, min_evidence: float = MIN_EVIDENCE) -> Comparison:
    """Compare the workloads that both measures have. A difference must be material and unlikely to be chance."""
    later = {workload.name: workload for workload in after.workloads}
    pairs = ((workload, later[workload.name]) for workload in before.workloads if workload.name in later)
    return Comparison([difference for pair in pairs for difference in _compare_workload(*pair, min_evidence)])


def _compare_workload(before: WorkloadService, after: WorkloadService, min_evidence: float) -> Iterator[Difference]:
    name, later = before.name, {counts.source: counts for counts in after.requests}
    if before.pods and after.pods:
        message = f"{name} has {after.pods.serving} of {after.pods.desired} pods serving ({before.pods.serving} before)"
        message += f", and its newest pods fail ({after.pods.failure})" if after.pods.failure else ""
        yield Difference(name, Aspect.PODS, compare_pods(before.pods, after.pods), message)
    for old in (counts for counts in before.requests if counts.requests):
        if (new := later.get(old.source)) is None:
            if not later:
                yield Difference(name, Aspect.TRAFFIC, Trend.UNKNOWN, f"{name} has no request metrics now", old.source)
            continue
        aspect, trend = _compare_requests(old, new, min_evidence)
        was_undercounted = old.is_self_reported and before.pods is not None and not before.pods.is_healthy
        if trend is Trend.WORSE and was_undercounted and new.success_rate > old.success_rate:
            aspect, trend = Aspect.TRAFFIC, Trend.BETTER
        is_about_errors = aspect is Aspect.ERRORS and trend is not Trend.UNCHANGED
        cost = old.rate * (
            new.error_ratio - old.error_ratio if is_about_errors else score_requests(old) - score_requests(new)
        )
        yield Difference(name, aspect, trend, _describe(name, aspect, old, new), old.source, cost)


def compare_pods(before: WorkloadState, after: WorkloadState) -> Trend:
    """Compare a workload's pods. A failing revision is no baseline for another, which may only await a dependency."""
    has_lost_pods = after.serving < min(before.serving, after.desired)
    if after.failure and not before.failure and (has_lost_pods or not after.updated_serving):
        return Trend.WORSE
    has_stopped_failing = bool(before.failure) and not after.failure and after.serving > 0
    has_more_pods = after.serving > before.serving and not before.is_healthy
    return Trend.BETTER if has_stopped_failing or has_more_pods else Trend.UNCHANGED


def has_fewer_errors(before: WorkloadService, after: WorkloadService) -> bool:
    """Return True if a source's error ratio fell by more than chance, even if that is too little to count as Better."""
    later = {counts.source: counts for counts in after.requests}
    pairs = ((old, new) for old in before.requests if (new := later.get(old.source)) and old.requests and new.requests)
    return any(
        old.error_ratio - new.error_ratio >= MIN_ERROR_INCREASE
        and weigh_samples(RequestSignal.ERRORS, *((c.error_ratio, c.requests) for c in (old, new))) >= MIN_EVIDENCE
        for old, new in pairs
    )


def has_slowed(before: WorkloadService, after: WorkloadService) -> bool:
    """Return True if a source's latency rose, whether or not its errors did too."""
    later = {counts.source: counts for counts in after.requests}
    return any(_is_slower(new, old, MIN_EVIDENCE) for old in before.requests if (new := later.get(old.source)))


def _compare_requests(old: RequestCounts, new: RequestCounts, min_evidence: float) -> tuple[Aspect, Trend]:
    if _fails_more(new, old, min_evidence):
        return Aspect.ERRORS, Trend.WORSE
    # Failures are often fast, so latency can rise merely because requests succeed again.
    if _is_slower(new, old, min_evidence) and score_requests(new) < score_requests(old):
        return Aspect.LATENCY, Trend.WORSE
    if _refuses_more(new, old, min_evidence):  # The clients may be at fault, so this never justifies a write.
        return Aspect.CLIENT_ERRORS, Trend.UNKNOWN
    # Failures are often retried, so only successful requests show how much traffic to expect.
    expected = old.success_rate * new.seconds
    is_silent = not new.requests and old.rate * new.seconds >= _MIN_EXPECTED_REQUESTS
    if is_silent or (expected >= _MIN_EXPECTED_REQUESTS and new.requests < MIN_TRAFFIC_RATIO * expected):
        return Aspect.TRAFFIC, Trend.UNKNOWN
    if _fails_more(old, new, min_evidence):
        return Aspect.ERRORS, Trend.BETTER
    if _is_slower(old, new, min_evidence):
        return Aspect.LATENCY, Trend.BETTER
    return Aspect.ERRORS if new.requests and new.failures is not None else Aspect.TRAFFIC, Trend.UNCHANGED


def _fails_more(high: RequestCounts, low: RequestCounts, min_evidence: float) -> bool:
    """Return True if the odds of a failure are at least twice as high, by a binomial likelihood ratio test."""
    if high.failures is None or low.failures is None or not (high.requests and low.requests):
        return False
    if high.error_ratio < add_min_effect(RequestSignal.ERRORS, low.error_ratio, MIN_ERROR_INCREASE):
        return False
    return (
        weigh_samples(RequestSignal.ERRORS, (high.error_ratio, high.requests), (low.error_ratio, low.requests))
        >= min_evidence
    )


def _refuses_more(new: RequestCounts, old: RequestCounts, min_evidence: float) -> bool:
    """Return True if client errors have replaced other responses. Those of a scanner only add to the traffic."""
    added = new.client_errors / max(new.seconds, 1) - old.client_errors / max(old.seconds, 1)
    if added <= 0 or old.rate - new.rate < _MIN_REPLACED_RATIO * added:
        return False
    # A server error hides whether the request would have been refused.
    earlier, later = (counts.requests - (counts.failures or 0) + counts.client_errors for counts in (old, new))
    usual, ratio = old.client_errors / earlier if earlier else _MAX_USUAL_CLIENT_ERRORS, new.client_errors / later
    if ratio < add_min_effect(RequestSignal.ERRORS, usual, _MIN_CLIENT_ERROR_INCREASE):
        return False
    return weigh_samples(RequestSignal.ERRORS, (ratio, later), (usual, earlier or old.requests)) >= min_evidence


def _is_slower(high: RequestCounts, low: RequestCounts, min_evidence: float) -> bool:
    """Return True if the mean latency is at least twice as high, by an exponential likelihood ratio test."""
    if high.latency_milliseconds is None or low.latency_milliseconds is None or not (high.requests and low.requests):
        return False
    slow, fast = high.latency_milliseconds, max(low.latency_milliseconds, 1)
    if slow < add_min_effect(RequestSignal.LATENCY, fast, MIN_SLOWDOWN_MILLISECONDS):
        return False
    return weigh_samples(RequestSignal.LATENCY, (slow, high.requests), (fast, low.requests)) >= min_evidence


def score_requests(counts: RequestCounts) -> float:
    """Rate the mean request from 0 (failed) to 1 (succeeded instantly)."""
    return (1 - counts.error_ratio) * score_latency(counts.latency_milliseconds or 0)


def score_latency(milliseconds: float) -> float:
    """Rate a successful response from 1 (instant) towards 0 (as bad as a failure)."""
    return 1 / (1 + milliseconds / _HALF_VALUE_MILLISECONDS)


def _describe(name: str, aspect: Aspect, old: RequestCounts, new: RequestCounts) -> str:
    if aspect is Aspect.ERRORS:
        return f"{name} fails {new.error_ratio:.0%} of requests ({old.error_ratio:.0%} before)"
    if aspect is Aspect.CLIENT_ERRORS:
        earlier, later = (counts.client_errors / (counts.requests + counts.client_errors) for counts in (old, new))
        return f"{name} returns client errors for {later:.0%} of requests ({earlier:.0%} before)"
    if aspect is Aspect.LATENCY:
        return f"{name} takes {new.latency_milliseconds} ms per request ({old.latency_milliseconds} ms before)"
    return f"{name} gets {new.rate:,.1f} requests/s ({old.rate:,.1f} before)"
