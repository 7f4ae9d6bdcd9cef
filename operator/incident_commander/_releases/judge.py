"""Judge a release by replaying one look per scrape interval until the first verdict. Pure.

A regression is a window in which a signal is above its limit in every third, with enough evidence for all looks
together. Bursts and warm-up break the independence that this bound assumes, so the window must also outlast the
baseline's bursts and show no recovery, and the degradation must have started with the release. An outage, in
which most requests have failed ever since the release, is one test instead of many and needs fewer scrapes.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from itertools import pairwise

import numpy as np

from incident_commander._releases.client_errors import ClientErrors
from incident_commander._releases.release import MAX_ANALYSIS, Release
from incident_commander._releases.statistics import (
    MIN_REQUESTS,
    NOTABLE_EVIDENCE,
    RECENT_SECONDS,
    Counts,
    Norm,
    Table,
    fit_norm,
)
from incident_commander._releases.traffic import MIN_STEP_SECONDS, Caller, Dependency, Traffic
from incident_commander._releases.verdict import Analysis, Baseline, Reason, Signal, Summary, Verdict, format_level
from incident_commander.evidence.kube import fields

MIN_OBSERVATION = timedelta(minutes=5)
MAX_OBSERVATION = timedelta(minutes=10)
"""Both are measured from the end of the rollout."""

_WINDOW_INTERVALS = (3, 4, 5, 6, 8, 10, 12, 18, 24)
_MAX_TESTS = MAX_ANALYSIS.total_seconds() / MIN_STEP_SECONDS * len(_WINDOW_INTERVALS) * len(Signal)
_MIN_EVIDENCE = math.log(_MAX_TESTS / 0.001)
_SUSTAINED_SECONDS = 180
"""A degradation that lasts this long is not a burst."""
_MIN_HARM_SECONDS = {Signal.ERRORS: 5, Signal.LATENCY: 120}
"""The least harm of a regression, as seconds in which every request fails or takes twice as long."""
_MIN_PERSISTENCE = 0.8
"""A signal is recovering if its excess falls below this fraction within a window."""
_RECOVERY_EVIDENCE = {Signal.ERRORS: 1.0, Signal.LATENCY: 0.1}
"""Warm-up mostly affects latency, so there a hint of recovery defers the verdict."""
_WARM_SECONDS, _PRECEDENT_SECONDS = 45, 120
_OUTAGE_LEVEL, _OUTAGE_HARM_SECONDS, _OUTAGE_PERSISTENCE = 0.5, 42, 0.9
"""An outage fails half of the requests, has done the harm of 42 s without service, and is near its peak."""
_OUTAGE_EVIDENCE = math.log(1 / 0.001)
_OUTAGE_GRACE_SECONDS, _PROBE_OUTAGE_SECONDS = 30, 60
_MIN_OUTAGE_FAILURES, _MIN_FAILED_PROBES, _MIN_BASELINE_PROBES = 10, 3, 8
_MAX_QUIET_ERROR_RATIO = 0.05
"""A series with more errors than this before the release can reach any level by itself."""
_MIN_INDIRECT_SECONDS, _MIN_INDIRECT_ERROR_RATIO, _MIN_INDIRECT_SLOWDOWN = 120, 0.15, 3
"""Each caller and probe adds its own bursts and drift, so only a longer and larger degradation counts there."""
_OVERRULING_LEVEL = 0.9
"""The error ratio at which a caller or probe outweighs the workload's own counters."""
_MAX_DIP_RATIO = 0.1
_SMOOTHED_REQUESTS = 1024
_MAX_UNNOTICED_ERROR_RATIO = 0.05
_MIN_COVERAGE = 0.8
_MIN_TRAFFIC_RATIO = 0.1
_MIN_SURGE_FACTOR = 1.4
_NAMES = {Signal.ERRORS: "the error ratio", Signal.LATENCY: "mean latency"}
_DOUBTS = (Reason.DEPENDENCY_DEGRADED, Reason.OLD_PODS_DEGRADED, Reason.INCONCLUSIVE, Reason.CLIENT_ERRORS_INCREASED)


def find_deadline(release: Release) -> datetime:
    """Return the time of the last look."""
    observed = release.completed_at and release.completed_at + _get_warm_up(release) + MAX_OBSERVATION
    return min(filter(None, (release.at + MAX_ANALYSIS, observed, release.superseded_at)))


def judge_release(
    release: Release,
    sources: Sequence[Traffic],
    now: datetime,
    dependencies: Sequence[Dependency] = (),
    callers: Sequence[Caller] = (),
    flaw: str = "",
) -> Analysis:
    """Return the first verdict that was reached by ``now``, or why there is none yet.

    ``flaw`` says why the sources could miss a failure, which rules out a pass. Callers never show a pass.
    """
    deadline = find_deadline(release)
    end = min(now, deadline)
    reason = Reason.UNRELIABLE_METRICS if flaw else Reason.NO_METRICS
    blind = Analysis(Verdict.NOT_JUDGED, reason, flaw or "Prometheus has no request metrics for it")
    watched = [*sources, *(traffic for caller in callers for traffic in caller.traffic)]
    if not watched:
        return replace(blind, decided_at=end)
    comparisons = [_Comparison(release, traffic) for traffic in sources if not traffic.is_probe]
    counted = _list_counted(comparisons)
    comparisons += [_Comparison(release, traffic, counted=counted) for traffic in sources if traffic.is_probe]
    controls = _Controls(release, comparisons, dependencies)
    witnesses = [_Witness(release, caller, comparisons, dependencies) for caller in callers]
    observed_at = (release.completed_at + MIN_OBSERVATION).timestamp() if release.completed_at else math.inf
    looks = {
        traffic.start + (index + 1) * traffic.step
        for traffic in watched
        for index in range(traffic.locate(release.at.timestamp()), traffic.locate(end.timestamp()))
    }
    for at in sorted(looks) or [end.timestamp()]:
        results = [comparison.look(at, controls) for comparison in comparisons]
        results += filter(None, (witness.look(at) for witness in witnesses))
        analysis = min(results, key=_rank, default=blind)
        if (flaw or not sources) and analysis.verdict is not Verdict.REGRESSED:
            analysis = blind if at >= observed_at else replace(blind, verdict=Verdict.PENDING)
        elif analysis.reason is Reason.CLIENT_ERRORS_INCREASED and at >= observed_at:
            analysis = replace(analysis, verdict=Verdict.NOT_JUDGED)
        if analysis.verdict is not Verdict.PENDING:
            return replace(analysis, decided_at=datetime.fromtimestamp(at, UTC))
    if now < deadline:
        return analysis
    if deadline == release.superseded_at and analysis.reason not in _DOUBTS:
        analysis = replace(analysis, reason=Reason.SUPERSEDED, message="another change followed before a verdict")
    elif analysis.reason is Reason.OBSERVING:
        analysis = replace(analysis, reason=Reason.ROLLOUT_INCOMPLETE, message="the rollout finished too late to judge")
    return replace(analysis, verdict=Verdict.NOT_JUDGED, decided_at=deadline)


def _rank(analysis: Analysis) -> tuple[bool, bool, bool]:
    """Order the sources' results: a regression, then a degradation that prevents a pass, then a pass."""
    verdict = analysis.verdict
    return verdict is not Verdict.REGRESSED, analysis.reason not in _DOUBTS, verdict is not Verdict.GOOD


def _list_counted(own: Sequence[_Comparison]) -> set[Signal]:
    return {signal for comparison in own if not comparison.traffic.is_probe for signal in comparison.norms}


def _get_warm_up(release: Release) -> timedelta:
    return timedelta(seconds=fields.integer(release.workload, "spec", "minReadySeconds") or 0)


def _drop_first(table: Table, intervals: int) -> Table:
    """Return a pod's counts without its first intervals of traffic."""
    remaining = table.copy()
    remaining[: int(np.argmax(table[:, 1] > 0)) + intervals] = 0
    return remaining


class _Comparison:
    """One source's traffic, divided into the baseline, the old pods and the release."""

    def __init__(
        self, release: Release, traffic: Traffic, *, is_caller: bool = False, counted: Collection[Signal] = ()
    ) -> None:
        """Divide the traffic. ``counted`` are the signals that the workload's own counters measure."""
        self._is_indirect, self._counted = is_caller or traffic.is_probe, counted
        self._release, self.traffic, step = release, traffic, traffic.step
        self._first = first = max(0, traffic.locate(release.at.timestamp()))
        self._completed = release.completed_at.timestamp() if release.completed_at else math.inf
        prefix = "" if "" in traffic.pods else release.new_pod_prefix
        new, old = traffic.add_up(prefix), traffic.add_up(prefix, matching=False)
        for pod, table in traffic.pods.items():  # A terminated pod's last interval has the errors of its shutdown.
            last = max(np.flatnonzero(table[:, 1])[-1:], default=0)
            if not pod.startswith(prefix) and last < len(table) - 2:
                old[last, :4] -= table[last, :4]
        old[:first], new[:first] = traffic.add_up()[:first], 0
        for period in release.excluded:
            start, end = (max(0, traffic.locate(at.timestamp())) for at in period)
            old[start:end] = 0
        # The first interval after the rollout.
        self._rolled_out = traffic.locate(self._completed) + 1 if release.completed_at else len(new)
        is_recreated = fields.text(release.workload, "spec", "strategy", "type") == "Recreate"
        if is_recreated and release.replaces_pods and not prefix:
            new[: self._rolled_out] = 0
        self.new, self.old = Counts(new, step), Counts(old, step)
        self.norms = {signal: norm for signal in Signal if (norm := fit_norm(self.old, signal, first))}
        if traffic.is_probe and (norm := fit_norm(self.old, Signal.ERRORS, first, _MIN_BASELINE_PROBES)):
            self.norms[Signal.ERRORS] = norm
        self._client_errors = ClientErrors(traffic, first) if traffic.client_errors else None
        self._has_new_pods = bool(prefix and self.new.active)
        # The first interval that shows the release, rather than pods that start or terminate.
        self._settled = self._rolled_out if release.replaces_pods else first
        self._earliest, self._warm = first, self.new
        if self._has_new_pods:
            warm_up = math.ceil(_get_warm_up(release).total_seconds() / step)
            self._earliest = self._settled = self.new.active[0] + 1 + warm_up
            # While pods start one after another, their warm-ups add up to a steady degradation.
            warm = {
                pod: _drop_first(table, warm_up + math.ceil(_WARM_SECONDS / step))
                for pod, table in traffic.pods.items()
            }
            self._warm = Counts(replace(traffic, pods=warm).add_up(prefix), step)

    def look(self, at: float, controls: _Controls) -> Analysis:
        """Evaluate the intervals that have ended by a Unix time."""
        end, step = self.traffic.locate(at), self.traffic.step
        start = max(self._first, end - max(3, (RECENT_SECONDS - 60) // step))
        return self.find_regression(at, controls) or self._build_analysis(*self._check_pass(at, start, end), start, end)

    def find_regression(self, at: float, controls: _Controls) -> Analysis | None:
        """Return a regression, or a pending analysis if the degradation has another explanation."""
        end, excused = self.traffic.locate(at), None
        for norm, start in self._iter_degraded_windows(end):
            analysis = self._describe_regression(norm, start, end)
            level = self.new.sample(norm.signal, start, end).level
            cause = controls.find_other_cause(norm.signal, level, at - (end - start) * self.traffic.step, at)
            cause = cause or self._find_added_work(norm.signal, start, end) or self._find_lost_work(norm, start, end)
            cause = cause or self._find_precedent(norm.signal, start, end)
            if not cause and norm.signal in self._counted and not self._fails_nearly_all(end):
                cause = Reason.INCONCLUSIVE, "the workload's own metrics do not confirm that"
            if cause is None:
                return analysis
            message = f"{analysis.message}, but {cause[1]}"
            excused = replace(analysis, verdict=Verdict.PENDING, reason=cause[0], message=message)
        return excused

    def may_decide_soon(self, at: float) -> bool:
        """Return True during the minutes in which the source is degraded, or has too few scrapes to show that."""
        end, since = self.traffic.locate(at), min(self._completed, at)
        is_degraded = any(norm.is_elevated(self.new.sample(norm.signal, end - 2, end)) for norm in self.norms.values())
        return at < since + (_SUSTAINED_SECONDS if is_degraded else 3 * self.traffic.step)

    def refuses_more(self, at: float) -> bool:
        """Return True during a shift to client errors, which callers may report as failures of their own."""
        end = self.traffic.locate(at)
        return bool(self._client_errors and self._client_errors.describe_shift(max(self._first, end - 3), end))

    def _iter_degraded_windows(self, end: int) -> Iterator[tuple[Norm, int]]:
        for norm in self.norms.values():
            starts = (end - length for length in _WINDOW_INTERVALS if self._is_regression(norm, end - length, end))
            yield from ((norm, start) for start in starts if not self._is_indirect or self._is_large(norm, start, end))
            if norm.signal is Signal.ERRORS and (start := self._find_outage(norm, end)) is not None:
                yield norm, start

    def _fails_nearly_all(self, end: int) -> bool:
        return self.new.sample(Signal.ERRORS, end - (3 if self.traffic.is_probe else 1), end).level >= _OVERRULING_LEVEL

    def _is_large(self, norm: Norm, start: int, end: int) -> bool:
        """Return True if a regression at a caller or probe is enough to blame the release."""
        level, seconds = self.new.sample(norm.signal, start, end).level, (end - start) * self.traffic.step
        if norm.signal is Signal.LATENCY:
            is_slow = level >= _MIN_INDIRECT_SLOWDOWN * norm.usual.level
            return is_slow and seconds >= _SUSTAINED_SECONDS
        return self._is_quiet() and level >= _MIN_INDIRECT_ERROR_RATIO and seconds >= _MIN_INDIRECT_SECONDS

    def _find_outage(self, norm: Norm, end: int) -> int | None:
        """Return the first interval of an outage that began with the release and still lasts."""
        step, floor = self.traffic.step, max(_OUTAGE_LEVEL, norm.limit)

        def get_level(index: int, counts: Counts = self.new) -> float:
            return counts.sample(Signal.ERRORS, index, index + 1).level

        start = end
        while start > self._first and get_level(start - 1) >= floor:
            start -= 1
        if self._first < start < end and get_level(start - 1) > norm.limit:
            start -= 1  # It began within this interval.
        onset = self.new.active[0] if self._has_new_pods else self._rolled_out
        if end - start < 2 or start > onset or not self._has_outlasted_start(start, end):
            return None
        whole, levels = self.new.sample(Signal.ERRORS, start, end), list(map(get_level, range(start, end)))
        earlier = [index for index in range(self._first) if get_level(index, self.old) >= floor]
        is_outage = (
            sum(level - norm.usual.level * (1 - level) for level in levels) * step >= _OUTAGE_HARM_SECONDS
            and levels[-1] >= _OUTAGE_PERSISTENCE * max(levels)
            and whole.level * whole.size >= (_MIN_FAILED_PROBES if self.traffic.is_probe else _MIN_OUTAGE_FAILURES)
            and norm.weigh(whole, norm.usual.level) >= _OUTAGE_EVIDENCE
            and len(levels) >= min(3 * len(earlier), _SUSTAINED_SECONDS / step)
            and start - 1 not in earlier
            and self._is_quiet()
        )
        return start if is_outage else None

    def _has_outlasted_start(self, start: int, end: int) -> bool:
        """Return True if the last scrape is too late to show a cold start, or the downtime of the rollout itself."""
        traffic, warm_up = self.traffic, _get_warm_up(self._release).total_seconds()
        grace = _PROBE_OUTAGE_SECONDS if traffic.is_probe else _OUTAGE_GRACE_SECONDS
        if (end - start - 1) * traffic.step < grace + (warm_up if self._has_new_pods else 0):
            return False
        scraped_at = traffic.start + end * traffic.step - traffic.lag
        is_rolled_out = scraped_at >= self._completed + max(grace, traffic.step)
        return self._has_new_pods or is_rolled_out or not self._release.replaces_pods

    def _find_precedent(self, signal: Signal, start: int, end: int) -> tuple[Reason, str] | None:
        """Return a doubt if latency was about as high for minutes without the release, and no old pod is faster now."""
        if signal is Signal.ERRORS or self._has_serving_old_pods(start, end):
            return None
        length = max(1, _PRECEDENT_SECONDS // self.traffic.step)
        peak = max(
            (self.old.sample(signal, index - length, index).level for index in range(length, self._first + 1)),
            default=0,
        )
        if peak < _MIN_PERSISTENCE * self.new.sample(signal, start, end).level:
            return None
        return Reason.INCONCLUSIVE, f"it had also reached {format_level(signal, peak)} in the hour before"

    def _is_quiet(self) -> bool:
        before = self._summarise_baseline()
        return before is not None and before.error_ratio <= _MAX_QUIET_ERROR_RATIO

    def _find_lost_work(self, norm: Norm, start: int, end: int) -> tuple[Reason, str] | None:
        """Return a doubt if a level rose only because the good requests turned into client errors."""
        if self._client_errors and (shift := self._client_errors.describe_shift(start, end)):
            remaining = 1 - self._client_errors.measure_share(start, end)
            if self.new.sample(norm.signal, start, end).level * remaining <= norm.limit:
                return Reason.CLIENT_ERRORS_INCREASED, shift
        return None

    def _is_regression(self, norm: Norm, start: int, end: int) -> bool:
        signal, usual, limit, step = norm.signal, norm.usual.level, norm.limit, self.traffic.step
        whole, seconds = self.new.sample(signal, start, end), (end - start) * step
        if start < self._earliest or whole.level <= limit or self._weigh_window(norm, start, end) < _MIN_EVIDENCE:
            return False
        is_settled = start >= self._settled
        needed = 3 * sum(other.burst_seconds for other in self.norms.values()) if is_settled else math.inf
        harm = (whole.level - usual) * seconds / (1 if signal is Signal.ERRORS else limit / 2)
        if seconds < min(needed, _SUSTAINED_SECONDS) or harm < _MIN_HARM_SECONDS[signal] * (1 if is_settled else 3):
            return False
        edges = (start + round((end - start) * third / 3) for third in range(4))
        thirds = [self.new.sample(signal, *part) for part in pairwise(edges)]
        if not all(norm.is_elevated(third) and third.level - usual > (whole.level - usual) / 3 for third in thirds):
            return False
        if signal is Signal.LATENCY and self.traffic.is_smoothed:
            first, second, third = (part.level for part in thirds)
            is_rising = third - second >= _MIN_PERSISTENCE * (second - first) > 0
            has_lag = self.new.sample(signal, self._get_onset(start), start).size <= _SMOOTHED_REQUESTS
            if has_lag:
                return is_rising or (seconds >= _SUSTAINED_SECONDS and third >= first)
        early = max(thirds[0], self.new.sample(signal, start - 1, (start + end) // 2))
        if signal is Signal.LATENCY and norm.weigh(thirds[1], thirds[2].level) > NOTABLE_EVIDENCE:
            early = max(early, thirds[1])  # A warm-up peaks when the last pod starts.
        warm = self._warm.sample(signal, end - round((end - start) / 3), end)
        persistent = usual + _MIN_PERSISTENCE * (early.level - usual)
        if not norm.is_elevated(warm) or norm.weigh(warm, persistent) < -_RECOVERY_EVIDENCE[signal]:
            return False
        has_control = seconds >= _SUSTAINED_SECONDS and self._has_serving_old_pods(start, end)
        return has_control or self._is_steady(norm, whole.level, self._get_onset(start), end)

    def _find_added_work(self, signal: Signal, start: int, end: int) -> tuple[Reason, str] | None:
        """Return a doubt if more requests succeed than before, which makes the two periods incomparable."""
        errors, length = self.norms.get(Signal.ERRORS), max(3, 60 // self.traffic.step)
        before = self.old.sample(Signal.ERRORS, self._first - length, self._first)
        if errors and signal is Signal.LATENCY:  # Failures are often faster than successes.
            limit = errors.add_min_effect(self.new.sample(Signal.ERRORS, start, end).level) + _MAX_UNNOTICED_ERROR_RATIO
            if errors.weigh(before, limit) > NOTABLE_EVIDENCE:
                return Reason.INCONCLUSIVE, f"the error ratio fell from {format_level(Signal.ERRORS, before.level)}"
        blocks = (self.old.summarise(index - length, index) for index in range(self._first, 0, -length))
        peak = max((block.requests / block.seconds for block in blocks if block and block.seconds), default=math.inf)
        after = self.new.sample(Signal.ERRORS, start, end)
        # Retries add requests, but no successes.
        successes = after.size * (1 - after.level) / ((end - start) * self.traffic.step)
        if successes >= _MIN_SURGE_FACTOR * peak and not self._has_serving_old_pods(start, end):
            return Reason.INCONCLUSIVE, f"traffic exceeded the previous hour's peak of {peak:,.1f} requests/s"
        return None

    def _weigh_window(self, norm: Norm, start: int, end: int) -> float:
        """Return the evidence against the limit. Errors in bursts weigh less, even if the baseline had none."""
        if norm.signal is Signal.ERRORS:
            norm = replace(norm, dispersion=max(norm.dispersion, self.new.measure_error_dispersion(start, end)))
        return norm.weigh(self.new.sample(norm.signal, start, end), norm.limit)

    def _get_onset(self, start: int) -> int:
        """Return the interval by which a degradation that the release caused must have started."""
        return min(start, self._settled if self._release.replaces_pods else self._rolled_out)

    def _is_steady(self, norm: Norm, level: float, start: int, end: int) -> bool:
        """Return True if the signal was degraded from the start of a window, with few interruptions."""
        floor = max(norm.limit, min(level * 0.7, 5 * norm.limit))
        samples = [self.new.sample(norm.signal, index, index + 1) for index in range(start, end)]
        dips = [sample.level < norm.limit and norm.weigh(sample, floor) < -NOTABLE_EVIDENCE for sample in samples]
        opening = self.new.sample(norm.signal, start, start + max(2, (end - start) // 4))
        is_step = opening.level >= min((norm.usual.level + level) / 2, 10 * norm.limit)
        return is_step and norm.is_elevated(opening) and not any(dips[:2]) and sum(dips) <= _MAX_DIP_RATIO * len(dips)

    def _has_serving_old_pods(self, start: int, end: int) -> bool:
        return self.old.sample(Signal.ERRORS, start, end).size >= MIN_REQUESTS and end - 1 in self.old.active

    def _check_pass(self, at: float, start: int, end: int) -> tuple[Reason, str]:
        """Return ``NO_REGRESSION`` if the window rules out a regression, otherwise what is missing."""
        if at < self._completed and self._release.replaces_pods:
            return Reason.ROLLOUT_INCOMPLETE, "the rollout has not finished"
        if at < self._completed + MIN_OBSERVATION.total_seconds():
            return Reason.OBSERVING, "a pass needs five minutes of traffic after the change has reached every pod"
        if shift := self._client_errors and self._client_errors.describe_shift(start, end):
            return Reason.CLIENT_ERRORS_INCREASED, f"{shift}, which may be intended"
        errors, latest = self.norms.get(Signal.ERRORS), self.new.sample(Signal.ERRORS, end - 2, end)
        if self.traffic.is_probe and errors and latest.level == 1 and errors.is_elevated(latest):
            return Reason.INCONCLUSIVE, "its probe fails, but has not done so steadily since the change"
        return self._check_traffic(start, end)

    def _check_traffic(self, start: int, end: int) -> tuple[Reason, str]:
        before, after = self._summarise_baseline(), self.new.summarise(start, end)
        if self.new.count_scraped(start, end) < _MIN_COVERAGE * (end - start) or not self.new.count_scraped(
            end - 1, end
        ):
            return Reason.MISSING_DATA, "request metrics are missing for part of the time after the change"
        if after is None or after.requests < MIN_REQUESTS:
            return Reason.LOW_TRAFFIC, f"a pass needs {MIN_REQUESTS} requests in four minutes"
        if Signal.ERRORS not in self.norms or before is None:
            return Reason.NO_BASELINE, "too few requests were recorded in the hour before the change"
        if after.requests * before.seconds < _MIN_TRAFFIC_RATIO * before.requests * after.seconds:
            return Reason.INCONCLUSIVE, "the request rate fell to less than a tenth"
        if before.error_ratio == after.error_ratio == 1:
            return Reason.INCONCLUSIVE, "every request counts as failed, both before and after the change"
        return self._check_signals(start, end)

    def _check_signals(self, start: int, end: int) -> tuple[Reason, str]:
        for signal, norm in self.norms.items():
            sample = self.new.sample(signal, start, end)
            if not sample.size:
                return Reason.MISSING_DATA, f"{_NAMES[signal]} is no longer recorded"
            if sample.level > norm.add_min_effect(norm.calm_level) or norm.is_elevated(
                self.new.sample(signal, end - 2, end)
            ):
                return Reason.INCONCLUSIVE, f"{_NAMES[signal]} is higher than before, but not steadily since the change"
            margin = _MAX_UNNOTICED_ERROR_RATIO if signal is Signal.ERRORS else norm.usual.level
            if norm.weigh(sample, norm.limit + margin) > -NOTABLE_EVIDENCE:
                return Reason.LOW_TRAFFIC, f"there are too few requests to rule out a rise in {_NAMES[signal]}"
        if not self.traffic.has_errors:
            return Reason.MISSING_DATA, "latency did not regress, but the request metrics do not record errors"
        if Signal.LATENCY not in self.norms:
            return Reason.NO_REGRESSION, "the error ratio did not regress; latency is not recorded"
        return Reason.NO_REGRESSION, "neither the error ratio nor latency regressed"

    def _summarise_baseline(self) -> Summary | None:
        recent = self.old.summarise(self._first - RECENT_SECONDS // self.traffic.step, self._first)
        return recent if recent and recent.requests >= MIN_REQUESTS else self.old.summarise(0, self._first)

    def _build_analysis(self, reason: Reason, message: str, start: int, end: int) -> Analysis:
        verdict = Verdict.GOOD if reason is Reason.NO_REGRESSION else Verdict.PENDING
        before, after = self._summarise_baseline(), self.new.summarise(start, end)
        return Analysis(verdict, reason, message, self.traffic.source, before=before, after=after)

    def _describe_regression(self, norm: Norm, start: int, end: int) -> Analysis:
        signal, old, after = norm.signal, self.old.summarise(start, end), self.new.summarise(start, end)
        is_concurrent = self._has_serving_old_pods(start, end)
        before = old if is_concurrent else self._summarise_baseline()
        was, now = (format_level(signal, side.get_level(signal) if side else None) for side in (before, after))
        rise = f"is {now} on new pods and {was} on old pods" if is_concurrent else f"rose from {was} to {now}"
        return Analysis(
            Verdict.REGRESSED,
            Reason.ERRORS_INCREASED if signal is Signal.ERRORS else Reason.LATENCY_INCREASED,
            f"{_NAMES[signal]}{' of its probe' if self.traffic.is_probe else ''} {rise}",
            self.traffic.source,
            signal,
            Baseline.OLD_PODS if is_concurrent else Baseline.TIME_BEFORE,
            before,
            after,
        )

    def has_degraded_old_pods(self, signal: Signal, level: float, at: float) -> bool:
        """Return True if the old pods were about as bad as ``level`` when they last served."""
        norm, end = self.norms.get(signal), self.traffic.locate(at)
        served = [index for index in self.old.active if index < end]
        if norm is None or not served:
            return False
        samples = (self.old.sample(signal, served[-1] + 1 - length, served[-1] + 1) for length in (1, 3))
        for sample in samples:
            limit = norm.add_min_effect(sample.level)
            if sample.level > (2 * norm.usual.level + norm.limit) / 3:  # A rise that was under way may have continued.
                limit = norm.add_min_effect(limit)
            if level < limit and norm.weigh(sample, norm.usual.level) > NOTABLE_EVIDENCE:
                return True
        return False


class _Witness:
    """A caller's view of the release."""

    def __init__(
        self, release: Release, caller: Caller, own: Sequence[_Comparison], dependencies: Sequence[Dependency]
    ) -> None:
        self._caller, self._own = caller, own
        whole = replace(release, replica_set="")
        self._comparisons = [
            _Comparison(whole, traffic, is_caller=True, counted=_list_counted(own)) for traffic in caller.traffic
        ]
        self._controls = _Controls(release, [*own, *self._comparisons], [*dependencies, *caller.dependencies])

    def look(self, at: float) -> Analysis | None:
        """Return the caller's degradation. The workload's own metrics go first, because they locate the fault."""
        name = self._caller.name
        if at >= self._caller.changed_at or any(own.may_decide_soon(at) or own.refuses_more(at) for own in self._own):
            return None
        results = filter(None, (comparison.find_regression(at, self._controls) for comparison in self._comparisons))
        analysis = min(results, key=_rank, default=None)
        if analysis is None or (analysis.verdict is Verdict.PENDING and analysis.reason is not Reason.INCONCLUSIVE):
            return None  # Another cause explains it.
        return replace(analysis, caller=name, message=f"at its caller {name}, {analysis.message}")


class _Controls:
    """The old pods and dependencies, which show whether a degradation has another cause."""

    def __init__(self, release: Release, own: Sequence[_Comparison], dependencies: Sequence[Dependency]) -> None:
        self._own = own
        whole = replace(release, replica_set="", replaces_pods=False)
        self._dependencies = [(d, [_Comparison(whole, traffic) for traffic in d.traffic]) for d in dependencies]

    def find_other_cause(self, signal: Signal, level: float, start: float, end: float) -> tuple[Reason, str] | None:
        """Return the reason not to attribute a degradation between two Unix times to the release, if any."""
        if any(comparison.has_degraded_old_pods(signal, level, end) for comparison in self._own):
            return Reason.OLD_PODS_DEGRADED, "pods without the change degraded too"
        for dependency, comparisons in self._dependencies:
            outage = dependency.outage
            if outage and outage.start.timestamp() < end and outage.end.timestamp() > start:
                return Reason.DEPENDENCY_DEGRADED, f"its dependency {dependency.name} had no ready pod"
            for other in comparisons:
                window = other.traffic.locate(start), other.traffic.locate(end)
                if any(norm.is_elevated(other.new.sample(norm.signal, *window)) for norm in other.norms.values()):
                    return Reason.DEPENDENCY_DEGRADED, f"its dependency {dependency.name} degraded at the same time"
        return None
