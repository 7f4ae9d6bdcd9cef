"""Measure the controls of a degradation, and let the attribution table decide whether it is the change's. Pure."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from enum import Flag
from typing import NamedTuple

from incident_commander._core.tables.attribution.facts import Alternative, ChangeFacts, Link, Reach, Timing
from incident_commander._core.tables.attribution.table import attribute_change
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.releases.comparison import Comparison
from incident_commander._facts.releases.degradation import MIN_PERSISTENCE, Degradation
from incident_commander._facts.releases.passing import MAX_UNNOTICED_ERROR_RATIO
from incident_commander._facts.releases.release import Release
from incident_commander._facts.releases.statistics import NOTABLE_EVIDENCE
from incident_commander._facts.releases.traffic import Dependency
from incident_commander._facts.releases.verdict import Reason, format_level

_PRECEDENT_SECONDS = 120
_MIN_SURGE_FACTOR = 1.4
_OVERRULING_LEVEL = 0.9
"""The error ratio at which a caller or probe outweighs the workload's own counters."""


class Doubt(NamedTuple):
    """A measurement that speaks against the change: its fact for the table, and its reason and clause for users."""

    fact: Flag
    reason: Reason
    message: str


class Controls:
    """The measurements that show whether a degradation has another cause."""

    def __init__(
        self,
        release: Release,
        own: Sequence[Comparison],
        dependencies: Sequence[Dependency],
        caller: Sequence[Comparison] = (),
        rival_at: float = math.inf,
    ) -> None:
        """``caller`` are the sources of a caller that is judged, and ``rival_at`` is when its own path changed."""
        self._release, self._sources, self._rival_at = release, (*own, *caller), rival_at
        self._counters = [comparison for comparison in own if not comparison.traffic.is_probe]
        whole = replace(release, replica_set="", replaces_pods=False)
        self._dependencies = [(d, [Comparison(whole, traffic) for traffic in d.traffic]) for d in dependencies]

    def find_doubt(self, degradation: Degradation, at: float) -> Doubt | None:
        """Return None if the table attributes a degradation to the change at a Unix time, otherwise the first doubt."""
        doubts = [
            *self._iter_rivals(at),
            *self._iter_degraded_old_pods(degradation, at),
            *self._iter_degraded_dependencies(degradation, at),
            *_iter_traffic_changes(degradation),
            *_iter_precedents(degradation),
            *self._iter_disagreements(degradation),
        ]
        facts = ChangeFacts(
            timing=_select(doubts, Timing.AT_ONSET),
            link=Link.PATH,
            reach=_select(doubts, Reach.FITS),
            alternative=_select(doubts, Alternative.NONE),
            content=self._release.content,
        )
        unproven = Doubt(facts.content, Reason.INCONCLUSIVE, "nothing but the timing links it to the change")
        return None if attribute_change(facts).decision.is_suspected else next(iter(doubts), unproven)

    def _iter_rivals(self, at: float) -> Iterator[Doubt]:
        if at >= self._rival_at:
            yield Doubt(Alternative.LIKELY, Reason.SUPERSEDED, "it or another of its dependencies changed too")

    def _iter_degraded_old_pods(self, degradation: Degradation, at: float) -> Iterator[Doubt]:
        if any(_has_degraded_old_pods(source, degradation, at) for source in self._sources):
            # Where pods are not told apart, the old ones are the time before the change.
            fact = Reach.MISFITS if degradation.comparison.has_new_pods else Timing.LATER
            yield Doubt(fact, Reason.OLD_PODS_DEGRADED, "pods without the change degraded too")

    def _iter_degraded_dependencies(self, degradation: Degradation, at: float) -> Iterator[Doubt]:
        since = at - (degradation.end - degradation.start) * degradation.comparison.traffic.step
        for dependency, sources in self._dependencies:
            outage, named = dependency.outage, f"its dependency {dependency.name}"
            if outage and outage.start.timestamp() < at and outage.end.timestamp() > since:
                yield Doubt(Alternative.LIKELY, Reason.DEPENDENCY_DEGRADED, f"{named} had no ready pod")
            elif any(_is_elevated(source, since, at) for source in sources):
                yield Doubt(Alternative.LIKELY, Reason.DEPENDENCY_DEGRADED, f"{named} degraded at the same time")

    def _iter_disagreements(self, degradation: Degradation) -> Iterator[Doubt]:
        """Yield a doubt if only a caller or probe shows a partial failure that the workload should have counted."""
        comparison, norm, start, end = degradation
        latest = comparison.new.sample(
            RequestSignal.ERRORS, max(start, end - (3 if comparison.traffic.is_probe else 1)), end
        )
        is_counted = comparison not in self._counters and any(norm.signal in own.norms for own in self._counters)
        if is_counted and latest.level < _OVERRULING_LEVEL:
            yield Doubt(Reach.MISFITS, Reason.INCONCLUSIVE, "the workload's own metrics do not confirm that")


def _select[Fact: Flag](doubts: Sequence[Doubt], default: Fact) -> Fact:
    """Return the first doubt's value of one fact."""
    return next((doubt.fact for doubt in doubts if isinstance(doubt.fact, type(default))), default)


def _is_elevated(comparison: Comparison, since: float, until: float) -> bool:
    window = comparison.traffic.locate(since), comparison.traffic.locate(until)
    return any(norm.is_elevated(comparison.new.sample(signal, *window)) for signal, norm in comparison.norms.items())


def _has_degraded_old_pods(comparison: Comparison, degradation: Degradation, at: float) -> bool:
    """Return True if a source's old pods were about as bad when they last served."""
    signal, level = degradation.norm.signal, degradation.level
    norm, end = comparison.norms.get(signal), comparison.traffic.locate(at)
    served = [index for index in comparison.old.active if index < end]
    if norm is None or not served:
        return False
    for sample in (comparison.old.sample(signal, served[-1] + 1 - length, served[-1] + 1) for length in (1, 3)):
        limit = norm.add_min_effect(sample.level)
        if sample.level > (2 * norm.usual.level + norm.limit) / 3:  # A rise that was under way may have continued.
            limit = norm.add_min_effect(limit)
        if level < limit and norm.weigh(sample, norm.usual.level) > NOTABLE_EVIDENCE:
            return True
    return False


def _iter_traffic_changes(degradation: Degradation) -> Iterator[Doubt]:
    """Yield a doubt if more requests succeed than before, or the good ones turned into client errors."""
    comparison, norm, start, end = degradation
    step, first = comparison.traffic.step, comparison.first
    errors, length = comparison.norms.get(RequestSignal.ERRORS), max(3, 60 // step)
    before = comparison.old.sample(RequestSignal.ERRORS, first - length, first)
    after = comparison.new.sample(RequestSignal.ERRORS, start, end)
    if errors and norm.signal is RequestSignal.LATENCY:  # Failures are often faster than successes.
        limit = errors.add_min_effect(after.level) + MAX_UNNOTICED_ERROR_RATIO
        if errors.weigh(before, limit) > NOTABLE_EVIDENCE:
            fall = f"the error ratio fell from {format_level(RequestSignal.ERRORS, before.level)}"
            yield Doubt(Alternative.CERTAIN, Reason.INCONCLUSIVE, fall)
    blocks = (comparison.old.summarise(index - length, index) for index in range(first, 0, -length))
    peak = max((block.requests / block.seconds for block in blocks if block and block.seconds), default=math.inf)
    successes = after.size * (1 - after.level) / ((end - start) * step)  # Retries add requests, but no successes.
    if successes >= _MIN_SURGE_FACTOR * peak and not degradation.has_serving_old_pods:
        surge = f"traffic exceeded the previous hour's peak of {peak:,.1f} requests/s"
        yield Doubt(Alternative.CERTAIN, Reason.INCONCLUSIVE, surge)
    if comparison.client_errors and (shift := comparison.describe_client_errors(start, end)):
        remaining = 1 - comparison.client_errors.measure_share(start, end)
        if degradation.level * remaining <= norm.limit:
            yield Doubt(Alternative.CERTAIN, Reason.CLIENT_ERRORS_INCREASED, shift)


def _iter_precedents(degradation: Degradation) -> Iterator[Doubt]:
    """Yield a doubt if latency was about as high for minutes before the change, and no old pod is faster now."""
    comparison, signal = degradation.comparison, degradation.norm.signal
    if signal is RequestSignal.ERRORS or degradation.has_serving_old_pods:
        return
    length = max(1, _PRECEDENT_SECONDS // comparison.traffic.step)
    levels = (comparison.old.sample(signal, end - length, end).level for end in range(length, comparison.first + 1))
    if (peak := max(levels, default=0)) >= MIN_PERSISTENCE * degradation.level:
        precedent = f"it had also reached {format_level(signal, peak)} in the hour before"
        yield Doubt(Timing.LATER, Reason.INCONCLUSIVE, precedent)
