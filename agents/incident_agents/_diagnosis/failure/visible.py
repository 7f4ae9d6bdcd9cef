"""Find failures that rule out a Healthy verdict although every pod is ready."""

import re
from collections.abc import Iterator
from datetime import timedelta
from itertools import chain, islice

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.complaints.relevance import is_routine_database_message
from incident_agents._diagnosis.failure.fit import assess_fit, find_tolerating
from incident_agents._diagnosis.failure.measured import iter_degraded_requests, iter_growing_backlogs
from incident_agents._diagnosis.failure.messages import EXCEPTION, match_signature
from incident_agents._diagnosis.failure.requests import is_working
from incident_agents._diagnosis.failure.timing import has_telemetry
from incident_agents._diagnosis.failure.usual import is_usual_rejection, list_unusual_operations
from incident_agents._diagnosis.symptoms.known_errors import ROUTINE_ERRORS, match_known_error
from incident_agents._diagnosis.symptoms.log_errors import assess_lines, is_cleared, is_permanent, locate_quote
from incident_agents._diagnosis.symptoms.log_highlights import is_vague_error
from incident_agents._diagnosis.symptoms.membership import list_standalone_messages
from incident_agents._diagnosis.symptoms.present import Symptom
from incident_agents._diagnosis.symptoms.probe_echoes import find_probe_noise
from incident_agents._diagnosis.topology.callers import known_services
from incident_agents._diagnosis.topology.endpoints import cite_endpoints, count_ready_endpoints
from incident_agents._diagnosis.topology.ingresses import find_ingresses_for
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._core.tables.cause.facts import Fit
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.listing import SYSTEM
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.attempts import (
    CLOSED,
    MAX_ATTEMPT_TAIL,
    MIN_ATTEMPTS,
    MIN_VAGUE_ATTEMPTS,
    iter_recurring_outages,
    iter_unserved_routes,
)
from incident_commander._facts.logs.course import Course, get_age
from incident_commander._facts.logs.errors import (
    get_severity,
    has_error_wording,
    is_below_warning,
    is_error,
    is_success,
    parse_http_status,
    reports_failure,
)
from incident_commander._facts.logs.failures import FailureKind, match_failure
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.rates import mask_variables
from incident_commander._facts.logs.transcript import RECENCY_CURRENT, IndexedLog
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

_MAX_QUOTE_LENGTH, _MAX_PASTED_LINES, _MAX_PASTED_ERRORS = 200, 400, 20
_MAX_DISRUPTION = timedelta(minutes=10)
"""Errors that span less time may come from a restart or a rollout."""
_MIN_FAILURES_WHILE_SERVING, _MAX_RECOGNISED_ERRORS = 10, 10
_PROXY_FAILURES = ("502", "503", "504")
_COMPONENT_STATUS = re.compile(r"(?:scheduler|controller-manager) +Unhealthy .*//127\.0\.0\.1:.*connection refused")
"""The deprecated ``kubectl get componentstatuses`` probes ports that a healthy control plane does not open."""


@cached_per_case
def find_visible_failure(case: Case) -> Symptom | None:
    """Return the first failure that logs, endpoints, pasted text or metrics show."""
    quotes = _cite_pasted_failures(case) if case.evidence.pasted else ()
    pasted = (
        Symptom(f"the input shows a failure ({_quote(citation)})", citations=(citation,))
        for citation in sorted(quotes, key=lambda quote: is_vague_error(quote.value))
    )
    operations = list(_iter_failed_operations(case))
    return next(
        chain(
            (failure for failure in operations if not failure.is_chronic),
            _iter_empty_services(case),
            _iter_unmeasured_errors(case),
            _iter_lasting_errors(case),
            pasted,
            iter_degraded_requests(case),
            iter_growing_backlogs(case),
            _iter_unrecovered_errors(case),
            operations,
        ),
        None,
    )


def _quote(citation: Citation) -> str:
    return extract_message(citation.value, _MAX_QUOTE_LENGTH)


def _is_routine(case: Case, log: IndexedLog, line: str) -> bool:
    """Return True for an error that a TCP probe or a database's client causes."""
    source = case.unfiltered or case
    noise = find_probe_noise(source, source.listen(log.log))
    is_probe = noise is not None and log.get_timestamp(log.log.lines.index(line)) in noise.times
    return is_probe or is_routine_database_message(line)


def _iter_failed_operations(case: Case) -> Iterator[Symptom]:
    for workload in (w for w in case.workloads if w.ready and case.is_in_scope(w.ref, w.namespace)):
        for log in (log for log in case.listen_to(workload) if not (log.log.previous or log.log.sampled)):
            for failed in list_unusual_operations(case, workload, log):
                is_chronic = any(group.line == failed.line for group in log.excluded)
                is_minor = is_chronic or failed.count < _MIN_FAILURES_WHILE_SERVING
                is_tolerated = is_minor and not failed.is_identified and _is_harmless(case, workload, failed.line)
                if not (is_tolerated or _is_routine(case, log, failed.line)):
                    cited = citing.cite_log(log.log, failed.line)
                    problem = f"a chronic error {failed.count} times" if is_chronic else f"{failed.count} failures"
                    description = f"{workload.ref} logged {problem} with no success since ({_quote(cited)})"
                    yield Symptom(description, citations=(cited,), suspect=workload.target, is_chronic=is_chronic)
            unserved = (
                r for r in iter_unserved_routes(log, case.now) if not is_usual_rejection(case, workload, log, r[1])
            )
            for problem, line in chain(unserved, iter_recurring_outages(log, case.now)):
                cited = citing.cite_log(log.log, line)
                description = f"{workload.ref} logged {problem} ({_quote(cited)})"
                yield Symptom(description, citations=(cited,), suspect=workload.target)


def _is_harmless(case: Case, workload: Workload, line: str) -> bool:
    """Return True if the workload serves its requests despite the error, or another one does."""
    others = find_tolerating(case.unfiltered or case).get(mask_variables(line), ())
    return any(is_working(case, case.by_ref[ref]) for ref in (workload.ref, *others))


def _iter_unrecovered_errors(case: Case) -> Iterator[Symptom]:
    """Yield the recognised errors that are no longer logged, where silence does not indicate a recovery."""
    for workload in _list_applications(case):
        states = (citing.cite_log(*message) for message in list_standalone_messages(case, workload))
        errors = () if is_working(case, workload) else _cite_recognised_errors(case, workload)
        for cited in chain(states, (c for c in errors if _is_last_attempt(case, c) and not is_cleared(case, c))):
            description = f"{workload.ref} logged a failure and no recovery ({_quote(cited)})"
            yield Symptom(description, citations=(cited,), suspect=workload.target)


def _iter_unmeasured_errors(case: Case) -> Iterator[Symptom]:
    """Yield the recognised steady errors that no metric shows to be harmless."""
    for workload in _list_applications(case):
        for cited in _cite_recognised_errors(case, workload):
            if (
                assess_fit(case, cited) is Fit.STEADY
                and assess_lines(case, [cited]) >= Course.RECENT
                and _is_lasting(case, workload, cited)
            ):
                description = f"{workload.ref} logs a chronic error of unknown impact ({_quote(cited)})"
                yield Symptom(description, citations=(cited,), is_chronic=True)


def _list_applications(case: Case) -> list[Workload]:
    return [w for w in case.workloads if w.namespace != SYSTEM and case.is_in_scope(w.ref, w.namespace)]


@cached_per_case
def _cite_recognised_errors(case: Case, workload: Workload) -> Iterator[Citation]:
    for log in (log for log in case.listen_to(workload) if not log.log.previous):
        lines = (group.line for group in reversed(log.remarks) if _is_recognised(case, log, group.line))
        yield from (citing.cite_log(log.log, line) for line in islice(lines, _MAX_RECOGNISED_ERRORS))


def _is_recognised(case: Case, log: IndexedLog, line: str) -> bool:
    """Return True for a known error, a failed request, and a failed call other than a closed connection."""
    if (known := match_signature(case, log, line)) is not None:
        return not known.asked and (known.quiet or known.unnoticed or not is_below_warning(line))
    if (
        not has_telemetry(case)
        and is_error(line)
        and (parse_http_status(line) in _PROXY_FAILURES or match_known_error(ROUTINE_ERRORS, line))
    ):
        return True  # these also occur in normal operation, but no metric shows how often
    call = None if is_below_warning(line) or CLOSED.search(line.lower()) else match_failure(line)
    return call is not None and bool(
        (is_error(line) and call.kind is not FailureKind.PERMISSION)
        or EXCEPTION.search(line)
        or call.kind is FailureKind.TLS
    )


def _is_last_attempt(case: Case, citation: Citation) -> bool:
    """Return True if a long series of the cited error ends a log that also records each attempt."""
    located = locate_quote(case, citation.ref, citation.value)
    if located is None or located[0].log.previous:
        return False
    log, groups = located
    indexes = sorted(n for group in groups for n in group.indexes)
    activity = (group for group in log.remarks if is_error(group.line) is False and not reports_failure(group.line))
    return (
        log.get_time_after(indexes[0]) >= _MAX_DISRUPTION
        and log.get_time_after(indexes[-1]) <= MAX_ATTEMPT_TAIL
        and sum(n > indexes[0] for group in activity for n in group.indexes) + 1 >= len(indexes) >= MIN_VAGUE_ATTEMPTS
    )


def _iter_lasting_errors(case: Case) -> Iterator[Symptom]:
    """Yield the recognised errors that recur and are neither chronic nor resolved, but have no known impact."""
    for workload in _list_applications(case):
        current = (
            c
            for c in _cite_recognised_errors(case, workload)
            if parse_http_status(c.value) or assess_lines(case, [c]) is not Course.ENDED
        )
        for cited in (c for c in current if _is_lasting(case, workload, c) and not _is_handled(case, workload, c)):
            description = f"{workload.ref} has an unresolved error ({_quote(cited)})"
            yield Symptom(description, citations=(cited,), suspect=workload.target)


def _is_lasting(case: Case, workload: Workload, citation: Citation) -> bool:
    """Return True if the cited error is permanent, or recurs over time or across replicas."""
    located = locate_quote(case, citation.ref, citation.value)
    if located is None or located[0].log.previous:
        return False
    log, groups = located
    count, key = sum(group.count for group in groups), mask_variables(groups[-1].line)
    first, last = (get_age(log, n, case.now) for n in (min(group.indexes[0] for group in groups), groups[-1].last))
    if first is None or last is None:
        if get_severity(citation.value) is Level.WARN:
            return False
        if (
            max(group.count for group in groups) >= MIN_VAGUE_ATTEMPTS
            and log.recency(groups[-1].last) >= RECENCY_CURRENT
        ):
            return True
    elif is_permanent(groups[-1]) and first >= _MAX_DISRUPTION:
        return True
    elif count >= MIN_ATTEMPTS:
        are_requests = parse_http_status(citation.value) >= "4" and count >= _MIN_FAILURES_WHILE_SERVING
        return first - last >= _MAX_DISRUPTION or (are_requests and last < _MAX_DISRUPTION)
    peers = (w for w in case.workloads if (w.namespace, w.image) == (workload.namespace, workload.image))
    replicas = (other for peer in peers for other in case.listen_to(peer) if other.log.pod != log.log.pod)
    return any(mask_variables(group.line) == key for other in replicas for group in other.remarks)


def _is_handled(case: Case, workload: Workload, citation: Citation) -> bool:
    """Return True after an all-clear, or if retries succeed and requests are served."""
    is_retried = assess_lines(case, [citation]) is Course.HANDLED
    return is_cleared(case, citation) or (is_retried and is_working(case, workload))


def _iter_empty_services(case: Case) -> Iterator[Symptom]:
    """Yield the Services in scope without ready endpoints. A paste may show only their Endpoints."""
    for obj in chain(*map(case.evidence.list_objects, (kinds.SERVICE, kinds.ENDPOINTS, kinds.ENDPOINT_SLICE))):
        namespace = fields.namespace(obj)
        name = fields.text(obj, "metadata", "labels", "kubernetes.io/service-name") or fields.name(obj)
        implied = {"apiVersion": "v1", "kind": "Service", "metadata": {"namespace": namespace, "name": name}}
        service = case.find(kinds.SERVICE, namespace, name) or implied
        ref = build_target_ref(service)
        if (
            (case.is_in_scope(str(ref), namespace) or str(ref) in case.near_refs)
            and count_ready_endpoints(case, service) == 0
            and _needs_endpoints(case, service)
            and (case.evidence.pasted or case.is_target(service) or _has_clients(case, service))
            and (citations := cite_endpoints(case, service))
        ):
            yield Symptom(
                f"{ref} has no ready endpoints (compare its selector with the pod labels)",
                citations=tuple(citations[:1]),
                suspect=ref,
            )


def _has_clients(case: Case, service: Object) -> bool:
    called = (ref for w in case.workloads if w.active_pods for ref in known_services(case, w))
    is_exposed = fields.text(service, "spec", "type") in ("LoadBalancer", "NodePort")
    return is_exposed or any(find_ingresses_for(case, service)) or reference(service) in called


def _needs_endpoints(case: Case, service: Object) -> bool:
    """Return False for an alias, a control plane's scrape target, and the Service of a workload scaled to zero."""
    namespace, spec = fields.namespace(service), fields.mapping(service, "spec")
    if spec.get("type") == "ExternalName" or (namespace == SYSTEM and spec.get("clusterIP", "None") == "None"):
        return False
    selector = fields.strings(spec, "selector")
    idle = (w for w in case.workloads if w.namespace == namespace and not w.active_pods)
    if not selector:
        return case.evidence.pasted and all(w.name != fields.name(service) for w in idle)
    return not any(selects(selector, fields.strings(w.object, "spec", "template", "metadata", "labels")) for w in idle)


def _gives_reason(line: str) -> bool:
    return has_error_wording(line) and not is_below_warning(line) and not line.endswith("?")


def _cite_pasted_failures(case: Case) -> Iterator[Citation]:
    """Cite the failures in a paste's command output and logs, latest first, unless the log shows a recovery."""
    for note in case.evidence.notes:
        lines = reversed(note.lines[-_MAX_PASTED_LINES:])
        yield from (
            citing.cite_note(note, line)
            for line in lines
            if reports_failure(line) and not _COMPONENT_STATUS.search(line)
        )
    for log in map(case.listen, case.evidence.logs):
        groups = log.remarks[-_MAX_PASTED_LINES:]
        recovered_at = max((group.last for group in groups if is_success(group.line)), default=-1)
        recent = [group.line for group in groups if group.last > recovered_at]
        errors = [line for line in recent if reports_failure(line)]
        if all(map(is_vague_error, errors)) and not any(workload.ready for workload in case.workloads):
            # An exit status rarely gives the reason, and a process that rejects its input often just stops.
            reasons = recent if errors else recent[-1:]
            errors += [line for line in reasons if line not in errors and _gives_reason(line)]
        for line in reversed(errors[-_MAX_PASTED_ERRORS:]):
            cited = citing.cite_log(log.log, line)
            if not (_is_routine(case, log, line) or is_cleared(case, cited)):
                yield cited
