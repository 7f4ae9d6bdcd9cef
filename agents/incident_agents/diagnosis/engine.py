"""From evidence to a diagnosis: every analyser, then the ranking, then what is honest to say."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from incident_agents.diagnosis.analysers import ALL
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.complaints.generic import completed
from incident_agents.diagnosis.complaints.lead import lead
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.mentions import linked
from incident_agents.diagnosis.onset import add_onset
from incident_agents.diagnosis.ranking import BAR, ELSEWHERE, rank
from incident_agents.diagnosis.reasons.chain import followed
from incident_agents.diagnosis.reasons.config_errors import add_config_reaction
from incident_agents.diagnosis.reasons.migrations import with_migration
from incident_agents.diagnosis.reasons.outside import with_outside
from incident_agents.diagnosis.symptoms.alerts import alerted
from incident_agents.diagnosis.symptoms.answering import answering
from incident_agents.diagnosis.symptoms.callees import suspected
from incident_agents.diagnosis.symptoms.explained_alerts import all_explained
from incident_agents.diagnosis.symptoms.failure_rate import called_in_vain, first_failing
from incident_agents.diagnosis.symptoms.health import health
from incident_agents.diagnosis.symptoms.log_highlights import loudest
from incident_agents.diagnosis.symptoms.rejected_requests import refusing
from incident_agents.diagnosis.topology.calls import above, calls
from incident_agents.diagnosis.verdict import CONFIDENCE, Verdict, fails_most, without_cause
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.statement import MAX_FACTS, Citation, Diagnosis, Hypothesis
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import Evidence
from incident_commander.evidence.gaps import shortened
from incident_commander.evidence.trim import event_time, sound
from incident_commander.ports import Object

_MAX_HYPOTHESES, _MAX_CITATIONS, _MAX_GAPS = 8, 12, 16


@dataclass(frozen=True, slots=True)
class Workup:
    """A diagnosis with what a report tells besides.

    ``found`` has the findings of each analyser, by its question's name, before ranking. ``effects`` has for each
    hypothesis of the diagnosis the places of those among them that it explains, at any distance.
    """

    case: Case
    found: Mapping[str, Sequence[Finding]]
    verdict: Verdict
    diagnosis: Diagnosis
    effects: Sequence[frozenset[int]]
    findings: Sequence[Finding | None] = ()
    """The finding behind each hypothesis; None for ``Unknown``."""


def diagnose(evidence: Evidence, incident: Incident | None, now: datetime) -> Diagnosis:
    """Ranked hypotheses, the best first; ``Unknown`` is one of them when none is confident, and first when all is well.

    ``incident`` None: nobody called; the alerts of the evidence stand for those of an Incident.

    Pure. Never raises for what stands in the evidence, whatever its shape.
    """
    workup = work_up(evidence, incident, now)
    # Cached lookups refer back to the case. The cycle would retain the evidence until a full garbage collection,
    # which an idle process never runs.
    vars(workup.case).clear()
    return workup.diagnosis


def work_up(evidence: Evidence, incident: Incident | None, now: datetime) -> Workup:
    """The same, with the verdict and how it came about."""
    case = case_of(evidence, incident, now)
    found = found_by(ALL, case)
    ranked = ranked_of(case, found)
    verdict, unknown = Verdict.CAUSE_FOUND, []
    if not any(f.confidence >= BAR for f in ranked):
        verdict, said = without_cause(case, health(case))
        if verdict is Verdict.HEALTHY:
            ranked = [f for f in ranked if f.confidence > ELSEWHERE]
        unknown = [_unknown(case, verdict, said, bool(ranked))]
    best = followed(case, ranked)[: _MAX_HYPOTHESES - len(unknown)]
    kept = [with_outside(with_migration(case, add_config_reaction(case, completed(case, finding)))) for finding in best]
    hypotheses: list[tuple[Hypothesis, Finding | None]] = [
        (add_onset(case, hypothesis_of(f), f.depends_on), f) for f in kept
    ]
    hypotheses += [(one if verdict is Verdict.HEALTHY else add_onset(case, one), None) for one in unknown]
    hypotheses.sort(key=lambda pair: (verdict is Verdict.HEALTHY and pair[1] is not None, -pair[0].confidence))
    findings = [finding for _, finding in hypotheses]
    gaps = [citing.spoken(shortened(gap), 1000) for gap in evidence.gaps[:_MAX_GAPS]]
    healthy = True if verdict is Verdict.HEALTHY else None
    diagnosis = Diagnosis(
        hypotheses=[hypothesis for hypothesis, _ in hypotheses],
        gaps=gaps,
        healthy=healthy,
        explained=True if healthy and all_explained(case) else None,
    )
    return Workup(case, found, verdict, diagnosis, [_explained(f, findings) for f in findings], findings)


def _explained(cause: Finding | None, findings: Sequence[Finding | None]) -> frozenset[int]:
    return frozenset(n for n, f in enumerate(findings) if cause and f and cause.key in f.explained_by)


def case_of(evidence: Evidence, incident: Incident | None, now: datetime) -> Case:
    """The evidence as analysers get it."""
    readable = {resource: tuple(o for o in objects if sound(o)) for resource, objects in evidence.objects.items()}
    return Case(replace(evidence, objects=readable), incident, now, answering)


def found_by(analysers: Iterable[str], case: Case) -> dict[str, list[Finding]]:
    """What the analysers of these names find."""
    return {name: [replace(one.shown(), analyser=name) for one in ALL[name].analyse(case)] for name in analysers}


def ranked_of(case: Case, found: Mapping[str, Sequence[Finding]]) -> list[Finding]:
    """What analysers found, by their names, with its final confidence, the best first."""
    findings = linked(case, [f for of_one in found.values() for f in of_one])
    known = calls(case) if len(findings) > 1 else {}
    callers = {ref: above(known, ref) for ref in {ref for f in findings for ref in f.about} & known.keys()}
    near = case.near_refs
    if findings and case.target is not None:
        near = near.union(called_in_vain(case), suspected(case))
    return rank(findings, case.target_refs, near, callers)


def hypothesis_of(finding: Finding) -> Hypothesis:
    """A finding as it is stated."""
    citations = list(dict.fromkeys(finding.evidence))
    return Hypothesis(
        cause=finding.cause,
        object=finding.object,
        confidence=finding.confidence,
        summary=citing.spoken(finding.summary, 1024),
        evidence=citations[:_MAX_CITATIONS],
        facts={k: citing.spoken(v, 256) for k, v in list(finding.facts.items())[:MAX_FACTS]},
        analyser=finding.analyser or None,
    )


def _unknown(case: Case, verdict: Verdict, said: str, suspicions: bool) -> Hypothesis:
    target = case.evidence.target
    well = "healthy: " if verdict is Verdict.HEALTHY else ""
    subject = f"{target}: {well}" if target is not None else ""
    tail = "; the other hypotheses are suspicions" if suspicions else ""
    begin = first_failing(case) if verdict is Verdict.UNKNOWN else None
    stands = lead(case) if verdict is not Verdict.HEALTHY else None
    said = f"{said}; {stands.said}" if stands is not None else said
    where = f"; failures begin at {begin[0].ref}, where {begin[1].share:.0%} of what is logged are" if begin else ""
    failing = begin or (fails_most(case) if verdict is Verdict.UNKNOWN else None)
    evidence = [citing.of_alert(alert) for alert, _ in alerted(case)[:3]]
    evidence += _loudest(case) if failing is None or target is not None else []
    refused = refusing(case) if verdict is Verdict.UNKNOWN and begin is None else None
    if refused is not None:
        evidence = [*refused.said, *evidence]
    if stands is not None:
        evidence = [stands.complaint.cited, *evidence]
    elsewhere = stands.complaint.about if stands is not None else refused.by if refused is not None else None
    return Hypothesis(
        cause=Cause.UNKNOWN,
        object=target or (begin[0].target if begin is not None and stands is None else elsewhere),
        confidence=CONFIDENCE[verdict],
        summary=citing.spoken(f"{subject}{said}{where}{tail}", 1024),
        evidence=list(dict.fromkeys([*(failing[1].said if failing else ()), *evidence]))[:_MAX_CITATIONS],
        facts={"remedy": citing.spoken(stands.remedy, 256)} if stands is not None else {},
    )


def _is_trouble(condition: Object) -> bool:
    """Whether a condition is true when something is wrong; most are true when all is well."""
    return fields.text(condition, "type").endswith(("Pressure", "Failure", "Unavailable", "Target", "Limited"))


def _loudest(case: Case) -> list[Citation]:
    """What is not right of the target's conditions, and the newest warnings: where a person would go on.

    Those about nodes come last: there are some whenever a node starts.
    """
    found: list[Citation] = []
    if case.target is not None:
        conditions = fields.items(case.target, "status", "conditions")
        odd = [n for n, one in enumerate(conditions) if (fields.text(one, "status") == "True") is _is_trouble(one)]
        found += [citing.of_object(case.target, f"status.conditions[{n}].status") for n in odd[:3]]
    recent = [e for e in case.evidence.of(kinds.EVENT) if e.get("type") == "Warning" and case.is_fresh(e)]
    newest = sorted(recent, key=event_time, reverse=True)
    for event in sorted(newest, key=lambda e: fields.text(e, "involvedObject", "kind") == "Node"):
        about = fields.mapping(event, "involvedObject")
        ref = "/".join(p for p in (fields.text(about, k) for k in ("kind", "namespace", "name")) if p)
        if not case.target_refs or ref in case.target_refs:
            found.append(citing.of_event(event))
        if len(found) >= 6:
            break
    return found or loudest(case)
