"""The analyser interface: the evidence that an analyser needs and the findings that it returns."""

import shlex
from collections.abc import Iterable, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from typing import Protocol

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Confidence, Support
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.config_edits import (
    describe_helm_upgrade,
    find_config_edit,
    find_stale_config,
    needs_start,
)
from incident_agents._diagnosis.topology.custom_owners import (
    advise_owner_fix,
    advise_owner_rollback,
    describe_reverted_edit,
)
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._core.tables.cause.facts import CauseFacts
from incident_commander._core.tables.cause.table import Rule, judge_cause
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.structured import truncate_middle
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.shared_changes import SharedChange
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.hypothesis_check import HypothesisCheck
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Certainty, Citation

Key = tuple[Cause, str, str]
Outcome = tuple[bool, str] | None
"""Whether a check passed and why, or None if the evidence cannot decide it."""

MAX_FACT_LENGTH = 256
"""The maximum length of a fact, in characters."""
_MAX_SUMMARY_LENGTH = 800
"""Leaves space for the cause chain. Truncation keeps the end, which has the innermost error."""


@dataclass(frozen=True, slots=True)
class Needs:
    """The evidence that an analyser needs.

    ``kinds`` are needed in addition to pods. ``events`` means that it finds less without events. At least one of
    ``measures`` (all, if ``all_measures`` is set) must exist for a workload or node. At least one of ``queries`` must
    have returned data.
    """

    kinds: tuple[Kind, ...] = ()
    events: bool = False
    logs: bool = False
    measures: tuple[Measure, ...] = ()
    all_measures: bool = False
    queries: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Question:
    """An analyser's metadata: a ``topic`` shared with related analysers, and the ``causes`` that it can find.

    Reports describe the analyser with the first line of its module docstring.
    """

    topic: str
    causes: Set[Cause]
    needs: Needs = Needs()


@dataclass(frozen=True, slots=True)
class Finding:
    """A candidate hypothesis before ranking.

    ``confidence`` is 0-100 and ignores other findings. ``affected`` lists the affected objects as
    ``Kind/namespace/name``. ``depends_on`` lists the objects to which the finding attributes the failure, such as a
    dependency's Service and workload, a node or a PVC.
    """

    cause: Cause
    object: TargetRef | None
    confidence: int
    summary: str
    evidence: tuple[Citation, ...]
    facts: Mapping[str, str] = field(default_factory=dict)
    affected: frozenset[str] = frozenset()
    depends_on: frozenset[str] = frozenset()
    suspects: frozenset[str] = frozenset()
    """Objects of other findings that this one mentions or waits for, as ``Kind/namespace/name``."""
    settled: bool = False
    """The application logged why it exits, and the reason is local to it."""
    coincides: bool = False
    """Only timing supports the finding, so it cannot explain other findings."""
    advises_rollback: bool = False
    """The ``remedy`` fact recommends a rollback."""
    reasons: tuple[str, ...] = ()
    """Set by ranking: the steps that led to the final confidence."""
    explained_by: frozenset[Key] = frozenset()
    """Set by ranking: the findings that explain this one, directly or transitively."""

    analyser: str = ""
    """The name of the analyser that produced the finding."""
    reason_is_guess: bool = False
    """The underlying reason in the summary is inferred from timing alone, so reports name no object to change."""
    quote: str = ""
    """The application's error message. ``shorten`` defaults it to the detail of a ``Summary``."""
    needs_impact: bool = False
    """The defect is often harmless, so it is refuted unless its workloads or their callers are failing."""
    checks: tuple[HypothesisCheck, ...] = ()
    """The checks that the evidence could decide."""
    support: Support | None = field(default=None, compare=False)
    """The facts behind the estimated confidence, retained when ranking adjusts the number."""
    headline: str = ""
    """The summary without its error detail. ``shorten`` copies it from a ``Summary``."""
    explanation: str = ""
    """The cause alone, if the summary opens with the measured symptom."""
    check_command: str = ""
    """The command that tells the possible causes of an ambiguous error apart."""
    sentences: tuple[str, ...] = ()
    """The ``explanation``, or else the summary, as separate sentences for a page. Empty if it is only one."""
    damaged: TargetRef | None = None
    """Another object that the cause may have damaged, which is inspected before the cause is fixed."""
    shared_change: SharedChange | None = field(default=None, compare=False)
    """The suspected change, if it is in another namespace of the group. The finding's object is then its caller."""

    comparison: CauseFacts | None = field(default=None, compare=False)
    """The facts for the cause table, once the finding has been compared with the failure."""

    def __post_init__(self) -> None:
        if isinstance(self.confidence, Confidence):
            object.__setattr__(self, "support", self.confidence.support)

    @property
    def refuted(self) -> bool:
        """Whether the evidence contradicts the finding."""
        if self.comparison is not None:
            row = judge_cause(self.comparison)
            return row.decision in (Certainty.REMARK, Certainty.REFUTED) and row.rule is not Rule.OUTRANKED
        return any(not check.passed and check.name != "AdviceSafe" for check in self.checks)

    def list_workloads(self, case: Case) -> list[Workload]:
        """Return the workloads that the finding is about."""
        return [case.by_ref[ref] for ref in sorted(self.affected) if ref in case.by_ref]

    def has_remedy(self, remedy: str) -> bool:
        """Return True if the finding gives this advice, in full or truncated to fit a fact."""
        return self.facts.get("remedy") in (remedy, truncate_fact(remedy))

    def shorten(self) -> Finding:
        """Return a copy with the summary and each fact reduced to one line of bounded length."""
        facts = {name: truncate_fact(value) for name, value in self.facts.items()}
        parts = self.summary if isinstance(self.summary, Summary) else Summary(self.headline)
        summary, headline, quote, *sentences = (
            truncate_middle(clean_line(str(text)), _MAX_SUMMARY_LENGTH)
            for text in (self.summary, parts.headline, self.quote or parts.detail, *self.sentences)
        )
        return replace(self, summary=summary, headline=headline, quote=quote, facts=facts, sentences=tuple(sentences))

    def add_note(self, note: str, *, label: str = "", sentence: str = "") -> Finding:
        """Append a note to the summary. A page shows it as a ``sentence`` of its own, and without the ``label``."""
        if not note:
            return self
        sentences = self.sentences if self.explanation else (*(self.sentences or [self.summary]), sentence or note)
        return replace(self, summary=f"{self.summary}; {label and f'{label}: '}{note}", sentences=sentences)

    @property
    def key(self) -> Key:
        """The identity of the finding within a diagnosis."""
        return self.cause, str(self.object), self.facts.get("dependency", "")


class Analyser(Protocol):
    """A module of ``analysers``: one question, and a pure function from the evidence to findings."""

    __name__: str
    QUESTION: Question

    def analyse(self, case: Case, /) -> Iterable[Finding]:
        """Return the analyser's findings for the case."""
        ...


def truncate_fact(value: str) -> str:
    """Return the value as one line within the length limit of a fact. A Remedy keeps its fields."""
    if isinstance(value, Remedy):
        start = value.find(value.command)
        if value.command and 0 < start < MAX_FACT_LENGTH < start + len(value.command):  # Part of it may do harm.
            value = value.with_text(f"{value[:start].rstrip(': ')}.")
            value.command = ""
        return value.transform(truncate_fact)
    return clean_line(value)[:MAX_FACT_LENGTH]


def build_object_finding(
    cause: Cause,
    obj: Object,
    *,
    confidence: int,
    summary: str,
    evidence: Iterable[Citation],
    facts: Mapping[str, str],
    affected: Iterable[Object | Workload | str | None] = (),
    needs_impact: bool = False,
) -> Finding:
    """Build a finding about one object. ``affected`` lists other affected objects."""
    refs = _to_references((obj, *affected))
    return Finding(
        cause, build_target_ref(obj), confidence, summary, tuple(evidence), facts, refs, needs_impact=needs_impact
    )


def _to_references(items: Iterable[Object | Workload | str | None]) -> frozenset[str]:
    present = (item for item in items if item is not None)
    return frozenset(t if isinstance(t, str) else t.ref if isinstance(t, Workload) else reference(t) for t in present)


def build_workload_finding(
    cause: Cause,
    workload: Workload,
    unhealthy_pods: Sequence[Object] = (),
    container: str = "",
    *,
    confidence: int,
    summary: str,
    evidence: Iterable[Citation],
    facts: Mapping[str, str] | None = None,
    affected: Iterable[Object | Workload | str | None] = (),
    depends_on: Iterable[Object | Workload | str | None] = (),
) -> Finding:
    """Build a finding about pods of a workload. Its object is the top-level controller or owning custom resource.

    ``affected`` lists other affected objects.
    """
    extra_facts = {name: value for name, value in (facts or {}).items() if value}
    if (good_revision := workload.before(cause)) is not None:
        extra_facts["servedRevision"] = str(good_revision.number)
    if (edit := find_config_edit(workload)) is not None:
        extra_facts |= {
            "changedConfigMap": fields.name(edit.config_map),
            "configReadAtStart": str(needs_start(workload, edit)).lower(),
        }
    else:
        extra_facts |= describe_helm_upgrade(workload)
    if source := find_stale_config(workload):
        extra_facts["changedSinceStart"] = source
    owner, remedy = workload.owning_resource, {}
    caused_by_rollout = workload.recent_rollout and bool(cause.record.brought_by)
    if owner is not None:
        action = advise_owner_rollback(owner) if caused_by_rollout else advise_owner_fix(owner, cause)
        advice = {
            "remedy": Remedy(action, target=reference(owner)),
            "avoid": describe_reverted_edit(owner, workload.object),
        }
        remedy = {name: value for name, value in advice.items() if value and name in KNOWN[cause]}
        if owner is not workload.object:
            summary += f"; {workload.ref} is managed by {reference(owner)}"
    return Finding(
        cause=cause,
        object=build_target_ref(owner) if owner is not None else workload.target,
        confidence=confidence,
        summary=summary,
        evidence=tuple(evidence),
        facts=workload.facts(unhealthy_pods[0] if unhealthy_pods else None, container) | remedy | extra_facts,
        affected=_to_references((workload, owner, *unhealthy_pods, *affected)),
        depends_on=_to_references(depends_on),
        advises_rollback=caused_by_rollout and "remedy" in remedy and "remedy" not in extra_facts,
    )


def add_rollback_advice(finding: Finding, advice: str, workload: Workload) -> Finding:
    """Set the finding's remedy and offer a manual rollback as an alternative.

    The rollback is offered only for a Deployment without PVCs or an owning custom resource, and only if the whole
    command fits.
    """
    can_roll_back = (
        workload.kind == "Deployment" and workload.owning_resource is None and not has_claims(workload.object)
    )
    command = shlex.join(("kubectl", "rollout", "undo", workload.short_ref, "-n", workload.namespace))
    with_rollback = Remedy.of(advice) + f" Or roll it back: {command}"
    with_rollback.command = command
    remedy = with_rollback if can_roll_back and len(with_rollback) <= MAX_FACT_LENGTH else truncate_fact(advice)
    return replace(finding, facts={**finding.facts, "remedy": remedy}, advises_rollback=True)
