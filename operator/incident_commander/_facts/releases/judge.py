"""Judge a release by replaying one look per scrape interval until the first verdict. Pure."""

import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import cached_property
from itertools import chain, islice

from incident_commander._core.tables.attribution.facts import Content
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.releases.attribution import Controls
from incident_commander._facts.releases.client_errors import include_client_errors
from incident_commander._facts.releases.comparison import Comparison
from incident_commander._facts.releases.degradation import (
    SUSTAINED_SECONDS,
    Degradation,
    find_brief_outage,
    iter_degradations,
    iter_late_degradations,
)
from incident_commander._facts.releases.passing import MIN_OBSERVATION, check_pass
from incident_commander._facts.releases.release import MAX_ANALYSIS, Release
from incident_commander._facts.releases.statistics import RECENT_SECONDS
from incident_commander._facts.releases.traffic import Caller, Dependency, Traffic
from incident_commander._facts.releases.verdict import SIGNAL_NAMES, Analysis, Baseline, Reason, Verdict, format_level
from incident_commander.api.detection import AlertDoubt

_MAX_OBSERVATION = timedelta(minutes=10)
"""Measured from the end of the rollout."""
_DOUBTS = (Reason.DEPENDENCY_DEGRADED, Reason.OLD_PODS_DEGRADED, Reason.INCONCLUSIVE, Reason.CLIENT_ERRORS_INCREASED)


def find_deadline(release: Release) -> datetime:
    """Return the time of the last look."""
    observed = release.completed_at and release.completed_at + release.warm_up + _MAX_OBSERVATION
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
    comparisons = [Comparison(release, traffic) for traffic in sorted(sources, key=lambda traffic: traffic.is_probe)]
    controls = Controls(release, comparisons, dependencies)
    witnesses = [_Witness(release, caller, comparisons, dependencies) for caller in callers]
    rejections = [_Rejections(c, dependencies) for c in comparisons if c.client_errors]
    observed_at = (release.completed_at + MIN_OBSERVATION).timestamp() if release.completed_at else math.inf
    looks = {
        traffic.start + (index + 1) * traffic.step
        for traffic in watched
        for index in range(traffic.locate(release.at.timestamp()), traffic.locate(end.timestamp()))
    }
    analysis = Analysis(Verdict.PENDING, Reason.OBSERVING, "the change may still be under way")
    findings: dict[AlertDoubt | None, Analysis] = {}
    for at in _delay_looks(looks or {end.timestamp()}, release.held_until, end):
        results = [_look(comparison, at, controls) for comparison in comparisons]
        results += filter(None, (witness.look(at) for witness in witnesses))
        results += filter(None, (source.look(at) for source in rejections))
        analysis = min(results, key=_rank, default=blind)
        if (flaw or not sources) and analysis.verdict is not Verdict.REGRESSED:
            analysis = blind if at >= observed_at else replace(blind, verdict=Verdict.PENDING)
        elif analysis.reason is Reason.CLIENT_ERRORS_INCREASED and at >= observed_at:
            analysis = replace(analysis, verdict=Verdict.NOT_JUDGED)
        if analysis.verdict is Verdict.REGRESSED:
            return replace(analysis, decided_at=datetime.fromtimestamp(at, UTC))
        found = [finding for comparison in comparisons for finding in _iter_findings(comparison, at, controls)]
        found += (finding for source in rejections for finding in source.iter_findings(at))
        found += (finding for witness in witnesses for finding in witness.iter_findings(at))
        for finding in found:
            findings.setdefault(finding.doubt, replace(finding, decided_at=datetime.fromtimestamp(at, UTC)))
        analysis = replace(analysis, findings=tuple(findings.values()))
        if analysis.verdict is not Verdict.PENDING:
            return replace(analysis, decided_at=datetime.fromtimestamp(at, UTC))
    if now < deadline:
        return analysis
    if deadline == release.superseded_at and analysis.reason not in _DOUBTS:
        analysis = replace(analysis, reason=Reason.SUPERSEDED, message="another change followed before a verdict")
    elif analysis.reason is Reason.OBSERVING:
        analysis = replace(analysis, reason=Reason.ROLLOUT_INCOMPLETE, message="the rollout finished too late to judge")
    return replace(analysis, verdict=Verdict.NOT_JUDGED, decided_at=deadline)


def _delay_looks(looks: set[float], held_until: datetime | None, end: datetime) -> list[float]:
    """Sort the looks, and replace those during a hold by one at its end. A degradation must then still last."""
    if held_until is None:
        return sorted(looks)
    return sorted({max(at, held_until.timestamp()) for at in looks}) if held_until <= end else []


def _rank(analysis: Analysis) -> tuple[bool, bool, bool]:
    """Order the sources' results: a regression, then a degradation that prevents a pass, then a pass."""
    verdict = analysis.verdict
    return verdict is not Verdict.REGRESSED, analysis.reason not in _DOUBTS, verdict is not Verdict.GOOD


def _look(comparison: Comparison, at: float, controls: Controls) -> Analysis:
    """Evaluate the intervals of one source that have ended by a Unix time."""
    if degraded := _find_regression(comparison, at, controls):
        return degraded
    end, step = comparison.traffic.locate(at), comparison.traffic.step
    start = max(comparison.first, end - max(3, (RECENT_SECONDS - 60) // step))
    reason, message = check_pass(comparison, at, start, end)
    verdict = Verdict.GOOD if reason is Reason.NO_REGRESSION else Verdict.PENDING
    before, after = comparison.summarise_baseline(), comparison.new.summarise(start, end)
    return Analysis(verdict, reason, message, comparison.traffic.source, before=before, after=after)


def _find_regression(comparison: Comparison, at: float, controls: Controls) -> Analysis | None:
    """Return a regression, or a pending analysis if the degradation has another explanation."""
    excused = None
    for degradation in iter_degradations(comparison, comparison.traffic.locate(at)):
        analysis = _describe_regression(degradation)
        if (doubt := controls.find_doubt(degradation, at)) is None:
            return analysis
        message = f"{analysis.message}, but {doubt.message}"
        excused = replace(analysis, verdict=Verdict.PENDING, reason=doubt.reason, message=message)
    return excused


def _iter_findings(comparison: Comparison, at: float, controls: Controls) -> Iterator[Analysis]:
    """Yield an outage that is still too brief for a verdict, and errors that began too late for one."""
    end = comparison.traffic.locate(at)
    yield from _select_finding(filter(None, [find_brief_outage(comparison, end)]), AlertDoubt.WARM_UP, at, controls)
    if not comparison.is_indirect and comparison.release.content is Content.EDIT:
        yield from _select_finding(iter_late_degradations(comparison, end), AlertDoubt.LATE_ONSET, at, controls)


def _select_finding(
    degradations: Iterable[Degradation], doubt: AlertDoubt, at: float, controls: Controls
) -> list[Analysis]:
    """Describe the first degradation in errors that has no other explanation."""
    errors = (d for d in degradations if d.norm.signal is RequestSignal.ERRORS and controls.find_doubt(d, at) is None)
    return [replace(_describe_regression(degradation), doubt=doubt) for degradation in islice(errors, 1)]


def _describe_regression(degradation: Degradation) -> Analysis:
    comparison, norm, start, end = degradation
    signal, after, is_concurrent = norm.signal, comparison.new.summarise(start, end), degradation.has_serving_old_pods
    before = comparison.old.summarise(start, end) if is_concurrent else comparison.summarise_baseline()
    was, now = (format_level(signal, side.get_level(signal) if side else None) for side in (before, after))
    rise = f"is {now} on new pods and {was} on old pods" if is_concurrent else f"rose from {was} to {now}"
    return Analysis(
        Verdict.REGRESSED,
        Reason.ERRORS_INCREASED if signal is RequestSignal.ERRORS else Reason.LATENCY_INCREASED,
        f"{SIGNAL_NAMES[signal]}{' of its probe' if comparison.traffic.is_probe else ''} {rise}",
        comparison.traffic.source,
        signal,
        Baseline.OLD_PODS if is_concurrent else Baseline.TIME_BEFORE,
        before,
        after,
    )


class _Witness:
    """A caller's view of the release."""

    def __init__(
        self, release: Release, caller: Caller, own: Sequence[Comparison], dependencies: Sequence[Dependency]
    ) -> None:
        self._name, self._own = caller.name, own
        whole = replace(release, replica_set="")
        views = (include_client_errors(t) if t.is_probe and t.client_errors else t for t in caller.traffic)
        self._comparisons = [Comparison(whole, traffic, is_caller=True) for traffic in views]
        self._probes = [c for c in self._comparisons if c.traffic.is_probe]
        others = [*dependencies, *caller.dependencies]
        self._controls = Controls(release, own, others, self._comparisons, caller.changed_at)

    def look(self, at: float) -> Analysis | None:
        """Return the caller's degradation. The workload's own metrics go first, because they locate the fault."""
        if any(_may_decide_soon(own, at) for own in self._own):
            return None
        relevant = self._probes if any(_refuses_more(own, at) for own in self._own) else self._comparisons
        results = filter(None, (_find_regression(comparison, at, self._controls) for comparison in relevant))
        analysis = min(results, key=_rank, default=None)
        if analysis is None or (analysis.verdict is Verdict.PENDING and analysis.reason is not Reason.INCONCLUSIVE):
            return None  # Another cause explains it.
        return self._locate(analysis)

    def iter_findings(self, at: float) -> Iterator[Analysis]:
        """Yield the caller's brief outage, unless the workload's own metrics show errors too."""
        if any(_fails_more(own, at) for own in self._own):
            return
        for comparison in self._probes if self._own else self._comparisons:
            yield from map(self._locate, _iter_findings(comparison, at, self._controls))

    def _locate(self, analysis: Analysis) -> Analysis:
        return replace(analysis, caller=self._name, message=f"at its caller {self._name}, {analysis.message}")


class _Rejections:
    """One source's view of the release if client errors count as failures."""

    def __init__(self, plain: Comparison, dependencies: Sequence[Dependency]) -> None:
        self._client_errors, self._dependencies = plain.client_errors, dependencies
        self._release, self._traffic = plain.release, plain.traffic

    @cached_property
    def _comparison(self) -> Comparison:
        return Comparison(self._release, include_client_errors(self._traffic))

    @cached_property
    def _controls(self) -> Controls:
        return Controls(self._release, [self._comparison], self._dependencies)

    def look(self, at: float) -> Analysis | None:
        """Return a regression if a probe or nearly all requests are rejected. A smaller shift is often intended."""
        if not self._is_rejecting(self._traffic.locate(at)):
            return None
        analysis = _find_regression(self._comparison, at, self._controls)
        if analysis is None or (analysis.verdict, analysis.signal) != (Verdict.REGRESSED, RequestSignal.ERRORS):
            return None
        return self._describe(analysis, "nearly all requests get")

    def iter_findings(self, at: float) -> Iterator[Analysis]:
        """Yield rejections that are too brief, too few or too late for a verdict."""
        end = self._traffic.locate(at)
        if self._is_rejecting(end):
            findings = _iter_findings(self._comparison, at, self._controls)
            yield from (self._describe(finding, "nearly all requests get") for finding in findings)
        elif (errors := self._client_errors) and not self._traffic.is_probe and errors.is_displacing(end - 1, end):
            windows = chain(iter_degradations(self._comparison, end), iter_late_degradations(self._comparison, end))
            displacing = (window for window in windows if errors.is_displacing(window.start, end))
            for finding in _select_finding(displacing, AlertDoubt.INTENDED, at, self._controls):
                yield self._describe(finding, "requests that succeeded before now get")

    def _is_rejecting(self, end: int) -> bool:
        return self._client_errors is not None and self._client_errors.is_rejecting(end)

    def _describe(self, analysis: Analysis, subject: str) -> Analysis:
        subject = "its probe gets" if self._traffic.is_probe else subject
        message = f"{subject} client errors (4xx); counting those, {analysis.message}"
        return replace(analysis, reason=Reason.REQUESTS_REJECTED, message=message)


def _may_decide_soon(comparison: Comparison, at: float) -> bool:
    """Return True during the minutes in which a source is degraded, or has too few scrapes to show that."""
    end, since, norms = comparison.traffic.locate(at), min(comparison.completed, at), comparison.norms.values()
    is_degraded = any(norm.is_elevated(comparison.new.sample(norm.signal, end - 2, end)) for norm in norms)
    return at < since + (SUSTAINED_SECONDS if is_degraded else 3 * comparison.traffic.step)


def _fails_more(comparison: Comparison, at: float) -> bool:
    end, norm = comparison.traffic.locate(at), comparison.norms.get(RequestSignal.ERRORS)
    is_elevated = norm is not None and norm.is_elevated(comparison.new.sample(RequestSignal.ERRORS, end - 2, end))
    return is_elevated or (comparison.client_errors is not None and comparison.client_errors.is_rejecting(end))


def _refuses_more(comparison: Comparison, at: float) -> bool:
    """Return True during a shift to client errors, which callers may report as failures of their own."""
    end = comparison.traffic.locate(at)
    return bool(comparison.describe_client_errors(max(comparison.first, end - 3), end))
