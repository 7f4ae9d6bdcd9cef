"""The desired and the delivered state of an Incident's pages. Pure."""

from dataclasses import dataclass
from datetime import datetime

from incident_commander._facts.intake.severity import get_highest_severity, get_severity
from incident_commander._reporting.history.attention import find_page_entry
from incident_commander._reporting.history.request import is_report
from incident_commander.api.attention import AttentionReason, AttentionState
from incident_commander.api.incident import DestinationStatus, Incident, Outcome, Phase, TimelineEntry
from incident_commander.api.notification_policy import ACTIONABLE_EVENTS
from incident_commander.api.notification_policy import NotificationEvent as Event
from incident_commander.api.paging import PageState, Problem
from incident_commander.api.reasons import Reason

REMINDER, RECOVERED, SILENCED = "Reminder", "Recovered", "Silenced"
OFFERED = "Offered"
"""Replaces the event of a plan for mild harm or for a distant failure, so that it does not page."""
USER_DECISIONS = (Outcome.REJECTED, Outcome.ROLLED_BACK)
"""Outcomes with which a user closes an Incident. They imply nothing about the workload's health."""
ATTENTION_REASONS = (Reason.PAUSE_NEEDS_ATTENTION, Reason.CLAIM_BLOCKS_FIX, Reason.FIX_OVERDUE)
"""Reasons that page although the Incident is not escalated."""


@dataclass(frozen=True, slots=True)
class DesiredPage:
    """The state that pages should have, and the event and timeline entry that announce it."""

    state: PageState
    since: datetime
    event: str
    entry: TimelineEntry


def desired_page(incident: Incident) -> DesiredPage | None:
    """Return the page that ``status.attention`` calls for, and the event that announces it.

    None leaves pages unchanged, because remediation is in progress.
    """
    entry, problem = last_phase_entry(incident), incident.status.problem or Problem()
    if entry is None:
        return None
    attention = incident.status.attention
    match attention.reason if attention else _infer_reason(incident, entry):
        case AttentionReason.FINISHED:
            return DesiredPage(PageState.RESOLVED, entry.at, Event.ENDED, entry)
        case AttentionReason.RECOVERED:
            return DesiredPage(PageState.RESOLVED, problem.recovered_at or entry.at, RECOVERED, entry)
        case AttentionReason.SILENCED:
            return DesiredPage(PageState.ACKNOWLEDGED, problem.silenced_since or entry.at, SILENCED, entry)
        case AttentionReason.DECLINED:
            return DesiredPage(PageState.ACKNOWLEDGED, entry.at, Event.ENDED, entry)
        case AttentionReason.CLAIMED:
            claimed = _last_entry(incident, Reason.CLAIMED)
            return DesiredPage(PageState.ACKNOWLEDGED, claimed.at, Event.CLAIMED, claimed) if claimed else None
    event = paging_event(entry) if attention is None or attention.state is AttentionState.NEEDED else None
    return DesiredPage(PageState.TRIGGERED, entry.at, event, entry) if event is not None else None


def _infer_reason(incident: Incident, entry: TimelineEntry) -> AttentionReason | None:
    """Return why the page of an Incident that an earlier release stored is resolved or acknowledged, if it is."""
    problem = incident.status.problem or Problem()
    ending = page_effect(Event.ENDED, entry) if entry.phase is not None and entry.phase.terminal else None
    reasons = {
        AttentionReason.FINISHED: ending is PageState.RESOLVED,
        AttentionReason.RECOVERED: problem.recovered_at is not None and problem.recovered_at >= entry.at,
        AttentionReason.SILENCED: problem.silenced_since is not None,
        AttentionReason.DECLINED: ending is PageState.ACKNOWLEDGED,
        AttentionReason.CLAIMED: incident.current_claim is not None,
    }
    return next((reason for reason, applies in reasons.items() if applies), None)


def delivered_page(status: DestinationStatus, desired: DesiredPage) -> PageState:
    """Return a destination's page state, inferring it for records that only have the time of the last message."""
    if status.page is not None:
        return status.page
    if status.at is None:
        return PageState.NOT_PAGED
    return desired.state if status.at >= desired.since else PageState.TRIGGERED


def is_page_outdated(incident: Incident, status: DestinationStatus, serial: int) -> bool:
    """Return True if the timeline entry is about a later failure than the open page, and must notify again.

    The next failure of the same outage only updates the page, unless that is acknowledged or less severe.
    """
    if status.at is None or status.page is None or not status.page.is_open:
        return False
    changes = [entry for entry in incident.status.timeline if entry.reason == Reason.FAILURE_CHANGED and entry.serial]
    if status.page is not PageState.ACKNOWLEDGED and not exceeds_page(incident, status):
        began = incident.status.failure.outage_changed_at if incident.status.failure else None
        changes = [entry for entry in changes if entry.at == began]
    if (changed := next(reversed(changes), None)) is None:
        return False
    later = (entry for entry in incident.status.timeline if (changed.serial or 0) < (entry.serial or 0) <= serial)
    first = next(filter(paging_event, later), None)
    return first is not None and status.at < first.at


def exceeds_page(incident: Incident, status: DestinationStatus) -> bool:
    """Return True if the Incident is more severe than the destination's last page, or if that is unknown."""
    return status.severity is None or get_highest_severity((status.severity, incident.severity)) is not status.severity


def page_effect(event: str, entry: TimelineEntry) -> PageState | None:
    """Return the state that a message puts a page in, or None if the message is informational."""
    if event == Event.ENDED:
        if entry.phase is Phase.ESCALATED or entry.outcome is Outcome.RECOMMENDED:
            return PageState.TRIGGERED
        return PageState.ACKNOWLEDGED if entry.outcome in USER_DECISIONS else PageState.RESOLVED
    if event in (*ACTIONABLE_EVENTS, Event.OPENED, REMINDER):
        return PageState.TRIGGERED
    if event in (Event.CLAIMED, SILENCED):
        return PageState.ACKNOWLEDGED
    return PageState.RESOLVED if event == RECOVERED else None


def is_unpaged(incident: Incident, entry: TimelineEntry) -> bool:
    """Return True if the entry offers a plan for mild harm, or lets it expire."""
    is_about_plan = entry.reason == Reason.APPROVAL_REQUIRED or entry.outcome in (Outcome.RECOMMENDED, Outcome.EXPIRED)
    return is_about_plan and is_report(incident)


def is_failure_near(incident: Incident) -> bool:
    """Return True if the page table pages for a request to act on a forecast."""
    attention = incident.status.attention
    return attention is not None and attention.reason == AttentionReason.FAILURE_NEAR


def paging_event(entry: TimelineEntry) -> Event | None:
    """Return the event that pages for a phase entry, or None if the phase needs no human."""
    if entry.reason in ATTENTION_REASONS:
        return Event.ESCALATED
    if entry.phase is not None and entry.phase.awaits_user:
        return Event.APPROVAL_REQUIRED
    if entry.outcome is Outcome.RECOMMENDED:
        return Event.RECOMMENDED
    return Event.ESCALATED if entry.phase is Phase.ESCALATED or entry.outcome in USER_DECISIONS else None


def severity_raised_at(incident: Incident) -> datetime | None:
    """Return when the severity rose above the initial one, but no earlier than the start of the current phase."""
    initial, current = (incident.status.problem or Problem()).initial_severity, incident.severity
    entry = last_phase_entry(incident)
    if entry is None or initial is None or get_highest_severity((initial, current)) is initial:
        return None
    starts = [alert.starts_at for alert in incident.spec.alerts if get_severity(alert.labels) is current]
    starts += [harm.at] if (harm := incident.status.severe_harm) else []
    return max(entry.at, min(starts, default=entry.at))


def resumed_at(incident: Incident) -> datetime | None:
    """Return when paging last resumed: a silence ended, the problem recurred, or a claim was released."""
    released = _last_entry(incident, Reason.RELEASED) if not predates_page_tracking(incident) else None
    times = ((incident.status.problem or Problem()).resumed_at, released.at if released else None)
    return max(filter(None, times), default=None)


def was_rejected_unannounced(incident: Incident) -> bool:
    """Return True if a pull request was closed before it was paged, which leaves the outage without a page.

    An Incident without ``status.failure`` was stored by an earlier release, and an upgrade must not page for it.
    """
    status = incident.status
    was_announced = any(entry.phase is not None and entry.phase.awaits_user for entry in status.timeline)
    return status.outcome is Outcome.REJECTED and status.failure is not None and not was_announced


def predates_page_tracking(incident: Incident) -> bool:
    """Return True if a release without page tracking handled the Incident. An upgrade must not page for it."""
    return (incident.status.problem or Problem()).initial_severity is None


def last_phase_entry(incident: Incident) -> TimelineEntry | None:
    """Return the timeline entry that set the current phase, or the one that paged for a fix that is still delayed."""
    attention = incident.status.attention
    stored = (entry for entry in incident.status.timeline if attention and attention.serial == (entry.serial or 0))
    return next(stored, None) or find_page_entry(incident)


def _last_entry(incident: Incident, reason: Reason) -> TimelineEntry | None:
    entries = reversed(incident.status.timeline)
    return next((entry for entry in entries if entry.reason == reason and entry.serial), None)
