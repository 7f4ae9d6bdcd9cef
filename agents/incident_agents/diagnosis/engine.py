"""The diagnosis pipeline: establish the symptoms, localise them, explain them, and advise."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from incident_agents.diagnosis._attribution.stage import (
    add_symptom,
    attribute,
    discount_idle_autoscalers,
    drop_superseded,
)
from incident_agents.diagnosis._brief import build_brief, build_unknown_brief
from incident_agents.diagnosis._visible_failures import find_visible_failure
from incident_agents.diagnosis.advice import add_advice, filter_advice
from incident_agents.diagnosis.analysers import ALL
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.complaints.lead import find_lead, is_unrelated_node
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.localise.findings import add_location, reconcile
from incident_agents.diagnosis.mentions import link_findings
from incident_agents.diagnosis.onset import add_onset, describe_preceding_changes
from incident_agents.diagnosis.ranking import CONFIDENCE_THRESHOLD, MAX_UNRELATED_CONFIDENCE, limit_unconfirmed, rank
from incident_agents.diagnosis.reasons.ambiguous_errors import add_possible_causes
from incident_agents.diagnosis.reasons.chain import add_cause_chains
from incident_agents.diagnosis.symptoms._chronic import (
    describe_chronic_error,
    exclude_chronic_errors,
    exclude_steady_errors,
    find_linked_workloads,
    has_gradual_alert,
    has_steady_errors,
    is_quiet,
)
from incident_agents.diagnosis.symptoms.answering import find_serving_workloads
from incident_agents.diagnosis.symptoms.callees import changed_callees, find_suspect_dependencies
from incident_agents.diagnosis.symptoms.explained_alerts import all_explained
from incident_agents.diagnosis.symptoms.failure_rate import find_failure_origin, find_failure_path
from incident_agents.diagnosis.symptoms.freshness import is_kubelet_startup_warning
from incident_agents.diagnosis.symptoms.health import assess_health
from incident_agents.diagnosis.symptoms.log_highlights import cite_top_errors
from incident_agents.diagnosis.symptoms.matching import match_symptoms
from incident_agents.diagnosis.symptoms.present import find_symptoms
from incident_agents.diagnosis.topology.calls import build_call_graph, transitive_callees, transitive_callers
from incident_agents.diagnosis.verdict import CONFIDENCE, Verdict, decide_fallback_verdict
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.hypothesis_check import HypothesisCheck
from incident_commander.api.incident import Incident
from incident_commander.api.statement import MAX_FACTS, Brief, Citation, CitationKind, Diagnosis, Hypothesis
from incident_commander.evidence import citing
from incident_commander.evidence.collect.gaps import shorten_gap
from incident_commander.evidence.evidence import Evidence
from incident_commander.evidence.kube import fields
from incident_commander.evidence.logs.gist import extract_message
from incident_commander.evidence.trim import event_time, is_well_formed
from incident_commander.ports import Object

_MAX_HYPOTHESES, _MAX_CITATIONS, _MAX_GAPS = 8, 12, 16
_QUOTE_PREFIX_LENGTH, _MAX_QUOTE_LENGTH = 80, 200
_RESTATED_KINDS = (CitationKind.ALERT, CitationKind.LOG)
"""An escalation states the alert and selects a log line separately."""
_UNLINKED = HypothesisCheck(
    name="ExplainsSymptom", passed=False, message="the error is chronic, and nothing links it to a symptom"
)


@dataclass(frozen=True, slots=True)
class Workup:
    """A diagnosis with the intermediate results that a report needs.

    ``by_analyser`` holds the unranked findings by analyser name. ``effects`` holds, for each hypothesis, the indices of
    the hypotheses that it explains directly or transitively.
    """

    case: Case
    by_analyser: Mapping[str, Sequence[Finding]]
    verdict: Verdict
    diagnosis: Diagnosis
    effects: Sequence[frozenset[int]]
    findings: Sequence[Finding | None] = ()
    """The finding behind each hypothesis; None for ``Unknown``."""


def diagnose(evidence: Evidence, incident: Incident | None, now: datetime) -> Diagnosis:
    """Return ranked hypotheses, best first.

    ``Unknown`` is included if no hypothesis is confident, and comes first if everything is healthy. Without an
    Incident, the alerts in the evidence are used.

    Pure. Malformed evidence never raises.
    """
    workup = run_diagnosis(evidence, incident, now)
    workup.case.close()
    return workup.diagnosis


def run_diagnosis(evidence: Evidence, incident: Incident | None, now: datetime) -> Workup:
    """Diagnose the evidence, and also return the verdict and intermediate results."""
    case = exclude_chronic_errors(build_case(evidence, incident, now))
    workup = _diagnose_without_steady_errors(case) or _diagnose_case(case)
    if workup.case is not case:
        case.close()
    return workup


def _diagnose_without_steady_errors(case: Case) -> Workup | None:
    """Diagnose with steady errors only from the workloads that other evidence links to a symptom.

    Return None if there are none, or if any of them may explain the symptom.
    """
    filtered = exclude_steady_errors(case)
    if filtered is case:
        return None
    workup = _diagnose_case(filtered)
    suspects = _find_suspect_refs(case, workup)
    if suspects is None:
        filtered.close()
        return None
    if has_steady_errors(case, suspects):
        filtered.close()
        workup = _diagnose_case(exclude_steady_errors(case, keep=suspects))
    if workup.verdict is Verdict.HEALTHY and workup.case is not case and not is_quiet(case):
        workup.case.close()  # no metric shows that the errors are harmless
        return _diagnose_case(case, are_errors_unlinked=True)
    return workup


def _find_suspect_refs(case: Case, filtered: Workup) -> set[str] | None:
    """Return the object that the diagnosis without steady errors names, or else the objects linked to a symptom.

    Return None for a symptom that is gradual or belongs to no known object.
    """
    top = filtered.diagnosis.hypotheses[0]
    if top.confidence >= CONFIDENCE_THRESHOLD:
        return {str(top.object)}
    if filtered.verdict is Verdict.INCONCLUSIVE or has_gradual_alert(case):
        return None
    symptoms = find_symptoms(filtered.case) if filtered.verdict is Verdict.UNKNOWN else ()
    if conclusive := [symptom for symptom in symptoms if symptom.is_conclusive]:
        return {ref for symptom in conclusive for ref in symptom.refs} or None
    if case.target_refs and case.target_refs.isdisjoint(case.by_ref):
        return None
    unready = {ref for symptom in symptoms for ref in symptom.refs}
    callees = (transitive_callees(build_call_graph(case), ref) for ref in unready & case.by_ref.keys())
    return find_linked_workloads(case).union(unready, *callees)


def _list_log_citations(finding: Finding) -> list[Citation]:
    return [citation for citation in finding.evidence if citation.kind is CitationKind.LOG]


def _demote_logged_cause(finding: Finding) -> Finding:
    """Rank a finding that cites a log below ``Unknown``."""
    if finding.confidence < CONFIDENCE_THRESHOLD or not _list_log_citations(finding):
        return finding
    checks = (*(check for check in finding.checks if check.name != _UNLINKED.name), _UNLINKED)
    return replace(finding, confidence=CONFIDENCE[Verdict.UNKNOWN] - 1, checks=checks)


def _diagnose_case(case: Case, *, are_errors_unlinked: bool = False) -> Workup:
    by_analyser = run_analysers(ALL, case)
    ranked, offer = attribute(case, rank_findings(case, by_analyser))
    if are_errors_unlinked:
        ranked = sorted(map(_demote_logged_cause, ranked), key=lambda finding: -finding.confidence)
    verdict, unknown = Verdict.CAUSE_FOUND, []
    if not any(f.confidence >= CONFIDENCE_THRESHOLD for f in ranked):
        verdict, message = decide_fallback_verdict(case, assess_health(case), ranked)
        if line := next((c for f in ranked if _UNLINKED in f.checks for c in _list_log_citations(f)), None):
            quote = extract_message(line.value, _MAX_QUOTE_LENGTH)
            verdict, message = Verdict.UNKNOWN, f"{line.ref} logs a chronic error of unknown impact ({quote})"
        if verdict is Verdict.HEALTHY:
            ranked = [f for f in ranked if f.confidence > MAX_UNRELATED_CONFIDENCE]  # the remarks
        unknown = [_build_unknown_hypothesis(case, verdict, message, ranked)]
    offers = [offer] if offer is not None and verdict is not Verdict.HEALTHY else []
    if offers:  # Unknown stays below the offer, because it has the leads for a failure that the revert does not fix.
        verdict, cap = Verdict.CAUSE_FOUND, CONFIDENCE[Verdict.UNKNOWN]
        unknown = [h.model_copy(update={"confidence": min(h.confidence, cap)}) for h in unknown]
    top = [*add_cause_chains(case, ranked)[: _MAX_HYPOTHESES - len(unknown) - len(offers)], *offers]
    enriched = [add_symptom(case, add_advice(case, finding)) for finding in top]
    hypotheses: list[tuple[Hypothesis, Finding | None]] = [
        (add_onset(case, build_hypothesis(f, build_brief(case, f)), f.depends_on), f) for f in enriched
    ]
    hypotheses += [
        (fallback if verdict is Verdict.HEALTHY else add_onset(case, fallback), None) for fallback in unknown
    ]
    hypotheses.sort(key=lambda pair: (verdict is Verdict.HEALTHY and pair[1] is not None, -pair[0].confidence))
    findings = [finding for _, finding in hypotheses]
    gaps = [citing.redact_and_truncate(shorten_gap(gap), 1000) for gap in case.evidence.gaps[:_MAX_GAPS]]
    healthy = True if verdict is Verdict.HEALTHY else None
    diagnosis = Diagnosis(
        hypotheses=[hypothesis for hypothesis, _ in hypotheses],
        gaps=gaps,
        healthy=healthy,
        explained=True if healthy and all_explained(case) else None,
    )
    return Workup(
        case, by_analyser, verdict, diagnosis, [_find_effect_indices(f, findings) for f in findings], findings
    )


def _find_effect_indices(cause: Finding | None, findings: Sequence[Finding | None]) -> frozenset[int]:
    """Return the indices of the findings that ``cause`` explains, directly or transitively."""
    return frozenset(n for n, f in enumerate(findings) if cause and f and cause.key in f.explained_by)


def build_case(evidence: Evidence, incident: Incident | None, now: datetime) -> Case:
    """Build the Case for the analysers, dropping malformed objects."""
    readable = {
        resource: tuple(o for o in objects if is_well_formed(o)) for resource, objects in evidence.objects.items()
    }
    return Case(replace(evidence, objects=readable), incident, now, find_serving_workloads)


def run_analysers(analysers: Iterable[str], case: Case) -> dict[str, list[Finding]]:
    """Run the named analysers and return their findings by analyser name."""
    return {
        name: [replace(finding.shorten(), analyser=name) for finding in ALL[name].analyse(case)] for name in analysers
    }


def rank_findings(case: Case, by_analyser: Mapping[str, Sequence[Finding]]) -> list[Finding]:
    """Match the findings to the symptoms, then link and rank them. Return them best first."""
    findings = drop_superseded(case, [finding for group in by_analyser.values() for finding in group])
    findings = link_findings(case, discount_idle_autoscalers(case, match_symptoms(case, reconcile(case, findings))))
    call_graph = build_call_graph(case) if len(findings) > 1 else {}
    callers = {
        ref: transitive_callers(call_graph, ref)
        for ref in {ref for f in findings for ref in f.affected} & call_graph.keys()
    }
    related = case.near_refs
    if findings and case.target is not None:
        related = related.union(find_failure_path(case), find_suspect_dependencies(case))
    return limit_unconfirmed(rank(findings, case.target_refs | case.alerted_services, related, callers))


def build_hypothesis(finding: Finding, brief: Brief | None = None) -> Hypothesis:
    """Convert a finding to a redacted, size-limited hypothesis."""
    citations = list(dict.fromkeys(finding.evidence))
    return Hypothesis(
        cause=finding.cause,
        object=finding.object,
        confidence=finding.confidence,
        summary=citing.redact_and_truncate(finding.summary, 1024),
        evidence=citations[:_MAX_CITATIONS],
        facts={k: citing.redact_and_truncate(v, 256) for k, v in list(finding.facts.items())[:MAX_FACTS]},
        analyser=finding.analyser or None,
        checks=list(finding.checks) or None,
        brief=brief,
    )


def _build_unknown_hypothesis(case: Case, verdict: Verdict, message: str, weak: Sequence[Finding]) -> Hypothesis:
    """Build the ``Unknown`` hypothesis that reports the verdict when no cause has enough confidence.

    It carries starting points for an investigation: the most relevant error message, the workload where failures
    originate, rejected requests and firing alerts.
    """
    target = case.evidence.target
    prefix = "healthy: " if verdict is Verdict.HEALTHY else ""
    subject = f"{target}: {prefix}" if target is not None and (prefix or str(target) not in message) else ""
    tail = "; the other hypotheses have low confidence" if weak else ""
    origin = find_failure_origin(case) if verdict is Verdict.UNKNOWN else None
    best_lead = find_lead(case) if verdict is not Verdict.HEALTHY else None
    symptoms = [symptom for symptom in find_symptoms(case) if symptom.is_conclusive]
    is_ready = (
        verdict is Verdict.UNKNOWN
        and not symptoms
        and all(w.health.healthy is not False for w in case.workloads if case.is_in_scope(w.ref, w.namespace))
    )
    failure = find_visible_failure(case, weak) if is_ready else None
    if failure is not None:
        symptoms = [failure]
        if best_lead is not None and best_lead.error.subject != failure.suspect and not case.evidence.pasted:
            best_lead = None
    observed = (s.description for s in symptoms if not any(c.kind in _RESTATED_KINDS for c in s.citations))
    observation = next(observed, "") if verdict is Verdict.UNKNOWN else message
    if best_lead is not None and not (
        best_lead.error.message[:_QUOTE_PREFIX_LENGTH] in message
        or extract_message(best_lead.error.citation.value, _MAX_QUOTE_LENGTH) in message
    ):
        message = f"{message}; {best_lead.description}"
    origin_note = (
        f"; failures begin at {origin[0].ref}, where {origin[1].ratio:.0%} of log records are errors" if origin else ""
    )
    changes = describe_preceding_changes(case) if verdict is Verdict.UNKNOWN else ""
    evidence = [best_lead.error.citation] if best_lead is not None else []
    evidence += [citation for symptom in symptoms[:3] for citation in symptom.citations] + _collect_clues(case)
    source = best_lead.error.subject if best_lead is not None else None
    suspect = next((symptom.suspect for symptom in symptoms if symptom.suspect), source)
    facts = {"remedy": best_lead.remedy} if best_lead is not None else {}
    if not facts and suspect is not None and suspect.kind == "Node":
        facts["remedy"] = f"Check the kubelet, container runtime and CNI plugin: kubectl describe node {suspect.name}"
    chronic = describe_chronic_error(case) if best_lead is None and failure is None else ""
    unknown = Finding(
        cause=Cause.UNKNOWN,
        object=target or (origin[0].target if origin is not None and best_lead is None else suspect),
        confidence=CONFIDENCE[verdict],
        summary=f"{subject}{message}{origin_note}{changes}{chronic}{tail}",
        evidence=(*(origin[1].citations if origin else ()), *evidence),
        facts=facts,
    )
    unknown = filter_advice(add_possible_causes(case, unknown)) if unknown.facts else unknown
    # A recent change in a metric does not locate an older failure.
    if verdict is not Verdict.HEALTHY and (failure is None or not failure.is_chronic):
        unknown = add_symptom(case, _add_failing_caller(case, add_location(case, unknown)))
    if verdict is Verdict.HEALTHY:
        return build_hypothesis(unknown, Brief(cause=citing.redact_and_truncate(f"it looks healthy: {message}", 1024)))
    return build_hypothesis(unknown, build_unknown_brief(case, unknown, best_lead, observation))


def _add_failing_caller(case: Case, unknown: Finding) -> Finding:
    """Name a direct caller that has failed since a change, so that the coordinator can link the two Incidents."""
    callee = unknown.object
    for caller, _, _ in changed_callees(case):
        if callee and caller.namespace == callee.namespace and str(callee) in build_call_graph(case)[caller.ref]:
            return replace(unknown, facts={**unknown.facts, "dependent": caller.short_ref})
    return unknown


def _is_negative_condition(condition: Object) -> bool:
    """Return True if the condition type indicates a problem when its status is True."""
    return fields.text(condition, "type").endswith(("Pressure", "Failure", "Unavailable", "Target", "Limited"))


def _collect_clues(case: Case) -> list[Citation]:
    """Cite the target's abnormal conditions and the newest Warning events as starting points, node events last."""
    citations: list[Citation] = []
    if case.target is not None:
        conditions = fields.items(case.target, "status", "conditions")
        abnormal = [
            n
            for n, condition in enumerate(conditions)
            if (fields.text(condition, "status") == "True") is _is_negative_condition(condition)
        ]
        citations += [citing.cite_object(case.target, f"status.conditions[{n}].status") for n in abnormal[:3]]
    recent = [e for e in case.evidence.list_objects(kinds.EVENT) if e.get("type") == "Warning" and case.is_fresh(e)]
    newest = sorted((e for e in recent if not is_kubelet_startup_warning(case, e)), key=event_time, reverse=True)
    for event in sorted(newest, key=lambda e: fields.text(e, "involvedObject", "kind") == "Node"):
        involved = fields.mapping(event, "involvedObject")
        ref = "/".join(p for p in (fields.text(involved, k) for k in ("kind", "namespace", "name")) if p)
        if (not case.target_refs or ref in case.target_refs) and not is_unrelated_node(case, ref):
            citations.append(citing.cite_event(event))
        if len(citations) >= 6:
            break
    return citations or cite_top_errors(case)
