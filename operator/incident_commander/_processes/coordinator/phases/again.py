"""Recurrence of an alert on an escalated or unfixed Incident. On-call is not notified again for the same cause."""

from datetime import datetime

from incident_commander._facts.intake.correlate import AFTERMATH, RECURRENCE_WINDOW
from incident_commander._facts.intake.known import NOT_IN_EFFECT, REOPENABLE_OUTCOMES
from incident_commander._facts.intake.revision import revision_digest
from incident_commander._facts.intake.severity import get_highest_severity, get_severity
from incident_commander._fixes.planning.prevention import find_obstacle
from incident_commander._fixes.planning.preventive_revert import GROWING_RELEASE, is_preventive_revert
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.relations.failure import get_planning_reason
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType
from incident_commander.api.detection import are_all_detected, is_detected
from incident_commander.api.effect import FixEffect
from incident_commander.api.incident import Alert, AlertStatus, Incident, Outcome, Phase, StepOutcome
from incident_commander.api.onset import FailureMode
from incident_commander.api.reasons import Reason
from incident_commander.api.role import Role
from incident_commander.api.statement import MIN_CONFIDENCE, AlertState, Assessment, Hypothesis

_REOPENED_MESSAGE = "the alert is firing again; checking whether the cause is the same"


def has_recurred(incident: Incident) -> bool:
    """Return True if a new alert should reopen an Incident that ended with no fix in effect.

    Alerts that start soon after the end are ignored if they may be after-effects of the same outage or of an undo.
    """
    status, spec = incident.status, incident.spec
    reopenable = status.phase is Phase.ESCALATED or status.outcome in REOPENABLE_OUTCOMES
    if not reopenable or status.finished_at is None or spec.storm:
        return False
    attempts = status.execution.attempts
    if any(attempt.outcome not in NOT_IN_EFFECT for attempt in attempts):
        return False
    is_unexplained = status.cause in ("", Cause.UNKNOWN) or (status.confidence or 0) < MIN_CONFIDENCE
    if (
        _is_severity_raised(incident)
        or _is_detection_confirmed(incident)
        or (is_unexplained and list_new_alerts(incident))
    ):
        return True
    firing = [alert.starts_at for alert in spec.alerts if alert.status is AlertStatus.FIRING]
    if any(start > status.finished_at + AFTERMATH for start in firing):
        return True
    # An undo replaces pods, so new alerts right after it are expected.
    return bool(firing) and not attempts and min(firing) > status.finished_at


def is_harm_fading(incident: Incident, now: datetime) -> bool:
    """Return True just after a harmful fix was undone, while alert rules still evaluate the samples that it caused."""
    status, check = incident.status, incident.status.verification
    if status.phase is not Phase.ESCALATED or check is None or check.effect is not FixEffect.WORSE:
        return False
    undone = (attempt for attempt in status.current_attempts[-1:] if attempt.outcome is StepOutcome.UNDONE)
    return any(now - (attempt.finished_at or attempt.started_at) < RECURRENCE_WINDOW for attempt in undone)


def blames_own_undo(view: View, top: Hypothesis) -> bool:
    """Return True if the release that the hypothesis suspects is the undo of a proposed fix."""
    incident, failure, target = view.incident, view.incident.status.failure, view.target_object
    if failure is None or target is None or top.cause not in (Cause.CRASH_AFTER_ROLLOUT, Cause.HARMFUL_CHANGE):
        return False
    undone = (a for a in incident.status.current_attempts if a.fix_proposal and a.outcome is StepOutcome.UNDONE)
    written = {str(step.target) for attempt in undone for step in attempt.steps}
    is_target = str(top.object) == str(incident.spec.target_ref)
    return is_target and str(top.object) in written and revision_digest(target) == failure.fix_revision


def list_new_alerts(incident: Incident) -> list[Alert]:
    """Return the firing alerts that were added after the Incident ended or began to wait for another."""
    handled = incident.status.handled_alerts
    added = incident.spec.alerts[handled:] if handled is not None else []
    return [alert for alert in added if alert.status is AlertStatus.FIRING]


def _is_detection_confirmed(incident: Incident) -> bool:
    """Return True if a rule's first alert joined a detected Incident whose early evidence led to no certified plan."""
    status = incident.status
    is_undecided = status.consensus.certificate is None and not status.execution.attempts
    is_confirmed = not all(map(is_detected, list_new_alerts(incident)))
    return is_undecided and is_confirmed and are_all_detected(incident.spec.alerts[: status.handled_alerts])


def _is_severity_raised(incident: Incident) -> bool:
    handled = incident.spec.alerts[: incident.status.handled_alerts]
    before = get_highest_severity(get_severity(alert.labels) for alert in handled)
    added = (get_severity(alert.labels) for alert in list_new_alerts(incident))
    return get_highest_severity((before, *added)) is not before


def reopen_incident(view: View, draft: Draft, message: str = _REOPENED_MESSAGE) -> Transition:
    """Reopen the Incident for diagnosis, without a notification."""
    seconds = view.settings.diagnosis_seconds
    if _is_detection_confirmed(view.incident):
        consensus = view.incident.status.consensus
        history = [past.model_copy(update={"retriable": True}) for past in consensus.history]
        draft.set(consensus=consensus.model_copy(update={"history": history}))
    draft.set(
        phase=Phase.DIAGNOSING,
        outcome=None,
        finished_at=None,
        started_at=view.now,
        deadline=view.after(seconds),
        planning_serial=view.incident.status.planning_serial + 1,
        message=message,
    )
    return draft.condition(ConditionType.RESOLVED, False, Reason.RECEIVED, message).build(float(seconds))


def restore_previous_outcome(view: View, draft: Draft, best: Hypothesis) -> Transition | None:
    """Restore the previous outcome of a reopened Incident. Return None if there is a new cause or fix to report."""
    status = view.incident.status
    end = next((entry for entry in reversed(status.timeline) if entry.outcome is not None), None)
    previous = status.hypotheses[0] if status.hypotheses else None
    if end is None or previous is None or status.is_resuming:
        return None
    same_cause = (previous.cause, str(previous.object)) == (best.cause, str(best.object)) or blames_own_undo(view, best)
    still_fires = view.incident.spec.is_forecast_only or bool(list_firing(view.incident))
    policy = view.policy.metadata.name if view.policy else ""
    has_new_policy = _is_severity_raised(view.incident) and (policy, view.mode) != (status.policy, status.mode)
    if still_fires and (not same_cause or has_new_policy or _may_have_new_fix(view)):
        return None
    if best.cause is Cause.EXHAUSTION_PREDICTED and same_cause:
        was_withheld = find_obstacle(previous.facts, view.policy) or is_preventive_revert(status.plan)
        if still_fires and was_withheld and not find_obstacle(best.facts, view.policy):
            return None  # The change is due now, so report what blocks it.
        if still_fires and GROWING_RELEASE in best.facts.keys() - previous.facts.keys():
            return None
        if GROWING_RELEASE in previous.facts:  # The release was reported, and must not be reported as new again.
            best = best.model_copy(update={"facts": {GROWING_RELEASE: previous.facts[GROWING_RELEASE], **best.facts}})
        draft.set(hypotheses=[best])  # Its facts decide whether the forecast reopens the Incident again.
    draft.set(phase=end.phase, outcome=end.outcome, message=end.message, finished_at=view.now, deadline=None)
    draft.set(handled_alerts=len(view.incident.spec.alerts))
    return draft.condition(ConditionType.RESOLVED, False, Reason(end.reason), end.message).build()


def _may_have_new_fix(view: View) -> bool:
    """Return True if no fix was available before, and one is proposed now or the proposal is still due."""
    earlier, run = view.incident.status.plan, view.incident.status.fix_run
    earlier = run.earlier_plan if run and earlier and earlier.fix_proposal else earlier
    if (earlier is None or earlier.only_asks) and view.proposal and any(p.is_symptom_only for p in view.proposal.plans):
        return True
    is_retry = _is_detection_confirmed(view.incident) and not (earlier is not None and earlier.proposal_only)
    if view.incident.spec.target_ref is None or (earlier is not None and not earlier.only_asks and not is_retry):
        return False
    if view.proposal is None:
        return not view.overdue
    return (earlier is not None or is_retry) and any(not plan.only_asks for plan in view.proposal.plans[:1])


def quiet_seconds_left(incident: Incident, now: datetime) -> float:
    """Return the seconds left in the quiet period after the last alert resolved; zero or less once it has passed."""
    ends = [alert.ends_at for alert in incident.spec.alerts if alert.ends_at is not None]
    return (max(ends) + RECURRENCE_WINDOW - now).total_seconds() if ends else 0.0


def may_still_recur(view: View) -> bool:
    """Return True if on-call was paged and the symptom has not been gone for long enough to withdraw the page."""
    incident = view.incident
    paged = any(
        entry.phase in (Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE, Phase.ESCALATED)
        or entry.outcome is Outcome.RECOMMENDED
        for entry in incident.status.timeline
    )
    phase = incident.status.phase
    if not paged or not (phase.awaits_user or phase is Phase.DIAGNOSING or incident.status.fix_proposal):
        return False
    is_handled_by_user = bool(view.stale) or incident.spec.claim is not None
    return not is_handled_by_user and (quiet_seconds_left(incident, view.now) > 0 or _is_webhook_due(view))


def _is_webhook_due(view: View) -> bool:
    """Return True if an agent or the final check saw the symptom end, but Alertmanager has yet to report when."""
    starts = [alert.starts_at for alert in view.incident.spec.alerts if alert.status is AlertStatus.FIRING]
    if view.is_final_check and any(view.now - start < RECURRENCE_WINDOW for start in starts):
        return True
    assessment = view.get_statement(Role.DETECTION, Assessment)
    if not starts or assessment is None or assessment.state is not AlertState.GONE:
        return False
    return view.now - max(view.get_statement_time(Role.DETECTION, Assessment) or view.now, *starts) < RECURRENCE_WINDOW


def wait_for_next_crash(view: View, draft: Draft) -> Transition | None:
    """Pause planning while a crashing workload is healthy between two crashes. Return None to close the Incident.

    Otherwise an alert that is shorter than the correlation wait would never lead to a fix or a page.
    """
    status, remaining = view.incident.status, quiet_seconds_left(view.incident, view.now)
    is_correlating = status.phase is Phase.PLANNING and get_planning_reason(view.incident) == Reason.CORRELATING
    crashes = any(top.facts.get("failureMode") == FailureMode.EXITING for top in status.hypotheses[:1])
    if not (is_correlating and crashes) or remaining <= 0:
        return None
    return draft.set(deadline=None, message="the alert is resolved; watching for another crash").build(remaining)
