"""Follows the blame to its end: whoever is named is asked in turn what is wrong with him, and what changed there."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, truncate_fact
from incident_agents.diagnosis.ranking import BAR
from incident_agents.diagnosis.reasons.additions import added
from incident_agents.diagnosis.reasons.callee_words import callee_words
from incident_agents.diagnosis.reasons.changes import changed
from incident_agents.diagnosis.reasons.last_words import last_words
from incident_agents.diagnosis.reasons.lost_claims import lost_claim
from incident_agents.diagnosis.reasons.meanings import with_meaning
from incident_agents.diagnosis.reasons.neighbours import filler
from incident_agents.diagnosis.reasons.own_words import own_words
from incident_agents.diagnosis.reasons.poison_messages import poison_message
from incident_agents.diagnosis.reasons.reason import Reason
from incident_agents.diagnosis.reasons.settings import complained_of
from incident_agents.diagnosis.reasons.units import slip
from incident_agents.diagnosis.reasons.unknown_words import unknown_words
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.known_errors import first_of, possible_in
from incident_agents.diagnosis.symptoms.store_errors import CAUSES
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.statement import CitationKind
from incident_commander.evidence.logs.gist import gist

_EFFECT = 160
"""Characters of what it leads to."""


def followed(case: Case, ranked: Sequence[Finding]) -> list[Finding]:
    """The same, in their order and as sure as before; those that nothing explains tell what is behind them."""
    return [_deeper(case, one, ranked) if one.confidence >= BAR and not one.explained_by else one for one in ranked]


def _deeper(case: Case, finding: Finding, others: Sequence[Finding]) -> Finding:
    reasons = list(_reasons(case, finding, others))[::-1]
    before = _before(case, finding) if not reasons else None
    summary = (
        with_meaning(finding.summary, Remedy.of(finding.facts.get("remedy", ""))) if not reasons else finding.summary
    )
    if reasons:
        finding = replace(finding, reason_is_guess=not all(reason.sure for reason in reasons))
        chain = "; ".join(with_meaning(reason.words, Remedy.of(reason.remedy)) for reason in reasons)
        summary = f"{chain}; {'probably ' if finding.reason_is_guess else ''}therefore {summary}"
    if before is not None:
        summary = f"{summary}; before that, {before.words}"
    if effect := _effect(finding, others):
        summary = f"{summary}; therefore {effect}"
    facts = dict(finding.facts)
    helps = next((r.remedy for r in reasons if r.remedy), "") or ("" if "remedy" in facts else _known(finding, others))
    back = facts.get("recentRollout") == "true" and "servedRevision" in facts and "remedy" not in facts
    if back and any(reason.lasting for reason in reasons):
        facts["lasting"] = truncate_fact(helps)
    elif helps and "remedy" in KNOWN[finding.cause]:
        facts["remedy"] = truncate_fact(helps)
        finding = replace(finding, takes_back=False)
    cited = [cited for reason in reasons for cited in reason.evidence]
    own = [*finding.evidence, *(before.evidence if before is not None else ())]
    return replace(finding, summary=summary, evidence=tuple(dict.fromkeys((*cited, *own))), facts=facts)


def _known(finding: Finding, effects: Sequence[Finding]) -> str:
    """What helps by an effect that names it; of a store, by one that rests on the same words."""
    if (naming := _naming(finding, effects)) is not None:
        return naming.facts.get("remedy", "")
    if finding.cause is Cause.VOLUME_FULL:
        own = (one for one in effects if one.cause is Cause.APPLICATION_ERROR and one.about & finding.about)
        return next((helps for one in own if Remedy.of(helps := one.facts.get("remedy", "")).expands_volume), "")
    if finding.cause not in CAUSES.values():
        return ""
    said = {one.value for one in finding.evidence if one.kind is CitationKind.LOG}
    heard = (one for one in effects if finding.key in one.explained_by and said & {c.value for c in one.evidence})
    told = (one.facts.get("remedy", "") for one in heard if one.cause is not Cause.CRASH_AFTER_ROLLOUT)
    return next(filter(None, told), "")


def _naming(finding: Finding, effects: Sequence[Finding]) -> Finding | None:
    """Who says what is wrong with it, where it says no more itself than that something is."""
    if finding.cause not in (Cause.APP_NOT_ANSWERING, Cause.CRASH_LOOP):
        return None
    return next((one for one in effects if str(finding.object) in one.blames), None)


def _before(case: Case, finding: Finding) -> Reason | None:
    """What changed last at whoever uses something up, where nobody knows why: a person looks there first."""
    users = [case.by_ref[ref] for ref in sorted(finding.about) if ref in case.by_ref]
    known = finding.facts.get("remedy") or finding.facts.get("recentRollout") == "true"
    if known or not finding.cause.record.used_up or len(users) != 1:
        return None
    return changed(case, users[0]) if len(users[0].revisions) > 1 else None


def _reasons(case: Case, finding: Finding, others: Sequence[Finding]) -> Iterator[Reason]:
    """The nearest first."""
    reason = (
        slip(case, finding)
        or added(case, finding)
        or lost_claim(case, finding)
        or last_words(finding, others)
        or complained_of(case, finding)
        or poison_message(case, finding)
        or filler(case, finding)
        or own_words(case, finding)
        or callee_words(case, finding)
        or (unknown_words(case, finding) if _naming(finding, others) is None else None)
    )
    if reason is not None:
        yield reason
        if reason.blamed is not None and (change := changed(case, reason.blamed)) is not None:
            yield change


def _effect(finding: Finding, others: Sequence[Finding]) -> str:
    """What others say of the same object, which does not do its work: the reason why anybody was called."""
    if (naming := _naming(finding, others)) is not None:
        words = naming.quote or naming.summary.partition(": ")[2] or naming.summary
        known = first_of(possible_in(words.lower()), words)
        return f"{naming.object} says {gist(words, _EFFECT, about=known.said.re if known is not None else None)}"
    own = {str(finding.object)} | {ref for ref in finding.about if ref.startswith("Service/")}
    found = (one for one in others if finding.key in one.explained_by and one.depends_on & own)
    said = next((one.summary for one in found if one.object != finding.object or one.about - finding.about), "")
    return gist(said.partition(": ")[0], _EFFECT) if said else ""
