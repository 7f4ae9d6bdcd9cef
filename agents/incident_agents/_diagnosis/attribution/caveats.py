"""Reasons why a step does not justify an automatic write, even if its cause is certain."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime
from itertools import pairwise
from math import sqrt

from incident_agents._diagnosis.attribution.candidates import list_candidates
from incident_agents._diagnosis.attribution.outages import Outage, Reading, list_dependants
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.metrics.symptoms.steps import Step, average
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.workloads.graph.build import find_direct_callers
from incident_commander._fixes.planning.approval.callers import describe_newer_caller
from incident_commander.api.detection import is_regression

_REFUSED = "the requests are denied, rate-limited or get other client errors (4xx), which may be intended"
_MIN_AFFECTED_REQUESTS = 5
_FADED_FRACTION = 0.6
_MIN_DECLINE, _MIN_DECLINING_SAMPLES, _MAX_REBOUND = 0.03, 3, 0.1
_MAX_NOISE_DEVIATIONS = 3
_MAX_REFILL_SECONDS = 900
"""After this long without any recovery, a cold start no longer explains slowness."""
_MIN_ERROR_RATIO_DECREASE = 0.05
_MAX_REMAINING_LATENCY = 0.8
"""Successful requests are faster if they take less than this fraction of their earlier time."""
_OUTAGE_SECONDS, _CHRONIC_SECONDS = 60, 3600


def iter_caveats(symptom: Symptom, step: Step) -> Iterator[str]:
    """Describe why the step may be intended, random or temporary."""
    if symptom.is_refusal:
        yield _REFUSED
    if (rate := average(symptom.traffic or (), step.last_normal_at)) is not None:
        share = step.after - step.before if symptom.quantity.is_ratio else 1
        seconds = max(symptom.scrape_seconds, symptom.points[-1][0] - step.last_normal_at)
        if rate * share * seconds < _MIN_AFFECTED_REQUESTS:
            yield f"fewer than {_MIN_AFFECTED_REQUESTS} {symptom.unit} were affected"
    if symptom.queue and not symptom.queue.is_lasting:
        yield "consumption has not been low for longer than a restart or its usual pauses"
    if symptom.queue and symptom.queue.has_lost_producers:
        yield "publishing has fallen too, so the queue may have been replaced on purpose"
    if symptom.queue and symptom.queue.delay_seconds:
        yield "the queue's metrics are minutes old, so the worker may have recovered since"
    if symptom.queue and symptom.queue.is_shared:
        yield "other workloads consume the same queue, and may be at fault"
    if is_recovering(symptom, step):
        yield "the service is already recovering, as after a warm-up"


def iter_change_caveats(case: Case, outage: Outage, change: Change) -> Iterator[str]:
    """Describe why reverting a change that began the step may be needless or harmful."""
    yield from iter_caveats(outage.symptom, outage.step)
    for reading in (reading for reading in outage.compared if reading.subject in outage.path):
        is_namesake = reading.symptom.noun == outage.symptom.noun and reading.symptom is not outage.symptom
        series = f"{'another series of ' if is_namesake else ''}{reading.symptom.noun} at {reading.subject}"
        if _was_in_outage(reading.symptom, change.at.timestamp()):
            yield f"it may be a mitigation of an earlier problem: {series} was already beyond its threshold"
        if _has_recovered_since(case, outage, reading, change.at):
            yield f"{series} also fell: requests may just fail earlier, or a revert may bring back an older problem"
    for workload in _list_restarted(case, outage, change):
        yield from _iter_restart_effects(outage, workload)
    yield from iter_refusals(outage, change)
    yield from _iter_newer_indirect_callers(case, change)
    if outage.symptom.may_be_one_scrape and not any(map(is_regression, case.source_alerts)):
        yield "one bad scrape could explain it, as in a brief warm-up"


def find_restarted_datastore(case: Case, outage: Outage, change: Change) -> Workload | None:
    """Return a datastore with ready pods that a revert restarts. That alone ends its locks and stuck sessions."""
    return next((w for w in _list_restarted(case, outage, change) if w.ready and detect_datastore(w)), None)


def _list_restarted(case: Case, outage: Outage, change: Change) -> list[Workload]:
    restarted = {str(edit.object) for edit in change.edits if edit.revision and change.kind is not ChangeKind.RESTART}
    return [case.by_ref[ref] for ref in sorted(restarted & outage.path & case.by_ref.keys())]


def iter_refusals(outage: Outage, change: Change) -> Iterator[str]:
    """Describe the client errors that the change may cause on purpose."""
    if outage.symptom.is_refusal:
        yield _REFUSED
    for reading in outage.stepped:
        if reading.subject in change.workloads and reading.symptom.is_refusal:
            yield f"{reading.subject} refuses the requests, which may be intended"


def _iter_newer_indirect_callers(case: Case, change: Change) -> Iterator[str]:
    """Describe later releases of the callers that the approval rules cannot see, such as those behind a proxy."""
    if change.kind in (ChangeKind.SCALING, ChangeKind.AUTOSCALER, ChangeKind.RESTART):
        return
    edits = (edit for other in list_candidates(case) for edit in other.edits)
    released = {str(e.object) for e in edits if e.kind is ChangeKind.RELEASE and e.is_current and e.at >= change.at}
    for changed in (case.by_ref[ref] for ref in sorted(change.workloads.intersection(case.by_ref))):
        if callers := released & list_dependants(case, frozenset({changed.ref})) - change.workloads:
            services = (s for s in case.services(changed.namespace) if selects_template(s, changed.object))
            configured = find_direct_callers(case.topology, services, {changed.ref})
            for ref in sorted(callers.intersection(case.by_ref)):
                if ref not in configured or case.by_ref[ref].namespace != changed.namespace:
                    yield describe_newer_caller(ref)


def is_recovering(symptom: Symptom, step: Step) -> bool:
    """Return True if the series is still falling from its peak."""
    return _is_fading(symptom, step) or _is_declining_steadily(symptom, step)


def _iter_restart_effects(outage: Outage, restarted: Workload) -> Iterator[str]:
    """Describe how replacing the workload's pods could do the harm, whatever changed. A revert replaces them again."""
    symptom, restart = outage.symptom, f"the restart of {restarted.short_ref} alone could explain it"
    if datastore := detect_datastore(restarted):
        yield f"{restart}, because {datastore} loses its cached data and connections"
    is_slowness = symptom.quantity not in (Quantity.ERROR_RATIO, Quantity.AVAILABILITY)
    is_recent = symptom.points[-1][0] - outage.step.first_bad_at < _MAX_REFILL_SECONDS
    if is_slowness and is_recent and all(restarted.ref not in (r.subject, r.exporter) for r in outage.stepped):
        yield f"{restart}: only its callers are known to be slower, as when a cache refills"


def _was_in_outage(symptom: Symptom, at: float) -> bool:
    """Return True if the series was beyond its threshold just before that time, and is not so chronically."""
    if (limit := symptom.threshold) is None:
        return False
    breaches = [(at - time, symptom.sign * (value - limit) > 0) for time, value in symptom.points if time <= at]
    recent, longer = ({is_bad for age, is_bad in breaches if age <= n} for n in (_OUTAGE_SECONDS, _CHRONIC_SECONDS))
    return recent == {True} and False in longer


def _has_recovered_since(case: Case, outage: Outage, reading: Reading, at: datetime) -> bool:
    """Return True if the series was degraded at that time and has fallen by half. This needs no threshold."""
    symptom = reading.symptom
    earlier = replace(symptom, points=[point for point in symptom.points if point[0] <= at.timestamp()])
    before, current = average(earlier.points, at.timestamp() - _OUTAGE_SECONDS), symptom.points[-1][1]
    if before is None or symptom.sign < 0 or current >= before / 2:
        return False
    if symptom.quantity is Quantity.ERROR_RATIO:
        return before - current >= _MIN_ERROR_RATIO_DECREASE
    # Fast failures also lower latency, so it must have risen first, and fallen further than they explain.
    same_requests = (other.symptom for other in outage.stepped if _has_same_requests(case, reading, other))
    served = min(map(_measure_remaining_successes, same_requests), default=1.0)
    return earlier.is_ongoing(at) and current < _MAX_REMAINING_LATENCY * served * before


def _has_same_requests(case: Case, latency: Reading, failures: Reading) -> bool:
    """Compare by labels. The series that is read beside a regression alert's is labelled only with its workload."""
    labels = latency.symptom.labels
    is_detected = any(is_regression(a) and a.fingerprint == failures.symptom.fingerprint for a in case.source_alerts)
    if is_detected and labels.keys() == {"namespace", "job"}:
        return latency.subject == failures.subject
    return bool(labels) and labels == failures.symptom.labels


def _measure_remaining_successes(symptom: Symptom) -> float:
    """Return the success ratio as a fraction of that before the step, or 1 if the series does not count failures."""
    if symptom.step is None or symptom.quantity not in (Quantity.ERROR_RATIO, Quantity.AVAILABILITY):
        return 1.0
    before, current = symptom.step.before, symptom.points[-1][1]
    if symptom.quantity is Quantity.ERROR_RATIO:
        before, current = 1 - before, 1 - current
    return current / before if before > 0 else 1.0


def _is_fading(symptom: Symptom, step: Step) -> bool:
    """Return True if the series is far below its peak, and still falling to new lows."""
    since_onset = [point for point in symptom.points if point[0] >= step.first_bad_at]
    (peak_at, peak), (now, current) = max(since_onset, key=lambda point: step.scale(point[1])), since_onset[-1]
    earlier = (value for at, value in since_onset if peak_at <= at <= now - symptom.window_seconds)
    low = min(earlier, key=step.scale, default=peak)
    has_fallen = step.scale(current) < min(_FADED_FRACTION * step.scale(peak), 0.9 * step.scale(low))
    return has_fallen and not _is_sampling_noise(symptom, peak_at, low, current)


def _is_sampling_noise(symptom: Symptom, since: float, earlier: float, later: float) -> bool:
    """Return True if two ratios may differ by chance. The earlier one was picked as an extreme of many samples."""
    if not (symptom.quantity.is_ratio and (rate := average(symptom.traffic or (), since))):
        return False
    mean = (earlier + later) / 2
    return abs(earlier - later) < _MAX_NOISE_DEVIATIONS * sqrt(
        2 * abs(mean * (1 - mean)) / (rate * symptom.window_seconds)
    )


def _is_declining_steadily(symptom: Symptom, step: Step) -> bool:
    """Return True if the series has only improved since its peak, however slowly, and by more than sampling noise."""
    since_onset = [point for point in symptom.points if point[0] >= step.first_bad_at]
    (peak_at, peak), (now, current) = max(since_onset, key=lambda point: step.scale(point[1])), since_onset[-1]
    moves = [(at, step.scale(b) - step.scale(a)) for (_, a), (at, b) in pairwise(since_onset) if at > peak_at]
    decline = step.scale(peak) - step.scale(current)
    if decline < _MIN_DECLINE or sum(move for _, move in moves if move > 0) > _MAX_REBOUND * decline:
        return False
    if _is_sampling_noise(symptom, peak_at, peak, current):
        return False
    if "histogram_quantile" in symptom.promql and step.scale(current) < _FADED_FRACTION * step.scale(peak):
        return True  # A quantile falls one bucket at a time, and is level in between.
    falls = [at for at, move in moves if move < -_MAX_REBOUND * decline / len(moves)]
    return len(falls) >= _MIN_DECLINING_SAMPLES and now - falls[-1] <= symptom.scrape_seconds
