"""Set aside the errors that ready pods logged just as often before the symptom began."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from datetime import timedelta

from incident_agents.diagnosis.case import Case, cached_per_case
from incident_agents.diagnosis.custom_resources.status_problems import find_status_problems
from incident_agents.diagnosis.metrics.measures import Measure, measure_of
from incident_agents.diagnosis.metrics.movements import list_metric_changes
from incident_agents.diagnosis.metrics.subjects import get_subject_resolver
from incident_agents.diagnosis.onset import MAX_ALERT_DELAY
from incident_agents.diagnosis.symptoms.alerts import find_workload_alerts, is_status_or_scrape_alert
from incident_agents.diagnosis.symptoms.explained_alerts import find_explanation, find_unexplained_alerts
from incident_agents.diagnosis.symptoms.known_errors import KnownError, match_known_error, prefilter_known_errors
from incident_agents.diagnosis.symptoms.log_errors import is_in_force, is_permanent, locate_quote
from incident_agents.diagnosis.topology.calls import build_call_graph, transitive_callees, transitive_callers
from incident_agents.diagnosis.topology.stores import detect_datastore
from incident_agents.diagnosis.topology.traced_calls import build_span_trees
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.incident import Alert
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing
from incident_commander.evidence.alert_expression import COUNTER_SUFFIXES, get_expression, list_selectors
from incident_commander.evidence.collect.listing import SYSTEM
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.healthy_runs import estimate_healthy_run
from incident_commander.evidence.logs import Level, match_failure
from incident_commander.evidence.logs._attempts import MAX_ATTEMPT_TAIL, iter_failed_operations
from incident_commander.evidence.logs._course import get_age, is_serving
from incident_commander.evidence.logs._errors import get_severity, is_error, parse_http_status
from incident_commander.evidence.logs._rates import MIN_RISE_FACTOR, MessageHistory, Trend, mask_variables
from incident_commander.evidence.logs.gist import extract_message
from incident_commander.evidence.logs.transcript import IndexedLog, LineGroup
from incident_commander.ports import Object

_LogGroups = Iterator[tuple[IndexedLog, Sequence[LineGroup]]]

_SCRAPE_LAG_SECONDS, _MIN_SERIES_SECONDS = 60, 300
_MIN_STEADY_SECONDS = 1800
_PROBE_LAG = timedelta(minutes=5)
_MIN_IDLE_TIME = timedelta(minutes=10)
_MAX_QUOTE_LENGTH = 120
_MAX_NORMAL_ERRORS = 0.01
_REQUEST_MEASURES = (Measure.LATENCY, Measure.ERRORS)
_IPV4 = re.compile(r"\b\d{1,3}(?:\.\d{1,3}){3}\b")
_TIME_FUNCTION = re.compile(r"\b(?:predict_linear|deriv|time)\s*\(")
_STORAGE_LABELS = frozenset(("persistentvolumeclaim", "mountpoint", "resourcequota", "queue", "consumergroup"))


def exclude_chronic_errors(case: Case) -> Case:
    """Return a case whose log searches skip chronic errors. The given case must not be used afterwards."""
    filtered = _exclude(case, (pair for w in case.workloads for pair in _iter_chronic_groups(case, w)))
    if filtered is not case:
        case.close()
    return filtered


def exclude_steady_errors(case: Case, keep: Collection[str] = ()) -> Case:
    """Return a case that also skips steady errors outside the workloads in ``keep``, or else the same case.

    A steady error has a flat rate throughout a long log. Unlike a chronic one, it is not known to predate the symptom.
    """
    return _exclude(case, (pair for w in case.workloads if w.ref not in keep for pair in _iter_steady_groups(case, w)))


def has_steady_errors(case: Case, refs: Collection[str]) -> bool:
    """Return True if one of the workloads logs a steady error."""
    return any(any(_iter_steady_groups(case, w)) for w in case.workloads if w.ref in refs)


def find_linked_workloads(case: Case) -> set[str]:
    """Return the workloads whose steady errors can explain a failure that is equally old, or the user's target."""
    graph = build_call_graph(case)
    failing = {w.ref for w in case.workloads if w.ref in case.target_refs or _has_steady_failures(case, w)}
    linked = failing.union(*(transitive_callees(graph, ref) for ref in failing))
    errors = (groups[-1].line for ref in failing for _, groups in _iter_steady_groups(case, case.by_ref[ref]))
    upstreams = {address for line in errors for address in _IPV4.findall(line)}  # a proxy logs the pod's address
    linked |= {w.ref for w in case.workloads if any(fields.text(p, "status", "podIP") in upstreams for p in w.ready)}
    for database in filter(detect_datastore, case.workloads):
        for client in (w for w in case.workloads if w.namespace == database.namespace and not detect_datastore(w)):
            if _list_signatures(case, database) & _list_signatures(case, client):
                linked |= {database.ref, client.ref}
    return linked


def _has_steady_failures(case: Case, workload: Workload) -> bool:
    """Return True if the steady errors include many failed requests, or the latest attempts of an operation.

    If metrics show no symptom, an error that merely repeats is not treated as an operation.
    """
    steady: dict[IndexedLog, set[str]] = {}
    for log, groups in _iter_steady_groups(case, workload):
        steady.setdefault(log, set()).update(group.line for group in groups)
    return any(
        (is_serving(log) is False and any(parse_http_status(line) >= "4" for line in lines))
        or _is_idle_after(case, log, lines)
        or any(
            f.line in lines and (f.is_identified or not is_quiet(case)) for f in iter_failed_operations(log, case.now)
        )
        for log, lines in steady.items()
    )


def _is_idle_after(case: Case, log: IndexedLog, lines: Collection[str]) -> bool:
    """Return True if one of the lines ends a log that has long been silent, so the last attempt failed."""
    last = (g.last for g in log.remarks if g.line in lines and log.get_time_after(g.last) <= MAX_ATTEMPT_TAIL)
    return any((get_age(log, index, case.now) or timedelta()) >= _MIN_IDLE_TIME for index in last)


@cached_per_case
def _list_signatures(case: Case, workload: Workload) -> set[str]:
    """Return the names of the known errors that the workload logs at a flat rate."""
    flat = [*_iter_steady_groups(case, workload), *((log, log.excluded) for log in case.listen_to(workload))]
    return {
        error.name for log, groups in flat for group in groups if (error := _match_signature(case, log, group.line))
    }


def has_gradual_alert(case: Case) -> bool:
    """Return True if an alert may report the accumulated effect of a steady error, such as a full disk."""
    return any(_is_gradual(case, alert) for alert, _ in _list_alerts(case))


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


def _exclude(case: Case, errors: _LogGroups) -> Case:
    excluded: dict[IndexedLog, list[LineGroup]] = {}
    for log, groups in errors:
        excluded.setdefault(log, list(log.excluded)).extend(groups)
    if not excluded:
        return case
    indexed = {id(log): case.listen(log) for log in (*case.evidence.logs, *case.evidence.baseline_logs)}
    indexed |= {id(log.log): log.exclude(groups) for log, groups in excluded.items()}
    return replace(case, indexed_logs=indexed)


def describe_chronic_error(case: Case) -> str:
    """Return a summary clause that quotes the most frequent chronic error in scope, or an empty string."""
    in_scope = (w for w in case.workloads if case.indexed_logs and case.is_in_scope(w.ref, w.namespace))
    errors = [(w, log.log, group) for w in in_scope for log in case.listen_to(w) for group in log.excluded]
    if not errors:
        return ""
    workload, log, group = max(errors, key=lambda error: (bool(is_error(error[2].line)), error[2].count))
    quote = extract_message(citing.cite_log(log, group.line).value, _MAX_QUOTE_LENGTH)
    return f"; {workload.ref} logs a chronic error at its usual rate ({quote})"


def assess_trend(case: Case, citation: Citation) -> Trend:
    """Return the trend of a cited log line at the symptom's onset. A state that is logged only once has none."""
    located = locate_quote(case, citation.ref, citation.value) if _list_onsets(case) else None
    if located is None or is_in_force(case, *located) or is_permanent(located[1][-1]):
        return Trend.UNKNOWN
    log, groups = located
    pod = case.find(kinds.POD, log.log.namespace, log.log.pod)
    workload = case.workload_of(pod) if pod is not None else None
    if workload is None or case.list_unhealthy_pods(workload):
        return Trend.UNKNOWN
    occurrences = _build_history(case, workload, log.log.container).count(*{mask_variables(g.line) for g in groups})
    return occurrences.assess_trend(_find_onset(case, workload))


def _iter_chronic_groups(case: Case, workload: Workload) -> _LogGroups:
    """Yield the lines of each chronic error. With no symptom to compare with, requests must be seen to succeed."""
    for history in _iter_histories(case, workload):
        onset = _find_onset(case, workload)
        if history.has_baseline(onset) and (_list_onsets(case) or is_working(case, workload)):
            yield from _iter_flat_groups(case, history, onset, keep_requests=not _list_onsets(case))


def _iter_steady_groups(case: Case, workload: Workload) -> _LogGroups:
    """Yield the lines of each error whose rate has been flat since long before the first alert or pod failure."""
    for history in () if case.evidence.pasted else _iter_histories(case, workload):
        since = _limit_baseline(case, workload, _date_first_report(case) - _MIN_STEADY_SECONDS)
        if history.has_baseline(since):
            yield from _iter_flat_groups(case, history, since, keep_requests=False)


def _iter_histories(case: Case, workload: Workload) -> Iterator[MessageHistory]:
    for container in sorted({log.container for pod in workload.ready for log in case.logs(pod)}):
        yield _build_history(case, workload, container)


def _iter_flat_groups(case: Case, history: MessageHistory, onset: float, *, keep_requests: bool) -> _LogGroups:
    for key, by_log in history.messages.items():
        groups = [group for groups in by_log.values() for group in groups]
        if keep_requests and parse_http_status(groups[0].line) >= "4":
            continue  # failing requests may be the only symptom
        is_repeated = len(groups) > 1 or groups[0].count > 1
        if (
            is_repeated
            and _is_suspect(case, next(iter(by_log)), groups[0].line)
            and history.count(key).assess_trend(onset) is Trend.CHRONIC
        ):
            yield from by_log.items()


def _is_suspect(case: Case, log: IndexedLog, line: str) -> bool:
    """Return True for a line that an analyser may take for a failure."""
    if get_severity(line) >= Level.WARN or is_error(line) or match_failure(line):
        return True
    return _match_signature(case, log, line) is not None


def _match_signature(case: Case, log: IndexedLog, line: str) -> KnownError | None:
    candidates = case.memoize(("known errors", log), lambda: prefilter_known_errors(log.substring_index))
    match = match_known_error(candidates, line)
    return match.error if match else None


def is_working(case: Case, workload: Workload) -> bool:
    """Return True if the workload or a caller serves requests, and none of them fails requests."""
    refs = {workload.ref, *transitive_callers(build_call_graph(case), workload.ref)}
    states = {state for ref in refs for state in _list_serving_states(case, case.by_ref[ref])}
    return False not in states and (True in states or not refs.isdisjoint(case.find_serving(case)))


@cached_per_case
def _list_serving_states(case: Case, workload: Workload) -> list[bool | None]:
    return [is_serving(log) for log in case.listen_to(workload) if not log.log.previous]


@cached_per_case
def _build_history(case: Case, workload: Workload, container: str) -> MessageHistory:
    resolve = get_subject_resolver(case).resolve_workload
    current = (log for pod in workload.ready if not case.is_unhealthy(pod) for log in case.logs(pod, container))
    past = (log for log in case.evidence.baseline_logs if log.container == container and log.lines)
    return MessageHistory(
        [case.listen(log) for log in current if log.lines and not (log.previous or log.sampled)],
        [case.listen(log) for log in past if resolve(log.namespace, log.pod) == workload.ref],
        case.evidence.captured_at,
    )


def _find_onset(case: Case, workload: Workload) -> float:
    """Return the Unix time before which the workload's logs are a baseline."""
    return _limit_baseline(case, workload, min(_list_onsets(case), default=(case.now - MAX_ALERT_DELAY).timestamp()))


def _limit_baseline(case: Case, workload: Workload, onset: float) -> float:
    """Return the onset, or the time of the workload's recent rollout if that is earlier."""
    if workload.namespace == SYSTEM and case.unhealthy_pods:
        return 0.0  # an add-on can be broken for days before a new pod or node needs it
    if workload.recent_rollout and workload.rollout_age is not None:
        return min(onset, (case.now - workload.rollout_age).timestamp())
    return onset


@cached_per_case
def _list_onsets(case: Case) -> Iterator[float]:
    """Yield the earliest Unix time at which each symptom outside the logs may have begun, or 0 if that is unknown."""
    alerts, failing = _list_alerts(case), _list_pod_onsets(case)
    yield from (_date_alert(case, alert, ref) for alert, ref in alerts)
    yield from failing
    if case.evidence.pasted or not (alerts or failing or is_quiet(case)):
        yield 0.0


@cached_per_case
def _date_first_report(case: Case) -> float:
    """Return the Unix time of the first alert or pod failure, or else the present."""
    alerted = (alert.starts_at.timestamp() for alert, _ in _list_alerts(case))
    return min([case.now.timestamp(), *alerted, *_list_pod_onsets(case)])


def _list_alerts(case: Case) -> list[tuple[Alert, str]]:
    """Return each unexplained alert with its workload's reference, which may be empty."""
    alerts = {id(a): (a, "") for a in find_unexplained_alerts(case)}
    alerts |= {id(a): (a, w.ref) for a, w in find_workload_alerts(case) if find_explanation(case, a) is None}
    return list(alerts.values())


def _list_pod_onsets(case: Case) -> list[float]:
    return [_date_pod_failure(pod) for w, pod in case.unhealthy_pods if case.is_in_scope(w.ref, w.namespace)]


@cached_per_case
def is_quiet(case: Case) -> bool:
    """Return True if telemetry was read, and neither a user nor a custom resource's status reports a problem."""
    if case.target_refs or not (case.evidence.series or case.evidence.metrics or case.evidence.spans):
        return False
    built_in = {kind.resource for kind in kinds.ALL}
    custom = (obj for resource, group in case.evidence.objects.items() if resource not in built_in for obj in group)
    return not any(map(find_status_problems, custom))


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
    for symptom in case.evidence.symptoms:
        if symptom.fingerprint == alert.fingerprint and symptom.traffic is not None:
            return symptom.step.last_normal_at if symptom.step else 0.0
    if is_status_or_scrape_alert(alert):
        return alerted_at - MAX_ALERT_DELAY.total_seconds()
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
