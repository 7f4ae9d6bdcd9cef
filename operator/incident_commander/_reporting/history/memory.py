"""Extraction of an Incident's pattern, and ranking of similar past Incidents. Pure."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import chain, islice
from math import log

from incident_commander._core.ports import Similar
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.text.search.terms import strip_generated_ids
from incident_commander._fixes.actions.differences import list_changes
from incident_commander._reporting.formatting.plans import describe_changes
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.history.attempts import EXECUTED_OUTCOMES, is_undone_by_user
from incident_commander._reporting.history.audience import may_recall
from incident_commander._reporting.history.current import describe_correction
from incident_commander._reporting.reports.verdicts import get_outage_end, get_verification_result
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import (
    list_quotable_evidence,
    read_certainty,
)
from incident_commander.api.incident import Attempt, CheckResult, Incident, StepOutcome, StepRecord
from incident_commander.api.pattern import MAX_PATTERN_NAMES, MAX_TRIALS, Pattern, Trial
from incident_commander.api.plan import Step, Verb
from incident_commander.api.statement import Certainty, CitationKind

_MAX_TEXT_LENGTH = 120
"""Kept short because a month of records shares one 1 MiB ConfigMap."""
_MAX_QUERY_LENGTH = 1024
_OBJECTS = frozenset({CitationKind.OBJECT, CitationKind.EVENT})
_REDACTOR = Redactor()


def build_pattern(incident: Incident, *, followed: bool | None = None) -> Pattern | None:
    """Build the summary (Pattern) used to find similar Incidents; return None if the start time is unknown.

    ``followed`` is whether users applied the recommended fix manually.
    """
    status, spec, meta = incident.status, incident.spec, incident.metadata
    began = began_at(incident)
    if began is None:
        return None
    top = status.hypotheses[0] if status.hypotheses else None
    citations = list_quotable_evidence(top) if top is not None else []
    log_summary = next(
        (extract_message(citation.value) for citation in citations if citation.kind is CitationKind.LOG), ""
    )
    reasons = (decision.reason for decision in (spec.undo, spec.approval) if decision is not None)
    return Pattern(
        uid=meta.uid,
        namespace=meta.namespace or "",
        name=meta.name,
        began=began,
        alerts=list(dict.fromkeys(alert.name[:_MAX_TEXT_LENGTH] for alert in spec.alerts))[:MAX_PATTERN_NAMES],
        target=status.target,
        around=list(islice(dict.fromkeys(_iter_related_objects(incident)), MAX_PATTERN_NAMES)),
        cause=status.cause,
        confidence=top.confidence if top is not None else 0,
        is_confirmed=(top is not None and read_certainty(top) is Certainty.CONFIRMED) or None,
        says=_REDACTOR.text(log_summary or _summarise_cause(incident))[:_MAX_TEXT_LENGTH],
        tried=[*_iter_trials(incident, followed)][-MAX_TRIALS:],
        outcome=status.outcome or "",
        correction=describe_correction(incident)[:_MAX_TEXT_LENGTH] or None,
        reason=_REDACTOR.text(next(filter(None, reasons), ""))[:_MAX_TEXT_LENGTH],
    )


def build_search_pattern(incident: Incident) -> Pattern | None:
    """Build a search pattern for the Incident, with a longer description to match against post-mortems."""
    pattern = build_pattern(incident)
    return pattern and pattern.model_copy(
        update={"story": _REDACTOR.text(_summarise_cause(incident))[:_MAX_QUERY_LENGTH]}
    )


def _summarise_cause(incident: Incident) -> str:
    """Return the cause's summary. For an unknown cause, whose summary is generic, prefer the description."""
    top = incident.status.hypotheses[:1]
    known = (hypothesis.summary for hypothesis in top if hypothesis.cause is not Cause.UNKNOWN)
    return next(known, incident.spec.description) or next((hypothesis.summary for hypothesis in top), "")


def _iter_related_objects(incident: Incident) -> Iterator[str]:
    """Yield the objects that the top hypothesis cites, except the target and short-lived Pods and ReplicaSets."""
    target = str(incident.spec.target_ref)
    for hypothesis in incident.status.hypotheses[:1]:
        refs = [(hypothesis.object.kind, str(hypothesis.object))] if hypothesis.object is not None else []
        refs += [(citation.source.kind, citation.ref) for citation in hypothesis.evidence if citation.kind in _OBJECTS]
        for kind, ref in refs:
            if ref != target and kind not in ("Pod", "ReplicaSet"):
                yield ref[:_MAX_TEXT_LENGTH]


def _iter_trials(incident: Incident, followed: bool | None) -> Iterator[Trial]:
    """Yield each fix tried for the Incident with its result, including a recommendation that users ``followed``."""
    status = incident.status
    if followed and status.plan is not None:
        steps = [step for step in status.plan.steps if step.verb is not Verb.NONE]
        recovered = get_outage_end(incident) is not None or None
        yield from (_build_trial(step, recovered, status.plan.runbook) for step in steps)
    for attempt in status.execution.attempts:
        yield from _iter_attempt_trials(incident, attempt)


def _build_trial(step: Step | StepRecord, helped: bool | None, runbook: str) -> Trial:
    """Build the redacted record of a remediation step: its action, what it changed and whether it helped."""
    change = describe_changes(list_changes(step.operations, step.pre_image)) if step.operations else ""
    return Trial(action=step.action, change=_REDACTOR.text(change)[:_MAX_TEXT_LENGTH], helped=helped, runbook=runbook)


def _iter_attempt_trials(incident: Incident, attempt: Attempt) -> Iterator[Trial]:
    """Yield a record of each executed step of a remediation attempt, with whether it helped."""
    done = [step for step in attempt.steps if step.outcome in EXECUTED_OUTCOMES and step.verb is not Verb.NONE]
    helped, undone_by_user = _has_helped(incident, attempt), is_undone_by_user(incident, attempt)
    for step in done:
        # A fix that worked but was undone by a user is neither a success nor a failure.
        trial = _build_trial(step, None if undone_by_user and helped else helped, attempt.runbook)
        yield trial.model_copy(update={"taken_back": undone_by_user})


def _has_helped(incident: Incident, attempt: Attempt) -> bool | None:
    """Return whether the attempt passed verification, or None if unknown. An automatic undo is a failure."""
    if attempt.outcome is not StepOutcome.APPLIED and not incident.undo_asked(attempt):
        return False
    result = get_verification_result(incident, attempt)
    return result is CheckResult.PASS if result in (CheckResult.PASS, CheckResult.FAIL) else None


_CAUSE_WEIGHT, _ALERT_WEIGHT, _EVIDENCE_WEIGHT, _TARGET_WEIGHT, _TEXT_WEIGHT = 4.0, 1.5, 2.0, 1.0, 3.0
"""Feature weights before scaling by rarity. Alert and target weigh little: they can have many causes."""
_MIN_SIMILARITY = 0.5
"""Minimum similarity for an Incident whose cause is different or unknown."""
_WORD = re.compile(r"(?<!\w)[^\W\d_]{4,}(?!\w)")
"""Words without digits, because image tags and timestamps do not recur."""


def rank_visible_incidents(to: Pattern, past: Sequence[Pattern]) -> list[Similar]:
    """Rank the past Incidents that the namespace of ``to`` may see."""
    return rank_similar(to, [pattern for pattern in past if may_recall(pattern, to)])


def rank_similar(to: Pattern, past: Sequence[Pattern]) -> list[Similar]:
    """Return earlier Incidents with the same cause or mostly the same features, by similarity and then recency.

    Rare features weigh more, by logarithmic inverse document frequency as in BM25.
    """
    candidates = [(entry, _extract_features(entry)) for entry in past if entry.began < to.began and entry.uid != to.uid]
    frequency = Counter(chain.from_iterable(features for _, features in candidates))
    weights = {
        feature: weight * log(1 + (len(candidates) + 1) / (frequency[feature] + 1))
        for feature, weight in _extract_features(to).items()
    }
    total = sum(weights.values())
    matches = []
    for entry, features in candidates:
        common = [feature for feature in weights if feature in features]
        score = sum(weights[feature] for feature in common) / total if common else 0.0
        if score >= _MIN_SIMILARITY or f"cause {to.cause}" in features:
            labelled = [feature for feature in common if " " in feature]
            matches.append(
                Similar(entry, score, [*labelled, "message text"] if len(labelled) < len(common) else labelled)
            )
    return sorted(matches, key=lambda entry: (round(entry.share, 2), entry.pattern.began), reverse=True)


def _extract_features(pattern: Pattern) -> dict[str, float]:
    """Return a pattern's weighted features. Message words are bare; other features are prefixed with their type."""
    names = set(_WORD.findall(f"{pattern.target} {pattern.namespace}".lower()))
    words = set(_WORD.findall(strip_generated_ids(pattern.says).lower())) - names
    features = {f"cause {pattern.cause}": _CAUSE_WEIGHT} if pattern.cause not in ("", Cause.UNKNOWN) else {}
    features |= {f"alert {name}": _ALERT_WEIGHT / len(pattern.alerts) for name in pattern.alerts}
    features |= {f"target {strip_generated_ids(pattern.target)}": _TARGET_WEIGHT} if pattern.target else {}
    features |= {
        f"evidence {strip_generated_ids(ref)}": _EVIDENCE_WEIGHT / len(pattern.around) for ref in pattern.around
    }
    return features | {word: _TEXT_WEIGHT / len(words) for word in words}
