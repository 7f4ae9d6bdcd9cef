"""Match findings to symptoms. A finding that explains no present symptom is a remark, never a cause."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta

from incident_agents.diagnosis.case import Case, cached_per_case
from incident_agents.diagnosis.finding import Finding, Outcome
from incident_agents.diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents.diagnosis.symptoms.baseline import check_baseline
from incident_agents.diagnosis.symptoms.freshness import check_still_true, cites_resolved_event
from incident_agents.diagnosis.symptoms.impact import find_inspected_workloads
from incident_agents.diagnosis.symptoms.log_errors import assess_lines, is_cleared, locate_quote
from incident_agents.diagnosis.symptoms.present import Symptom, find_symptoms, group_by_node
from incident_agents.diagnosis.topology.calls import build_call_graph, transitive_callers
from incident_agents.diagnosis.topology.controllers import is_controller
from incident_agents.diagnosis.topology.routes import read_route_entries
from incident_commander.api._cited_fields import CitedField
from incident_commander.api.causes import Cause
from incident_commander.api.hypothesis_check import HypothesisCheck
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.evidence import citing
from incident_commander.evidence.addresses import parse_config_addresses
from incident_commander.evidence.collect.listing import SYSTEM
from incident_commander.evidence.kube import fields
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs._attempts import MIN_ATTEMPTS
from incident_commander.evidence.logs._course import Course
from incident_commander.evidence.logs._errors import get_severity, is_served_request

_FAILURE_MARKERS = ("404", "500", "502", "503", "504", "no mapping", "error")
_FAILURE = re.compile(r"(?<![\w.,:/-])(?:404|50[0234])(?![\w.])|no mapping|\berror\b")
_ROUTE_PATH = re.compile(r"(?<![\w/:])(?:/[\w-]+)+")
_MIN_BYSTANDER_AGE = timedelta(days=1)
_GENERIC_CAUSES = (Cause.CRASH_LOOP, Cause.APP_NOT_ANSWERING)


def match_symptoms(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    """Record each finding's checks, and rank those that fail one below ``Unknown``, in their original order."""
    checked = sorted(findings, key=lambda finding: -finding.confidence)
    for name, check, limit in (
        ("StillTrue", check_still_true, 40),
        ("ExplainsSymptom", check_symptom, 44),
        ("DiffersFromBaseline", check_baseline, 44),
    ):
        rivals = tuple(checked)
        for n, finding in enumerate(rivals):
            if not finding.refuted and (outcome := check(case, finding, rivals)) is not None:
                message = citing.redact_and_truncate(outcome[1], 256)
                result = HypothesisCheck.model_validate({"name": name, "passed": outcome[0], "message": message})
                confidence = finding.confidence if result.passed else min(finding.confidence, limit)
                checked[n] = replace(finding, confidence=confidence, checks=(*finding.checks, result))
    return checked


def check_symptom(case: Case, finding: Finding, rivals: Sequence[Finding]) -> Outcome:
    """Pass a finding that explains a symptom, or whose evidence is one. None means that it might explain one."""
    lines = [c for c in finding.evidence if c.kind is CitationKind.LOG]
    observed = [citation for citation in finding.evidence if _is_observation(case, citation)]
    explained, subject = _find_explained(case, finding), str(finding.object)
    if _is_bystander(case, finding, rivals):
        return False, "the input is about another workload, which does not depend on this one"
    if lines and not explained and all(is_cleared(case, citation) for citation in observed):
        return False, "a later log line reports that the error has ended"
    is_vague = not observed or (finding.cause in _GENERIC_CAUSES and not finding.settled)
    for event in group_by_node(case) if is_vague and not subject.startswith(("DaemonSet/", "Node/")) else ():
        if subject in event.refs:
            return False, f"it is part of one event: {event.description}"
    if finding.needs_impact and not explained:
        return False, "no workload that depends on this setting is failing"
    is_slowdown = finding.cause in (Cause.NETWORK_LATENCY, Cause.TRAFFIC_SURGE) and not lines
    if is_slowdown and case.source_alerts and not find_symptoms(case):
        return False, "alerting is active, and no alert or trace confirms an impact"
    if len(observed) > len(lines) or finding.cause in (Cause.TARGET_GONE, Cause.REMOVED_BY_CONTROLLER):
        return True, "a status, event or metric shows the failure"
    if not observed and (outcome := _check_setting(case, finding, rivals)) is not None:
        return outcome
    if explained:
        return True, "an object that it affects has a symptom"
    is_route = subject.startswith("Ingress/") or (
        finding.cause is Cause.GATEWAY_MISROUTED and subject not in case.by_ref
    )
    is_service = not lines and any(citation.source.kind == "Service" for citation in finding.evidence)
    if (is_route or is_service) and finding.confidence >= CONFIDENCE_THRESHOLD:
        return True, f"{subject} cannot serve requests as configured; check the fields cited in the evidence"
    return _check_unlinked(case, finding, lines, rivals)


def _is_observation(case: Case, citation: Citation) -> bool:
    """Return False for a setting, a benign alert, a resolved Event and the container status of a healthy pod."""
    if citation.kind is CitationKind.ALERT:
        return any(cited.ref == citation.ref for symptom in find_symptoms(case) for cited in symptom.citations)
    if citation.kind is not CitationKind.OBJECT:
        return not cites_resolved_event(case, citation)
    if citation.has_field(CitedField.ROUTINE_STATUS) and not case.evidence.pasted:
        return any(citation.ref in symptom.refs for symptom in find_symptoms(case))
    return citation.has_field(CitedField.OBSERVATION)


def _check_unlinked(case: Case, finding: Finding, lines: Sequence[Citation], rivals: Sequence[Finding]) -> Outcome:
    """Judge a finding with no known path to a symptom. The call graph is incomplete, so there may be one."""
    course, workload = assess_lines(case, lines) if lines else None, case.by_ref.get(str(finding.object))
    if course is Course.HANDLED and workload is not None and workload.ready and workload.image:
        return False, "the application has succeeded since, and neither it nor its callers are failing"
    if lines and _is_outweighed(case, finding, lines, rivals):
        return False, "another workload keeps logging errors, and nothing links this message to them"
    linked = [r for r in rivals if r.confidence >= CONFIDENCE_THRESHOLD and _find_explained(case, r)]
    specific = (rival for rival in linked if rival.settled or rival.cause.record.before_calls)
    remaining = set(find_symptoms(case)).difference(*(_find_explained(case, rival) for rival in specific))
    if lines and any(not symptom.refs for symptom in remaining):
        return None if linked and not case.evidence.pasted else (True, "the error coincides with the reported problem")
    if course is Course.PERSISTENT or (course is Course.RECURRING and finding.support and finding.support.timing):
        return None if linked else (True, "the error keeps recurring, with no later success")
    if lines and len(lines) == len(finding.evidence) and remaining and _is_isolated(case, finding, remaining):
        return False, "no call, owner or name links the error to a failing object"
    confident = (r for r in rivals if r.confidence >= CONFIDENCE_THRESHOLD and str(r.object) not in case.by_ref)
    cited = (c for rival in confident for c in rival.evidence if c.kind in (CitationKind.OBJECT, CitationKind.EVENT))
    has_failed_object = not linked and any(_is_observation(case, citation) for citation in cited)
    return None if remaining or has_failed_object else (False, "nothing that it could affect is failing")


def _is_outweighed(case: Case, finding: Finding, lines: Sequence[Citation], rivals: Sequence[Finding]) -> bool:
    """Return True for warnings, or a working server's single error, if the only symptom is another workload's log."""
    if case.alerts or case.unhealthy_pods:
        return False
    if all(get_severity(line.value) is Level.WARN for line in lines):
        return any(symptom.refs and symptom.is_conclusive for symptom in find_symptoms(case))
    logs = (log for workload in finding.list_workloads(case) for log in case.listen_to(workload))
    others = (r for r in rivals if r.confidence >= CONFIDENCE_THRESHOLD and r.affected.isdisjoint(finding.affected))
    return (
        all(_count_lines(case, line) == 1 for line in lines)
        and any(_count_lines(case, cited) >= MIN_ATTEMPTS for rival in others for cited in rival.evidence)
        and any(is_served_request(group.line) for log in logs for group in log.remarks)
    )


def _count_lines(case: Case, citation: Citation) -> int:
    located = locate_quote(case, citation.ref, citation.value)
    return sum(group.count for group in located[1]) if located else 0


def _is_isolated(case: Case, finding: Finding, symptoms: set[Symptom]) -> bool:
    """Return True for an application's error that names no failing object. A controller can affect any workload."""
    workload = case.by_ref.get(str(finding.object))
    if workload is None or workload.namespace == SYSTEM or is_controller(case, workload):
        return False
    quoted = {
        term for symptom in symptoms for cited in symptom.citations for term in re.findall(r"[\d.]+", cited.value)
    }
    if any(fields.text(pod, "status", "podIP") in quoted for pod in workload.active_pods):
        return False  # a proxy names its upstream by pod IP
    names = {ref.rpartition("/")[2] for symptom in symptoms for ref in symptom.refs}
    return not any(name in citation.value for citation in finding.evidence for name in names)


def _find_explained(case: Case, finding: Finding) -> list[Symptom]:
    """Return the symptoms of the finding's objects and their callers."""

    def find() -> list[Symptom]:
        callers = (transitive_callers(build_call_graph(case), w.ref) for w in finding.list_workloads(case))
        refs = finding.affected.union(*callers)
        return [symptom for symptom in find_symptoms(case) if symptom.refs & refs]

    return case.memoize(("explained symptoms", finding.affected), find)


def _check_setting(case: Case, finding: Finding, rivals: Sequence[Finding]) -> Outcome:
    """Check that the failures are of the kind that a suspicious setting would produce."""
    workloads = finding.list_workloads(case)
    if finding.cause is Cause.GATEWAY_MISROUTED and str(finding.object) in case.by_ref:
        return _check_route(case, finding, rivals)
    if finding.cause is Cause.DNS_RESOLUTION_FAILURE and not finding.facts.get("host"):
        if any(error.is_dns_failure for w in workloads for error in case.connection_errors[w.ref]):
            return True, "the workload logs failed lookups"
        is_node_resolver = any(citation.value in ("Default", "ClusterFirst") for citation in finding.evidence)
        if is_node_resolver and not any(w.recent_rollout or build_call_graph(case).get(w.ref) for w in workloads):
            return False, "no lookup is seen to fail, and the workload calls no known Service"
    elif workloads and case.unhealthy_pods and case.evidence.pasted and not _find_explained(case, finding):
        return False, "the unhealthy workloads do not depend on this setting"
    return None


def _check_route(case: Case, finding: Finding, rivals: Sequence[Finding]) -> Outcome:
    """Compare a gateway's route with the failing requests. A route to no Service would fail every request."""
    gateway, route = case.by_ref[str(finding.object)], finding.facts.get("route", "")
    backends = list(parse_config_addresses(finding.facts.get("backend", "")))
    if _is_route_failing(case, route) or any(
        e.address.host == b.host for e in case.connection_errors[gateway.ref] for b in backends
    ):
        return True, "failing requests use this route"
    others = [rival.facts.get("route", "") for rival in rivals if rival.key == finding.key]
    if not any(case.service_at(backend, gateway.namespace) for backend in backends):
        others += [entry.nearby_names for entries in read_route_entries(case, gateway) for entry in entries]
    is_unused = _ROUTE_PATH.search(route) and any(_is_route_failing(case, other) for other in others)
    return (False, "the failing requests use other routes") if is_unused else None


def _is_bystander(case: Case, finding: Finding, rivals: Sequence[Finding]) -> bool:
    """Return True for a much older workload that is only listed beside the one that the user inspected."""
    inspected, workload = find_inspected_workloads(case), case.by_ref.get(str(finding.object))
    if not inspected or workload is None or workload.ref in inspected or workload.namespace == SYSTEM:
        return False
    if any(rival.depends_on & finding.affected for rival in rivals) or any(
        case.connection_errors[ref] for ref in inspected
    ):
        return False
    newest = max((fields.created(pod) or case.now for pod in workload.pods), default=case.now)
    created = (fields.created(pod) or case.now for ref in inspected for pod in case.by_ref[ref].pods)
    return min(created, default=case.now) - newest > _MIN_BYSTANDER_AGE


@cached_per_case
def _is_route_failing(case: Case, route: str) -> bool:
    """Return True if an error line contains one of the route's paths."""
    paths = [re.escape(path) for path in _ROUTE_PATH.findall(route.lower())]
    return bool(paths) and re.search(rf"(?:{'|'.join(paths)})(?![\w-])", _join_error_lines(case)) is not None


@cached_per_case
def _join_error_lines(case: Case) -> str:
    """Return the distinct log lines that show an error or an HTTP 404 or 5xx, as one lower-case text."""
    groups = (group for log in case.evidence.logs for group in case.listen(log).iter_containing(_FAILURE_MARKERS))
    return "\n".join(group.low for group in groups if _FAILURE.search(group.low))
