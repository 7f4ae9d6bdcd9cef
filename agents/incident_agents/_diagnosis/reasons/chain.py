"""Build the cause chain of a finding: the underlying reason, the change that preceded it, and the impact."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, truncate_fact
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.reasons.additions import explain_admission_mutation
from incident_agents._diagnosis.reasons.changes import explain_last_change
from incident_agents._diagnosis.reasons.config_crashes import explain_config_crash
from incident_agents._diagnosis.reasons.dependency_errors import explain_dependency_error
from incident_agents._diagnosis.reasons.disk_writers import explain_disk_writer
from incident_agents._diagnosis.reasons.lost_claims import explain_dropped_claim
from incident_agents._diagnosis.reasons.meanings import add_meaning, append_explanation, find_meaning
from incident_agents._diagnosis.reasons.pod_errors import explain_known_pod_error
from incident_agents._diagnosis.reasons.poison_messages import explain_poison_message
from incident_agents._diagnosis.reasons.reason import Reason
from incident_agents._diagnosis.reasons.settings import explain_rejected_config
from incident_agents._diagnosis.reasons.units import explain_unit_typo
from incident_agents._diagnosis.reasons.unrecognised_errors import explain_unrecognised_error
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.known_errors import match_known_error, prefilter_known_errors
from incident_agents._diagnosis.symptoms.store_errors import CAUSES
from incident_commander._facts.logs.gist import extract_message
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.statement import CitationKind

_MAX_IMPACT_LENGTH = 160


def add_cause_chains(case: Case, ranked: Sequence[Finding]) -> list[Finding]:
    """Add the cause chain to each confident root finding. Order and confidence are unchanged."""
    return [
        _add_cause_chain(case, finding, ranked)
        if finding.confidence >= CONFIDENCE_THRESHOLD and not finding.explained_by
        else finding
        for finding in ranked
    ]


def _add_cause_chain(case: Case, finding: Finding, others: Sequence[Finding]) -> Finding:
    """Extend a finding's summary with its underlying reasons and impact, and adopt the deepest reason's remedy.

    If a rollback restores service sooner, a permanent fix goes into the ``lasting`` fact instead of ``remedy``.
    """
    reasons = list(_iter_reasons(case, finding, others))[::-1]
    prior_change = _find_prior_change(case, finding) if not reasons else None
    effect = _describe_impact(finding, others)
    finding = (
        _open_with(reasons, finding) if reasons else add_meaning(finding, Remedy.of(finding.facts.get("remedy", "")))
    )
    finding = finding.add_note(f"before that, {prior_change.description}" if prior_change else "")
    finding = finding.add_note(effect, label="impact", sentence=f"as a result, {effect}")
    facts = dict(finding.facts)
    remedy = next((r.remedy for r in reasons if r.remedy), "") or (
        "" if "remedy" in facts else _get_remedy_from_effects(finding, others)
    )
    can_roll_back = facts.get("recentRollout") == "true" and "servedRevision" in facts and "remedy" not in facts
    if can_roll_back and any(reason.is_permanent_fix for reason in reasons):
        facts["lasting"] = truncate_fact(remedy)
    elif remedy and "remedy" in KNOWN[finding.cause]:
        facts["remedy"] = truncate_fact(remedy)
        finding = replace(finding, advises_rollback=False)
    cited = [cited for reason in reasons for cited in reason.evidence]
    existing = [*finding.evidence, *(prior_change.evidence if prior_change is not None else ())]
    return replace(finding, evidence=tuple(dict.fromkeys((*cited, *existing))), facts=facts)


def _open_with(reasons: Sequence[Reason], finding: Finding) -> Finding:
    """Put the reasons before the summary, the deepest first."""
    is_guess = not all(reason.confirmed for reason in reasons)
    link = "probably as a result, " if is_guess else "as a result, "
    pairs = [(reason.description, Remedy.of(reason.remedy)) for reason in reasons]
    chain = "; ".join(append_explanation(*pair) for pair in pairs)
    opening = (sentence for text, remedy in pairs for sentence in (text, find_meaning(text, remedy)) if sentence)
    first, *rest = finding.sentences if finding.sentences and not finding.explanation else [finding.summary]
    summary, sentences = f"{chain}; {link}{finding.summary}", (*opening, link + first, *rest)
    return replace(finding, summary=summary, sentences=sentences, explanation="", reason_is_guess=is_guess)


def _get_remedy_from_effects(finding: Finding, effects: Sequence[Finding]) -> str:
    """Return the remedy of a related finding that also fixes this one, or an empty string.

    That finding mentions this one's object, reports its full volume, or cites the same database error.
    """
    if (mention := _find_mention(finding, effects)) is not None:
        return mention.facts.get("remedy", "")
    if finding.cause is Cause.VOLUME_FULL:
        errors = (
            effect
            for effect in effects
            if effect.cause is Cause.APPLICATION_ERROR and effect.affected & finding.affected
        )
        return next(
            (remedy for effect in errors if Remedy.of(remedy := effect.facts.get("remedy", "")).expands_volume), ""
        )
    if finding.cause not in CAUSES.values():
        return ""
    lines = {effect.value for effect in finding.evidence if effect.kind is CitationKind.LOG}
    matching = (
        effect
        for effect in effects
        if finding.key in effect.explained_by and lines & {c.value for c in effect.evidence}
    )
    remedies = (effect.facts.get("remedy", "") for effect in matching if effect.cause is not Cause.CRASH_AFTER_ROLLOUT)
    return next(filter(None, remedies), "")


def _find_mention(finding: Finding, effects: Sequence[Finding]) -> Finding | None:
    """Return the first effect whose error names the object of a crash-loop or unresponsive-application finding."""
    if finding.cause not in (Cause.APP_NOT_ANSWERING, Cause.CRASH_LOOP):
        return None
    return next((effect for effect in effects if str(finding.object) in effect.suspects), None)


def _find_prior_change(case: Case, finding: Finding) -> Reason | None:
    """Return the last change to a workload that exhausted a resource for no known reason."""
    workloads = finding.list_workloads(case)
    is_explained = finding.facts.get("remedy") or finding.facts.get("recentRollout") == "true"
    if is_explained or not finding.cause.record.used_up or len(workloads) != 1:
        return None
    return explain_last_change(case, workloads[0]) if len(workloads[0].revisions) > 1 else None


def _iter_reasons(case: Case, finding: Finding, others: Sequence[Finding]) -> Iterator[Reason]:
    """Yield the underlying reasons for a finding, the most direct first."""
    reason = (
        explain_unit_typo(case, finding)
        or explain_admission_mutation(case, finding)
        or explain_dropped_claim(case, finding)
        or explain_config_crash(finding, others)
        or explain_rejected_config(case, finding)
        or explain_poison_message(case, finding)
        or explain_disk_writer(case, finding)
        or explain_known_pod_error(case, finding)
        or explain_dependency_error(case, finding)
        or (explain_unrecognised_error(case, finding) if _find_mention(finding, others) is None else None)
    )
    if reason is not None:
        yield reason
        if reason.suspect is not None and (change := explain_last_change(case, reason.suspect)) is not None:
            yield change


def _describe_impact(finding: Finding, others: Sequence[Finding]) -> str:
    """Describe the finding's impact on another object, or return an empty string."""
    if (mention := _find_mention(finding, others)) is not None:
        message = mention.quote or mention.summary
        match = match_known_error(prefilter_known_errors(message.lower()), message)
        return (
            f"{mention.object} reports: "
            f"{extract_message(message, _MAX_IMPACT_LENGTH, preferred=match.match.re if match is not None else None)}"
        )
    refs = {str(finding.object)} | {ref for ref in finding.affected if ref.startswith("Service/")}
    effects = (other for other in others if finding.key in other.explained_by and other.depends_on & refs)
    effect = next((e for e in effects if e.object != finding.object or e.affected - finding.affected), None)
    return extract_message(effect.headline or effect.summary, _MAX_IMPACT_LENGTH) if effect is not None else ""
