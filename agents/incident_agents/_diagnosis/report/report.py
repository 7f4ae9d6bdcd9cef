"""The diagnosis report: verdict, evidence, checks that were ruled out, and missing evidence."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime

from incident_agents._diagnosis.engine import Workup
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.report.alerts import Alerts, group_alerts
from incident_agents._diagnosis.report.cited_series import CitedSeries, Order, find_cited_series, order_by_change_point
from incident_agents._diagnosis.report.next_step import NextStep, next_step
from incident_agents._diagnosis.report.people import get_avoid_advice, get_responsible_party
from incident_agents._diagnosis.report.ruled_out import Examined, filter_inconclusive, list_empty_checks
from incident_agents._diagnosis.report.to_change import ToChange, add_location, to_change
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._facts.changes.timeline import Change, build_timeline
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.causes import Cause
from incident_commander.api.cautions import describe_migration
from incident_commander.api.certainty import (
    read_certainty,
)
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Certainty, Citation, Hypothesis, RuleMatch


@dataclass(frozen=True, slots=True)
class Root:
    """A confident root cause with its ``effects``, most likely first."""

    cause: Hypothesis
    effects: Sequence[Hypothesis]
    next_step: NextStep | None
    """The recommended action."""
    avoid: str
    """Actions to avoid."""
    owner: str
    """The party responsible for the fix."""
    to_change: ToChange | None = None
    """The object to change, if it differs from the cause's object."""

    @property
    def caution(self) -> str:
        """The evidence that a rollback may meet migrated data, or an empty string."""
        return describe_migration([self.cause])


@dataclass(frozen=True, slots=True)
class Lead:
    """The source of the most relevant error message, and advice for it, when no cause was identified."""

    subject: TargetRef | None
    next_step: NextStep


@dataclass(frozen=True, slots=True)
class Report:
    """A diagnosis prepared for display.

    ``roots`` are the confident causes, best first. ``suspicions`` have low confidence and are not effects of a root.
    """

    subject: str
    captured_at: datetime
    verdict: Verdict
    headline: str
    roots: Sequence[Root]
    suspicions: Sequence[Hypothesis]
    ruled_out: Sequence[Examined]
    evidence_counts: Mapping[str, int]
    """Non-zero counts of objects by ``Kind.resource``, and of ``logs``, ``logLines``, ``series`` and ``alerts``."""
    gaps: Sequence[str]
    changes: Sequence[Change] = ()
    """Changes and symptoms, oldest first."""
    alerts: Sequence[Alerts] = ()
    """Alert groups, most important first."""
    series: Sequence[CitedSeries] = ()
    """The time series that the first hypothesis cites."""
    clues: Sequence[Citation] = ()
    """Starting points for an investigation if no cause was identified."""
    lead: Lead | None = None
    """The most relevant error if no cause was identified."""
    order: Order = field(default_factory=Order)
    """The order in which series changed."""
    undecided: Sequence[Examined] = ()
    """Checks that lacked evidence and could change the verdict."""
    affected: frozenset[str] = frozenset()
    """The objects of the first cause and its effects, as ``Kind/namespace/name``."""
    rule_matches: Sequence[RuleMatch] = ()
    unexplained: Hypothesis | None = None
    """The hypothesis that describes a failure whose cause was not identified."""


def report_of(subject: str, workup: Workup) -> Report:
    """Build the report. ``subject`` names the target, namespace or bundle."""
    evidence, hypotheses = workup.case.evidence, workup.diagnosis.hypotheses
    roots, rest = _split_roots(workup)
    unknown = next((h for h in hypotheses if h.cause is Cause.UNKNOWN), None)
    headline = unknown.summary if unknown is not None else "nothing was found"
    if roots:
        first = roots[0].cause
        headline = f"{first.cause} in {first.object}" if first.object else str(first.cause)
    ruled_out = list_empty_checks(workup)
    concerned = frozenset(str(h.object) for root in roots[:1] for h in (root.cause, *root.effects) if h.object)
    return Report(
        subject=subject,
        captured_at=evidence.captured_at,
        verdict=workup.verdict,
        headline=headline,
        roots=roots,
        suspicions=rest,
        ruled_out=ruled_out,
        undecided=filter_inconclusive(ruled_out, roots[0].cause.cause if roots else None),
        evidence_counts=_count_evidence(evidence),
        gaps=list(evidence.gaps),
        changes=[replace(c, text=f"{c.text}…") if c.is_truncated else c for c in build_timeline(evidence)],
        alerts=group_alerts(workup.case, concerned),
        affected=concerned,
        rule_matches=workup.diagnosis.rule_matches or (),
        series=find_cited_series(evidence, hypotheses[0]) if hypotheses else (),
        order=order_by_change_point(evidence),
        lead=_build_lead(unknown) if unknown is not None and not roots else None,
        unexplained=unknown if workup.verdict is Verdict.UNKNOWN else None,
        clues=[] if unknown is None or workup.verdict is Verdict.HEALTHY else unknown.evidence,
    )


def _build_lead(unknown: Hypothesis) -> Lead | None:
    """Return the suspected object and next step of an ``Unknown`` hypothesis, or None if it has no remedy."""
    step = next_step(unknown) if "remedy" in unknown.facts else None
    return Lead(unknown.object, step) if step is not None else None


def _split_roots(workup: Workup) -> tuple[list[Root], list[Hypothesis]]:
    """Split the hypotheses into confident root causes and those that are neither a root nor an effect of one."""
    hypotheses = workup.diagnosis.hypotheses
    indices = [n for n, h in enumerate(hypotheses) if h.cause is not Cause.UNKNOWN]
    roots: list[Root] = []
    reported: set[int] = set()
    for n in indices:
        is_refuted = read_certainty(hypotheses[n]) is Certainty.REFUTED
        if hypotheses[n].confidence >= CONFIDENCE_THRESHOLD and n not in reported and not is_refuted:
            effects = sorted(workup.effects[n] - reported)
            reported |= {n, *effects}
            cause = hypotheses[n]
            explained = [hypotheses[m] for m in effects]
            finding = workup.findings[n] if workup.findings else None
            step = next_step(cause, finding)
            target = None if finding is not None and finding.reason_is_guess else to_change(workup.case, cause, step)
            responsible = get_responsible_party(cause, workup.case)
            roots.append(
                Root(cause, explained, add_location(step, target), get_avoid_advice(cause), responsible, target)
            )
    return roots, [hypotheses[n] for n in indices if n not in reported]


def _count_evidence(evidence: Evidence) -> dict[str, int]:
    series = sum(len(s) for s in evidence.series.values()) + sum(len(m.series) for m in evidence.metrics.values())
    counts = {
        **{resource: len(objects) for resource, objects in evidence.objects.items()},
        "logs": len(evidence.logs),
        "logLines": sum(len(log.lines) for log in evidence.logs),
        "series": series,
        "alerts": len(evidence.alerts),
    }
    return {name: amount for name, amount in counts.items() if amount}
