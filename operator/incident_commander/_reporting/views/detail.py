"""Everything shown on the page of one Incident."""

from collections.abc import Mapping, Sequence

from incident_commander._core.ports.destination import Escalation, Summary
from incident_commander._facts.text.phrases import join_sentences
from incident_commander._reporting.formatting.citations import find_error
from incident_commander._reporting.formatting.git import GitFact, iter_git_facts
from incident_commander._reporting.formatting.links import list_alert_links
from incident_commander._reporting.formatting.plans import undo_rows
from incident_commander._reporting.formatting.story import began_at, build_readable_timeline, describe_status
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.history.current import get_remaining_advice, list_rejected_plans, warn_of_barrier
from incident_commander._reporting.reports.verdicts import get_closure, get_onset, get_outage_end, is_recovery_confirmed
from incident_commander._reporting.summary import summarise
from incident_commander._reporting.views.autonomy import AutonomyView, build_autonomy_view
from incident_commander._reporting.views.insights import Insight, list_insights
from incident_commander._reporting.views.plan import PlanView, build_plan_view
from incident_commander._reporting.views.summary import IncidentSummary, build_summary
from incident_commander._reporting.views.suspect_path import PathNodeView, build_path
from incident_commander._reporting.views.votes import VotesView, build_votes_view
from incident_commander.api.cautions import list_cautions
from incident_commander.api.certainty import (
    read_certainty,
    read_confirming_command,
    read_summary,
)
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.impact import Impact
from incident_commander.api.incident import (
    Alert,
    Attempt,
    GuardResult,
    Incident,
    Phase,
    Snooze,
    StepOutcome,
    TimelineEntry,
    Verification,
)
from incident_commander.api.jobs import JobRun
from incident_commander.api.meta import Condition, Model, Timestamp
from incident_commander.api.notes import Closure, Note
from incident_commander.api.statement import Certainty, Citation, Forecast, Hypothesis, RejectedPlan, RuleMatch


class HypothesisView(Model):
    """A possible cause and its evidence."""

    cause: str
    confidence: int
    object: str
    summary: str
    remedy: str
    evidence: list[Citation]
    certainty: Certainty | None = None
    scope: str = ""
    """What the failing requests or pods have in common."""
    error: Citation | None = None
    """The error that belongs to the failure."""
    link: str = ""
    """Why the cause explains the failure, or why it does not."""
    confirming_command: str = ""
    """A read-only command whose output would confirm the cause."""
    caution: str = ""
    """The evidence against a rollback, and the fixes to avoid."""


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
    """The changes that an undo makes, last step first."""
    runs: list[JobRun] = []
    """The Jobs of a custom fix."""
    author: str | None = None
    """The author of a proposed fix."""


class LinkView(Model):
    """An HTTP or HTTPS link to another tool."""

    label: str
    url: str


class RecoveryView(Model):
    """The duration of an outage whose end is confirmed."""

    seconds_from_onset: float
    seconds_from_alert: float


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
    recovered: Condition | None = None
    """The condition Recovered, once it has been set."""
    impact: Impact | None
    timeline: list[TimelineEntry]
    rule_matches: list[RuleMatch] | None = None
    insights: list[Insight] | None = None
    next_steps: list[str] = []
    """The caution, next step and options of a finished Incident that needs attention. Commands are in backticks."""
    links: list[LinkView] = []
    notes: list[Note] = []
    closure: Closure | None = None
    recovery: RecoveryView | None = None
    git: list[GitFact] | None = None
    escalation: Escalation | None = None
    overview: Summary | None = None
    """The problem, its cause, the operator's work and the next step, in any phase."""
    path: list[PathNodeView] | None = None
    """The objects from the alert to the suspect. Absent without a suspect, and in Incidents of earlier releases."""
    autonomy: AutonomyView | None = None
    """How it was decided who applies the plan. Absent in Incidents of earlier releases."""


def build_detail(
    incident: Incident, links: Sequence[tuple[str, str]] = (), live: Mapping[str, object] | None = None
) -> IncidentDetail:
    """Build the redacted detail view of an Incident. ``links`` are the configured labels and URLs."""
    spec, status = incident.spec, incident.status
    summary, overview = build_summary(incident), summarise(incident)
    is_open = status.phase.terminal and summary.needs_attention
    detail = IncidentDetail(
        summary=summary,
        message=describe_status(incident),
        overview=overview,
        escalation=Escalation.of(overview) if is_open and status.phase is Phase.ESCALATED else None,
        next_steps=list(overview.steps) if is_open else [],
        links=[LinkView(label=label, url=url) for label, url in (*list_alert_links(incident), *links)],
        notes=spec.notes or [],
        closure=get_closure(incident),
        recovery=_build_recovery(incident),
        description=spec.description,
        mode=status.mode,
        policy=status.policy,
        alerts=spec.alerts,
        snooze=spec.snooze,
        hypotheses=[_build_hypothesis_view(incident, hypothesis) for hypothesis in status.hypotheses],
        path=build_path(incident) or None,
        autonomy=build_autonomy_view(incident),
        gaps=status.gaps,
        rule_matches=status.rule_matches,
        insights=list_insights(incident) or None,
        git=list(iter_git_facts(incident)) or None,
        forecast=status.forecast,
        hit_rate=status.hit_rate,
        outage=status.outage,
        # Redaction skips fields named "plan", which are usually signed, so this one is redacted separately.
        plan=redact_for_audience(build_plan_view(status.plan, live), incident) if status.plan else None,
        rejected_plans=list_rejected_plans(incident),
        votes=build_votes_view(incident),
        guards=status.execution.guards,
        attempts=[_build_attempt_view(attempt) for attempt in status.execution.attempts],
        verification=status.verification,
        recovered=find_condition(status.conditions, ConditionType.RECOVERED),
        impact=status.impact,
        timeline=build_timeline(incident),
    )
    return redact_for_audience(detail, incident).model_copy(update={"summary": detail.summary})


def build_timeline(incident: Incident) -> list[TimelineEntry]:
    """Return the redacted timeline, including alert transitions, oldest first."""
    return redact_for_audience(build_readable_timeline(incident), incident)


def _build_recovery(incident: Incident) -> RecoveryView | None:
    onset, began, end = get_onset(incident), began_at(incident), get_outage_end(incident)
    if not (incident.spec.alerts and onset and began and end and began <= end and is_recovery_confirmed(incident)):
        return None
    return RecoveryView(
        seconds_from_onset=(end - onset).total_seconds(), seconds_from_alert=(end - began).total_seconds()
    )


def _build_hypothesis_view(incident: Incident, hypothesis: Hypothesis) -> HypothesisView:
    return HypothesisView(
        cause=hypothesis.cause,
        confidence=hypothesis.confidence,
        object=str(hypothesis.object or ""),
        summary=read_summary(hypothesis),
        remedy=get_remaining_advice(incident, hypothesis),
        evidence=hypothesis.evidence,
        certainty=read_certainty(hypothesis),
        scope=hypothesis.explanation.scope if hypothesis.explanation else "",
        error=find_error(hypothesis, ""),
        link=hypothesis.explanation.link if hypothesis.explanation else "",
        confirming_command=read_confirming_command(hypothesis),
        caution=join_sentences([warn_of_barrier(incident), *list_cautions([hypothesis])]),
    )


def _build_attempt_view(attempt: Attempt) -> AttemptView:
    shared_fields = attempt.model_dump(include=set(AttemptView.model_fields))
    author = attempt.fix_proposal.author if attempt.fix_proposal else None
    return AttemptView(**shared_fields, author=author, runs=attempt.runs, undo=[text for _, text in undo_rows(attempt)])
