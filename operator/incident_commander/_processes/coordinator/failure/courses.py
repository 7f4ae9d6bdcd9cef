"""The recent course of the series behind a firing alert. Pure."""

import re
from datetime import datetime, timedelta
from itertools import groupby

from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.recovery import is_improving
from incident_commander._facts.metrics.symptoms.rules import find_alert_rules
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.promql.syntax import PromQLError
from incident_commander.api.incident import Alert

_BREACH_RANGES, _MIN_BREACH_RATIO = 2, 2 / 3
"""One bad scrape raises a rate for one range, which is less than this part of two."""
_TREND_SECONDS = (90, 180)
"""The short period shows a series that has just turned, and the long one a slow or noisy decline."""
_MAX_SAMPLE_AGE_SECONDS = 90
_POD_STATE = re.compile(r"kube_(?:pod|deployment|statefulset|daemonset|replicaset)_")


def is_about_pods(alert: Alert) -> bool:
    """Return True if the alert's expression reads only the state of pods, which the API shows without delay."""
    try:
        selectors = [s for rule in find_alert_rules(alert, (), "") for s in tree.list_selectors(rule.expression)]
    except PromQLError:
        return False
    return bool(selectors) and all(_POD_STATE.match(tree.get_metric(selector)) for selector in selectors)


def is_breaching(symptom: Symptom, now: datetime) -> bool:
    """Return True if the series is bad now, and has been for longer than one bad scrape explains."""
    start = now.timestamp() - _BREACH_RANGES * symptom.window_seconds
    recent = [_is_bad(symptom, value) for at, value in symptom.points if at >= start]
    return bool(recent) and recent[-1] and sum(recent) >= _MIN_BREACH_RATIO * len(recent)


def is_breaching_since(symptom: Symptom, since: datetime, now: datetime) -> bool:
    """Return True if the series is breaching in samples that were taken after ``since``."""
    return (now - since).total_seconds() >= _BREACH_RANGES * symptom.window_seconds and is_breaching(symptom, now)


def has_paused(symptom: Symptom, since: datetime, duration: timedelta) -> bool:
    """Return True if the series was normal for ``duration`` without interruption, at some time after ``since``."""
    points = (point for point in symptom.points if point[0] >= since.timestamp())
    pauses = (list(run) for is_bad, run in groupby(points, lambda point: _is_bad(symptom, point[1])) if not is_bad)
    return any(pause[-1][0] - pause[0][0] >= duration.total_seconds() for pause in pauses)


def is_subsiding(symptom: Symptom, now: datetime) -> bool:
    """Return True if the series is back within its threshold, or moves towards it. Missing samples show neither."""
    for seconds in _TREND_SECONDS:
        before = [point for point in symptom.points if point[0] < now.timestamp() - seconds]
        after = symptom.points[len(before) :]
        is_normal = bool(after) and symptom.threshold is not None and not any(_is_bad(symptom, v) for _, v in after)
        if is_normal or is_improving(before, after, symptom.sign):
            return True
    return False


def is_draining(symptom: Symptom, now: datetime) -> bool:
    """Return True if a series about requests is back within its threshold, or has improved with the last scrape."""
    if not symptom.quantity.is_service_level or now.timestamp() - symptom.points[-1][0] > _MAX_SAMPLE_AGE_SECONDS:
        return False
    at, latest = symptom.points[-1]
    before = [value for sampled_at, value in symptom.points if sampled_at <= at - symptom.scrape_seconds]
    is_normal = symptom.threshold is not None and not _is_bad(symptom, latest)
    return is_normal or (bool(before) and symptom.sign * (before[-1] - latest) > 0)


def _is_bad(symptom: Symptom, value: float) -> bool:
    """Compare a value with the rule's threshold or, without one, with the middle of the latest step."""
    step = symptom.step
    if symptom.threshold is not None and value != symptom.threshold:
        return symptom.sign * (value - symptom.threshold) > 0
    # Rules such as ``> 0`` and ``== 0`` differ in whether the threshold itself is bad.
    return step is not None and step.scale(value) > 1 / 2
