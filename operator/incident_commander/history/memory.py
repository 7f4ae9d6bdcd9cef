"""What an Incident was like, and which of the past ones are like it. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import chain, islice
from math import log

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Attempt, CheckResult, Incident, StepOutcome, StepRecord
from incident_commander.api.pattern import MOST_NAMES, MOST_TRIALS, Pattern, Trial
from incident_commander.api.plan import Step, Verb
from incident_commander.api.statement import CitationKind
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.redaction.redactor import Redactor
from incident_commander.evidence.terms import lasting
from incident_commander.history.audience import may_recall
from incident_commander.history.reports.verdicts import measured, over_at
from incident_commander.history.words.differences import changes
from incident_commander.history.words.plans import in_words
from incident_commander.history.words.story import began_at
from incident_commander.ports import Similar

_LONGEST = 120
"""Characters of a sentence: a month of them shares a megabyte."""
_STORY = 1024
_DONE = frozenset({StepOutcome.APPLIED, StepOutcome.UNDONE, StepOutcome.UNDO_FAILED})
_OBJECTS = frozenset({CitationKind.OBJECT, CitationKind.EVENT})
_REDACTOR = Redactor()


def pattern_of(incident: Incident, *, followed: bool | None = None) -> Pattern | None:
    """Of an Incident, over or not; None where nobody knows when it began.

    ``followed``: whether people did what was recommended.
    """
    status, spec, meta = incident.status, incident.spec, incident.metadata
    began = began_at(incident)
    if began is None:
        return None
    first = status.hypotheses[0] if status.hypotheses else None
    cited = first.evidence if first is not None else []
    says = next((gist(one.value) for one in cited if one.kind is CitationKind.LOG), "")
    reasons = (decision.reason for decision in (spec.undo, spec.approval) if decision is not None)
    return Pattern(
        uid=meta.uid,
        namespace=meta.namespace or "",
        name=meta.name,
        began=began,
        alerts=list(dict.fromkeys(alert.name[:_LONGEST] for alert in spec.alerts))[:MOST_NAMES],
        target=status.target,
        around=list(islice(dict.fromkeys(_around(incident)), MOST_NAMES)),
        cause=status.cause,
        confidence=first.confidence if first is not None else 0,
        says=_REDACTOR.text(says or _gist(incident))[:_LONGEST],
        tried=[*_tried(incident, followed)][-MOST_TRIALS:],
        outcome=status.outcome or "",
        reason=_REDACTOR.text(next(filter(None, reasons), ""))[:_LONGEST],
    )


def question_of(incident: Incident) -> Pattern | None:
    """The same of one that is looked at, with all that may stand in a post-mortem."""
    pattern = pattern_of(incident)
    return pattern and pattern.model_copy(update={"story": _REDACTOR.text(_gist(incident))[:_STORY]})


def _gist(incident: Incident) -> str:
    """The cause in words; without one what the alert says: the rules say the same of all that they do not know."""
    found = incident.status.hypotheses[:1]
    known = (one.summary for one in found if one.cause is not Cause.UNKNOWN)
    return next(known, incident.spec.description) or next((one.summary for one in found), "")


def _around(incident: Incident) -> Iterator[str]:
    """What the first cause rests on beside the target and its pods, whose names do not come again."""
    about = str(incident.spec.target_ref)
    for hypothesis in incident.status.hypotheses[:1]:
        cited = [citation.ref for citation in hypothesis.evidence if citation.kind in _OBJECTS]
        for ref in (str(hypothesis.object or about), *cited):
            if ref != about and not ref.startswith(("Pod/", "ReplicaSet/")):
                yield ref[:_LONGEST]


def _tried(incident: Incident, followed: bool | None) -> Iterator[Trial]:
    status = incident.status
    if followed and status.plan is not None:
        steps = [step for step in status.plan.steps if step.verb is not Verb.NONE]
        over = over_at(incident) is not None or None
        yield from (_trial(step, over, status.plan.runbook) for step in steps)
    for attempt in status.execution.attempts:
        yield from _of_attempt(incident, attempt)


def _trial(step: Step | StepRecord, helped: bool | None, runbook: str) -> Trial:
    change = in_words(changes(step.operations, step.pre_image)) if step.operations else ""
    return Trial(action=step.action, change=_REDACTOR.text(change)[:_LONGEST], helped=helped, runbook=runbook)


def _of_attempt(incident: Incident, attempt: Attempt) -> Iterator[Trial]:
    done = [step for step in attempt.steps if step.outcome in _DONE and step.verb is not Verb.NONE]
    helped, asked = _helped(incident, attempt), incident.undo_asked(attempt)
    by_a_person = asked and attempt.outcome is StepOutcome.UNDONE
    for step in done:
        # What helped and is not wanted all the same is no success, and no failure either.
        trial = _trial(step, None if by_a_person and helped else helped, attempt.runbook)
        yield trial.model_copy(update={"taken_back": by_a_person})


def _helped(incident: Incident, attempt: Attempt) -> bool | None:
    """Whether it was measured to. What was undone by itself did not."""
    if attempt.outcome is not StepOutcome.APPLIED and not incident.undo_asked(attempt):
        return False
    found = measured(incident, attempt)
    return found is CheckResult.PASS if found in (CheckResult.PASS, CheckResult.FAIL) else None


_CAUSE, _ALERTS, _AROUND, _TARGET, _WORDS = 4.0, 1.5, 2.0, 1.0, 3.0
"""What each kind of sign counts, if it is as rare as the others. One alert on one workload may have many causes."""
_ALIKE = 0.5
"""Share of the signs from which on one of another cause, or of none, is alike."""
_WORD = re.compile(r"(?<!\w)[^\W\d_]{4,}(?!\w)")
"""Without digits: those of images and times do not come again."""


def similar(to: Pattern, past: Sequence[Pattern]) -> list[Similar]:
    """Rank the past Incidents that the namespace of ``to`` may see."""
    return rank_similar(to, [pattern for pattern in past if may_recall(pattern, to)])


def rank_similar(to: Pattern, past: Sequence[Pattern]) -> list[Similar]:
    """Those that began before it and have its cause or most of its signs, the most alike first, then the newest.

    A sign that few have counts more than one that many have (as in BM25, by the logarithm of how rare it is).
    """
    known = [(one, _signs(one)) for one in past if one.began < to.began and one.uid != to.uid]
    having = Counter(chain.from_iterable(signs for _, signs in known))
    marks = {sign: weight * log(1 + (len(known) + 1) / (having[sign] + 1)) for sign, weight in _signs(to).items()}
    whole = sum(marks.values())
    found = []
    for one, signs in known:
        common = [sign for sign in marks if sign in signs]
        share = sum(marks[sign] for sign in common) / whole if common else 0.0
        if share >= _ALIKE or f"cause {to.cause}" in signs:
            told = [sign for sign in common if " " in sign]
            found.append(Similar(one, share, [*told, "what was said"] if len(told) < len(common) else told))
    return sorted(found, key=lambda one: (round(one.share, 2), one.pattern.began), reverse=True)


def _signs(pattern: Pattern) -> dict[str, float]:
    """What marks it, with what that counts. Words that were said are bare; other signs say what they are."""
    names = set(_WORD.findall(f"{pattern.target} {pattern.namespace}".lower()))
    words = set(_WORD.findall(lasting(pattern.says).lower())) - names
    signs = {f"cause {pattern.cause}": _CAUSE} if pattern.cause not in ("", Cause.UNKNOWN) else {}
    signs |= {f"alert {name}": _ALERTS / len(pattern.alerts) for name in pattern.alerts}
    signs |= {f"target {lasting(pattern.target)}": _TARGET} if pattern.target else {}
    signs |= {f"evidence {lasting(ref)}": _AROUND / len(pattern.around) for ref in pattern.around}
    return signs | {word: _WORDS / len(words) for word in words}
