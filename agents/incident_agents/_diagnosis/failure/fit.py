"""Decide whether a logged error belongs to the failure: by its onset, its rate, or the pods that log it."""

import math
import re
from bisect import bisect_left
from collections.abc import Sequence

from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.failure.messages import Message, find_start, is_state, list_messages, names_dependency
from incident_agents._diagnosis.failure.requests import (
    FailedRequests,
    count_failed_requests,
    has_failing_log,
    is_working,
)
from incident_agents._diagnosis.failure.steady import (
    find_linked_workloads,
    find_logged_onset,
    is_steady,
    is_undisturbed,
)
from incident_agents._diagnosis.failure.timing import (
    find_baseline_end,
    find_onset,
    has_gradual_alert,
    has_telemetry,
    is_quiet,
    limit_baseline,
)
from incident_agents._diagnosis.failure.usual import estimate_ratio, find_usual_responses, predates_releases
from incident_agents._diagnosis.onset import MAX_ALERT_DELAY
from incident_agents._diagnosis.symptoms.rejected_requests import find_rejected_requests
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._core.tables.cause.facts import FITS, Fit
from incident_commander._facts.kube import fields
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.attempts import MAX_ATTEMPT_TAIL
from incident_commander._facts.logs.course import MAX_USUAL_ERROR_RATIO
from incident_commander._facts.logs.errors import get_severity, is_error, parse_http_status
from incident_commander._facts.logs.rates import MAX_RATE_FACTOR, Trend, mask_variables
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander.api import kinds
from incident_commander.api.statement import Citation, CitationKind

_UNDECIDED = Fit.RATE | Fit.UNKNOWN | Fit.WEAK
_MAX_LEAD_SECONDS, _MAX_LAG_SECONDS = 120, 30
_MIN_QUIET_SECONDS, _MIN_QUIET_INTERVALS = 120, 5
"""How long a log must have been without a rare error, for its first occurrence to be a beginning."""
_SAME_REQUEST_SECONDS, _MAX_SKEW_SECONDS, _MAX_FIRST_ERROR_LEAD_SECONDS = 0.1, 0.5, 5
_MIN_ACCOMPANIED_RATIO, _MIN_REPEATS = 0.8, 5
_TERM, _MIN_SHARED_TERMS = re.compile(r"[A-Za-z]{3,}"), 0.8


def assess_fit(case: Case, citation: Citation) -> Fit:
    """Return whether a cited log line or Event belongs to the failure."""
    if citation.kind is CitationKind.EVENT:
        return _assess_event(case, citation)
    workload = _find_logger(case, citation)
    return _assess_quote(case, workload, citation.value) if workload else Fit.UNKNOWN


def predates_failure(case: Case, citation: Citation) -> bool:
    """Return True for a log line that does not fit the failure, and that ready pods logged well before it."""
    workload, key = _find_logger(case, citation), mask_variables(citation.value)
    onset = min((outage.onset[0] for outage in find_outages(case)), default=None)
    if workload is None or onset is None or case.list_unhealthy_pods(workload):
        return False
    unfitting = (message for message, fit in list_fits(case, workload) if message.key == key and fit not in FITS)
    return any(time < onset - _MAX_LEAD_SECONDS for message in unfitting for time in message.seen.times[:1])


def _find_logger(case: Case, citation: Citation) -> Workload | None:
    source = citation.source
    pod = case.find(kinds.POD, source.namespace, source.name) if citation.kind is CitationKind.LOG else None
    return case.workload_of(pod) if pod is not None else None


@cached_per_case
def _assess_quote(case: Case, workload: Workload, quote: str) -> Fit:
    """Return the fit of the message behind a quotation, which may be redacted and truncated."""
    fits, key = {message.key: fit for message, fit in list_fits(case, workload)}, mask_variables(quote)
    if key in fits:
        return fits[key]
    terms = set(_TERM.findall(key))
    shared, _, closest = max(
        ((sum(t in other for t in terms), -len(other), other) for other in fits), default=(0, 0, "")
    )
    return fits[closest] if shared > _MIN_SHARED_TERMS * len(terms) else Fit.UNKNOWN


def _assess_event(case: Case, citation: Citation) -> Fit:
    """Set aside the Event of a healthy workload that ended before the failure, or was recurring long before it."""
    source, onset = citation.source, find_onset(case)
    kind, events = kinds.find_kind_by_name(source.kind), case.events(citation.ref, citation.path)
    obj = case.find(kind, source.namespace, source.name) if kind else None
    workload = case.workload_of(obj) if obj is not None else None
    if events and workload and _is_shared_with_ready_pod(case, workload, events[0]):
        return Fit.BACKGROUND
    if not events or case.evidence.pasted or (workload and case.list_unhealthy_pods(workload)):
        return Fit.UNKNOWN
    last = fields.parse_moment(event_time(events[0])) or case.now
    if not onset:
        return Fit.BACKGROUND if workload and (case.symptom_at or case.now) - last > MAX_ALERT_DELAY else Fit.UNKNOWN
    first = fields.moment(events[0], "firstTimestamp") if find_outages(case) else None
    return Fit.BACKGROUND if (first or last).timestamp() < onset - _MAX_LEAD_SECONDS else Fit.UNKNOWN


def _is_shared_with_ready_pod(case: Case, workload: Workload, event: Object) -> bool:
    """Return True if a failing workload's healthy pod has kept getting the same Event since it became ready."""
    reason, failing = fields.text(event, "reason"), case.list_unhealthy_pods(workload)
    if not failing or reason == "Unhealthy":  # a ready pod can fail single probes for the same cause
        return False
    return any(
        other.get("message") == event.get("message")
        and (fields.parse_moment(event_time(other)) or case.now) > (readiness_changed_at(pod) or case.now)
        for pod in workload.ready
        if pod not in failing
        for other in case.events(pod, reason)
    )


@cached_per_case
def list_fits(case: Case, workload: Workload) -> Sequence[tuple[Message, Fit]]:
    """Return each error message of the workload with its fit, including those that the case no longer searches."""
    if case.unfiltered is not None:
        return list_fits(case.unfiltered, case.unfiltered.by_ref[workload.ref])
    own = ((message, _assess_message(case, message)) for message in list_messages(case, workload))
    fits = [
        (message, Fit.BACKGROUND if fit in _UNDECIDED and _is_harmless_elsewhere(case, message) else fit)
        for message, fit in own
    ]
    failed = count_failed_requests(case, workload)
    return _drop_coincidences(case, fits, failed) if failed else fits


def _is_harmless_elsewhere(case: Case, message: Message) -> bool:
    """Return True if another workload shows the same message to be chronic, and it is not tied to failed requests."""
    failed = count_failed_requests(case, message.workload)
    is_tied = parse_http_status(message.line) or (failed and _accompanies(message, failed))
    others = find_tolerating(case).get(message.key, set()) - {message.workload.ref}
    return bool(others) and not (is_tied or names_dependency(case, message))


@cached_per_case
def find_tolerating(case: Case) -> dict[str, set[str]]:
    """Return, by message, the workloads that log it at a flat rate while they work, or since before the failure."""
    measured = min((outage.onset[0] for outage in find_outages(case)), default=None)
    tolerating: dict[str, set[str]] = {}
    for workload in case.workloads if has_telemetry(case) else ():
        for message in (m for m in list_messages(case, workload) if m.recurs and m.seen.is_flat()):
            onset = measured or limit_baseline(case, workload, find_onset(case) or find_logged_onset(case) or 0)
            is_unharmed = is_working(case, workload) and not has_gradual_alert(case)
            if is_unharmed or message.seen.assess_trend(onset) is Trend.CHRONIC:
                tolerating.setdefault(message.key, set()).add(workload.ref)
    return tolerating


def _drop_coincidences(
    case: Case, fits: Sequence[tuple[Message, Fit]], failed: FailedRequests
) -> Sequence[tuple[Message, Fit]]:
    """Once the failed requests have their error, treat the recurring errors that fit less well as background."""
    errors = [
        (message, fit)
        for message, fit in fits
        if fit in FITS and message.recurs and not parse_http_status(message.line)
    ]
    if not errors:
        return fits
    is_exact = any(fit is Fit.ONSET or _accompanies(message, failed) for message, fit in errors)

    def is_coincidence(message: Message, fit: Fit) -> bool:
        is_worse = fit is Fit.WEAK or (is_exact and fit is Fit.RATE)
        is_tied = parse_http_status(message.line) or _accompanies(message, failed) or names_dependency(case, message)
        return is_worse and message.recurs and not is_tied

    return [(message, Fit.BACKGROUND if is_coincidence(message, fit) else fit) for message, fit in fits]


def _assess_message(case: Case, message: Message) -> Fit:
    workload = message.workload
    if message.line in find_usual_responses(case, workload):
        return Fit.BACKGROUND
    if case.list_unhealthy_pods(workload):
        return _compare_pods(case, message)
    if (failed := count_failed_requests(case, workload)) is not None:
        return _compare_with_requests(case, message, failed)
    return _compare_with_past(case, message)


def _compare_with_past(case: Case, message: Message) -> Fit:
    """Compare a ready workload's message with its own earlier rate, where no failed requests can be counted."""
    workload = message.workload
    is_request = parse_http_status(message.line) >= "4"  # failing requests may be the only symptom
    if not is_request and _is_tolerated(case, message):
        return Fit.BACKGROUND if has_telemetry(case) else Fit.STEADY
    trend = message.seen.assess_trend(baseline_end := find_baseline_end(case, workload))
    if trend is Trend.RISEN and not message.is_from_startup:
        return Fit.ONSET
    if find_onset(case) is None:
        logged = find_logged_onset(case) if has_telemetry(case) and not is_request else None
        if logged and message.seen.assess_trend(limit_baseline(case, workload, logged)) is Trend.CHRONIC:
            return Fit.BACKGROUND
    elif trend is Trend.CHRONIC:
        return Fit.BACKGROUND
    elif trend is Trend.SPORADIC and not is_state(case, message):
        return (
            Fit.WEAK
            if len(message.seen.times) >= _MIN_REPEATS and message.seen.times[0] >= baseline_end
            else Fit.SPORADIC
        )
    if is_steady(case, message):
        if workload.ref in find_linked_workloads(case):
            return Fit.WEAK
        return Fit.BACKGROUND if is_quiet(case) or is_undisturbed(case) or find_onset(case) is not None else Fit.STEADY
    if not message.seen.is_flat():
        return Fit.ONSET
    is_unconnected = has_telemetry(case) and message.recurs and not names_dependency(case, message)
    return Fit.WEAK if is_unconnected and not workload.recent_rollout else Fit.UNKNOWN


def _is_tolerated(case: Case, message: Message) -> bool:
    """Return True if nothing is seen to fail, and the workload serves its requests while it keeps logging this."""
    if find_onset(case) is not None or find_rejected_requests(case) or not is_working(case, message.workload):
        return False
    if not message.seen.is_flat() or is_state(case, message):
        return False
    if has_telemetry(case):
        return True
    is_rare = message.recurs and estimate_ratio(case, message) <= MAX_USUAL_ERROR_RATIO
    return is_rare and not has_failing_log(case) and predates_releases(case, message.workload, message.seen)


def _compare_with_requests(case: Case, message: Message, failed: FailedRequests) -> Fit:
    """Compare the message's beginning and rate with those of the failed requests."""
    seen, (earliest, latest) = message.seen, failed.onset
    if failed.times and parse_http_status(message.line) >= "5":
        return Fit.RATE  # it is one of the counted requests
    trend = seen.assess_trend(earliest)
    if trend is Trend.CHRONIC and not _accompanies(message, failed):
        return Fit.BACKGROUND
    has_ended = not message.recurs and case.now.timestamp() - message.variants.times[-1] > _MAX_LAG_SECONDS
    has_rate = not (message.is_from_startup or has_ended)
    if (trend is Trend.RISEN and has_rate) or (message.recurs and not seen.is_flat()):
        return Fit.ONSET
    factor = message.variants.measure_rate(latest) / failed.per_pod_second
    if factor * MAX_RATE_FACTOR >= 1 and has_rate:
        if find_onset(case) is None and _misses_failures(message, failed):  # in an outage, it may be a retry loop
            return Fit.WEAK if names_dependency(case, message) else Fit.BACKGROUND
        return Fit.RATE if factor <= MAX_RATE_FACTOR or _accompanies(message, failed) else Fit.WEAK
    first = message.variants.times[0]
    if earliest - _MAX_LEAD_SECONDS <= first <= latest + _MAX_LAG_SECONDS:
        interval = 1 / message.variants.measure_rate(first) if len(message.variants.times) > 1 else math.inf
        min_quiet = min(_MIN_QUIET_SECONDS, _MIN_QUIET_INTERVALS * interval)
        was_quiet = any(min(end, first) - start >= min_quiet for start, end in seen.windows)
        lead = _SAME_REQUEST_SECONDS if message.is_from_startup else _MAX_FIRST_ERROR_LEAD_SECONDS
        is_first_error = not message.recurs and any(
            -_SAME_REQUEST_SECONDS <= at - first <= lead for at in failed.times[:1]
        )
        if (was_quiet and not message.is_from_startup) or is_first_error:
            return Fit.ONSET
    if message.recurs:
        return Fit.BACKGROUND
    if is_state(case, message):
        return Fit.UNKNOWN
    return Fit.WEAK if message.is_from_startup and first >= earliest - _MAX_LEAD_SECONDS else Fit.BACKGROUND


def _accompanies(message: Message, failed: FailedRequests) -> bool:
    """Return True if the message is nearly always logged together with a failed request."""
    times = message.seen.times
    return _count_near(times, failed.times, _SAME_REQUEST_SECONDS) >= _MIN_ACCOMPANIED_RATIO * len(times)


def _misses_failures(message: Message, failed: FailedRequests) -> bool:
    """Return True if the message is seldom logged near a failed request, so that only their rates are alike."""
    logged = failed.times or failed.caller_times
    times = [at for at in message.seen.times if logged and logged[0] <= at <= logged[-1]]
    return len(times) >= _MIN_REPEATS and MAX_RATE_FACTOR * _count_near(times, logged, _MAX_SKEW_SECONDS) < len(times)


def _count_near(times: Sequence[float], others: Sequence[float], seconds: float) -> int:
    return sum(bisect_left(others, at - seconds) < bisect_left(others, at + seconds) for at in times)


def _compare_pods(case: Case, message: Message) -> Fit:
    """Compare the failing pods with their own past and with their healthy peers."""
    workload = message.workload
    failing = set(map(fields.name, case.list_unhealthy_pods(workload)))
    peers = [log for log in case.listen_to(workload) if log.log.pod not in failing and not log.log.previous]
    trend = message.seen.assess_trend(find_baseline_end(case, workload))
    is_routine = message.is_from_startup or (is_working(case, workload) and message.seen.is_flat())
    if trend is Trend.CHRONIC or (is_routine and any(log.log.pod not in failing for log in message.groups)):
        return Fit.BACKGROUND
    if all(log.log.pod in failing for log in message.groups):
        would_show = (
            any(find_start(case, log) for log in peers) if message.is_from_startup else message.recurs and peers
        )
        if would_show:
            return Fit.LOCATION
    is_warning = message.is_from_startup and get_severity(message.line) is Level.WARN
    if is_warning and not is_state(case, message) and not _is_exit_reason(message):
        return Fit.BACKGROUND  # a process continues after a warning, and a new pod does not make it new
    return Fit.ONSET if trend is Trend.RISEN and not message.is_from_startup else Fit.UNKNOWN


def _is_exit_reason(message: Message) -> bool:
    """Return True if only warnings explain an exit: the message ends a previous run that logged no error."""
    return any(
        log.log.previous
        and log.get_time_after(groups[-1].last) <= MAX_ATTEMPT_TAIL
        and not any(is_error(group.line) for group in log.remarks)
        for log, groups in message.groups.items()
    )
