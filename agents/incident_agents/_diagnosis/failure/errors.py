"""Choose the error that a diagnosis quotes. Every summary and output takes its quotation from here."""

import math
from collections.abc import Sequence

from incident_agents._diagnosis.attribution.outages import build_request_graph
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.complaints.collection import Complaint, Source
from incident_agents._diagnosis.complaints.relevance import list_actionable, list_relevant, score_message
from incident_agents._diagnosis.complaints.signs import extract_features
from incident_agents._diagnosis.failure.fit import assess_fit, list_fits
from incident_agents._diagnosis.failure.messages import EXCEPTION, Message
from incident_agents._diagnosis.failure.requests import FailedRequests, count_failed_requests
from incident_agents._diagnosis.symptoms.log_highlights import is_follow_up_error, is_uninformative
from incident_agents._diagnosis.topology.calls import transitive_callees
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.tables.cause.facts import FITS, Fit
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.errors import (
    get_severity,
    has_error_wording,
    is_error_line,
    is_served_request,
    parse_http_status,
    states_reason,
)
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.statement import Citation, CitationKind

_MAX_MESSAGE_LENGTH = 300
_MIN_RATE_RATIO = 1 / 3
_SOURCES = {CitationKind.LOG: Source.LOG, CitationKind.EVENT: Source.EVENT}


def choose_error(
    case: Case, refs: frozenset[str] | None = None, cited: Sequence[Citation] = (), *, min_score: float | None = None
) -> Complaint | None:
    """Return the error that belongs to the failure of the given objects or of the whole scope, or None.

    Where failed requests can be counted, a log line must fit them. Elsewhere it is enough that nothing speaks against
    it, and the wording decides. Among the errors that qualify, one that is already ``cited`` is preferred.
    For given objects, wording alone selects a message only above ``min_score``.
    """
    path = _list_path(case, refs)
    counted = next(filter(None, (count_failed_requests(case, workload) for workload in path)), None)
    has_failing_pods = any(
        case.is_in_scope(w.ref, w.namespace) if refs is None else w.ref in refs for w, _ in case.unhealthy_pods
    )

    def qualifies(error: Complaint) -> bool:
        fit = assess_fit(case, error.citation)
        if not counted or has_failing_pods:
            return fit not in Fit.SPORADIC | Fit.BACKGROUND
        is_on_path = any(workload.ref in error.refs for workload in path)
        return fit in FITS or (
            fit is Fit.UNKNOWN and (error.citation in cited or (is_on_path and error.source is not Source.LOG))
        )

    quotable = sorted(
        filter(_is_quotable, cited), key=lambda c: c.kind is not CitationKind.LOG or not is_error_line(c.value)
    )
    if error := next(filter(qualifies, (_describe(case, citation) for citation in quotable)), None):
        return error
    if counted and not has_failing_pods and (error := _choose_request_error(case, path, counted)):
        return error
    if refs is None:
        candidates = list_relevant(case)
    else:
        candidates = [] if min_score is None else list_actionable(case, refs, min_score)
    return max(filter(qualifies, candidates), key=lambda error: score_message(case, error), default=None)


def is_new_error(case: Case, error: Complaint) -> bool:
    """Return False for a log line that is no error, has stopped, or was as frequent before the outage."""
    if error.source is not Source.LOG or assess_fit(case, error.citation) in FITS:
        return True
    return is_error_line(error.citation.value) and extract_features(case, error).isdisjoint({"steady", "over"})


def _list_path(case: Case, refs: frozenset[str] | None) -> list[Workload]:
    """Return the workloads and their dependencies."""
    roots = {w.ref for w in case.workloads if (case.is_in_scope(w.ref, w.namespace) if refs is None else w.ref in refs)}
    path = roots.union(*(transitive_callees(build_request_graph(case), ref) for ref in roots))
    return [w for w in case.workloads if w.ref in path]


def _choose_request_error(case: Case, workloads: Sequence[Workload], failed: FailedRequests) -> Complaint | None:
    """Return the most informative of the errors that fit the failed requests."""
    fitting = [message for w in workloads for message, fit in list_fits(case, w) if fit in FITS]
    for message in sorted(fitting, key=lambda message: _rank_message(case, message, failed), reverse=True):
        log, groups = next(iter(message.groups.items()))
        if _is_quotable(citation := citing.cite_log(log.log, groups[-1].line)):
            return _describe(case, citation)
    return None


def _rank_message(case: Case, message: Message, failed: FailedRequests) -> tuple[float, ...]:
    """Prefer a reason to a response or a stack frame, and the deepest workload, whose error its callers pass on."""
    line, failed = message.line, count_failed_requests(case, message.workload) or failed
    ratio = message.variants.measure_rate(failed.onset[1]) / failed.per_pod_second
    is_exception = EXCEPTION.search(line) is not None
    return (
        not (parse_http_status(line) and not has_error_wording(line)) and not line[:1].isspace(),
        ratio >= _MIN_RATE_RATIO,
        not is_follow_up_error(line),
        is_exception or is_error_line(line),
        -len(transitive_callees(build_request_graph(case), message.workload.ref)),
        not (is_uninformative(line) or line.startswith("Traceback ")),
        -round(abs(math.log2(ratio))) if ratio else -math.inf,
        is_exception + states_reason(line),
        get_severity(line),
        len(message.seen.times),
    )


def _is_quotable(citation: Citation) -> bool:
    """Return False for a success, and for a response whose message says nothing of its failure."""
    if citation.kind is not CitationKind.LOG:
        return citation.kind is CitationKind.EVENT
    status, message = parse_http_status(citation.value), extract_message(citation.value)
    return not status or (
        not is_served_request(citation.value)
        and (status in message or has_error_wording(message) or get_severity(citation.value) >= Level.ERROR)
    )


def _describe(case: Case, citation: Citation) -> Complaint:
    source = citation.source
    pod = case.find(kinds.POD, source.namespace, source.name) if source.kind == "Pod" else None
    workload = case.workload_of(pod) if pod is not None else None
    return Complaint(
        message=extract_message(citation.value, _MAX_MESSAGE_LENGTH),
        source=_SOURCES[citation.kind],
        citation=citation,
        subject=workload.target if workload else None,
        refs=frozenset({source.object_ref, workload.ref} if workload else {source.object_ref}),
        level=get_severity(citation.value),
    )
