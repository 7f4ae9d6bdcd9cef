"""The diagnosis pipeline: establish the failure, compare the findings with it, and advise."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from incident_agents._diagnosis.advice import add_advice
from incident_agents._diagnosis.analysers import ALL
from incident_agents._diagnosis.attribution.deployments import add_deployment, add_lent_rollback
from incident_agents._diagnosis.attribution.stage import (
    add_symptom,
    attribute,
    drop_superseded,
    settle_offer,
    withhold_unproven_rollback,
)
from incident_agents._diagnosis.brief import build_brief, extract_commands
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.causes.assess import compare_findings
from incident_agents._diagnosis.causes.explanation import add_guidance, explain_finding
from incident_agents._diagnosis.causes.scores import score_attributed, score_findings, score_unknown
from incident_agents._diagnosis.causes.unknown import build_unknown
from incident_agents._diagnosis.failure.background import (
    exclude_background,
)
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.onset import add_onset
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD, MAX_UNRELATED_CONFIDENCE
from incident_agents._diagnosis.reasons.chain import add_cause_chains
from incident_agents._diagnosis.reasons.migrations import add_way_back
from incident_agents._diagnosis.start_state import add_start_state
from incident_agents._diagnosis.symptoms.answering import find_serving_workloads
from incident_agents._diagnosis.symptoms.explained_alerts import all_explained
from incident_agents._diagnosis.symptoms.health import assess_health
from incident_agents._diagnosis.verdict import Verdict, decide_fallback_verdict
from incident_commander._facts.collect.gaps import shorten_gap
from incident_commander._facts.redaction.trim import is_well_formed
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.incident import Incident
from incident_commander.api.statement import (
    MAX_FACTS,
    Brief,
    Diagnosis,
    Explanation,
    Hypothesis,
)

_MAX_HYPOTHESES, _MAX_CITATIONS, _MAX_GAPS = 8, 12, 16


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
    case = exclude_background(build_case(evidence, incident, now))
    by_analyser = run_analysers(ALL, case)
    ranked, offer = _add_changes(case, rank_findings(case, by_analyser))
    verdict, fallback = Verdict.CAUSE_FOUND, []
    if not any(f.confidence >= CONFIDENCE_THRESHOLD for f in ranked):
        verdict, message = decide_fallback_verdict(case, assess_health(case))
        if verdict is Verdict.HEALTHY:
            ranked, offer = [f for f in ranked if f.confidence > MAX_UNRELATED_CONFIDENCE], None  # the remarks
        leads, brief, explanation = build_unknown(case, verdict, message, ranked)
        unknown = build_hypothesis(add_way_back(case, score_unknown(leads, offer)), brief, explanation)
        fallback = [unknown if verdict is Verdict.HEALTHY else add_onset(case, unknown)]
        verdict = Verdict.CAUSE_FOUND if offer else verdict
    offers = [offer] if offer else []
    top = [*add_cause_chains(case, ranked)[: _MAX_HYPOTHESES - len(fallback) - len(offers)], *offers]
    top = sorted((add_symptom(case, add_advice(case, finding)) for finding in top), key=lambda f: -f.confidence)
    top = [add_lent_rollback(case, add_deployment(case, finding)) for finding in top]
    hypotheses: list[tuple[Hypothesis, Finding | None]] = [(_explain(case, finding, top), finding) for finding in top]
    hypotheses += [(hypothesis, None) for hypothesis in fallback]
    hypotheses.sort(key=lambda pair: (verdict is Verdict.HEALTHY and pair[1] is not None, -pair[0].confidence))
    hypotheses[:1] = [(add_start_state(case, hypothesis), finding) for hypothesis, finding in hypotheses[:1]]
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


def _add_changes(case: Case, ranked: Sequence[Finding]) -> tuple[list[Finding], Finding | None]:
    """Return the findings with the attributed changes and replicas among them, and the change to offer beside them."""
    attributed = attribute(case, ranked)
    findings, offer = score_attributed([withhold_unproven_rollback(case, finding) for finding in ranked], attributed)
    return findings, settle_offer(case, attributed, findings, offer)


def _explain(case: Case, finding: Finding, ranked: Sequence[Finding]) -> Hypothesis:
    finding, explanation = explain_finding(case, finding, ranked)
    hypothesis = add_guidance(case, finding, build_hypothesis(finding, build_brief(case, finding), explanation))
    return add_onset(case, hypothesis, finding.depends_on)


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
    """Compare the findings with the failure and with each other. Return them best first."""
    findings = drop_superseded(case, [finding for group in by_analyser.values() for finding in group])
    return score_findings(case, compare_findings(case, findings))


def build_hypothesis(
    finding: Finding, brief: Brief | None = None, explanation: Explanation | None = None
) -> Hypothesis:
    """Convert a finding to a redacted, size-limited hypothesis."""
    citations = list(dict.fromkeys(finding.evidence))
    facts, brief = extract_commands(dict(list(finding.facts.items())[:MAX_FACTS]), brief)
    return Hypothesis(
        cause=finding.cause,
        object=finding.object,
        confidence=finding.confidence,
        summary=citing.redact_and_truncate(finding.summary, 1024),
        evidence=citations[:_MAX_CITATIONS],
        facts=facts,
        analyser=finding.analyser or None,
        checks=list(finding.checks) or None,
        brief=brief,
        explanation=explanation,
    )
