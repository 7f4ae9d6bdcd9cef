"""What an analyser looks for and needs for that, and what it says: one possible cause, seen from one angle."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from typing import Protocol

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.metrics.measures import Measure
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.config_edits import describe_helm_upgrade, edited, needs_start, outdated
from incident_agents.diagnosis.topology.makers import avoided, handover, take_back
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation
from incident_commander.evidence import fields
from incident_commander.evidence.evidence import reference, target_of
from incident_commander.evidence.lines import clean_line
from incident_commander.evidence.storage import has_claims
from incident_commander.evidence.structured import shortened
from incident_commander.ports import Object

Key = tuple[Cause, str, str]

LONGEST = 256
"""Characters of a fact."""
_SUMMARY = 800
"""Those of a summary, to which reasons and effects are added. Its end is kept: there stands the innermost error."""


@dataclass(frozen=True, slots=True)
class Needs:
    """``kinds``: besides pods. ``events``: it finds less without them.

    ``measures``: any of them must be measured of a workload or a node, or ``each``; ``queries``: any of them must have
    been answered with data.
    """

    kinds: tuple[Kind, ...] = ()
    events: bool = False
    logs: bool = False
    measures: tuple[Measure, ...] = ()
    each: bool = False
    queries: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Question:
    """``topic``: what analysers of the same trouble share. ``causes``: those that it may find.

    The question in words is the first line of the analyser's documentation.
    """

    topic: str
    causes: Set[Cause]
    needs: Needs = Needs()


@dataclass(frozen=True, slots=True)
class Finding:
    """A candidate hypothesis before ranking.

    ``confidence`` is 0-100, as if nothing else were wrong. ``about`` names the objects (``Kind/namespace/name``)
    whose trouble this is: pods, their controllers, Services, nodes, claims. ``depends_on`` names what a finding
    itself points to as its reason: the dependency's Service and workload, the node, the claim.
    """

    cause: Cause
    object: TargetRef | None
    confidence: int
    summary: str
    evidence: tuple[Citation, ...]
    facts: Mapping[str, str] = field(default_factory=dict)
    about: frozenset[str] = frozenset()
    depends_on: frozenset[str] = frozenset()
    blames: frozenset[str] = frozenset()
    """Objects of other findings that its own words name, or that owe it something: ``Kind/namespace/name``."""
    settled: bool = False
    """Its program has said why it ends, and that is nobody else's trouble."""
    coincides: bool = False
    """Nothing but the time speaks for it: it explains nothing."""
    takes_back: bool = False
    """Its ``remedy`` leads back to what ran before."""
    reasons: tuple[str, ...] = ()
    """After ranking: how the confidence came about, in words."""
    explained_by: frozenset[Key] = frozenset()
    """After ranking: the findings that explain it, at any distance."""

    analyser: str = ""
    """Name of the question that it answers."""
    reason_is_guess: bool = False
    """The underlying reason in the summary is inferred from timing alone, so reports name no object to change."""
    quote: str = ""
    """The application's error message, if the summary does not quote it directly after its first colon."""

    def shown(self) -> Finding:
        """With the words of others as they may stand in it: in one line, and not endless."""
        facts = {name: truncate_fact(value) for name, value in self.facts.items()}
        return replace(self, summary=shortened(clean_line(self.summary), _SUMMARY), facts=facts)

    @property
    def key(self) -> Key:
        """What tells it apart from other findings of a diagnosis."""
        return self.cause, str(self.object), self.facts.get("dependency", "")


class Analyser(Protocol):
    """A module of ``analysers``: one question, and a pure function from the evidence to findings."""

    __name__: str
    QUESTION: Question

    def analyse(self, case: Case, /) -> Iterable[Finding]:
        """What there is to say to the question."""
        ...


def truncate_fact(value: str) -> str:
    """Return the value as one line within the length limit of a fact. A Remedy keeps its fields."""
    if isinstance(value, Remedy):
        return value.transform(truncate_fact)
    return clean_line(value)[:LONGEST]


def of_object(
    cause: Cause,
    obj: Object,
    *,
    confidence: int,
    summary: str,
    evidence: Iterable[Citation],
    facts: Mapping[str, str],
    about: Iterable[Object | Workload | str | None] = (),
) -> Finding:
    """A finding about one object. ``about``: whose trouble it is besides."""
    return Finding(cause, target_of(obj), confidence, summary, tuple(evidence), facts, _references((obj, *about)))


def _references(things: Iterable[Object | Workload | str | None]) -> frozenset[str]:
    known = (thing for thing in things if thing is not None)
    return frozenset(t if isinstance(t, str) else t.ref if isinstance(t, Workload) else reference(t) for t in known)


def of_workload(
    cause: Cause,
    workload: Workload,
    sick: Sequence[Object] = (),
    container: str = "",
    *,
    confidence: int,
    summary: str,
    evidence: Iterable[Citation],
    facts: Mapping[str, str] | None = None,
    about: Iterable[Object | Workload | str | None] = (),
    depends_on: Iterable[Object | Workload | str | None] = (),
) -> Finding:
    """A finding about some pods of a workload; what is to be acted on is the top controller.

    ``about``: whose trouble it is besides.
    """
    more = {name: value for name, value in (facts or {}).items() if value}
    if (before := workload.before(cause)) is not None:
        more["servedRevision"] = str(before.number)
    if (edit := edited(workload)) is not None:
        more |= {
            "changedConfigMap": fields.name(edit.config_map),
            "configReadAtStart": str(needs_start(workload, edit)).lower(),
        }
    else:
        more |= describe_helm_upgrade(workload)
    if source := outdated(workload):
        more["changedSinceStart"] = source
    maker, remedy = workload.maker, {}
    released = workload.recent_rollout and bool(cause.record.brought_by)
    if maker is not None:
        helps = take_back(maker) if released else handover(maker, cause)
        told = {"remedy": Remedy(helps, target=reference(maker)), "avoid": avoided(maker, workload.object)}
        remedy = {name: value for name, value in told.items() if value and name in KNOWN[cause]}
        if maker is not workload.object:
            summary = f"{summary}; {workload.ref} is made from {reference(maker)}"
    return Finding(
        cause=cause,
        object=target_of(maker) if maker is not None else workload.target,
        confidence=confidence,
        summary=summary,
        evidence=tuple(evidence),
        facts=workload.facts(sick[0] if sick else None, container) | remedy | more,
        about=_references((workload, maker, *sick, *about)),
        depends_on=_references(depends_on),
        takes_back=released and "remedy" in remedy and "remedy" not in more,
    )


def or_undo(finding: Finding, words: str, workload: Workload) -> Finding:
    """With advice that goes on with a rollback by hand; not of what keeps data or others make, nor half a command."""
    plain = workload.kind == "Deployment" and workload.maker is None and not has_claims(workload.object)
    whole = f"{words} Or roll it back: kubectl rollout undo {workload.short} -n {workload.namespace}"
    remedy = Remedy.of(words).with_text(whole if plain and len(whole) <= LONGEST else words[:LONGEST])
    return replace(finding, facts={**finding.facts, "remedy": remedy}, takes_back=True)
