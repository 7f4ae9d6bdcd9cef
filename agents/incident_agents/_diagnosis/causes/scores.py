"""Compute the confidence of each finding from its own estimate. No other module changes that number.

A finding that the cause table rejects stays below ``Unknown``. The others are adjusted as follows:

1. A finding gains 2 points for each finding that it explains, up to 6. It explains another through ``depends_on``, or
through the cause records if the effect is on the same objects or their callers.
2. A finding keeps its confidence if it, or one of its effects, concerns the target. It loses 8 if it concerns a related
object or a dependency of the failing target. Any other loses 40 and is capped at 40.
3. An incident has one cause. Its direct and transitive effects rank at least 12 below it and are capped at 100 minus
its confidence. That cap also applies to competing findings: those on the same objects that are at least 12 weaker, and
latency or packet loss elsewhere. Two equally likely locations are both capped at 50.
"""

from collections.abc import Sequence
from dataclasses import replace

from incident_agents._diagnosis.attribution.stage import Attributed
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import (
    MAX_CONFIDENCE,
    MAX_REMARK_CONFIDENCE,
    MAX_UNCONFIRMED_CONFIDENCE,
    Basis,
    estimate,
)
from incident_agents._diagnosis.finding import Finding, Key
from incident_agents._diagnosis.mentions import record_mentions
from incident_agents._diagnosis.ranking import (
    CONFIDENCE_THRESHOLD,
    MAX_UNRELATED_CONFIDENCE,
    TIE_MARGIN,
    Callers,
    concerns_target,
    find_causes,
    find_effects,
    sort_causes_first,
)
from incident_agents._diagnosis.symptoms.callees import find_suspect_dependencies
from incident_agents._diagnosis.symptoms.failure_rate import find_failure_path
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callers
from incident_commander._core.tables.cause.table import Rule, judge_cause
from incident_commander._facts.text.reachability import find_reachable
from incident_commander.api.statement import MIN_CONFIDENCE

_EFFECT_MARGIN, _BONUS_PER_EFFECT, _MAX_BONUS = 12, 2, 6
_RELATED_PENALTY, _UNRELATED_PENALTY = 8, 40


def score_findings(case: Case, compared: Sequence[Finding]) -> list[Finding]:
    """Return the analysers' findings with their confidence, best first."""
    findings = raise_mentioned(case, [apply_table(finding) for finding in compared])
    graph = build_call_graph(case) if len(findings) > 1 else {}
    callers = {ref: transitive_callers(graph, ref) for ref in {r for f in findings for r in f.affected} & graph.keys()}
    related = case.near_refs
    if findings and case.target is not None:
        related = related.union(find_failure_path(case), find_suspect_dependencies(case))
    return limit_unconfirmed(rank(findings, case.target_refs | case.alerted_services, related, callers))


def score_attributed(
    ranked: Sequence[Finding], attributed: Sequence[Attributed]
) -> tuple[list[Finding], Finding | None]:
    """Rank each attributed change or replica above its effects. Return the findings and, apart from them, the offer.

    An offer leaves the first place to a finding that names the failure, unless that is too uncertain to act on.
    """
    findings, offer = list(ranked), None
    for entry in attributed:
        cause = apply_table(entry.finding)
        cap = min(100 - cause.confidence, MAX_REMARK_CONFIDENCE)
        for n, effect in enumerate(findings if cause.confidence >= CONFIDENCE_THRESHOLD else ()):
            if effect.key in entry.effects and effect.confidence > cap:
                lowered = _set_confidence(effect, cap, f"{cap} at most: the evidence points to {cause.cause}")
                findings[n] = (
                    lowered if cause.coincides else replace(lowered, explained_by=effect.explained_by | {cause.key})
                )
        if entry.is_offer and not cause.refuted:
            offer = cause
        elif all(finding.key != cause.key for finding in findings):
            findings.insert(0, cause)
    findings.sort(key=lambda finding: -finding.confidence)
    if offer and findings and MIN_CONFIDENCE <= findings[0].confidence < offer.confidence:
        offer = _set_confidence(offer, int(findings[0].confidence))
    return findings, offer


def score_unknown(unknown: Finding, offer: Finding | None) -> Finding:
    """Keep ``Unknown`` below an offer. It has the leads for a failure that the revert does not fix."""
    return _set_confidence(unknown, min(unknown.confidence, MAX_REMARK_CONFIDENCE + 1)) if offer else unknown


def apply_table(finding: Finding) -> Finding:
    """Limit the estimate of a finding that the cause table rejects. A Healthy verdict omits those that have ended."""
    if finding.comparison is None or not finding.refuted:
        return finding
    has_ended = judge_cause(finding.comparison).rule is Rule.ENDED
    return _set_confidence(
        finding, min(finding.confidence, MAX_UNRELATED_CONFIDENCE if has_ended else MAX_REMARK_CONFIDENCE)
    )


def raise_mentioned(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    """Record which findings mention each other's objects, and raise the confidence of the mentioned ones."""
    linked, mentioned = record_mentions(case, findings)
    floor = estimate(Basis.OBSERVED, gaps=1)
    return [_set_confidence(f, max(f.confidence, floor)) if n in mentioned else f for n, f in enumerate(linked)]


def _set_confidence(finding: Finding, confidence: int, *reasons: str) -> Finding:
    return replace(finding, confidence=confidence, reasons=(*finding.reasons, *reasons))


def rank(
    findings: Sequence[Finding], target: frozenset[str], related: frozenset[str], callers: Callers | None = None
) -> list[Finding]:
    """Return the findings with their final confidence, best first. An empty ``target`` matches every object."""
    effects = find_effects(findings, callers)
    ranked = [_score_finding(n, findings, effects, target, related) for n in range(len(findings))]
    all_effects = [find_reachable(n, lambda m: effects[m]) for n in range(len(effects))]
    # Effects are lowered after their causes have their final value, the deepest cause first.
    explained: set[int] = set()
    for n in sort_causes_first(effects, ranked):
        confidence = ranked[n].confidence
        if confidence >= CONFIDENCE_THRESHOLD:
            explained |= all_effects[n]
            for m in all_effects[n]:
                _cap_confidence(ranked, m, min(confidence - _EFFECT_MARGIN, 100 - confidence), n, "explains it")
        elif n in explained:
            for m in (m for m in all_effects[n] if n not in all_effects[m]):
                _cap_confidence(ranked, m, confidence - 1, n, "explains it")
    _cap_competitors(ranked, all_effects)
    order = sorted(range(len(ranked)), key=lambda n: (-ranked[n].confidence, n))
    all_causes = find_causes(all_effects, order)
    return _deduplicate(
        [replace(ranked[n], explained_by=frozenset(ranked[m].key for m in all_causes[n])) for n in order]
    )


def limit_unconfirmed(ranked: Sequence[Finding]) -> list[Finding]:
    """Cap findings that are uncorroborated or did not pass the symptom check and one other. Return the best first.

    A weaker finding stays outside the tie margin of a capped one, so the cap does not make it actionable.
    """
    limited: list[Finding] = []
    for finding in ranked:
        passed = {check.name for check in finding.checks if check.passed}
        cap = MAX_CONFIDENCE if "ExplainsSymptom" in passed and len(passed) > 1 else MAX_UNCONFIRMED_CONFIDENCE
        cap = min(cap, finding.support.ceiling) if finding.support else cap
        if limited and finding.confidence < ranked[0].confidence - TIE_MARGIN:
            cap = min(cap, limited[0].confidence - TIE_MARGIN - 1)
        limited.append(_set_confidence(finding, min(finding.confidence, cap)))
    return sorted(limited, key=lambda finding: -finding.confidence)


def _cap_confidence(ranked: list[Finding], n: int, cap: int, other: int, reason: str) -> None:
    """Lower finding ``n`` to at most ``cap`` in place, and record finding ``other`` as the reason."""
    cap = max(1, cap)
    if ranked[n].confidence > cap:
        ranked[n] = _set_confidence(ranked[n], cap, f"{cap} at most: {_format_finding(ranked[other])} {reason}")


def _cap_competitors(ranked: list[Finding], all_effects: Sequence[frozenset[int]]) -> None:
    """Cap the confidence of findings that compete with a stronger finding rather than follow from it."""
    order = sorted(range(len(ranked)), key=lambda n: (-ranked[n].confidence, n))
    for position, n in enumerate(order):
        best = ranked[n]
        if best.confidence < CONFIDENCE_THRESHOLD:
            break
        for m in order[position + 1 :]:
            other, margin = ranked[m], best.confidence - ranked[m].confidence
            if n in all_effects[m] or m in all_effects[n] or (best.cause, best.object) == (other.cause, other.object):
                continue
            if other.coincides and not best.coincides and other.confidence <= CONFIDENCE_THRESHOLD:
                _cap_confidence(ranked, m, 100 - best.confidence, n, "is supported by more than timing")
            elif best.cause.record.inferred and other.cause.record.inferred:
                if margin >= TIE_MARGIN:
                    _cap_confidence(ranked, m, 100 - best.confidence, n, "is a more likely location")
                else:
                    _cap_confidence(ranked, m, 50, n, "is an equally likely location")
                    _cap_confidence(ranked, n, 50, m, "is an equally likely location")
            elif best.cause is not other.cause and best.affected & other.affected and margin >= _EFFECT_MARGIN:
                _cap_confidence(ranked, m, 100 - best.confidence, n, "has higher confidence for the same object")


def _score_finding(
    n: int, findings: Sequence[Finding], effects: list[list[int]], target: frozenset[str], related: frozenset[str]
) -> Finding:
    """Return finding ``n`` with a bonus for its effects, and a penalty if it does not concern the target."""
    finding = findings[n]
    reasons = [f"{finding.confidence} from {finding.support or 'the analyser'}"]
    if gained := min(_MAX_BONUS, _BONUS_PER_EFFECT * len(effects[n])):
        names = ", ".join(dict.fromkeys(_format_finding(findings[m]) for m in effects[n]))
        reasons.append(f"+{gained}: it explains {names}"[:300])
    boosted = finding.confidence + gained
    adjusted = _adjust_for_relevance(boosted, concerns_target(n, findings, effects, target), finding, related)
    if adjusted != boosted:
        reasons.append(f"{adjusted - boosted}: neither it nor its effects concern the target")
    return _set_confidence(finding, max(1, min(MAX_CONFIDENCE, adjusted)), *reasons)


def _format_finding(finding: Finding) -> str:
    return f"{finding.cause} of {finding.object.name}" if finding.object is not None else str(finding.cause)


def _adjust_for_relevance(confidence: int, about_target: bool, finding: Finding, related: frozenset[str]) -> int:
    """Lower the confidence slightly for an object related to the target, and sharply for an unrelated one.

    Sharing only a node with the target does not make a finding related.
    """
    if about_target:
        return confidence
    if any(not ref.startswith("Node/") for ref in finding.affected & related):
        return confidence - _RELATED_PENALTY
    return min(confidence - _UNRELATED_PENALTY, MAX_UNRELATED_CONFIDENCE)


def _deduplicate(findings: Sequence[Finding]) -> list[Finding]:
    """Keep the highest-ranked finding for each key."""
    by_key: dict[Key, Finding] = {}
    for finding in findings:
        by_key.setdefault(finding.key, finding)
    return list(by_key.values())
