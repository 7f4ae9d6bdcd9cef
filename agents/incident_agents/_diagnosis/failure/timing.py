"""Date the failure, so that the logs from before it can serve as a baseline."""

import re
from datetime import timedelta

from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.custom_resources.status_problems import find_status_problems
from incident_agents._diagnosis.metrics.measures import Measure, measure_of
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.onset import MAX_ALERT_DELAY
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts, is_status_or_scrape_alert
from incident_agents._diagnosis.symptoms.explained_alerts import find_explanation, find_unexplained_alerts
from incident_agents._diagnosis.topology.traced_calls import build_span_trees
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.healthy_runs import estimate_healthy_run
from incident_commander._facts.kube.listing import SYSTEM
from incident_commander._facts.logs.rates import MIN_RISE_FACTOR
from incident_commander._facts.promql.alert_expression import COUNTER_SUFFIXES, get_expression, list_selectors
from incident_commander.api import kinds
from incident_commander.api.detection import is_regression
from incident_commander.api.incident import Alert

_SCRAPE_LAG_SECONDS, _MIN_SERIES_SECONDS = 60, 300
_MIN_STEADY_SECONDS = 1800
_PROBE_LAG = timedelta(minutes=2)
_MAX_NORMAL_ERRORS = 0.01
_REQUEST_MEASURES = (Measure.LATENCY, Measure.ERRORS)
_TIME_FUNCTION = re.compile(r"\b(?:predict_linear|deriv|time)\s*\(")
_STORAGE_LABELS = frozenset(("persistentvolumeclaim", "mountpoint", "resourcequota", "queue", "consumergroup"))


@cached_per_case
def find_onset(case: Case) -> float | None:
    """Return the earliest Unix time at which a failure outside the logs may have begun.

    It is 0 for a failure of unknown age, and None if there is no such failure.
    """
    onsets = [_date_alert(case, alert, ref) for alert, ref in list_alerts(case)] + _list_pod_onsets(case)
    onsets += [outage.onset[0] for outage in find_outages(case) if outage.symptom.quantity.is_service_level]
    return 0.0 if case.evidence.pasted or (not onsets and _has_failing_resource(case)) else min(onsets, default=None)


def find_baseline_end(case: Case, workload: Workload) -> float:
    """Return the Unix time before which the workload's logs are a baseline."""
    onset = find_onset(case)
    return limit_baseline(case, workload, (case.now - MAX_ALERT_DELAY).timestamp() if onset is None else onset)


def find_steady_start(case: Case, workload: Workload) -> float:
    """Return a Unix time long before the first alert or pod failure. An error that is flat since then is steady."""
    alerted = (alert.starts_at.timestamp() for alert, _ in list_alerts(case))
    first_report = min([case.now.timestamp(), *alerted, *_list_pod_onsets(case)])
    return limit_baseline(case, workload, first_report - _MIN_STEADY_SECONDS)


def is_quiet(case: Case) -> bool:
    """Return True if telemetry was read, and neither a user nor a custom resource's status reports a problem."""
    is_false_alarm = case.is_alert_triggered and not list_alerts(case) and case.evidence.since is None
    return has_telemetry(case) and (is_false_alarm or not case.target_refs) and not _has_failing_resource(case)


def has_telemetry(case: Case) -> bool:
    """Return True if metrics or traces were read."""
    return bool(case.evidence.series or case.evidence.metrics or case.evidence.spans)


@cached_per_case
def _has_failing_resource(case: Case) -> bool:
    built_in = {kind.resource for kind in kinds.ALL}
    custom = (obj for resource, group in case.evidence.objects.items() if resource not in built_in for obj in group)
    return any(map(find_status_problems, custom))


def has_gradual_alert(case: Case) -> bool:
    """Return True if an alert may report the accumulated effect of a steady error, such as a full disk."""
    return any(_is_gradual(case, alert) for alert, _ in list_alerts(case))


def _is_gradual(case: Case, alert: Alert) -> bool:
    """Return True for an alert on a level, an age or resource usage, judged by its series and expression.

    Without an expression, only the labels remain.
    """
    if _TIME_FUNCTION.search(get_expression(alert.generator_url)):
        return True
    if any(s.fingerprint == alert.fingerprint and s.quantity.is_service_level for s in case.evidence.symptoms):
        return False
    if metric := next((selector.metric for selector in list_selectors(alert) if selector.metric), None):
        if measure := measure_of(metric):
            return measure not in (*_REQUEST_MEASURES, Measure.REQUESTS, Measure.SUCCESS)
        return not (metric.endswith(COUNTER_SUFFIXES) or is_status_or_scrape_alert(alert))
    return not _STORAGE_LABELS.isdisjoint(alert.labels) or measure_of(alert.name) not in (None, *_REQUEST_MEASURES)


def limit_baseline(case: Case, workload: Workload, onset: float) -> float:
    """Return the onset, or the time of the workload's recent rollout if that is earlier."""
    if workload.namespace == SYSTEM and case.unhealthy_pods:
        return 0.0  # an add-on can be broken for days before a new pod or node needs it
    has_served = any(map(estimate_healthy_run, case.list_unhealthy_pods(workload)))
    if workload.recent_rollout and workload.rollout_age is not None and not has_served:
        return min(onset, (case.now - workload.rollout_age).timestamp())
    return onset


@cached_per_case
def list_alerts(case: Case) -> list[tuple[Alert, str]]:
    """Return each unexplained alert with its workload's reference, which may be empty."""
    alerts = {id(a): (a, "") for a in find_unexplained_alerts(case)}
    alerts |= {id(a): (a, w.ref) for a, w in find_workload_alerts(case) if find_explanation(case, a) is None}
    return [(alert, ref) for alert, ref in alerts.values() if not case.predates_fix(alert)]


@cached_per_case
def _list_pod_onsets(case: Case) -> list[float]:
    return [_date_pod_failure(pod) for w, pod in case.unhealthy_pods if case.is_in_scope(w.ref, w.namespace)]


def _date_pod_failure(pod: Object) -> float:
    run, at = estimate_healthy_run(pod), fields.created(pod)
    if run is not None:
        at = run.end
    elif not any(container.restarts for container in pods.containers(pod)):
        at = fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime") or at
    return at.timestamp() - _PROBE_LAG.total_seconds() if at else 0.0


def _date_alert(case: Case, alert: Alert, ref: str) -> float:
    """Date an alert's symptom by its series, or else allow for the rule's ``for``.

    An alert of unknown kind is taken to be about requests if its workload has request metrics or spans.
    """
    measure, alerted_at = measure_of(alert.name), alert.starts_at.timestamp()
    for symptom in (symptom for symptom in case.evidence.symptoms if symptom.fingerprint == alert.fingerprint):
        if symptom.traffic is not None or (symptom.step and symptom.quantity.is_service_level):
            return symptom.step.last_normal_at if symptom.step else 0.0
    is_about_requests = measure in _REQUEST_MEASURES or is_regression(alert)
    if is_about_requests and (outage := next((o for o in find_outages(case) if ref in o.path), None)):
        return min(alerted_at, outage.onset[0])
    failing = case.list_unhealthy_pods(case.by_ref[ref]) if ref in case.by_ref else []
    if is_status_or_scrape_alert(alert):
        return (
            min(alerted_at, *map(_date_pod_failure, failing))
            if failing
            else alerted_at - MAX_ALERT_DELAY.total_seconds()
        )
    if _is_gradual(case, alert):
        return 0.0
    measures = (measure,) if measure else _REQUEST_MEASURES
    own = (m for m in list_metric_changes(case) if m.subject == ref and m.measure in measures and len(m.points))
    series = [m for m in own if m.points[0][0] <= alerted_at - _MIN_SERIES_SECONDS]
    traced = (node.span for node in build_span_trees(case) if ref and node.subject == ref)
    if not series and (measure or not any(span.start < alerted_at - _SCRAPE_LAG_SECONDS for span in traced)):
        return alerted_at - MAX_ALERT_DELAY.total_seconds() if measure else 0.0
    risen = [m for m in series if m.rise_factor >= MIN_RISE_FACTOR]
    if measure is Measure.ERRORS and not risen and any(m.after > _MAX_NORMAL_ERRORS for m in series):
        return 0.0  # requests have failed for as long as the series reaches
    return min([alerted_at, *(m.change.earliest for m in risen if m.change)]) - _SCRAPE_LAG_SECONDS
