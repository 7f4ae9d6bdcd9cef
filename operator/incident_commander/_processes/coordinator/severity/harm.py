"""The definition of severe harm. Pure."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.healthy_runs import estimate_healthy_run
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.metrics.requests.catalogue import Shape
from incident_commander._facts.metrics.requests.rejections import ResponseRates, has_begun_rejecting
from incident_commander._facts.metrics.service.comparison import Aspect, Trend, compare_service
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS, measure_state
from incident_commander._fixes.planning.change_steps import LAST_WORKING_STATE
from incident_commander._fixes.verification.service.harm import measure_latest
from incident_commander._processes.coordinator.attention.impact import iter_periods
from incident_commander._processes.coordinator.failure.identity import list_firing, observe_symptoms
from incident_commander._reporting.formatting.story import opened_at
from incident_commander.api.detection import DetectedFailure, is_detected, is_regression
from incident_commander.api.effect import RequestCounts
from incident_commander.api.failure import OutageMode
from incident_commander.api.incident import Incident

_MAX_ERROR_RATIO, _MIN_REQUESTS = 0.5, 20
_MIN_PROBES, _TOTAL_FAILURE_WINDOW = 2, timedelta(seconds=75)
_BASELINE_WINDOW = timedelta(minutes=5)
_FIRST_STATUS_DELAY = timedelta(seconds=10)
CHRONIC_AFTER = timedelta(hours=1)


def describe_outage(incident: Incident, target: Object, related: Objects, now: datetime) -> str:
    """Describe a target that has no ready pod, unless it is only starting, has never served or has long been down."""
    name, kind = f"{fields.text(target, 'kind')}/{fields.name(target)}", fields.text(target, "kind")
    detected = {alert.name for alert in list_firing(incident) if is_detected(alert) and not is_regression(alert)}
    # The detector has ruled out routine churn, but its alert lingers while a fix replaces the pods.
    detected = set() if incident.status.execution.attempts else detected
    if kind not in MEASURED_KINDS:
        return f"{name} had no ready endpoint" if DetectedFailure.NO_ENDPOINTS in detected else ""
    state = measure_state(target, related, now)
    if state.serving or not state.desired:
        return ""
    failure = incident.status.failure
    is_reported = bool(detected) and (failure is None or failure.identity.mode is OutageMode.DOWN)
    is_down = is_reported or observe_symptoms(incident, target, related, now).identity.mode is OutageMode.DOWN
    is_new = is_down and _has_served_recently(incident, target, list_pods(target, related), now)
    return f"{name} had 0 of {state.desired} pods serving" if is_new else ""


def describe_failing_requests(history: ServiceHistory, start: datetime) -> str:
    """Describe how most of the last minute's requests failed, if clearly fewer did in a period since ``start``."""
    present = measure_latest(history)
    failing = {
        counts.source
        for counts in present.target.requests
        if counts.requests >= _MIN_REQUESTS and counts.error_ratio > _MAX_ERROR_RATIO
    }
    periods = iter_periods(history, start, history.now - timedelta(minutes=1), _BASELINE_WINDOW) if failing else ()
    increases = [
        difference
        for before in periods
        for difference in compare_service(before, present).select(Trend.WORSE)
        if difference.aspect is Aspect.ERRORS and difference.source in failing
    ]
    return increases[-1].message.replace(" fails ", " failed ", 1) if increases else ""


def describe_total_failure(history: ServiceHistory, start: datetime) -> str:
    """Describe how a probe or nearly all requests failed in the last minute, whatever the status code.

    They must have succeeded in a period since ``start``.
    """
    probes = {series.source.name for series in history.target.series if series.source.shape is Shape.PROBE}
    periods = iter_periods(history, start, history.now - timedelta(minutes=1), _BASELINE_WINDOW)
    earlier = [counts for period in periods for counts in period.target.requests]
    for counts in history.measure(history.now - _TOTAL_FAILURE_WINDOW, history.now).target.requests:
        is_probe, present = counts.source in probes, _measure_rates(counts)
        before = (_measure_rates(other) for other in earlier if other.source == counts.source)
        is_counted = counts.requests + counts.client_errors >= (_MIN_PROBES if is_probe else _MIN_REQUESTS)
        if is_counted and any(has_begun_rejecting(rates, present) for rates in before):
            subject = "its probes" if is_probe else "requests"
            return f"{history.target.name} failed or rejected {present.rejected_ratio:.0%} of {subject}"
    return ""


def _measure_rates(counts: RequestCounts) -> ResponseRates:
    failures, seconds = counts.failures or 0, max(counts.seconds, 1)
    return ResponseRates((failures + counts.client_errors) / seconds, (counts.requests - failures) / seconds)


def _has_served_recently(incident: Incident, target: Object, members: Sequence[Object], now: datetime) -> bool:
    """Return False if the workload was down from its creation, or long before the Incident.

    A pod that never served only shows that the outage is at least as old. A Deployment's condition outlasts its pods.
    """
    chronic_at = (opened_at(incident) or now) - CHRONIC_AFTER
    if runs := [run for run in map(estimate_healthy_run, members) if run]:
        return max(run.end for run in runs) >= chronic_at
    available = fields.condition(target, "Available")
    lost_at = fields.moment(available, "lastTransitionTime") if available.get("status") == "False" else None
    down_since = lost_at or max(filter(None, map(fields.created, members)), default=now)
    created = fields.created(target)
    is_first = created is not None and down_since - created < _FIRST_STATUS_DELAY
    was_recreated = any(LAST_WORKING_STATE in hypothesis.facts for hypothesis in incident.status.hypotheses)
    return down_since >= chronic_at and (was_recreated or not is_first)
