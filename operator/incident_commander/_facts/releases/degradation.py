"""Find the windows in which requests are served worse since a release. Pure.

A regression is a window in which a signal is above its limit in every third, with enough evidence for all looks
together. Bursts and warm-up break the independence that this bound assumes, so the window must also outlast the
baseline's bursts and show no recovery, and the degradation must have started with the release. An outage, in
which most requests have failed ever since the release, is one test instead of many and needs fewer scrapes.
"""

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.releases.comparison import Comparison
from incident_commander._facts.releases.release import MAX_ANALYSIS
from incident_commander._facts.releases.statistics import NOTABLE_EVIDENCE, Counts, Norm
from incident_commander._facts.releases.traffic import MIN_STEP_SECONDS

_WINDOW_INTERVALS = (3, 4, 5, 6, 8, 10, 12, 18, 24)
_MAX_TESTS = MAX_ANALYSIS.total_seconds() / MIN_STEP_SECONDS * len(_WINDOW_INTERVALS) * len(RequestSignal)
_MIN_EVIDENCE = math.log(_MAX_TESTS / 0.001)
SUSTAINED_SECONDS = 180
"""A degradation that lasts this long is not a burst."""
_MIN_HARM_SECONDS = {RequestSignal.ERRORS: 5, RequestSignal.LATENCY: 120}
"""The least harm of a regression, as seconds in which every request fails or takes twice as long."""
MIN_PERSISTENCE = 0.8
"""A signal is recovering if its excess falls below this fraction within a window."""
_RECOVERY_EVIDENCE = {RequestSignal.ERRORS: 1.0, RequestSignal.LATENCY: 0.1}
"""Warm-up mostly affects latency, so there a hint of recovery defers the verdict."""
_OUTAGE_LEVEL, _OUTAGE_HARM_SECONDS, _OUTAGE_PERSISTENCE = 0.5, 42, 0.9
"""An outage fails half of the requests, has done the harm of 42 s without service, and is near its peak."""
_OUTAGE_EVIDENCE = math.log(1 / 0.001)
_OUTAGE_GRACE_SECONDS, _PROBE_OUTAGE_SECONDS = 30, 60
_MIN_OUTAGE_FAILURES, _MIN_FAILED_PROBES = 10, 3
_MAX_QUIET_ERROR_RATIO = 0.05
"""A series with more errors than this before the release can reach any level by itself."""
_MAX_STRAY_PROBE_FAILURES = 2
_MIN_INDIRECT_SECONDS, _MIN_INDIRECT_ERROR_RATIO, _MIN_INDIRECT_SLOWDOWN = 120, 0.15, 3
"""Each caller, probe and service on a path adds its own bursts and drift, so a degradation must be larger there."""
_MIN_PATH_ERROR_FACTOR = 20
"""Chronic errors can drift to ten times their level, and every change has several services on its path."""
_MIN_LATE_SECONDS, _MIN_LATE_ERROR_RATIO = 90, 0.05
_MAX_DIP_RATIO = 0.1
_SMOOTHED_REQUESTS = 1024


class Degradation(NamedTuple):
    """A signal that is too high in the intervals ``start <= index < end`` of one source."""

    comparison: Comparison
    norm: Norm
    start: int
    end: int

    @property
    def level(self) -> float:
        """The signal's level in the window."""
        return self.comparison.new.sample(self.norm.signal, self.start, self.end).level

    @property
    def has_serving_old_pods(self) -> bool:
        """Whether pods without the release served at the same time."""
        return self.comparison.has_serving_old_pods(self.start, self.end)


def iter_degradations(comparison: Comparison, end: int) -> Iterator[Degradation]:
    """Yield the degraded windows that end before the interval ``end``."""
    for norm in comparison.norms.values():
        for start in (end - length for length in _WINDOW_INTERVALS):
            if _is_regression(comparison, norm, start, end) and (
                not comparison.is_indirect or _is_large(comparison, norm, start, end)
            ):
                yield Degradation(comparison, norm, start, end)
        if norm.signal is RequestSignal.ERRORS and (onset := _find_outage(comparison, norm, end)) is not None:
            yield Degradation(comparison, norm, onset, end)


def iter_late_degradations(comparison: Comparison, end: int) -> Iterator[Degradation]:
    """Yield the windows before ``end`` in which a quiet service has failed requests steadily, whenever that began."""
    norm = comparison.norms.get(RequestSignal.ERRORS)
    if norm is None or comparison.new.sample(RequestSignal.ERRORS, end - 1, end).level < max(
        norm.limit, _MIN_LATE_ERROR_RATIO
    ):
        return
    for start in (
        end - length for length in _WINDOW_INTERVALS if length * comparison.traffic.step >= _MIN_LATE_SECONDS
    ):
        is_late = start > comparison.rolled_out and _is_quiet(comparison)
        if is_late and _is_regression(comparison, norm, start, end, onset=start):
            yield Degradation(comparison, norm, start, end)


def find_brief_outage(comparison: Comparison, end: int) -> Degradation | None:
    """Return the last 30 s or two probes if nearly all failed just after the release, as in a cold start."""
    norm, traffic = comparison.norms.get(RequestSignal.ERRORS), comparison.traffic
    start = end - max(1 + traffic.is_probe, math.ceil(_OUTAGE_GRACE_SECONDS / traffic.step))
    if norm is None or comparison.new.sample(RequestSignal.ERRORS, end - 1, end).level < _OUTAGE_PERSISTENCE:
        return None
    # The first interval that is wholly the release's. A probe's failure in the one before may be the release's too.
    onset = comparison.new.active[0] + 1 if comparison.has_new_pods else comparison.rolled_out
    first, whole = (comparison.new.sample(RequestSignal.ERRORS, start, until) for until in (start + 1, end))
    is_outage = (
        max(comparison.first, onset - traffic.is_probe) <= start <= onset + 1
        and first.level > norm.limit
        and whole.level * whole.size >= (2 if traffic.is_probe else _MIN_OUTAGE_FAILURES)
        and norm.weigh(whole, norm.usual.level) > NOTABLE_EVIDENCE
        and comparison.old.sample(RequestSignal.ERRORS, comparison.first - 1, comparison.first).level < _OUTAGE_LEVEL
        and _is_quiet(comparison)
    )
    return Degradation(comparison, norm, start, end) if is_outage else None


def _is_regression(comparison: Comparison, norm: Norm, start: int, end: int, onset: int | None = None) -> bool:
    """Return True if a window is degraded, and has been since ``onset``. By default, that is the release."""
    signal, usual, limit, step = norm.signal, norm.usual.level, norm.limit, comparison.traffic.step
    whole, seconds = comparison.new.sample(signal, start, end), (end - start) * step
    if (
        start < comparison.earliest
        or whole.level <= limit
        or _weigh_window(comparison, norm, start, end) < _MIN_EVIDENCE
    ):
        return False
    is_settled = start >= comparison.settled
    needed = 3 * sum(other.burst_seconds for other in comparison.norms.values()) if is_settled else math.inf
    harm = (whole.level - usual) * seconds / (1 if signal is RequestSignal.ERRORS else limit / 2)
    if seconds < min(needed, SUSTAINED_SECONDS) or harm < _MIN_HARM_SECONDS[signal] * (1 if is_settled else 3):
        return False
    edges = (start + round((end - start) * third / 3) for third in range(4))
    thirds = [comparison.new.sample(signal, *part) for part in pairwise(edges)]
    if not all(norm.is_elevated(third) and third.level - usual > (whole.level - usual) / 3 for third in thirds):
        return False
    if signal is RequestSignal.LATENCY and comparison.traffic.is_smoothed:
        first, second, third = (part.level for part in thirds)
        is_rising = third - second >= MIN_PERSISTENCE * (second - first) > 0
        has_lag = comparison.new.sample(signal, _get_onset(comparison, start), start).size <= _SMOOTHED_REQUESTS
        if has_lag:
            return is_rising or (seconds >= SUSTAINED_SECONDS and third >= first)
    early = max(thirds[0], comparison.new.sample(signal, start - 1, (start + end) // 2))
    if signal is RequestSignal.LATENCY and norm.weigh(thirds[1], thirds[2].level) > NOTABLE_EVIDENCE:
        early = max(early, thirds[1])  # A warm-up peaks when the last pod starts.
    warm = comparison.warm.sample(signal, end - round((end - start) / 3), end)
    persistent = usual + MIN_PERSISTENCE * (early.level - usual)
    if not norm.is_elevated(warm) or norm.weigh(warm, persistent) < -_RECOVERY_EVIDENCE[signal]:
        return False
    has_control = seconds >= SUSTAINED_SECONDS and comparison.has_serving_old_pods(start, end)
    onset = _get_onset(comparison, start) if onset is None else onset
    return has_control or _is_steady(comparison, norm, whole.level, onset, end)


def _weigh_window(comparison: Comparison, norm: Norm, start: int, end: int) -> float:
    """Return the evidence against the limit. Errors in bursts weigh less, even if the baseline had none."""
    if norm.signal is RequestSignal.ERRORS:
        norm = replace(norm, dispersion=max(norm.dispersion, comparison.new.measure_error_dispersion(start, end)))
    return norm.weigh(comparison.new.sample(norm.signal, start, end), norm.limit)


def _get_onset(comparison: Comparison, start: int) -> int:
    """Return the interval by which a degradation that the release caused must have started."""
    return min(start, comparison.settled if comparison.release.replaces_pods else comparison.rolled_out)


def _is_steady(comparison: Comparison, norm: Norm, level: float, start: int, end: int) -> bool:
    """Return True if the signal was degraded from the start of a window, with few interruptions."""
    floor = max(norm.limit, min(level * 0.7, 5 * norm.limit))
    samples = [comparison.new.sample(norm.signal, index, index + 1) for index in range(start, end)]
    dips = [sample.level < norm.limit and norm.weigh(sample, floor) < -NOTABLE_EVIDENCE for sample in samples]
    opening = comparison.new.sample(norm.signal, start, start + max(2, (end - start) // 4))
    is_step = opening.level >= min((norm.usual.level + level) / 2, 10 * norm.limit)
    return is_step and norm.is_elevated(opening) and not any(dips[:2]) and sum(dips) <= _MAX_DIP_RATIO * len(dips)


def _is_large(comparison: Comparison, norm: Norm, start: int, end: int) -> bool:
    """Return True if a regression at a caller, a probe or a service on a path is large enough to report."""
    level, seconds = comparison.new.sample(norm.signal, start, end).level, (end - start) * comparison.traffic.step
    if norm.signal is RequestSignal.LATENCY:
        is_slow = level >= _MIN_INDIRECT_SLOWDOWN * norm.usual.level
        return is_slow and seconds >= SUSTAINED_SECONDS
    floor = max(_MIN_INDIRECT_ERROR_RATIO, _MIN_PATH_ERROR_FACTOR * norm.usual.level if comparison.release.path else 0)
    return _is_quiet(comparison) and level >= floor and seconds >= _MIN_INDIRECT_SECONDS


def _find_outage(comparison: Comparison, norm: Norm, end: int) -> int | None:
    """Return the first interval of an outage that began with the release and still lasts."""
    step, floor = comparison.traffic.step, max(_OUTAGE_LEVEL, norm.limit)

    def get_level(index: int, counts: Counts = comparison.new) -> float:
        return counts.sample(RequestSignal.ERRORS, index, index + 1).level

    start = end
    while start > comparison.first and get_level(start - 1) >= floor:
        start -= 1
    if comparison.first < start < end and get_level(start - 1) > norm.limit:
        start -= 1  # It began within this interval.
    onset = comparison.new.active[0] if comparison.has_new_pods else comparison.rolled_out
    if end - start < 2 or start > onset or not _has_outlasted_start(comparison, start, end):
        return None
    whole, levels = comparison.new.sample(RequestSignal.ERRORS, start, end), list(map(get_level, range(start, end)))
    earlier = [index for index in range(comparison.first) if get_level(index, comparison.old) >= floor]
    is_outage = (
        sum(level - norm.usual.level * (1 - level) for level in levels) * step >= _OUTAGE_HARM_SECONDS
        and levels[-1] >= _OUTAGE_PERSISTENCE * max(levels)
        and whole.level * whole.size >= (_MIN_FAILED_PROBES if comparison.traffic.is_probe else _MIN_OUTAGE_FAILURES)
        and norm.weigh(whole, norm.usual.level) >= _OUTAGE_EVIDENCE
        and len(levels) >= min(3 * len(earlier), SUSTAINED_SECONDS / step)
        and start - 1 not in earlier
        and (_is_quiet(comparison) or _has_few_failed_probes(comparison, earlier))
    )
    return start if is_outage else None


def _has_outlasted_start(comparison: Comparison, start: int, end: int) -> bool:
    """Return True if the last scrape is too late to show a cold start, or the downtime of the rollout itself."""
    traffic, warm_up = comparison.traffic, comparison.release.warm_up.total_seconds()
    grace = _PROBE_OUTAGE_SECONDS if traffic.is_probe else _OUTAGE_GRACE_SECONDS
    if (end - start - 1) * traffic.step < grace + (warm_up if comparison.has_new_pods else 0):
        return False
    scraped_at = traffic.start + end * traffic.step - traffic.lag
    is_rolled_out = scraped_at >= comparison.completed + max(grace, traffic.step)
    return comparison.has_new_pods or is_rolled_out or not comparison.release.replaces_pods


def _is_quiet(comparison: Comparison) -> bool:
    before = comparison.summarise_baseline()
    return before is not None and before.error_ratio <= _MAX_QUIET_ERROR_RATIO


def _has_few_failed_probes(comparison: Comparison, failed: Sequence[int]) -> bool:
    """Return True for stray failures, which exceed the quiet ratio only because a short baseline has few probes."""
    return comparison.traffic.is_probe and len(failed) <= _MAX_STRAY_PROBE_FAILURES
