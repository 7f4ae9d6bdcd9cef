"""Decide whether a source's requests rule out a regression. Pure."""

from datetime import timedelta

from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.releases.comparison import Comparison
from incident_commander._facts.releases.statistics import MIN_REQUESTS, NOTABLE_EVIDENCE
from incident_commander._facts.releases.verdict import SIGNAL_NAMES, Reason

MIN_OBSERVATION = timedelta(minutes=5)
"""Measured from the end of the rollout."""
MAX_UNNOTICED_ERROR_RATIO = 0.05
_MIN_COVERAGE = 0.8
_MIN_TRAFFIC_RATIO = 0.1


def check_pass(comparison: Comparison, at: float, start: int, end: int) -> tuple[Reason, str]:
    """Return ``NO_REGRESSION`` if the window rules out a regression, otherwise what is missing."""
    if at < comparison.completed and comparison.release.replaces_pods:
        return Reason.ROLLOUT_INCOMPLETE, "the rollout has not finished"
    if at < comparison.completed + MIN_OBSERVATION.total_seconds():
        return Reason.OBSERVING, "a pass needs five minutes of traffic after the change has reached every pod"
    if shift := comparison.describe_client_errors(start, end):
        return Reason.CLIENT_ERRORS_INCREASED, f"{shift}, which may be intended"
    errors, latest = (
        comparison.norms.get(RequestSignal.ERRORS),
        comparison.new.sample(RequestSignal.ERRORS, end - 2, end),
    )
    if comparison.traffic.is_probe and errors and latest.level == 1 and errors.is_elevated(latest):
        return Reason.INCONCLUSIVE, "its probe fails, but has not done so steadily since the change"
    return _check_traffic(comparison, start, end)


def _check_traffic(comparison: Comparison, start: int, end: int) -> tuple[Reason, str]:
    before, after = comparison.summarise_baseline(), comparison.new.summarise(start, end)
    if comparison.new.count_scraped(start, end) < _MIN_COVERAGE * (end - start) or not comparison.new.count_scraped(
        end - 1, end
    ):
        return Reason.MISSING_DATA, "request metrics are missing for part of the time after the change"
    if after is None or after.requests < MIN_REQUESTS:
        return Reason.LOW_TRAFFIC, f"a pass needs {MIN_REQUESTS} requests in four minutes"
    if RequestSignal.ERRORS not in comparison.norms or before is None:
        return Reason.NO_BASELINE, "too few requests were recorded in the hour before the change"
    if after.requests * before.seconds < _MIN_TRAFFIC_RATIO * before.requests * after.seconds:
        return Reason.INCONCLUSIVE, "the request rate fell to less than a tenth"
    if before.error_ratio == after.error_ratio == 1:
        return Reason.INCONCLUSIVE, "every request counts as failed, both before and after the change"
    return _check_signals(comparison, start, end)


def _check_signals(comparison: Comparison, start: int, end: int) -> tuple[Reason, str]:
    for signal, norm in comparison.norms.items():
        sample = comparison.new.sample(signal, start, end)
        if not sample.size:
            return Reason.MISSING_DATA, f"{SIGNAL_NAMES[signal]} is no longer recorded"
        if sample.level > norm.add_min_effect(norm.calm_level) or norm.is_elevated(
            comparison.new.sample(signal, end - 2, end)
        ):
            return (
                Reason.INCONCLUSIVE,
                f"{SIGNAL_NAMES[signal]} is higher than before, but not steadily since the change",
            )
        margin = MAX_UNNOTICED_ERROR_RATIO if signal is RequestSignal.ERRORS else norm.usual.level
        if norm.weigh(sample, norm.limit + margin) > -NOTABLE_EVIDENCE:
            return Reason.LOW_TRAFFIC, f"there are too few requests to rule out a rise in {SIGNAL_NAMES[signal]}"
    if not comparison.traffic.has_errors:
        return Reason.MISSING_DATA, "latency did not regress, but the request metrics do not record errors"
    if RequestSignal.LATENCY not in comparison.norms:
        return Reason.NO_REGRESSION, "the error ratio did not regress; latency is not recorded"
    return Reason.NO_REGRESSION, "neither the error ratio nor latency regressed"
