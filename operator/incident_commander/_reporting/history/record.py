"""The compact record of a finished Incident. It outlives the Incident and feeds the monthly reports."""

from typing import Annotated

from pydantic import Field

from incident_commander._facts.intake.predictions import classify_prediction
from incident_commander._reporting.formatting.members import get_quarantined_agent
from incident_commander._reporting.history.attention import label_state, list_follow_ups
from incident_commander._reporting.history.memory import build_pattern
from incident_commander._reporting.reports.verdicts import (
    get_closure,
    get_lift,
    get_onset,
    get_original_end_time,
    get_outage_end,
    get_root_incident,
    involves_human,
    is_manual,
    is_mitigated,
    list_involved_users,
)
from incident_commander._reporting.scorecard.paging import Paging, classify_paging
from incident_commander._reporting.scorecard.score import Score, score_incident
from incident_commander.api.impact import ByHand, Impact
from incident_commander.api.incident import Incident, Phase, StepOutcome
from incident_commander.api.meta import ShortText, Timestamp
from incident_commander.api.outcomes import OUTCOMES
from incident_commander.api.pattern import Pattern
from incident_commander.api.reasons import Reason
from incident_commander.api.service_profile import ServiceProfile
from incident_commander.api.statement import MIN_CONFIDENCE, Decision


class Record(Pattern):
    """An Incident's pattern, plus the fields that reports need."""

    team: ShortText = ""
    severity: ShortText = ""
    runbook: ShortText = ""
    """The Runbook that was applied or recommended, if any."""
    mode: ShortText = ""
    outcome: ShortText
    over: Timestamp | None = None
    """When the outage ended."""
    ended: Timestamp
    """When the Incident finished. A later undo by a user does not change this."""
    changed: Timestamp | None = None
    """When the first fix was applied."""
    undone: bool = False
    """Whether a fix was undone."""
    people: int = 0
    """The number of users who made a decision."""
    human_involved: bool | None = None
    """True if a user opened it, decided about it, was escalated to or had to follow up."""
    why: ShortText = ""
    """The reason why a human was needed, or else that of the last timeline entry."""
    followed: bool | None = None
    """Whether the recommended fix was applied manually; None if this was not checked."""
    score: Score | None = None
    agreed: Annotated[list[ShortText], Field(max_length=16)] = []
    """Agents that approved the last plan; empty if the plan only escalated."""
    objected: Annotated[list[ShortText], Field(max_length=16)] = []
    """Agents that voted against it."""
    minutes: ShortText = ""
    minutes_unmeasured: bool | None = None
    """True if ``minutes`` is only how long the alert fired or the Incident was open."""
    money: ShortText = ""
    money_low: ShortText = ""
    money_high: ShortText = ""
    currency: ShortText = ""
    by_hand: ByHand | None = None
    """The team's estimate of manual recovery time."""
    prediction: ShortText = ""
    """The result of a predicted Incident: Outage, Prevented, Passed or Open."""
    onset: Timestamp | None = None
    """When the failure began, if that was before the first alert."""
    root: ShortText = ""
    """Namespace/name or UID of the Incident that this one is an effect of."""
    origins: list[str] = []
    """The objects that the failure was traced to. Overlapping Incidents with a common origin are one outage."""
    profile: ShortText = ""
    """The ServiceProfile that priced the impact."""
    offenders: list[ShortText] = []
    """Agents that were quarantined for a statement about this Incident."""
    diagnosed_by: list[ShortText] | None = None
    """The diagnosis agents, if a user marked the diagnosis as wrong."""
    harmless: bool | None = None
    """True if request metrics cover the whole Incident and show no user impact."""
    state: ShortText | None = None
    """The status in lists, if it is not the outcome's label."""
    paging: Paging | None = None
    """Whether it needed a page. None if that is unknown, as in the records of earlier releases."""


def record_of(
    incident: Incident, impact: Impact, profile: ServiceProfile | None, *, followed: bool | None
) -> Record | None:
    """Build the record of a finished Incident; return None if it is still open."""
    status, ended, pattern = (
        incident.status,
        get_original_end_time(incident),
        build_pattern(incident, followed=followed),
    )
    if status.outcome is None or pattern is None or ended is None:
        return None
    plan, attempts = status.plan, status.execution.attempts
    applied = next((entry.at for entry in status.timeline if entry.reason == Reason.APPLIED), None)
    onset = get_onset(incident)
    money, state = impact.money, label_state(incident)
    diagnosers = [member.agent for member in status.consensus.members if member.role.lower() == "diagnosis"]
    votes = status.consensus.votes if plan is not None and not plan.only_asks else []
    return Record(
        **dict(pattern),
        team=profile.spec.team if profile is not None else "",
        severity=incident.severity,
        runbook=plan.runbook if plan is not None and not plan.only_asks else attempts[-1].runbook if attempts else "",
        mode=status.mode,
        over=None if incident.spec.is_forecast_only else get_outage_end(incident),
        ended=ended,
        changed=applied,
        undone=any(attempt.outcome is StepOutcome.UNDONE and not attempt.is_lifted for attempt in attempts),
        people=len(list_involved_users(incident)),
        human_involved=involves_human(incident) or bool(list_follow_ups(incident)) or None,
        diagnosed_by=diagnosers if pattern.correction else None,
        harmless=bool(impact.failed and impact.minutes and not float(impact.minutes.high)) or None,
        state=None if get_closure(incident) or state == OUTCOMES[status.outcome].label else state,
        why=_find_reason(incident),
        onset=onset if onset != pattern.began else None,
        root=get_root_incident(incident) or (status.root_uid if applied is None else None) or "",
        origins=_list_origins(incident),
        profile=impact.profile,
        offenders=sorted({agent for entry in status.timeline if (agent := get_quarantined_agent(entry, incident))}),
        followed=followed,
        score=score_incident(incident),
        paging=classify_paging(incident),
        agreed=[vote.agent for vote in votes if vote.decision is Decision.APPROVE][:16],
        objected=[vote.agent for vote in votes if vote.decision is Decision.REJECT][:16],
        minutes=impact.minutes.value if impact.minutes is not None else "",
        minutes_unmeasured=(impact.minutes is not None and not impact.minutes.is_measured) or None,
        money=money.value if money is not None else "",
        money_low=money.low if money is not None else "",
        money_high=money.high if money is not None else "",
        currency=money.unit if money is not None else "",
        by_hand=impact.by_hand,
        prediction=classify_prediction(incident.to_json()) if incident.spec.prediction else "",
    )


def _find_reason(incident: Incident) -> str:
    if is_mitigated(incident):
        return Reason.CAUSE_REMAINS
    entries = [entry for entry in incident.status.timeline if entry.reason != Reason.ESCALATED]
    decisions = (Reason.RECOMMENDED, Reason.REJECTED, Reason.UNDO_REQUESTED)
    manual = [e for e in entries if e.phase in (Phase.ESCALATED, Phase.AWAITING_APPROVAL) or e.reason in decisions]
    manual = manual or [entry for entry in entries if entry.reason == Reason.CLAIMED]
    if get_lift(incident) or (not manual and list_follow_ups(incident)):
        return "FollowUpRequired"
    if not manual and is_manual(incident):
        return "OpenedManually"
    return (manual or entries)[-1].reason if entries else ""


def _list_origins(incident: Incident) -> list[str]:
    """Return the target, the object of the likely cause and the workload behind it. A forecast has none."""
    spec, status = incident.spec, incident.status
    if spec.predicted or not spec.alerts:
        return []
    origins = {str(spec.target_ref or "")}
    for top in status.hypotheses[:1]:
        if top.object is not None and top.confidence >= MIN_CONFIDENCE:
            origins |= {str(top.object), top.facts.get("controller", "").replace("/", f"/{top.object.namespace}/")}
    if any(entry.reason in (Reason.SHARED_CAUSE, Reason.SHARED_CAUSE_GROUPED) for entry in status.timeline):
        origins.add(Reason.SHARED_CAUSE.value)
    return sorted(origins - {""})
