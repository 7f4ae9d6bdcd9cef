"""The ServiceNotWorse check, which compares the requests of a workload and its callers before and after a write."""

import enum
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander._facts.metrics.service.comparison import Aspect, Difference, Trend, compare_service
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._facts.metrics.symptoms.recovery import Course, assess_recovery
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander.api.effect import ServiceMeasure, WorkloadState
from incident_commander.api.incident import Check, CheckResult

SERVICE_NOT_WORSE = "ServiceNotWorse"
LOOKBACK = timedelta(minutes=10)
"""How much history from before the write the check needs."""
_MINUTE, _STEP, BASELINE = timedelta(minutes=1), timedelta(seconds=30), timedelta(minutes=3)
_MAX_DIP, _MAX_WARM_UP = timedelta(seconds=90), timedelta(minutes=4)
"""How long after a rollout errors, and latency or a lack of traffic, may still be caused by the restart."""
MAX_ONSET_DELAY = timedelta(minutes=3)
_MIN_DRIFT = 1.2
"""The factor by which harm must change in a minute to count as fading or growing."""
_MIN_SEEN_FRACTION = 0.25
"""How much of a new failure's level the last scrape before the write must show for the rest to be the same failure."""
_FADED_FRACTION = 0.5
MIN_LOAD_GROWTH = 1.25
_OUTAGE_ERROR_RATIO = 0.9


class ServiceReason(enum.StrEnum):
    """The reasons of the check."""

    BETTER = "Better"
    UNCHANGED = "Unchanged"
    WORSE = "Worse"
    """Lasting harm that began with the write."""
    DEGRADED = "Degraded"
    """Lasting harm or loss of traffic that an undo is not known to repair."""
    UNSETTLED = "Unsettled"
    """Harm or loss of traffic that is recent or fading."""
    UNKNOWN = "Unknown"


_RESULTS = {
    ServiceReason.BETTER: CheckResult.PASS,
    ServiceReason.UNCHANGED: CheckResult.PASS,
    ServiceReason.WORSE: CheckResult.FAIL,
}


@dataclass(frozen=True, slots=True)
class Change:
    """The facts about a write that the check uses."""

    began_at: datetime
    delivered_at: datetime | None
    """When it had reached the pods. None while outdated pods still serve."""
    pods_before: WorkloadState | None = None
    adds_capacity: bool = False
    rolled_out_at: datetime | None = None
    """When its new pods were serving. ``delivered_at`` also waits for the plan's settling time."""
    has_lost_demand: bool = False
    """Whether most clients have left by themselves, or were a blocked flood, so that less traffic is no failure."""


def build_service_check(reason: ServiceReason, message: str) -> Check:
    """Build the check with the result that the reason implies."""
    result = _RESULTS.get(reason, CheckResult.INCONCLUSIVE)
    return Check(name=SERVICE_NOT_WORSE, result=result, reason=reason.value, message=message[:1024])


def measure_before(history: ServiceHistory, change: Change, period: timedelta = _MINUTE) -> ServiceMeasure:
    """Measure the period that ends with the write."""
    measure = history.measure(change.began_at - period, change.began_at, since_onset=True)
    return measure.model_copy(update={"target": measure.target.model_copy(update={"pods": change.pods_before})})


def measure_latest(history: ServiceHistory) -> ServiceMeasure:
    """Measure the last minute."""
    return history.measure(history.now - _MINUTE, history.now)


def check_service(history: ServiceHistory, change: Change) -> Check | None:
    """Judge the write on requests, or return None if none were counted before it.

    A caller that was released after the write is left to its own alerts.
    """
    callers = [caller for caller in history.callers if (caller.released_at or change.began_at) <= change.began_at]
    history = replace(history, callers=callers)
    before, latest = measure_before(history, change), measure_latest(history)
    suspects = (d for d in _compare_requests(before, latest, is_exact=True) if d.trend in (Trend.WORSE, Trend.UNKNOWN))
    if findings := [finding for suspect in suspects if (finding := _judge_suspect(history, change, suspect))]:
        reason = min((reason for reason, _ in findings), key=list(ServiceReason).index)
        return build_service_check(reason, "; ".join(dict.fromkeys(text for r, text in findings if r is reason)))
    differences = _compare_requests(before, latest)
    if gain := next((difference for difference in differences if difference.trend is Trend.BETTER), None):
        return build_service_check(ServiceReason.BETTER, gain.message)
    return build_service_check(ServiceReason.UNCHANGED, differences[0].message) if differences else None


def add_uncounted_harm(check: Check | None, change: Change, harm: str) -> Check | None:
    """Add harm that no request counts show. It cannot be weighed against a gain, which therefore leaves a doubt."""
    if not harm or (check and check.reason == ServiceReason.WORSE):
        return check
    has_helped = (check and check.reason == ServiceReason.BETTER) or (change.pods_before and change.pods_before.failure)
    return build_service_check(ServiceReason.DEGRADED if has_helped else ServiceReason.WORSE, harm)


def describe_past_harm(history: ServiceHistory, change: Change) -> str:
    """Describe errors that began with a write to healthy pods and outlasted a rollout's dip, even if they are over."""
    if change.pods_before is None or not change.pods_before.is_healthy:
        return ""
    history, at = replace(history, callers=()), change.began_at
    baselines = _list_baselines(history, change, BASELINE)

    def find_errors(start: datetime, end: datetime) -> Difference | None:
        during = history.measure(start, end)
        rises = [next(filter(_is_more_errors, _compare_requests(old, during)), None) for old in baselines]
        return rises[0] if all(rises) else None

    for start in (at, at + _STEP, at + _MINUTE):
        end = start
        while end < history.now and find_errors(end, end + _STEP):
            end += _STEP
        if end - start > _MAX_DIP and (errors := find_errors(start, end)):
            return f"the fix first made it worse for about {(end - start).total_seconds():.0f} s: {errors.message}"
    return ""


def describe_new_harm(symptoms: Iterable[Symptom], change: Change, now: datetime) -> str:
    """Describe errors or latency in alerts' series that began or grew with the write, and outlast a restart's dip."""
    if (delivered_at := change.delivered_at) is None:
        return ""
    for symptom in (s for s in symptoms if s.quantity.is_service_level and s.is_ongoing(now) and not s.is_refusal):
        grace = _MAX_DIP if symptom.quantity is Quantity.ERROR_RATIO else _MAX_WARM_UP
        if symptom.step is None or now < delivered_at + grace + timedelta(seconds=symptom.window_seconds):
            continue
        levels = [symptom.step.scale(value) for at, value in symptom.points if at >= change.began_at.timestamp()]
        if levels and levels[-1] < _FADED_FRACTION * max(levels):
            continue  # Harm that is ending, as after a caller's own fix, only lingers in the rule's range.
        if recovery := assess_recovery(symptom, change.began_at, delivered_at, now):
            if recovery.course is Course.WORSE:
                return recovery.message
        elif change.began_at.timestamp() < symptom.step.first_bad_at <= (delivered_at + MAX_ONSET_DELAY).timestamp():
            return f"with the fix, {symptom.describe()}"
    return ""


def _compare_requests(before: ServiceMeasure, after: ServiceMeasure, *, is_exact: bool = False) -> list[Difference]:
    """Return the differences in requests. ``is_exact`` takes the counts at face value, however small they are."""
    comparison = compare_service(before, after, 0) if is_exact else compare_service(before, after)
    return [difference for difference in comparison.differences if difference.aspect is not Aspect.PODS]


def _is_more_errors(difference: Difference) -> bool:
    return difference.aspect is Aspect.ERRORS and difference.trend is Trend.WORSE


def _list_baselines(history: ServiceHistory, change: Change, period: timedelta) -> list[ServiceMeasure]:
    """Measure the levels before the write. The failure may have been intermittent, and the traffic a spike.

    A failure that had only just begun shows its full level in the first scrape after the write.
    """
    at, last = change.began_at, measure_before(history, change, _STEP)
    earlier = [history.measure(at - (n + 1) * _MINUTE, at - n * _MINUTE) for n in range(1, period // _MINUTE)]
    previous, newest, first = (history.measure(at + (n - 1) * _STEP, at + n * _STEP) for n in (-1, 0, 1))
    seen, full = (
        sum(d.cost for d in _compare_requests(previous, later) if d.trend is Trend.WORSE) for later in (newest, first)
    )
    return [last, *earlier, *([first] if seen > _MIN_SEEN_FRACTION * full else ())]


def _follow(
    suspect: Difference, before: ServiceMeasure, after: ServiceMeasure, *, is_exact: bool = True
) -> Difference | None:
    """Compare two other periods for the suspect's workload and source."""
    differences = _compare_requests(before, after, is_exact=is_exact)
    return next((d for d in differences if (d.workload, d.source) == (suspect.workload, suspect.source)), None)


def _judge_suspect(history: ServiceHistory, change: Change, suspect: Difference) -> tuple[ServiceReason, str] | None:
    """Decide what a bad last minute means, or return None if chance or the service's usual variation explains it."""
    now, latest, is_lost = history.now, measure_latest(history), suspect.aspect is Aspect.TRAFFIC
    baselines = _list_baselines(history, change, LOOKBACK if is_lost else BASELINE)
    if any((other := _follow(suspect, old, latest)) and other.trend is not suspect.trend for old in baselines):
        return None
    has_idled = any(old.target.requests and not any(c.requests for c in old.target.requests) for old in baselines)
    if is_lost and (has_idled or change.has_lost_demand or suspect.workload != latest.target.name):
        return None
    if is_lost and not latest.target.requests:
        return ServiceReason.UNKNOWN, suspect.message
    before = measure_before(history, change)
    ends = (now - n * _STEP for n in range(max(1, (now - change.began_at) // _STEP)))
    course = [_follow(suspect, before, history.measure(end - _MINUTE, end)) for end in ends]  # newest first
    steps = next((n for n, d in enumerate(course) if d is None or d.trend is not suspect.trend), len(course))
    onset = now - steps * _STEP
    whole = _follow(suspect, measure_before(history, change, BASELINE), history.measure(onset, now), is_exact=False)
    if whole is None or whole.trend is not suspect.trend:
        return None
    if not _is_lasting(history, change, suspect, onset):
        return ServiceReason.UNSETTLED, suspect.message
    if suspect.trend is Trend.UNKNOWN:
        return ServiceReason.DEGRADED, suspect.message
    if doubt := _explain_late_onset(change, onset, course[steps:]) or _explain_doubt(history, change, suspect):
        return ServiceReason.DEGRADED, f"{suspect.message}, but {doubt}"
    return ServiceReason.WORSE, suspect.message


def _is_lasting(history: ServiceHistory, change: Change, harm: Difference, onset: datetime) -> bool:
    """Return True if the harm has outlasted a rollout's dip and is not fading."""
    now, before = history.now, measure_before(history, change)
    grace = _MAX_DIP if harm.aspect in (Aspect.ERRORS, Aspect.CLIENT_ERRORS) and change.delivered_at else _MAX_WARM_UP
    newest = _follow(harm, before, history.measure(now - _STEP, now))
    is_fading = harm.trend is Trend.WORSE and (
        _measure_previous_cost(history, change, harm) > _MIN_DRIFT * harm.cost
        or (newest is not None and newest.trend in (Trend.UNCHANGED, Trend.BETTER))
    )
    due_at = max(onset + _STEP, change.delivered_at or onset) + grace
    if change.delivered_at and change.rolled_out_at and _is_outage(history, harm):
        # The dip and the settling time overlap, but the latest scrape must follow the settling time.
        due_at = max(max(onset, change.rolled_out_at) + grace, change.delivered_at + _STEP)
    return now >= due_at and not is_fading


def _is_outage(history: ServiceHistory, harm: Difference) -> bool:
    """Return True if nearly every request in the latest scrape failed, although pods with the write are serving."""
    return history.target.pods.updated_serving > 0 and any(
        (workload.name, counts.source) == (harm.workload, harm.source) and counts.error_ratio >= _OUTAGE_ERROR_RATIO
        for workload in history.measure(history.now - _STEP, history.now).workloads
        for counts in workload.requests
    )


def _measure_previous_cost(history: ServiceHistory, change: Change, harm: Difference) -> float:
    end = history.now - _MINUTE
    previous = _follow(harm, measure_before(history, change), history.measure(end - _MINUTE, end))
    return previous.cost if previous else 0.0


def _explain_late_onset(change: Change, onset: datetime, earlier: Sequence[Difference | None]) -> str:
    if any(difference and difference.trend is Trend.BETTER for difference in earlier):
        return "it had improved after the fix"
    return "that began minutes after the fix" if onset - (change.delivered_at or onset) > MAX_ONSET_DELAY else ""


def _explain_doubt(history: ServiceHistory, change: Change, harm: Difference) -> str:
    """Return why an undo may not repair harm that began with the write, or an empty string."""
    before, latest, pods = measure_before(history, change), measure_latest(history), change.pods_before
    if pods is not None and pods.failure and not (pods.updated_serving or pods.seconds_until_crash):
        return "no pod kept serving with the state before the fix"
    current = history.target.pods
    has_lost_all_pods = pods is not None and pods.serving > 0 and not current.serving + current.flapping
    if change.delivered_at is None and not (current.updated_serving or has_lost_all_pods):
        return "no serving pod runs the fix"
    for gain in _compare_requests(before, latest):
        if gain.trend is Trend.BETTER and gain.workload != harm.workload and -gain.cost > harm.cost:
            return f"the fix helped more requests: {gain.message}"
    old_rate, new_rate = (max((counts.rate for counts in m.target.requests), default=0) for m in (before, latest))
    if change.adds_capacity and new_rate > MIN_LOAD_GROWTH * old_rate:
        return "its load has grown too"
    drift = _follow(harm, history.measure(change.began_at - 2 * _MINUTE, change.began_at - _MINUTE), before)
    if drift is not None and drift.aspect is not harm.aspect and _is_outage(history, harm):
        return ""  # Rising latency does not predict that every request fails.
    growth = harm.cost - _measure_previous_cost(history, change, harm)
    if drift is not None and min(growth, 2 * drift.cost) > harm.cost * _STEP / (history.now - change.began_at):
        return "it was already getting worse at that pace"
    return ""
