"""Find failures that rule out a Healthy verdict although every pod is ready. They never make a finding a cause."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from datetime import timedelta
from itertools import chain

from incident_agents.diagnosis._measured_failures import iter_degraded_requests, iter_growing_backlogs
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.complaints.lead import is_routine_database_message
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.symptoms._chronic import is_working
from incident_agents.diagnosis.symptoms.log_errors import assess_lines, is_cleared, is_permanent, locate_quote
from incident_agents.diagnosis.symptoms.log_highlights import is_vague_error
from incident_agents.diagnosis.symptoms.present import Symptom
from incident_agents.diagnosis.symptoms.probe_echoes import find_probe_noise
from incident_agents.diagnosis.topology.callers import known_services
from incident_agents.diagnosis.topology.endpoints import cite_endpoints, count_ready_endpoints
from incident_agents.diagnosis.topology.ingresses import find_ingresses_for
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.evidence import citing
from incident_commander.evidence.collect.listing import SYSTEM
from incident_commander.evidence.evidence import build_target_ref, reference
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.owners import selects
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs._attempts import (
    MAX_ATTEMPT_TAIL,
    MIN_ATTEMPTS,
    MIN_VAGUE_ATTEMPTS,
    iter_failed_operations,
    iter_recurring_outages,
    iter_unserved_routes,
)
from incident_commander.evidence.logs._course import Course, get_age
from incident_commander.evidence.logs._errors import (
    get_severity,
    has_error_wording,
    is_below_warning,
    is_error,
    is_success,
    parse_http_status,
    reports_failure,
)
from incident_commander.evidence.logs._rates import mask_variables
from incident_commander.evidence.logs.failures import FailureKind, match_failure
from incident_commander.evidence.logs.gist import extract_message
from incident_commander.evidence.logs.transcript import RECENCY_CURRENT, IndexedLog
from incident_commander.ports import Object

_MAX_QUOTE_LENGTH, _MAX_PASTED_LINES, _MAX_PASTED_ERRORS = 200, 400, 20
_MAX_DISRUPTION = timedelta(minutes=10)
"""Errors that span less time may come from a restart or a rollout."""
_MIN_FAILURES_WHILE_SERVING = 10
_COMPONENT_STATUS = re.compile(r"(?:scheduler|controller-manager) +Unhealthy .*//127\.0\.0\.1:.*connection refused")
"""The deprecated ``kubectl get componentstatuses`` probes ports that a healthy control plane does not open."""


def find_visible_failure(case: Case, findings: Sequence[Finding]) -> Symptom | None:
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
            _iter_lasting_errors(case, findings),
            pasted,
            iter_degraded_requests(case),
            iter_growing_backlogs(case),
            _iter_unrecovered_errors(case, findings),
            operations,
        ),
        None,
    )


def _quote(citation: Citation) -> str:
    return extract_message(citation.value, _MAX_QUOTE_LENGTH)


def _is_routine(case: Case, log: IndexedLog, line: str) -> bool:
    """Return True for an error that a TCP probe or a database's client causes."""
    noise = find_probe_noise(case, log)
    is_probe = noise is not None and log.get_timestamp(log.log.lines.index(line)) in noise.times
    return is_probe or is_routine_database_message(line)


def _iter_failed_operations(case: Case) -> Iterator[Symptom]:
    for workload in (w for w in case.workloads if w.ready and case.is_in_scope(w.ref, w.namespace)):
        for log in (log for log in case.listen_to(workload) if not (log.log.previous or log.log.sampled)):
            for failed in iter_failed_operations(log, case.now):
                is_chronic = any(group.line == failed.line for group in log.excluded)
                is_minor = is_chronic or failed.count < _MIN_FAILURES_WHILE_SERVING
                is_tolerated = is_minor and not failed.is_identified and is_working(case, workload)
                if not (is_tolerated or _is_routine(case, log, failed.line)):
                    cited = citing.cite_log(log.log, failed.line)
                    problem = f"a chronic error {failed.count} times" if is_chronic else f"{failed.count} failures"
                    description = f"{workload.ref} logged {problem} with no success since ({_quote(cited)})"
                    yield Symptom(description, citations=(cited,), suspect=workload.target, is_chronic=is_chronic)
            for problem, line in chain(iter_unserved_routes(log, case.now), iter_recurring_outages(log, case.now)):
                cited = citing.cite_log(log.log, line)
                description = f"{workload.ref} logged {problem} ({_quote(cited)})"
                yield Symptom(description, citations=(cited,), suspect=workload.target)


def _iter_unrecovered_errors(case: Case, findings: Sequence[Finding]) -> Iterator[Symptom]:
    """Yield the recognised errors that are no longer logged, where silence does not indicate a recovery."""
    for finding in (f for f in findings if any(c.name == "StillTrue" and not c.passed for c in f.checks)):
        quotes = [c for c in finding.evidence if c.kind is CitationKind.LOG and not is_cleared(case, c)]
        for workload in (w for w in finding.list_workloads(case) if quotes and case.is_in_scope(w.ref, w.namespace)):
            if _is_shared_state(workload, quotes) or (
                _is_last_attempt(case, quotes[0]) and not is_working(case, workload)
            ):
                description = f"{workload.ref} logged a failure and no recovery ({_quote(quotes[0])})"
                yield Symptom(description, citations=(quotes[0],), suspect=workload.target)


def _is_shared_state(workload: Workload, quotes: Sequence[Citation]) -> bool:
    """Return True if a finding cites several running replicas for a state, rather than for a failed attempt."""
    states = (c for c in quotes if not _may_be_transient(c.value))
    cited_pods = {c.source.object_ref for c in states if c.source.container and not c.source.is_previous}
    return len(cited_pods.intersection(map(reference, workload.ready))) > 1


def _may_be_transient(line: str) -> bool:
    call = match_failure(line)
    return bool(is_error(line) or (call and call.kind is not FailureKind.PERMISSION))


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


def _iter_lasting_errors(case: Case, findings: Sequence[Finding]) -> Iterator[Symptom]:
    """Yield the recognised errors that recur and are neither chronic nor resolved, but have no known impact."""
    for finding in (f for f in findings if any(c.name == "ExplainsSymptom" and not c.passed for c in f.checks)):
        in_scope = (w for w in finding.list_workloads(case) if case.is_in_scope(w.ref, w.namespace))
        workload = next((w for w in in_scope if w.namespace != SYSTEM), None)
        for cited in (citation for citation in finding.evidence if citation.kind is CitationKind.LOG):
            if workload and _is_lasting(case, workload, cited) and not _is_handled(case, workload, cited):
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
