"""The page deadline: an outage without an applied fix pages within five minutes, whatever it waits for. Pure.

The page changes no phase, plan or timeout.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander.api._effect import FixEffect
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE, Hold, Severity
from incident_commander.coordinator._failure.identity import list_firing
from incident_commander.coordinator._paging.outage import Outage
from incident_commander.coordinator._relations.failure import Failure, notifies_for
from incident_commander.coordinator._relations.links import MAX_UNHEALTHY_WAIT
from incident_commander.coordinator.phases.execution import current_attempt, find_running_job
from incident_commander.coordinator.view import View
from incident_commander.evidence._workloads.rollouts import desired_pods, ready_pods
from incident_commander.history.attention import find_waiting_page
from incident_commander.history.words.story import opened_at

PAGE_DEADLINE = timedelta(minutes=4)
"""Leaves a minute for polling and delivery."""
_DETECTION_DELAY = timedelta(minutes=1)
"""The detector observes a failure for up to this long before its alert starts."""
MIN_WORKING_TIME = timedelta(minutes=2)
"""Enough for a diagnosis and a vote, so that a late alert or a second plan does not page just before its fix."""
_QUICK_UNDO_TIME = timedelta(seconds=10)
"""A harmful fix that is undone within this time pages once, with the result."""
_ROOT_LEAD = timedelta(seconds=20)
"""Lets a root Incident page before its effects, which then need not."""
_TIMED_GUARDS = ("cooldown", "freeze", "hourly-budget", "release-grace")
"""Guards whose denial ends at its retry time. The others are only evaluated again then."""


def get_page_deadline(incident: Incident) -> datetime | None:
    """Return when an outage must page, or None if a fix is applied or a user already knows that none is."""
    status, opened = incident.status, opened_at(incident)
    is_forecast = incident.spec.is_forecast_only or status.cause == Cause.EXHAUSTION_PREDICTED
    if (
        opened is None
        or is_forecast
        or incident.current_claim
        or find_waiting_page(incident)
        or not status.phase.awaits_fix
    ):
        return None
    starts = (alert.starts_at - _DETECTION_DELAY * is_detected(alert) for alert in incident.spec.alerts)
    due = max(min([opened, *starts]) + PAGE_DEADLINE, opened + MIN_WORKING_TIME)
    handled_in: Phase | None = None
    for entry in status.timeline:
        if entry.phase is not None and not entry.phase.awaits_fix:
            handled_in = entry.phase
        elif entry.reason == Reason.FAILURE_CHANGED or (entry.phase and handled_in):
            # A user who approved or merged a fix expects it to be applied, and is paged again if it is not.
            was_paged = handled_in is not Phase.VERIFYING and entry.reason != Reason.FAILURE_CHANGED
            due, handled_in = max(due, entry.at + (PAGE_DEADLINE if was_paged else MIN_WORKING_TIME)), None
    if handled_in not in (None, Phase.VERIFYING):
        return None  # Reopened quietly, so its page is still open.
    due += _ROOT_LEAD * bool(status.cascade or status.root_uid)
    if describe_harmful_fix(incident):
        due = max((entry.at for entry in status.timeline if entry.phase), default=opened) + _QUICK_UNDO_TIME
    return max(due, incident.current_snooze.until) if incident.current_snooze else due


def describe_harmful_fix(incident: Incident) -> str:
    """Describe the harm of a fix that is being undone automatically, which pages at once. Otherwise empty."""
    check, attempt = incident.status.verification, current_attempt(incident)
    if incident.status.phase is not Phase.ROLLING_BACK or not check or not attempt or incident.undo_asked(attempt):
        return ""
    is_harmful = check.attempt_id == attempt.id and check.effect is FixEffect.WORSE
    return f"the fix made the service worse and is being undone: {check.message}" if is_harmful else ""


def needs_page(incident: Incident, outage: Outage) -> bool:
    """Return True for a measured outage, or for a firing alert that the measure cannot dismiss.

    A Critical alert may report what no request metric shows. A Warning whose Job is running is being fixed as intended.
    """
    if outage.is_ongoing or outage.is_contained or not list_firing(incident):
        return bool(outage.is_ongoing)
    job = find_running_job(incident)
    is_unknown = outage.is_ongoing is None and (job is None or has_alert_since(incident, job.started_at))
    return incident.spec.severity is Severity.CRITICAL or (is_unknown and incident.spec.severity is Severity.WARNING)


def has_alert_since(incident: Incident, since: datetime) -> bool:
    """Return True if a firing alert started after the given time."""
    return any(alert.starts_at > since for alert in list_firing(incident))


def is_release_recovering(view: View) -> bool:
    """Return True if all pods are ready during a release's grace period.

    Their crashes at startup still count against them in the measure, and keep their alert firing.
    """
    hold, target = view.proposal.hold if view.proposal else None, view.target_object
    is_held = hold is not None and hold.reason == Reason.RELEASE_GRACE_PERIOD
    return is_held and target is not None and ready_pods(target) >= desired_pods(target)


def is_covered(failure: Failure, awaited: Iterable[Failure], now: datetime) -> bool:
    """Return True if an awaited Incident has paged the same audience, or its fix has yet to take effect."""
    return any(
        (peer.fixed_at is not None and peer.fixing and now < peer.fixed_at + MAX_UNHEALTHY_WAIT)
        or notifies_for(replace(peer, escalated=peer.escalated or peer.is_overdue), failure, now)
        for peer in awaited
    )


def describe_wait(incident: Incident, outage: Outage, hold: Hold | None, now: datetime) -> str:
    """State the outage and what its fix waits for. ``hold`` is that of the current proposal."""
    status, wait = incident.status, incident.status.message.removeprefix("waiting: ")
    if (run := find_running_job(incident)) is not None:
        wait = f"Job {run.name} is still running"
    elif status.phase is Phase.EXECUTING and current_attempt(incident) is None:
        until = status.execution.waiting_until
        denials = (g.message for g in status.execution.guards if not (g.allowed or _has_expired(g.guard, until, now)))
        wait = next(denials, "the executor has not started the plan; check that it is running")
    elif _is_vote_deferred(incident) and (hold is None or _has_expired(hold.guard, hold.until, now)):
        wait = "the fix was delayed by a guard, and now waits for a new plan from the agents"
    causes = (
        top for top in status.hypotheses[:1] if top.cause is not Cause.UNKNOWN and top.confidence >= MIN_CONFIDENCE
    )
    cause = "".join(f". Cause: {top.summary}" for top in causes)
    return f"{outage.message or 'the alert is still firing'}, and no fix is in effect yet: {wait}{cause}"


def _is_vote_deferred(incident: Incident) -> bool:
    """Return True if the status message is that of a guard's hold."""
    held = find_condition(incident.status.conditions, ConditionType.CONSENSUS_REACHED)
    return bool(
        held and held.reason in (Reason.HELD_UP, Reason.FREEZE_WINDOW) and held.message == incident.status.message
    )


def _has_expired(guard: str, until: datetime | None, now: datetime) -> bool:
    return guard in _TIMED_GUARDS and until is not None and until <= now
