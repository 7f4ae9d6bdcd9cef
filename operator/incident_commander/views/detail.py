"""Everything shown on the page of one Incident."""

from __future__ import annotations

from incident_commander.api.impact import Impact
from incident_commander.api.incident import (
    Alert,
    Attempt,
    GuardResult,
    Incident,
    Snooze,
    StepOutcome,
    TimelineEntry,
    Verification,
)
from incident_commander.api.meta import Model, Timestamp
from incident_commander.api.statement import Citation, Forecast, Hypothesis, RejectedPlan, RuleMatch
from incident_commander.api.stored_text import strip_rejected_plans
from incident_commander.history.audience import redact_for_audience
from incident_commander.history.words.plans import undo_rows
from incident_commander.history.words.story import merge_timeline
from incident_commander.views.blockers import list_rejected_plans
from incident_commander.views.insights import Insight, list_insights
from incident_commander.views.plan import PlanView, build_plan_view
from incident_commander.views.summary import IncidentSummary, build_summary
from incident_commander.views.votes import VotesView, build_votes_view


class HypothesisView(Model):
    """A possible cause and its evidence."""

    cause: str
    confidence: int
    object: str
    summary: str
    remedy: str
    evidence: list[Citation]


class AttemptView(Model):
    """One execution of a plan, without its raw patches and pre-images."""

    id: str
    plan_digest: str
    runbook: str
    outcome: StepOutcome
    reason: str
    message: str
    started_at: Timestamp
    finished_at: Timestamp | None
    undo: list[str]
    """What an undo changes, last step first."""


class IncidentDetail(Model):
    """An Incident's diagnosis, plan, votes, execution and timeline."""

    summary: IncidentSummary
    message: str
    description: str
    mode: str
    policy: str
    alerts: list[Alert]
    snooze: Snooze | None
    hypotheses: list[HypothesisView]
    gaps: list[str]
    forecast: Forecast | None
    hit_rate: str | None
    """The namespace's record for predictions of the same resource, as hits/decided."""
    outage: str | None
    """The Incident that followed this prediction."""
    plan: PlanView | None
    rejected_plans: list[RejectedPlan]
    votes: VotesView | None
    guards: list[GuardResult]
    attempts: list[AttemptView]
    verification: Verification | None
    impact: Impact | None
    timeline: list[TimelineEntry]
    rule_matches: list[RuleMatch] | None = None
    insights: list[Insight] | None = None


def build_detail(incident: Incident) -> IncidentDetail:
    """Build the redacted detail view of an Incident."""
    spec, status = incident.spec, incident.status
    detail = IncidentDetail(
        summary=build_summary(incident),
        message=strip_rejected_plans(status.message),
        description=spec.description,
        mode=status.mode,
        policy=status.policy,
        alerts=spec.alerts,
        snooze=spec.snooze,
        hypotheses=[_build_hypothesis_view(hypothesis) for hypothesis in status.hypotheses],
        gaps=status.gaps,
        rule_matches=status.rule_matches,
        insights=list_insights(incident) or None,
        forecast=status.forecast,
        hit_rate=status.hit_rate,
        outage=status.outage,
        # Redaction skips fields named "plan", which are usually signed, so this one is redacted separately.
        plan=redact_for_audience(build_plan_view(status.plan), incident) if status.plan else None,
        rejected_plans=list_rejected_plans(incident),
        votes=build_votes_view(incident),
        guards=status.execution.guards,
        attempts=[_build_attempt_view(attempt) for attempt in status.execution.attempts],
        verification=status.verification,
        impact=status.impact,
        timeline=build_timeline(incident),
    )
    return redact_for_audience(detail, incident).model_copy(update={"summary": detail.summary})


def build_timeline(incident: Incident) -> list[TimelineEntry]:
    """Return the redacted timeline, including alert transitions, oldest first."""
    return redact_for_audience(merge_timeline(incident), incident)


def _build_hypothesis_view(hypothesis: Hypothesis) -> HypothesisView:
    return HypothesisView(
        cause=hypothesis.cause,
        confidence=hypothesis.confidence,
        object=str(hypothesis.object or ""),
        summary=hypothesis.summary,
        remedy=hypothesis.facts.get("remedy", ""),
        evidence=hypothesis.evidence,
    )


def _build_attempt_view(attempt: Attempt) -> AttemptView:
    shared_fields = attempt.model_dump(include=set(AttemptView.model_fields))
    return AttemptView(**shared_fields, undo=[text for _, text in undo_rows(attempt)])
