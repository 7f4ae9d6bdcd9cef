"""The headline result of an Incident, and the facts that it derives from. Pure."""

from datetime import datetime, timedelta

from incident_commander._facts.kube.fields import parse_moment
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.history.attempts import is_undone_by_user, select_written_steps
from incident_commander.api.evaluation import confirms_recovery
from incident_commander.api.incident import (
    AlertStatus,
    Attempt,
    CheckResult,
    Incident,
    Outcome,
    Phase,
    StepOutcome,
    UndoRequest,
)
from incident_commander.api.names import LABEL_RESTORED
from incident_commander.api.notes import Closure
from incident_commander.api.outcomes import OUTCOMES, Tone
from incident_commander.api.reasons import Reason

_USER_UNDO_VERDICTS: dict[CheckResult | None, tuple[str, Tone]] = {
    CheckResult.PASS: ("Fixed and verified; {} later undid the fix", Tone.PLAIN),
    CheckResult.FAIL: ("The fix failed verification and {} undid it; manual action is required", Tone.BAD),
    CheckResult.INCONCLUSIVE: ("The fix could not be verified; {} undid it", Tone.BAD),
    None: ("The fix was undone by {} before verification finished", Tone.BAD),
}
"""Headlines for an undo requested by a user, by the preceding verification result."""
_VERIFIED_OUTCOMES = frozenset({Outcome.REMEDIATED, Outcome.PREVENTED, Outcome.NO_HARM, Outcome.SELF_HEALED})


def get_verdict(incident: Incident) -> tuple[str, Tone]:
    """Return the Incident's headline and its tone."""
    outcome = incident.status.outcome
    if outcome is None:
        is_waiting = incident.status.phase is Phase.AWAITING_APPROVAL
        return f"Ongoing{': a plan awaits approval' if is_waiting else ''}", Tone.PLAIN
    if (closure := get_closure(incident)) is not None:
        return f"Closed by {closure.by}", Tone.PLAIN
    if has_shared_fix(incident):
        return "Recovered after another Incident's fix", Tone.GOOD
    if any(condition.reason == Reason.SUPERSEDED for condition in incident.status.conditions):
        return "Superseded by an alert for the same resource", Tone.PLAIN
    if is_mitigated(incident):
        return "Mitigated, but manual action is still required", Tone.BAD
    if outcome is Outcome.ROLLED_BACK and (undo := get_user_undo(incident)) is not None:
        template, tone = _USER_UNDO_VERDICTS[get_verification_result(incident, incident.undo_attempts[-1])]
        return template.format(undo.requester), tone
    changed = has_changes(incident)
    if outcome is Outcome.INCONCLUSIVE and not changed:
        deleted = any(condition.reason == Reason.TARGET_DELETED for condition in incident.status.conditions)
        return (
            f"Nothing was changed: {'the target was deleted' if deleted else 'recovery could not be verified'}",
            Tone.PLAIN,
        )
    if outcome is Outcome.SELF_HEALED and changed:
        return "Recovered after a fix that was not verified", Tone.PLAIN
    if outcome is Outcome.SELF_HEALED and (get_root_incident(incident) or incident.status.root_uid):
        return "Recovered with its root Incident", Tone.GOOD
    if outcome is Outcome.SELF_HEALED and involves_human(incident):
        return "Healthy; the operator changed nothing", Tone.GOOD
    return OUTCOMES[outcome].describe(changed=changed), OUTCOMES[outcome].tone


def get_outcome_serial(incident: Incident) -> int:
    """Return the serial number of the timeline entry with the latest outcome, or 0."""
    return next((entry.serial or 0 for entry in reversed(incident.status.timeline) if entry.outcome), 0)


def get_closure(incident: Incident) -> Closure | None:
    """Return the user's closure, unless the Incident has had a new outcome or a new alert since."""
    closure = incident.spec.closure
    if closure is None or not incident.status.phase.terminal or closure.serial != get_outcome_serial(incident):
        return None
    has_recurred = any(a.status is AlertStatus.FIRING and a.starts_at > closure.at for a in incident.spec.alerts)
    return None if has_recurred else closure


def is_mitigated(incident: Incident) -> bool:
    """Return True if the Incident was escalated with a change in place that is not known to have failed."""
    attempt, status = get_applied_attempt(incident), incident.status
    has_failed = any(c.reason in (Reason.VERIFICATION_FAILED, Reason.CHANGED_SINCE) for c in status.conditions)
    return status.outcome is Outcome.ESCALATED and attempt is not None and not has_failed


def get_root_incident(incident: Incident) -> str | None:
    """Return the key of the Incident that caused this one, unless this one went on to need its own fix or page."""
    status = incident.status
    is_separate = status.consensus.round or any(entry.phase is Phase.ESCALATED for entry in status.timeline)
    is_effect = status.phase is Phase.PENDING or has_shared_fix(incident) or not is_separate
    return status.cascade.incident if status.cascade and is_effect else None


def get_onset(incident: Incident) -> datetime | None:
    """Return when the failure began according to metrics or the diagnosis, and no later than the first alert."""
    status = incident.status
    diagnosed = (parse_moment(top.facts.get("failingSince", "")) for top in status.hypotheses[:1])
    measured = status.impact.since if status.impact is not None else None
    return min(filter(None, (began_at(incident), measured, *diagnosed)), default=None)


def has_changes(incident: Incident) -> bool:
    """Return True if any step wrote, or may have written, to the cluster."""
    return any(map(select_written_steps, incident.status.execution.attempts))


def is_manual(incident: Incident) -> bool:
    """Return True if a user opened the Incident, not an alert or a forecast."""
    spec = incident.spec
    return not (spec.alerts or spec.omitted_alerts or spec.predicted)


def involves_human(incident: Incident) -> bool:
    """Return True if a user opened, claimed or decided about the Incident, or was asked to act on it."""
    needed_user = any(
        entry.phase in (Phase.ESCALATED, Phase.AWAITING_APPROVAL)
        or entry.outcome is Outcome.RECOMMENDED
        or entry.reason == Reason.CLAIMED
        for entry in incident.status.timeline
    )
    return needed_user or is_manual(incident) or bool(list_involved_users(incident))


def has_shared_fix(incident: Incident) -> bool:
    """Return True if the Incident closed after another Incident fixed its cause."""
    return any(condition.reason == Reason.SHARED_FIX for condition in incident.status.conditions)


def get_user_undo(incident: Incident) -> UndoRequest | None:
    """Return the user's undo request if it caused the last attempt to be undone."""
    attempts = incident.undo_attempts
    return incident.spec.undo if attempts and is_undone_by_user(incident, attempts[-1]) else None


def get_lift(incident: Incident) -> UndoRequest | None:
    """Return the user's request if it ended a temporary fix."""
    return incident.spec.undo if any(attempt.is_lifted for attempt in incident.status.execution.attempts[-1:]) else None


def get_verification_result(incident: Incident, attempt: Attempt) -> CheckResult | None:
    """Return the attempt's verification result, if it has one."""
    verification = incident.status.verification
    return verification.result if verification is not None and verification.attempt_id == attempt.id else None


def get_original_end_time(incident: Incident) -> datetime | None:
    """Return when the Incident finished, ignoring a later undo by a user and the reopening of a prediction."""
    status = incident.status
    if not (get_user_undo(incident) or get_lift(incident)) and incident.spec.prediction is None:
        return status.finished_at
    return next((entry.at for entry in status.timeline if entry.outcome is not None), status.finished_at)


def get_applied_attempt(incident: Incident) -> Attempt | None:
    """Return the last attempt if its changes are still applied."""
    attempts = incident.status.execution.attempts
    return attempts[-1] if attempts and attempts[-1].outcome is StepOutcome.APPLIED else None


def get_outage_end(incident: Incident) -> datetime | None:
    """Return when the outage ended: when its alerts resolved or, if that shows nothing, when recovery was verified."""
    impact = incident.status.impact
    unconfirmed = impact is not None and impact.end_unconfirmed
    return (None if unconfirmed else get_alerts_end(incident)) or get_verified_end(incident)


def is_outage_ongoing(incident: Incident) -> bool:
    """Return True if an alert about a present failure is firing and no recovery has been verified."""
    is_firing = any(alert.status is AlertStatus.FIRING for alert in incident.spec.alerts)
    has_lost_status = any(condition.reason == Reason.RESTORED for condition in incident.status.conditions)
    is_live = not (incident.spec.is_forecast_only or LABEL_RESTORED in incident.metadata.labels or has_lost_status)
    return is_firing and is_live and get_outage_end(incident) is None


def get_alerts_end(incident: Incident) -> datetime | None:
    """Return when the last alert resolved; None if one still fires, or ended for a reason other than its condition."""
    alerts = incident.spec.alerts
    ends = [alert.ends_at for alert in alerts if confirms_recovery(alert) and alert.ends_at is not None]
    return max(ends) if alerts and len(ends) == len(alerts) else None


def is_recovery_confirmed(incident: Incident) -> bool:
    """Return True if verification or the impact calculation saw the target healthy after the alerts resolved."""
    if get_verified_end(incident) is not None:
        return True
    impact, end = incident.status.impact, get_outage_end(incident)
    return impact is not None and end is not None and end <= impact.until


def get_verified_end(incident: Incident) -> datetime | None:
    """Return when the target was verified healthy, or None if it was not."""
    status, problem = incident.status, incident.status.problem
    if problem is not None and problem.recovered_at is not None and get_user_undo(incident) is None:
        return problem.healthy_since
    if status.outcome in _VERIFIED_OUTCOMES:
        return get_original_end_time(incident) if get_lift(incident) else status.finished_at
    verified_at = next((entry.at for entry in status.timeline if entry.outcome in _VERIFIED_OUTCOMES), None)
    return verified_at if get_user_undo(incident) is not None else None


def get_outage_duration(incident: Incident) -> timedelta | None:
    """Return the time from the first alert to the end of the outage, or None if unknown."""
    began, over = began_at(incident), get_outage_end(incident)
    return over - began if began is not None and over is not None and over >= began else None


def needs_manual_action(incident: Incident) -> bool:
    """Return True if the outcome requires manual action. A recommendation does not."""
    return incident.status.outcome is not None and get_verdict(incident)[1] is Tone.BAD


def list_involved_users(incident: Incident) -> list[str]:
    """Return the users who approved, rejected, undid or claimed the Incident."""
    spec, approval = incident.spec, incident.status.approval
    names = (
        approval.decided_by if approval is not None else "",
        spec.approval.approver if spec.approval is not None else "",
        spec.undo.requester if spec.undo is not None else "",
        spec.claim.by if spec.claim is not None else "",
    )
    return list(dict.fromkeys(filter(None, names)))
