"""What a diagnosis says to a person: the verdict first, then evidence, what was ruled out, and what was not seen."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime

from incident_agents.diagnosis.engine import Workup
from incident_agents.diagnosis.ranking import BAR
from incident_agents.diagnosis.report.alerts import Alerts, grouped
from incident_agents.diagnosis.report.cited_series import Driving, Order, driving, order
from incident_agents.diagnosis.report.next_step import NextStep, next_step
from incident_agents.diagnosis.report.people import avoided, mender
from incident_agents.diagnosis.report.ruled_out import Examined, undecided, without_finding
from incident_agents.diagnosis.report.to_change import ToChange, pointed, to_change
from incident_agents.diagnosis.verdict import Verdict
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation, Hypothesis
from incident_commander.evidence.changes import Change, timeline
from incident_commander.evidence.evidence import Evidence


@dataclass(frozen=True, slots=True)
class Root:
    """A cause that is believed, and what needs no other: its ``effects``, the likeliest first."""

    cause: Hypothesis
    effects: Sequence[Hypothesis]
    next_step: NextStep | None
    """What to do about it."""
    avoid: str
    """What not to do about it."""
    who: str
    """Who can do it."""
    to_change: ToChange | None = None
    """Where to do it, if that is not the object of the cause."""


@dataclass(frozen=True, slots=True)
class Lead:
    """A complaint that may be the cause: the likeliest one that nobody knows."""

    about: TargetRef | None
    next_step: NextStep


@dataclass(frozen=True, slots=True)
class Report:
    """``roots`` are confident, best first; ``suspicions`` are below the bar, and no effect of a root."""

    subject: str
    captured_at: datetime
    verdict: Verdict
    headline: str
    roots: Sequence[Root]
    suspicions: Sequence[Hypothesis]
    ruled_out: Sequence[Examined]
    looked_at: Mapping[str, int]
    """Objects by ``Kind.resource``; ``logs``, ``logLines``, ``series``, ``alerts``. Without what there is none of."""
    not_seen: Sequence[str]
    changes: Sequence[Change] = ()
    """What changed and what was seen of it, the oldest first."""
    alerts: Sequence[Alerts] = ()
    """The most important first."""
    series: Sequence[Driving] = ()
    """What the first hypothesis cites of them."""
    clues: Sequence[Citation] = ()
    """Where a person would go on when no cause is named."""
    lead: Lead | None = None
    """What stands out when no cause is named."""
    order: Order = field(default_factory=Order)
    """Which series moved first."""
    undecided: Sequence[Examined] = ()
    """Questions without an answer that could change the verdict."""
    concerned: frozenset[str] = frozenset()
    """What the first cause is about, and its effects, as ``Kind/namespace/name``."""


def report_of(subject: str, workup: Workup) -> Report:
    """The report about ``subject``, which names the target, the namespace or the bundle."""
    evidence, hypotheses = workup.case.evidence, workup.diagnosis.hypotheses
    roots, rest = _roots(workup)
    unknown = next((h for h in hypotheses if h.cause is Cause.UNKNOWN), None)
    headline = unknown.summary if unknown is not None else "nothing was found"
    if roots:
        first = roots[0].cause
        headline = f"{first.cause} in {first.object}" if first.object else str(first.cause)
    ruled_out = without_finding(workup)
    concerned = frozenset(str(h.object) for root in roots[:1] for h in (root.cause, *root.effects) if h.object)
    return Report(
        subject=subject,
        captured_at=evidence.captured_at,
        verdict=workup.verdict,
        headline=headline,
        roots=roots,
        suspicions=rest,
        ruled_out=ruled_out,
        undecided=undecided(ruled_out, roots[0].cause.cause if roots else None),
        looked_at=_looked_at(evidence),
        not_seen=list(evidence.gaps),
        changes=[_marked(change) for change in timeline(evidence)],
        alerts=grouped(workup.case, concerned),
        concerned=concerned,
        series=driving(evidence, hypotheses[0]) if hypotheses else (),
        order=order(evidence),
        lead=_lead(unknown) if unknown is not None and not roots else None,
        clues=[] if unknown is None or workup.verdict is Verdict.HEALTHY else unknown.evidence,
    )


def _lead(unknown: Hypothesis) -> Lead | None:
    step = next_step(unknown) if "remedy" in unknown.facts else None
    return Lead(unknown.object, step) if step is not None else None


def _marked(change: Change) -> Change:
    """With ``…`` where the message of an event goes on."""
    told = change.evidence
    whole = f"{told.path}: {told.value}" if told is not None else ""
    goes_on = len(whole) > len(change.text) and whole.startswith(change.text)
    return replace(change, text=f"{change.text}…") if goes_on else change


def _roots(workup: Workup) -> tuple[list[Root], list[Hypothesis]]:
    """The confident ones that no other of them explains; and what remains, neither a root nor an effect of one."""
    hypotheses = workup.diagnosis.hypotheses
    places = [n for n, h in enumerate(hypotheses) if h.cause is not Cause.UNKNOWN]
    roots: list[Root] = []
    told: set[int] = set()
    for n in places:
        if hypotheses[n].confidence >= BAR and n not in told:
            effects = sorted(workup.effects[n] - told)
            told |= {n, *effects}
            cause = hypotheses[n]
            explained = [hypotheses[m] for m in effects]
            finding = workup.findings[n] if workup.findings else None
            step = next_step(cause, finding)
            where = None if finding is not None and finding.reason_is_guess else to_change(workup.case, cause, step)
            who = mender(cause, workup.case)
            roots.append(Root(cause, explained, pointed(step, where), avoided(cause), who, where))
    return roots, [hypotheses[n] for n in places if n not in told]


def _looked_at(evidence: Evidence) -> dict[str, int]:
    series = sum(len(s) for s in evidence.series.values()) + sum(len(m.series) for m in evidence.metrics.values())
    found = {
        **{resource: len(objects) for resource, objects in evidence.objects.items()},
        "logs": len(evidence.logs),
        "logLines": sum(len(log.lines) for log in evidence.logs),
        "series": series,
        "alerts": len(evidence.alerts),
    }
    return {what: amount for what, amount in found.items() if amount}
