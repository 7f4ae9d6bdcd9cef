"""The SymptomRecovered check, which judges a fix on the series that showed the harm. Pure."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander.api.incident import Check, CheckResult
from incident_commander.api.plan import VerificationPlan
from incident_commander.evidence._symptoms.recovery import Course, Recovery, assess_recovery
from incident_commander.evidence._symptoms.symptom import Symptom

SYMPTOM_RECOVERED = "SymptomRecovered"
_DECISIVE_AFTER = {Course.WORSE: 0.5, Course.UNCHANGED: 0.75}
"""The fraction of the window that new pods get to warm up before a course fails the fix."""
_MEASUREMENT_SECONDS, _MAX_EARLIER_ASSESSMENTS = 60, 20
_WORST_FIRST = (Course.WORSE, Course.UNCHANGED, Course.BETTER, Course.UNKNOWN, Course.RECOVERED)
_RESULTS = {Course.RECOVERED: CheckResult.PASS, Course.UNKNOWN: CheckResult.INCONCLUSIVE}


@dataclass(frozen=True, slots=True)
class FixTimes:
    """When a fix was written, could first show in the series, and had reached the pods (None if that is unknown)."""

    written_at: datetime
    settled_at: datetime
    delivered_at: datetime | None


@dataclass(frozen=True, slots=True)
class SymptomVerdict:
    """The check, and the fingerprints of the alerts that can still fire only because of their range."""

    check: Check
    outdated_alerts: frozenset[str] = frozenset()
    is_decisive: bool = False
    """Whether the fix has failed before the end of the window."""


def is_measurement_due(plan: VerificationPlan, elapsed: timedelta) -> bool:
    """Return True about once a minute from the time when a series can fail the fix, and always after the window."""
    seconds = elapsed.total_seconds()
    is_periodic = seconds % _MEASUREMENT_SECONDS <= plan.poll_seconds
    return seconds >= plan.window_seconds * (min(_DECISIVE_AFTER.values()) if is_periodic else 1)


def build_check(course: Course, message: str) -> Check:
    """Build the check, whose reason is the course."""
    result = _RESULTS.get(course, CheckResult.FAIL)
    return Check(name=SYMPTOM_RECOVERED, result=result, reason=course.value, message=message[:1024])


def judge_symptoms(
    symptoms: Iterable[Symptom], plan: VerificationPlan, times: FixTimes, now: datetime
) -> SymptomVerdict | None:
    """Combine the symptoms that stepped before the fix, or return None if there is none.

    A queue or a plain rate can lag behind a good fix, so it can only confirm a recovery.
    """
    recoveries, outdated = [], set()
    for symptom in symptoms:
        recovery = assess_recovery(symptom, times.written_at, times.settled_at, now)
        if recovery is None or not (symptom.quantity.is_service_level or recovery.course is Course.RECOVERED):
            continue
        earlier = _list_earlier_courses(symptom, times, now)
        recoveries.append(_attribute_to_fix(symptom, recovery, earlier, times, now))
        is_lasting = {recovery.course, *earlier[: len(earlier) // 2]} == {Course.RECOVERED}
        if is_lasting and symptom.quantity.is_service_level:
            outdated.add(symptom.fingerprint)
    if not recoveries:
        return None
    recoveries.sort(key=lambda recovery: _WORST_FIRST.index(recovery.course))
    course = recoveries[0].course
    if course in _DECISIVE_AFTER and (outdated or any(other.course is Course.BETTER for other in recoveries)):
        course = Course.BETTER  # An undo would bring another symptom back.
    elapsed = (now - times.written_at).total_seconds()
    return SymptomVerdict(
        build_check(course, "; ".join(dict.fromkeys(recovery.message for recovery in recoveries))),
        frozenset(outdated),
        course in _DECISIVE_AFTER and elapsed >= _DECISIVE_AFTER[course] * plan.window_seconds,
    )


def _attribute_to_fix(
    symptom: Symptom, recovery: Recovery, earlier: list[Course], times: FixTimes, now: datetime
) -> Recovery:
    """Hold a bad value against the fix only if the pods ran the fix and the series never recovered with it."""
    if recovery.course is not Course.RECOVERED and Course.RECOVERED in earlier:
        return Recovery(Course.BETTER, f"{recovery.message}, although it had recovered after the fix")
    if recovery.course not in _DECISIVE_AFTER:
        return recovery
    delivered = times.delivered_at and assess_recovery(symptom, times.written_at, times.delivered_at, now)
    return delivered or Recovery(Course.UNKNOWN, f"{recovery.message}, but not all pods are known to run the fix")


def _list_earlier_courses(symptom: Symptom, times: FixTimes, now: datetime) -> list[Course]:
    """Return the courses that earlier measurements would have shown, newest first."""
    window = timedelta(seconds=symptom.window_seconds)
    interval = max(window / 2, (now - times.settled_at) / _MAX_EARLIER_ASSESSMENTS)
    courses = []
    while (now := now - interval) >= times.settled_at + window:
        past = replace(
            symptom,
            points=tuple(point for point in symptom.points if point[0] <= now.timestamp()),
            traffic=symptom.traffic and tuple(point for point in symptom.traffic if point[0] <= now.timestamp()),
        )
        if recovery := assess_recovery(past, times.written_at, times.settled_at, now):
            courses.append(recovery.course)
    return courses
