"""Determine how a finding's objects are connected to the failure."""

import re
from collections.abc import Sequence
from datetime import timedelta

from incident_agents._diagnosis.attribution.stage import is_idle_autoscaler
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.causes.settings import check_setting
from incident_agents._diagnosis.failure.failure import find_failure
from incident_agents._diagnosis.failure.faults import find_faulty_refs
from incident_agents._diagnosis.failure.requests import is_working
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.localise.findings import contradicts_location
from incident_agents._diagnosis.metrics.movements import find_error_ratios
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.symptoms.freshness import cites_resolved_event
from incident_agents._diagnosis.symptoms.impact import find_inspected_workloads
from incident_agents._diagnosis.symptoms.log_errors import assess_lines, locate_quote
from incident_agents._diagnosis.symptoms.present import Symptom, group_by_node
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callers
from incident_agents._diagnosis.topology.controllers import is_controller
from incident_commander._core.tables.cause.facts import Path
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.listing import SYSTEM
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.attempts import MIN_ATTEMPTS
from incident_commander._facts.logs.course import Course
from incident_commander._facts.logs.errors import get_severity, is_served_request
from incident_commander.api.causes import Cause
from incident_commander.api.cited_fields import CitedField
from incident_commander.api.statement import Citation, CitationKind

_MIN_BYSTANDER_AGE = timedelta(days=1)
_SELF_REPORTING_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Pod", "PersistentVolumeClaim")
_GENERIC_CAUSES = (Cause.CRASH_LOOP, Cause.APP_NOT_ANSWERING)


def assess_path(case: Case, finding: Finding, rivals: Sequence[Finding]) -> tuple[Path, str]:
    """Return the path and the observation behind it. ``rivals`` are the findings that are current."""
    if objection := _locate_elsewhere(case, finding, rivals):
        return Path.NONE, objection
    if is_idle_autoscaler(case, finding, rivals):
        return Path.OTHER_KIND, "ready pods fail requests, and nothing shows a lack of capacity"
    reached, is_setting = find_reached(case, finding), not list_observations(case, finding)
    if is_setting and (outcome := check_setting(case, finding, rivals)) is not None:
        return Path.DIRECT if outcome[0] else Path.NONE, outcome[1]
    if any(symptom.impact & finding.cause.record.produces for symptom in reached):
        return Path.DIRECT, "an object that it affects has a symptom"
    if reached and str(finding.object) in case.by_ref:
        return Path.OTHER_KIND, "it cannot produce this kind of failure"
    if fault := _describe_own_fault(case, finding, rivals):
        return Path.LOCAL, fault
    if _is_unmeasured(case, finding):
        return Path.UNMEASURED, f"{finding.object} cannot work as configured, and no metric shows that it does"
    unexplained = _list_unexplained(case, rivals)
    if objection := _rule_out_hidden_path(case, finding, rivals, unexplained):
        return Path.NONE, objection
    is_unrivalled = case.evidence.pasted or not _list_linked(case, rivals)
    is_about_service = any(citation.source.kind == "Service" for citation in finding.evidence)
    if (is_about_service or not is_setting) and is_unrivalled and any(not symptom.refs for symptom in unexplained):
        return Path.LOCAL, "it coincides with the reported problem"
    return Path.UNKNOWN, ""


def list_lines(finding: Finding) -> list[Citation]:
    """Return the cited log lines."""
    return [citation for citation in finding.evidence if citation.kind is CitationKind.LOG]


def list_observations(case: Case, finding: Finding) -> list[Citation]:
    """Return the citations that claim to show a failure."""
    return [citation for citation in finding.evidence if _is_observation(case, citation)]


def _locate_elsewhere(case: Case, finding: Finding, rivals: Sequence[Finding]) -> str:
    """Return the evidence that the failure does not begin at the finding's objects, or an empty string."""
    subject = str(finding.object)
    if contradicts_location(case, finding):
        return "the measured problem begins elsewhere, or is of another kind"
    if _is_bystander(case, finding, rivals):
        return "the input is about another workload, which does not depend on this one"
    is_vague = not list_observations(case, finding) or (finding.cause in _GENERIC_CAUSES and not finding.settled)
    for event in group_by_node(case) if is_vague and not subject.startswith(("DaemonSet/", "Node/")) else ():
        if subject in event.refs:
            return f"it is part of one event: {event.description}"
    is_slowdown = finding.cause in (Cause.NETWORK_LATENCY, Cause.TRAFFIC_SURGE) and not list_lines(finding)
    if is_slowdown and case.source_alerts and not find_failure(case).symptoms:
        return "alerting is active, and no alert or trace confirms an impact"
    return ""


def _describe_own_fault(case: Case, finding: Finding, rivals: Sequence[Finding]) -> str:
    """Return how the finding's own objects are seen to fail, or an empty string."""
    lines, subject = list_lines(finding), str(finding.object)
    refs = finding.affected | {subject} | {citation.source.object_ref for citation in finding.evidence}
    if refs.isdisjoint(find_faulty_refs(case)):
        return ""
    if not lines or len(list_observations(case, finding)) > len(lines):
        return "a status, event or metric shows the failure"
    is_unrivalled = not _list_linked(case, rivals) and not _is_outweighed(case, finding, lines, rivals)
    return "the error keeps recurring, with no later success" if is_unrivalled and _is_persistent(case, finding) else ""


def _is_unmeasured(case: Case, finding: Finding) -> bool:
    """Return True if neither pod health nor metrics would show that the object fails. A lost request reaches no pod."""
    subject = finding.object
    if subject is None or finding.confidence < CONFIDENCE_THRESHOLD:
        return False
    obj = case.object_of(subject)
    if subject.kind in _SELF_REPORTING_KINDS:
        return obj is None and finding.cause is Cause.REMOVED_BY_CONTROLLER
    backends = map(case.workload_of, case.topology.pods_of(obj) if obj is not None else ())
    workloads = [*finding.list_workloads(case), *filter(None, backends)]
    if finding.cause.record.performance or finding.cause.record.effect == "slowdown":
        return False  # only slow requests would be a failure
    if find_error_ratios(case) and any(is_working(case, workload) for workload in workloads):
        return False
    is_observed = len(list_observations(case, finding)) > len(list_lines(finding))
    return is_observed or subject.kind in ("Ingress", "Service") or finding.cause is Cause.GATEWAY_MISROUTED


def _is_persistent(case: Case, finding: Finding) -> bool:
    began_with_change = finding.support is not None and finding.support.timing
    return assess_lines(case, list_lines(finding)) >= (Course.RECURRING if began_with_change else Course.PERSISTENT)


def _list_linked(case: Case, rivals: Sequence[Finding]) -> list[Finding]:
    return [rival for rival in rivals if rival.confidence >= CONFIDENCE_THRESHOLD and find_reached(case, rival)]


def _list_unexplained(case: Case, rivals: Sequence[Finding]) -> set[Symptom]:
    """Return the symptoms that no workload has explained with a local reason of its own."""
    specific = (rival for rival in _list_linked(case, rivals) if rival.settled or rival.cause.record.before_calls)
    return set(find_failure(case).symptoms).difference(*(find_reached(case, rival) for rival in specific))


def _rule_out_hidden_path(case: Case, finding: Finding, rivals: Sequence[Finding], unexplained: set[Symptom]) -> str:
    """Return why a dependency that the call graph lacks cannot link the finding to the failure, or an empty string."""
    lines, observed = list_lines(finding), list_observations(case, finding)
    workload = case.by_ref.get(str(finding.object))
    if not observed and finding.list_workloads(case) and case.unhealthy_pods and case.evidence.pasted:
        return "the unhealthy workloads do not depend on this setting"
    if lines and len(lines) == len(observed):
        if assess_lines(case, lines) is Course.HANDLED and workload is not None and workload.ready and workload.image:
            return "the application has succeeded since, and neither it nor its callers are failing"
        if _is_outweighed(case, finding, lines, rivals):
            return "another workload keeps logging errors, and nothing links this message to them"
        if any(not symptom.refs for symptom in unexplained) or _is_persistent(case, finding):
            return ""
        if len(lines) == len(finding.evidence) and unexplained and _is_isolated(case, finding, unexplained):
            return "no call, owner or name links the error to a failing object"
    if unexplained:
        return ""
    others = {str(rival.object) for rival in rivals if rival.confidence >= CONFIDENCE_THRESHOLD} - case.by_ref.keys()
    has_failed_object = not _list_linked(case, rivals) and not others.isdisjoint(find_faulty_refs(case))
    return "" if has_failed_object else "nothing that it could affect is failing"


def _is_observation(case: Case, citation: Citation) -> bool:
    """Return False for a setting, a benign alert, a resolved Event and the container status of a healthy pod."""
    if citation.kind is CitationKind.ALERT:
        return any(cited.ref == citation.ref for symptom in find_failure(case).symptoms for cited in symptom.citations)
    if citation.kind is not CitationKind.OBJECT:
        return not cites_resolved_event(case, citation)
    if citation.has_field(CitedField.ROUTINE_STATUS) and not case.evidence.pasted:
        return any(citation.ref in symptom.refs for symptom in find_failure(case).symptoms)
    return citation.has_field(CitedField.OBSERVATION)


def _is_outweighed(case: Case, finding: Finding, lines: Sequence[Citation], rivals: Sequence[Finding]) -> bool:
    """Return True for warnings, or a working server's single error, if the only symptom is another workload's log."""
    if case.alerts or case.unhealthy_pods:
        return False
    if all(get_severity(line.value) is Level.WARN for line in lines):
        return any(symptom.refs and symptom.is_conclusive for symptom in find_failure(case).symptoms)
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


def find_reached(case: Case, finding: Finding) -> list[Symptom]:
    """Return the symptoms of the finding's objects and their callers."""

    def find() -> list[Symptom]:
        callers = (transitive_callers(build_call_graph(case), w.ref) for w in finding.list_workloads(case))
        refs = finding.affected.union(*callers)
        return [symptom for symptom in find_failure(case).symptoms if symptom.refs & refs]

    return case.memoize(("explained symptoms", finding.affected), find)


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
