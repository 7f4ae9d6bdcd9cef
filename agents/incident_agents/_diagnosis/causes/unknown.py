"""Report a verdict without a cause, with the leads for an investigation."""

from collections.abc import Sequence
from dataclasses import replace

from incident_agents._diagnosis.advice import filter_advice
from incident_agents._diagnosis.attribution.stage import (
    add_symptom,
)
from incident_agents._diagnosis.brief import build_unknown_brief
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.causes.explanation import explain_unknown
from incident_agents._diagnosis.complaints.lead import find_lead
from incident_agents._diagnosis.complaints.relevance import is_unrelated_node
from incident_agents._diagnosis.failure.background import (
    describe_chronic_error,
)
from incident_agents._diagnosis.failure.errors import is_new_error
from incident_agents._diagnosis.failure.failure import find_failure
from incident_agents._diagnosis.failure.fit import assess_fit, predates_failure
from incident_agents._diagnosis.failure.timing import find_onset
from incident_agents._diagnosis.failure.visible import find_visible_failure
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.localise.findings import add_location
from incident_agents._diagnosis.onset import describe_preceding_changes
from incident_agents._diagnosis.reasons.ambiguous_errors import add_possible_causes
from incident_agents._diagnosis.symptoms.callees import changed_callees
from incident_agents._diagnosis.symptoms.failure_rate import find_failure_origin
from incident_agents._diagnosis.symptoms.freshness import is_event_resolved, is_kubelet_startup_warning
from incident_agents._diagnosis.symptoms.log_highlights import cite_top_errors
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.verdict import CONFIDENCE, Verdict
from incident_commander._core.ports import Object
from incident_commander._core.tables.cause.facts import Fit
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import (
    Brief,
    Certainty,
    Citation,
    CitationKind,
    Explanation,
)

_QUOTE_PREFIX_LENGTH, _MAX_QUOTE_LENGTH = 80, 200
_RESTATED_KINDS = (CitationKind.ALERT, CitationKind.LOG)
"""An escalation states the alert and selects a log line separately."""


def build_unknown(
    case: Case, verdict: Verdict, message: str, weak: Sequence[Finding]
) -> tuple[Finding, Brief, Explanation]:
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
    symptoms = find_failure(case).conclusive
    is_ready = (
        verdict is Verdict.UNKNOWN
        and not symptoms
        and all(w.health.healthy is not False for w in case.workloads if case.is_in_scope(w.ref, w.namespace))
    )
    failure = find_visible_failure(case) if is_ready else None
    if failure is not None:
        symptoms = [failure]
        if (
            best_lead is not None
            and failure.suspect not in (None, best_lead.error.subject)
            and not case.evidence.pasted
        ):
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
    evidence += [citation for symptom in symptoms[:3] for citation in symptom.citations]
    evidence += _collect_clues(case) if verdict is not Verdict.HEALTHY else []
    source = best_lead.error.subject if best_lead is not None else None
    suspect = next((symptom.suspect for symptom in symptoms if symptom.suspect), source)
    facts = {"remedy": best_lead.remedy} if best_lead is not None else {}
    if not facts and suspect is not None and suspect.kind == "Node":
        facts["remedy"] = f"Check the kubelet, container runtime and CNI plugin: `kubectl describe node {suspect.name}`"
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
        state = f"no failure is measured ({message}), but {weak[0].summary}" if weak else f"it looks healthy: {message}"
        brief = Brief(cause=citing.redact_and_truncate(state, 1024))
        return unknown, brief, Explanation(certainty=Certainty.NOT_IDENTIFIED)
    quoted = best_lead if best_lead and is_new_error(case, best_lead.error) else None
    quoted = None if quoted and predates_failure(case, quoted.error.citation) else quoted
    explanation = explain_unknown(case, quoted.error.citation if quoted else None)
    return unknown, build_unknown_brief(case, unknown, quoted, observation), explanation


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
    newest = sorted(
        (e for e in recent if not (is_kubelet_startup_warning(case, e) or is_event_resolved(case, e))),
        key=event_time,
        reverse=True,
    )
    for event in sorted(newest, key=lambda e: fields.text(e, "involvedObject", "kind") == "Node"):
        involved = fields.mapping(event, "involvedObject")
        ref = "/".join(p for p in (fields.text(involved, k) for k in ("kind", "namespace", "name")) if p)
        if (not case.target_refs or ref in case.target_refs) and not is_unrelated_node(case, ref):
            citations.append(citing.cite_event(event))
        if len(citations) >= 6:
            break
    citations = citations or ([] if find_onset(case) else cite_top_errors(case))
    return [cited for cited in citations if assess_fit(case, cited) is not Fit.BACKGROUND]
