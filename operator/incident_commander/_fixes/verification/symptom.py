"""The SymptomRecovered check, which judges a fix on the series that showed the harm. Pure."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander._facts.metrics.service.comparison import score_latency
from incident_commander._facts.metrics.symptoms.recovery import (
    Course,
    Recovery,
    assess_recovery,
    has_gain,
    is_improving,
    is_unabated,
)
from incident_commander._facts.metrics.symptoms.steps import average
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.metrics.workers.health import QueueHealth
from incident_commander._fixes.verification.observation import NewFailure
from incident_commander.api.incident import Alert, AlertStatus, Check, CheckResult
from incident_commander.api.plan import VerificationPlan

SYMPTOM_RECOVERED = "SymptomRecovered"
_DECISIVE_AFTER = {Course.WORSE: 0.5, Course.UNCHANGED: 0.75}
"""The fraction of the window that new pods get to warm up before a course fails the fix."""
_MEASUREMENT_SECONDS, _MAX_EARLIER_ASSESSMENTS = 60, 20
_EARLY_SECONDS, _SAMPLE_SECONDS = 180, 15
_MIN_LASTING_LEVEL = 0.8
_MIN_ERROR_INCREASE, _MIN_FAILED_REQUESTS = 0.03, 5
_SLOW_REQUEST_COST = 0.5
"""A slow request of unknown duration counts as this much of a failure."""
_MIN_OUTAGE_INCREASE, _MAX_OUTAGE_DECLINE = 0.5, 0.05
_OUTAGE_RANGES = 1.25
"""One range of the rule leaves the rollout behind, and a quarter more shows whether the errors decline."""
_MAX_SILENT_TIME = timedelta(minutes=3)
"""Leaves time for the next measurement and the delivery before the page deadline."""
_WORST_FIRST = (
    Course.WORSE,
    Course.UNCHANGED,
    Course.RELAPSED,
    Course.BETTER,
    Course.AWAITED,
    Course.UNKNOWN,
    Course.RECOVERED,
)
_RESULTS = {
    Course.RECOVERED: CheckResult.PASS,
    Course.AWAITED: CheckResult.INCONCLUSIVE,
    Course.UNKNOWN: CheckResult.INCONCLUSIVE,
}
QUEUE_OBSERVATION = timedelta(minutes=10)
"""How much of the time after a fix a slow queue exporter must have reported: the window of the built-in Runbooks."""


@dataclass(frozen=True, slots=True)
class FixTimes:
    """When a fix was written, could first show in the series, and had reached the pods (None if that is unknown)."""

    written_at: datetime
    settled_at: datetime
    delivered_at: datetime | None
    rolled_out_at: datetime | None = None
    """Like ``delivered_at``, without the settling time. None unless every step replaces pods."""
    effective_at: datetime | None = None
    """When the plan's new pods were serving or, if it replaces none, the old ones had received the change."""


@dataclass(frozen=True, slots=True)
class SymptomVerdict:
    """The check, and the fingerprints of the alerts that can still fire only because of their range."""

    check: Check
    outdated_alerts: frozenset[str] = frozenset()
    is_decisive: bool = False
    """Whether the fix has failed before the end of the window."""
    has_outlasted_fix: bool = False
    """Whether a series shows new failures since the fix took effect, even if it may yet settle."""


def is_measurement_due(plan: VerificationPlan, elapsed: timedelta) -> bool:
    """Return True twice a minute while a fix first shows, then once a minute, and always after the window."""
    seconds = elapsed.total_seconds()
    period = _MEASUREMENT_SECONDS / (2 if seconds < _EARLY_SECONDS else 1)
    return seconds >= plan.window_seconds or (seconds >= _MEASUREMENT_SECONDS and seconds % period < plan.poll_seconds)


def build_check(course: Course, message: str) -> Check:
    """Build the check, whose reason is the course."""
    result = _RESULTS.get(course, CheckResult.FAIL)
    return Check(name=SYMPTOM_RECOVERED, result=result, reason=course.value, message=message[:1024])


def _build_combined_check(course: Course, recoveries: Sequence[Recovery]) -> Check:
    """Build the check for several series. It is only ``Better`` if every value that it quotes is."""
    is_mixed = any(r.course in (Course.RELAPSED, *_DECISIVE_AFTER) or not r.has_gain for r in recoveries)
    message = "; ".join(dict.fromkeys(recovery.message for recovery in recoveries))
    return build_check(Course.MIXED if course is Course.BETTER and is_mixed else course, message)


def judge_symptoms(
    symptoms: Sequence[Symptom], plan: VerificationPlan, times: FixTimes, now: datetime
) -> SymptomVerdict | None:
    """Combine the symptoms that stepped before the fix, or return None if there is none.

    A queue or a plain rate can lag behind a good fix, so it can only confirm a recovery.
    """
    symptoms, awaited = _split_awaited(symptoms, times)
    recoveries = [Recovery(Course.AWAITED, queue.describe_wait()) for queue in awaited]
    outdated, has_lasting_relapse = set(), False
    for symptom in symptoms:
        recovery = _assess(symptom, times, now)
        is_harm = recovery is None and not symptom.is_refusal and _began_with_fix(symptom, times, now)
        if is_harm and not any(is_outweighed(symptom, other, times.written_at) for other in symptoms):
            return SymptomVerdict(build_check(Course.WORSE, f"with the fix, {symptom.describe()}"), is_decisive=True)
        if recovery is None or not (symptom.quantity.is_service_level or recovery.course is Course.RECOVERED):
            continue
        earlier = _list_earlier_courses(symptom, times, now)
        recoveries.append(_attribute_to_fix(symptom, recovery, earlier, times, now))
        has_lasting_relapse |= recoveries[-1].course is Course.RELAPSED and earlier[0] in _DECISIVE_AFTER
        is_lasting = {recovery.course, *earlier[: len(earlier) // 2]} == {Course.RECOVERED}
        if is_lasting and symptom.quantity.is_service_level:
            outdated.add(symptom.fingerprint)
    if not recoveries:
        return None
    recoveries.sort(key=lambda recovery: _WORST_FIRST.index(recovery.course))
    course = recoveries[0].course
    if course in _DECISIVE_AFTER and (
        outdated or any(r.course in (Course.BETTER, Course.RELAPSED) for r in recoveries)
    ):
        course = Course.BETTER  # An undo would bring another symptom back.
    elapsed = (now - times.written_at).total_seconds()
    return SymptomVerdict(
        _build_combined_check(course, recoveries),
        frozenset(outdated),
        has_lasting_relapse or (course in _DECISIVE_AFTER and elapsed >= _DECISIVE_AFTER[course] * plan.window_seconds),
        any(s.quantity.is_service_level and is_unabated(s, times.effective_at) for s in symptoms if times.effective_at),
    )


def _split_awaited(symptoms: Iterable[Symptom], times: FixTimes) -> tuple[list[Symptom], list[QueueHealth]]:
    """Return the symptoms that can judge a fix, and the queues that cannot yet."""
    current, awaited = [], []
    for symptom in symptoms:
        if symptom.queue and symptom.queue.is_awaited(times.written_at, QUEUE_OBSERVATION):
            awaited.append(symptom.queue)
        else:
            current.append(symptom)
    return current, awaited


def discount_earlier_recoveries(
    verdict: SymptomVerdict | None, symptoms: Sequence[Symptom], plan: VerificationPlan, times: FixTimes, now: datetime
) -> SymptomVerdict | None:
    """Judge a partial improvement again without the symptoms that had already ended at the write."""
    if verdict is None or verdict.check.reason not in (Course.BETTER, Course.MIXED):
        return verdict
    stricter = judge_symptoms([s for s in symptoms if not _had_ended(s, times.written_at)], plan, times, now)
    is_useless = stricter is not None and stricter.check.result is CheckResult.FAIL
    return replace(stricter, outdated_alerts=verdict.outdated_alerts) if stricter and is_useless else verdict


def _had_ended(symptom: Symptom, at: datetime) -> bool:
    values = [value for time, value in symptom.points if 0 <= at.timestamp() - time <= _EARLY_SECONDS]
    limit = symptom.threshold
    return bool(values) and limit is not None and all(symptom.sign * (value - limit) < 0 for value in values)


def judge_thresholds(
    verdict: SymptomVerdict | None, symptoms: Sequence[Symptom], times: FixTimes, now: datetime
) -> SymptomVerdict | None:
    """Add the symptoms whose failure began too long ago to show a baseline. Their rules' thresholds replace it."""
    symptoms, _ = _split_awaited(symptoms, times)
    recoveries = [(s.fingerprint, r) for s in symptoms if (r := _compare_with_threshold(s, times, now))]
    if not recoveries:
        return verdict
    uncleared = {fingerprint for fingerprint, recovery in recoveries if recovery.course is not Course.RECOVERED}
    cleared = frozenset(fingerprint for fingerprint, _ in recoveries) - uncleared
    if verdict is not None:
        return replace(verdict, outdated_alerts=verdict.outdated_alerts | cleared)
    courses = {recovery.course for _, recovery in recoveries}
    course = courses.pop() if len(courses) == 1 else Course.BETTER
    return SymptomVerdict(_build_combined_check(course, [recovery for _, recovery in recoveries]), cleared)


def _compare_with_threshold(symptom: Symptom, times: FixTimes, now: datetime) -> Recovery | None:
    """Judge the second half of the time with the fix, if the series breached its threshold at the write."""
    limit, sign, written_at = symptom.threshold, symptom.sign, times.written_at.timestamp()
    if limit is None or times.delivered_at is None or not symptom.quantity.is_service_level:
        return None
    before = [point for point in symptom.points if 0 <= written_at - point[0] <= _EARLY_SECONDS]
    after = [point for point in symptom.points if point[0] >= times.delivered_at.timestamp() + symptom.window_seconds]
    after = after[len(after) // 2 :]
    bad, current = average(before, 0), average(after, symptom.get_recent_start(now))
    if bad is None or current is None or sign * bad < sign * limit or _assess(symptom, times, now):
        return None
    message = f"{symptom.noun} is {symptom.format_value(current)} ({symptom.format_value(bad)} before the fix)"
    if all(sign * value < sign * limit for _, value in after):
        has_traffic = symptom.traffic is None or average(symptom.traffic, after[0][0])
        return Recovery(Course.RECOVERED, message) if has_traffic else None
    is_better = sign * current < sign * limit or is_improving(before, after, sign)
    course = Course.BETTER if is_better else Course.UNCHANGED
    return None if symptom.is_refusal else Recovery(course, message, has_gain(symptom, bad, current))


def find_new_failure(
    symptoms: Iterable[Symptom], alerts: Iterable[Alert], times: FixTimes, now: datetime
) -> NewFailure | None:
    """Return an ongoing symptom that is new since the fix or consists of 4xx, preferably an overdue one."""
    firing_since = {alert.fingerprint: alert.starts_at for alert in alerts if alert.status is AlertStatus.FIRING}
    failures = []
    for symptom in _split_awaited(symptoms, times)[0]:
        if symptom.step is None or not symptom.quantity.is_service_level:
            continue
        relapsed_at = _date_relapse(symptom, times.written_at)
        if not (relapsed_at or symptom.is_ongoing(now)):
            continue
        if (recovery := _assess(symptom, times, now)) is None:
            is_new, message = symptom.step.first_bad_at > times.written_at.timestamp(), symptom.describe()
        else:
            is_bad, message = recovery.course not in (Course.RECOVERED, Course.UNKNOWN), recovery.message
            is_new = is_bad and Course.RECOVERED in _list_earlier_courses(symptom, times, now)
        if is_new:
            alerted_at = firing_since.get(symptom.fingerprint, now)
            if alerted_at <= times.written_at:  # An alert with a long range fires throughout.
                alerted_at = relapsed_at or now
            is_overdue = alerted_at <= now - _MAX_SILENT_TIME
            is_overdue = is_overdue and not _may_yet_fail_fix(symptom, times, now)
            is_overdue = is_overdue or (recovery is None and _began_with_fix(symptom, times, now))
            is_outage = recovery is None and _is_steady_outage(symptom, times, now)
            failures.append(NewFailure(f"a failure began after the fix: {message}", is_overdue, is_outage))
        elif symptom.is_refusal and recovery is not None and recovery.course in _DECISIVE_AFTER:
            is_overdue = (times.delivered_at or now) <= now - _MAX_SILENT_TIME
            failures.append(NewFailure(f"requests still fail or are rejected after the fix: {message}", is_overdue))
    return max(failures, key=lambda failure: (failure.is_overdue, failure.is_outage), default=None)


def _date_relapse(symptom: Symptom, written_at: datetime) -> datetime | None:
    """Return when a series that breaches its threshold was last within it, if that was after the write."""
    if (limit := symptom.threshold) is None:
        return None
    normal_at = max((at for at, value in symptom.points if symptom.sign * (value - limit) <= 0), default=0.0)
    has_relapsed = written_at.timestamp() < normal_at < symptom.points[-1][0]
    return datetime.fromtimestamp(normal_at, written_at.tzinfo) if has_relapsed else None


def _may_yet_fail_fix(symptom: Symptom, times: FixTimes, now: datetime) -> bool:
    """Return True while errors from the rollout are too recent for an undo, which ending the window would prevent."""
    if symptom.step is None or times.delivered_at is None or symptom.quantity is not Quantity.ERROR_RATIO:
        return False
    visible_at = times.delivered_at.timestamp() + symptom.scrape_seconds
    return symptom.step.last_normal_at <= visible_at and now.timestamp() < visible_at + 2 * symptom.window_seconds


def _assess(symptom: Symptom, times: FixTimes, now: datetime) -> Recovery | None:
    """Assess a symptom. The settling time excuses bad samples, but does not delay the news of a recovery."""
    recovery = assess_recovery(symptom, times.written_at, times.settled_at, now)
    if recovery is None or recovery.course is not Course.UNKNOWN:
        return recovery
    latest = now - timedelta(seconds=symptom.window_seconds + _SAMPLE_SECONDS)
    early = assess_recovery(symptom, times.written_at, max(times.written_at, latest), now)
    return early if early is not None and early.course is Course.RECOVERED else recovery


def _is_steady_outage(symptom: Symptom, times: FixTimes, now: datetime) -> bool:
    """Return True if most requests have failed since the rollout. Without any decline, a shorter time shows that."""
    if symptom.step is None or symptom.is_refusal or not _began_with_fix(symptom, times, now, _OUTAGE_RANGES):
        return False
    ratios = [value for at, value in symptom.points if at >= symptom.step.first_bad_at]
    return ratios[-1] >= max(symptom.step.before + _MIN_OUTAGE_INCREASE, max(ratios) - _MAX_OUTAGE_DECLINE)


def _began_with_fix(symptom: Symptom, times: FixTimes, now: datetime, ranges: float = 2) -> bool:
    """Return True for errors that began with the rollout and have lasted for that many of the rule's ``ranges``.

    Only an alert reveals a team's own metrics.
    """
    step, end = symptom.step, now.timestamp()
    if step is None or times.delivered_at is None or symptom.quantity is not Quantity.ERROR_RATIO:
        return False
    visible_at = times.delivered_at.timestamp() + symptom.scrape_seconds
    current = average(symptom.points, end - symptom.scrape_seconds)
    if current is None or step.first_bad_at <= times.written_at.timestamp():
        return False
    increase, rate = current - step.before, average(symptom.traffic or (), visible_at)
    are_few = rate is not None and increase * rate * (end - visible_at) < _MIN_FAILED_REQUESTS
    if increase < _MIN_ERROR_INCREASE or are_few:
        return False
    peak = max(step.scale(value) for at, value in symptom.points if at >= step.first_bad_at)
    lasts_until = visible_at + ranges * symptom.window_seconds
    is_lasting = end >= lasts_until and step.scale(current) >= _MIN_LASTING_LEVEL * peak
    return step.last_normal_at <= visible_at and is_lasting and symptom.is_ongoing(now)


def is_outweighed(errors: Symptom, other: Symptom, written_at: datetime) -> bool:
    """Return True if the other symptom's improvement since the fix is worth at least the new errors."""
    at = written_at.timestamp()
    loss, gain = -_measure_gain(errors, at), _measure_gain(other, at)
    harmed, helped = (average(s.traffic or (), at - s.window_seconds, at) for s in (errors, other))
    return gain > 0 and (gain * helped >= loss * harmed if harmed and helped else gain >= loss)


def _measure_gain(symptom: Symptom, since: float) -> float:
    """Return the fraction of requests that no longer fail. Slow requests count as partial failures."""
    earlier = [value for at, value in symptom.points if 0 <= since - at <= symptom.window_seconds]
    if not earlier or not symptom.quantity.is_service_level:
        return 0.0
    before, current = max(earlier) if symptom.sign > 0 else min(earlier), symptom.points[-1][1]
    if symptom.quantity is Quantity.LATENCY:
        return score_latency(1000 * current) - score_latency(1000 * before)
    if symptom.quantity is Quantity.PER_REQUEST:
        return _SLOW_REQUEST_COST * (1 - current / before) if before else 0.0
    return symptom.sign * (before - current) * (_SLOW_REQUEST_COST if symptom.quantity is Quantity.SLOW_RATIO else 1)


def _attribute_to_fix(
    symptom: Symptom, recovery: Recovery, earlier: list[Course], times: FixTimes, now: datetime
) -> Recovery:
    """Hold a bad value against the fix only if the pods ran the fix and the series never recovered with it."""
    if recovery.course not in _DECISIVE_AFTER:
        return recovery
    if Course.RECOVERED in earlier:
        return Recovery(Course.RELAPSED, f"{recovery.message}, although it had recovered after the fix")
    if symptom.is_refusal:
        message = f"{recovery.message}, but this measure counts client errors (4xx), which may be intended"
        return Recovery(Course.UNKNOWN, message, has_gain=False)
    delivered = times.delivered_at and assess_recovery(symptom, times.written_at, times.delivered_at, now)
    message = f"{recovery.message}, but not all pods are known to run the fix"
    return delivered or Recovery(Course.UNKNOWN, message, has_gain=False)


def _list_earlier_courses(symptom: Symptom, times: FixTimes, now: datetime) -> list[Course]:
    """Return the courses that earlier measurements would have shown, newest first."""
    window = timedelta(seconds=symptom.window_seconds)
    interval = max(window / 2, (now - times.settled_at) / _MAX_EARLIER_ASSESSMENTS)
    courses = []
    while (now := now - interval) >= times.written_at + window:
        past = replace(
            symptom,
            points=tuple(point for point in symptom.points if point[0] <= now.timestamp()),
            traffic=symptom.traffic and tuple(point for point in symptom.traffic if point[0] <= now.timestamp()),
        )
        if recovery := _assess(past, times, now):
            courses.append(recovery.course)
    return courses
