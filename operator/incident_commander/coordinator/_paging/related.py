"""One answer for one outage, where no known call links its Incidents. Pure.

Timing alone is weak evidence, so it adds to a page, and never suppresses one or starts a fix.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.paging import RelatedIncident
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE, Hypothesis
from incident_commander.api.stored_text import read_brief
from incident_commander.coordinator._failure.identity import list_firing
from incident_commander.coordinator.phases.outcome import escalate
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.history.attention import list_revert_commands
from incident_commander.history.reports.verdicts import get_onset, is_manual
from incident_commander.history.words.plans import describe_step
from incident_commander.history.words.text import shorten_clauses

_MAX_ONSET_GAP = timedelta(minutes=15)
"""Alert rules for one outage fire up to this far apart, because their ``for`` differs."""
_SYMPTOMS = frozenset({Cause.UNKNOWN, Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_SLOW})
_MAX_CAUSE_LENGTH, _MAX_PLAN_LENGTH = 240, 200
_POLL_SECONDS, _EXECUTION_POLL_SECONDS = 30.0, 1.0


def may_have_related(incident: Incident, transition: Transition, now: datetime) -> bool:
    """Return True if the transition requests an approval, or leaves a recent escalation without a root cause."""
    after = incident.model_copy(update={"status": transition.status})
    status = after.status
    if status.phase is Phase.AWAITING_APPROVAL:
        return incident.status.phase is not status.phase
    # An application's error message may only be the effect of another workload's failure.
    is_explained = (cause := _get_root_cause(after)) is not None and cause.cause is not Cause.APPLICATION_ERROR
    if status.phase is not Phase.ESCALATED or status.consensus.certificate or is_explained:
        return False
    return now - (status.finished_at or now) <= _MAX_ONSET_GAP and bool(list_firing(after) or is_manual(after))


def relate(incident: Incident, transition: Transition, others: Sequence[Incident], now: datetime) -> Transition:
    """Adjust a transition for which ``may_have_related`` holds. ``others`` are the namespace's ongoing Incidents."""
    others = [other for other in others if other.key != incident.key]
    if transition.status.phase is Phase.AWAITING_APPROVAL:
        return _share_approval(incident, transition, others, now)
    after = incident.model_copy(update={"status": transition.status})
    onset = get_onset(after) or now
    gaps = {other.key: abs((get_onset(other) or now) - onset) for other in others}
    explained = (o for o in others if _get_root_cause(o) and gaps[o.key] <= _MAX_ONSET_GAP)
    best = min(explained, key=lambda o: (o.status.cause == Cause.APPLICATION_ERROR, gaps[o.key], o.key), default=None)
    if best is None or best.status.cause == after.status.cause == Cause.APPLICATION_ERROR:
        return transition.requeue_within(_POLL_SECONDS)
    related = _summarise(best, now)
    draft = Draft(after, now).set(related=related)
    is_acknowledged = incident.current_claim or (incident.current_snooze and incident.current_snooze.until > now)
    if incident.status.related is None and after.status.timeline == incident.status.timeline and not is_acknowledged:
        draft.record(Reason.RELATED, related.message)  # The page was sent without it.
    return replace(transition, status=draft.build().status)


def _share_approval(incident: Incident, request: Transition, others: Sequence[Incident], now: datetime) -> Transition:
    """Refer to another Incident's request for the same fix instead of making a second one."""
    status = request.status
    same = [other for other in others if _covers(other.status.plan, status.plan)]
    if now < (incident.status.deadline or now) and any(other.status.phase is Phase.EXECUTING for other in same):
        return Draft(incident, now).build(_EXECUTION_POLL_SECONDS)  # Once it records a write, that is a shared fix.
    if (first := next((other for other in same if other.status.phase is Phase.AWAITING_APPROVAL), None)) is None:
        return request
    command = f"kubectl incident approve {first.metadata.name} -n {first.metadata.namespace}"
    message = f"another Incident already asks for approval of this fix: {command}"
    draft = Draft(incident, now).set(consensus=status.consensus, votes=status.votes, conditions=status.conditions)
    draft.set(related=_summarise(first, now)).condition(ConditionType.APPROVED, False, Reason.SHARED_APPROVAL, message)
    escalated = escalate(draft, Reason.SHARED_APPROVAL, message)
    return replace(request, status=escalated.status, announcements=escalated.announcements)


def _covers(first: Plan | None, second: Plan | None) -> bool:
    """Return True if the first plan makes every write that the second does. Custom fixes differ by their symptom."""
    if first is None or second is None or first.is_symptom_only or second.is_symptom_only:
        return False
    wanted, written = ({_identify_write(s) for s in plan.steps if s.verb is not Verb.NONE} for plan in (second, first))
    return bool(wanted) and wanted <= written


def _identify_write(step: Step) -> tuple[object, ...]:
    """Return a key that is equal for equal writes. Two restarts differ only in their timestamp."""
    if step.action is ActionName.RESTART_ROLLOUT or not step.operations:
        return str(step.target), step.action, *sorted(step.parameters.items())
    return str(step.target), step.verb, *((op.op, op.path, op.value) for op in step.operations)


def _get_root_cause(incident: Incident) -> Hypothesis | None:
    likely = (hypothesis for hypothesis in incident.status.hypotheses if hypothesis.confidence >= MIN_CONFIDENCE)
    return next((hypothesis for hypothesis in likely if hypothesis.cause not in _SYMPTOMS), None)


def _summarise(other: Incident, now: datetime) -> RelatedIncident:
    status, cause = other.status, _get_root_cause(other)
    steps = [describe_step(step) for step in status.plan.steps if step.verb is not Verb.NONE] if status.plan else []
    sentences = (
        f"Probably related: {status.target or status.alert} has failed since {get_onset(other) or now:%H:%M} UTC",
        f"Its cause: {shorten_clauses(read_brief(cause).cause or cause.summary, _MAX_CAUSE_LENGTH)}" if cause else "",
        f"Its plan, which may not be applied yet: {shorten_clauses('; '.join(steps), _MAX_PLAN_LENGTH)}"
        if steps
        else "",
        f"See Incident {other.metadata.name}",
    )
    message = " ".join(f"{sentence.rstrip('.')}." for sentence in sentences if sentence)
    return RelatedIncident(
        name=other.metadata.name, message=message[:1024], revert_commands=list_revert_commands(other)
    )
