"""What a report says first: how an Incident ended, for who reads nothing else. Pure."""

from __future__ import annotations

from datetime import datetime, timedelta

from incident_commander.api.evaluation import proves_end
from incident_commander.api.incident import (
    Attempt,
    CheckResult,
    Incident,
    Outcome,
    Phase,
    StepOutcome,
    UndoRequest,
)
from incident_commander.api.outcomes import OUTCOMES, Tone
from incident_commander.api.plan import Verb
from incident_commander.api.reasons import Reason
from incident_commander.history.words.story import began_at

_TAKEN_BACK: dict[CheckResult | None, tuple[str, Tone]] = {
    CheckResult.PASS: ("Fixed, and measured to be well again; later {} took the fix back", Tone.PLAIN),
    CheckResult.FAIL: ("The fix did not help, and {} took it back; the rest is for people", Tone.BAD),
    CheckResult.INCONCLUSIVE: ("Changed, but whether it helped could not be measured; {} took it back", Tone.BAD),
    None: ("Changed, and taken back by {} before it was measured", Tone.BAD),
}
"""By what was measured before a person had it taken back."""
_NOT_WRITTEN = frozenset({StepOutcome.REFUSED, StepOutcome.NO_OP})
_PROVEN = frozenset({Outcome.REMEDIATED, Outcome.PREVENTED, Outcome.SELF_HEALED})


def verdict(incident: Incident) -> tuple[str, Tone]:
    """How it ended."""
    outcome = incident.status.outcome
    if outcome is None:
        waits = incident.status.phase is Phase.AWAITING_APPROVAL
        return f"Not over yet{': a plan waits for approval' if waits else ''}", Tone.PLAIN
    if has_shared_fix(incident):
        return "Recovered after another Incident's fix", Tone.GOOD
    if outcome is Outcome.ESCALATED and standing(incident) is not None:
        return "Contained, not solved: the rest is for people", Tone.BAD
    if outcome is Outcome.ROLLED_BACK and (undo := taken_back(incident)) is not None:
        said, tone = _TAKEN_BACK[measured(incident, incident.status.execution.attempts[-1])]
        return said.format(undo.requester), tone
    changed = has_changes(incident)
    if outcome is Outcome.INCONCLUSIVE and not changed:
        deleted = any(condition.reason == Reason.TARGET_DELETED for condition in incident.status.conditions)
        return f"Not touched: {'the target was deleted' if deleted else 'recovery could not be verified'}", Tone.PLAIN
    if outcome is Outcome.SELF_HEALED and changed:
        return "Recovered after a fix that was not verified", Tone.PLAIN
    if outcome is Outcome.SELF_HEALED and involves_human(incident):
        return "Healthy; the operator wrote nothing", Tone.GOOD
    return OUTCOMES[outcome].describe(changed=changed), OUTCOMES[outcome].tone


def has_changes(incident: Incident) -> bool:
    """Return True if any step wrote, or may have written, to the cluster."""
    steps = (step for attempt in incident.status.execution.attempts for step in attempt.steps)
    return any(step.verb is not Verb.NONE and step.outcome not in _NOT_WRITTEN for step in steps)


def is_manual(incident: Incident) -> bool:
    """Return True if a user opened the Incident, not an alert or a forecast."""
    spec = incident.spec
    return not (spec.alerts or spec.omitted_alerts or spec.predicted)


def involves_human(incident: Incident) -> bool:
    """Return True if a user opened, claimed or decided about the Incident, or was asked to act on it."""
    asked = any(
        entry.phase in (Phase.ESCALATED, Phase.AWAITING_APPROVAL)
        or entry.outcome is Outcome.RECOMMENDED
        or entry.reason == Reason.CLAIMED
        for entry in incident.status.timeline
    )
    return asked or is_manual(incident) or bool(people(incident))


def has_shared_fix(incident: Incident) -> bool:
    """Return True if the Incident closed after another Incident fixed its cause."""
    return any(condition.reason == Reason.SHARED_FIX for condition in incident.status.conditions)


def taken_back(incident: Incident) -> UndoRequest | None:
    """What a person asked for, where the last attempt was undone at their wish."""
    attempts = incident.status.execution.attempts
    undone = bool(attempts) and attempts[-1].outcome is StepOutcome.UNDONE
    return incident.spec.undo if undone and incident.undo_asked(attempts[-1]) else None


def measured(incident: Incident, attempt: Attempt) -> CheckResult | None:
    """What was measured of the attempt while it stood."""
    found = incident.status.verification
    return found.result if found is not None and found.attempt_id == attempt.id else None


def first_end(incident: Incident) -> datetime | None:
    """When it ended, or, where a person took back later what had been done, when it did so before that."""
    status = incident.status
    if taken_back(incident) is None:
        return status.finished_at
    return next((entry.at for entry in status.timeline if entry.outcome is not None), status.finished_at)


def standing(incident: Incident) -> Attempt | None:
    """The last attempt, where what it wrote still stands."""
    attempts = incident.status.execution.attempts
    return attempts[-1] if attempts and attempts[-1].outcome is StepOutcome.APPLIED else None


def over_at(incident: Incident) -> datetime | None:
    """Return when the outage ended: when its alerts resolved or, if that shows nothing, when recovery was verified."""
    impact = incident.status.impact
    unconfirmed = impact is not None and impact.end_unconfirmed
    return (None if unconfirmed else get_alerts_end(incident)) or get_verified_end(incident)


def get_alerts_end(incident: Incident) -> datetime | None:
    """Return when the last alert resolved; None if one still fires, or ended for a reason other than its condition."""
    alerts = incident.spec.alerts
    ends = [alert.ends_at for alert in alerts if proves_end(alert) and alert.ends_at is not None]
    return max(ends) if alerts and len(ends) == len(alerts) else None


def is_recovery_confirmed(incident: Incident) -> bool:
    """Return True if verification or the impact calculation saw the target healthy after the alerts resolved."""
    if get_verified_end(incident) is not None:
        return True
    impact, end = incident.status.impact, over_at(incident)
    return impact is not None and end is not None and end <= impact.until


def get_verified_end(incident: Incident) -> datetime | None:
    """Return when the target was verified healthy, or None if it was not."""
    status, problem = incident.status, incident.status.problem
    if problem is not None and problem.recovered_at is not None and taken_back(incident) is None:
        return problem.healthy_since
    if status.outcome in _PROVEN:
        return status.finished_at
    was_over = next((entry.at for entry in status.timeline if entry.outcome in _PROVEN), None)
    return was_over if taken_back(incident) is not None else None


def lasted(incident: Incident) -> timedelta | None:
    """From its first alert until it was over; None where that is not known."""
    began, over = began_at(incident), over_at(incident)
    return over - began if began is not None and over is not None and over >= began else None


def left_to_people(incident: Incident) -> bool:
    """Whether people were called to it. A recommendation calls nobody."""
    return incident.status.outcome is not None and verdict(incident)[1] is Tone.BAD


def people(incident: Incident) -> list[str]:
    """Who decided about it, or worked on it, by name."""
    spec, approval = incident.spec, incident.status.approval
    names = (
        approval.decided_by if approval is not None else "",
        spec.approval.approver if spec.approval is not None else "",
        spec.undo.requester if spec.undo is not None else "",
        spec.claim.by if spec.claim is not None else "",
    )
    return list(dict.fromkeys(filter(None, names)))
