"""The page deadline: an outage without an applied fix pages within five minutes, whatever it waits for. Pure."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.tables.page.facts import Fix
from incident_commander._facts.intake.severity import get_severity
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.paging.unconfirmed import may_be_harmless
from incident_commander._reporting.formatting.story import opened_at
from incident_commander._reporting.history.attention import find_page_entry
from incident_commander._reporting.history.request import is_prevention_request
from incident_commander.api.attention import AttentionReason
from incident_commander.api.causes import Cause
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import Alert, AlertStatus, Incident, Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Forecast, Severity

PAGE_DEADLINE = timedelta(minutes=4)
"""Leaves a minute for polling and delivery."""
MIN_WORKING_TIME = timedelta(minutes=2)
"""Enough for a diagnosis and a vote, so that a late alert or a second plan does not page just before its fix."""
_DETECTION_DELAY = timedelta(minutes=1)
"""The detector observes a failure for up to this long before its alert starts."""
_QUICK_UNDO_TIME = timedelta(seconds=10)
"""A harmful fix that is undone within this time pages once, with the result."""
_START_WAIT_TIME = timedelta(seconds=75)
"""From the last diagnosis that left a start alone. It covers the next diagnosis, which is 30 s later, and a vote."""
_ROOT_LEAD = timedelta(seconds=20)
"""Lets a root Incident page before its effects, which then need not."""
NEAR_FAILURE = timedelta(minutes=15)
"""Leaves time to wake up, approve and roll out."""
MIN_FORECAST_AGE = timedelta(minutes=5)
"""A warm-up or a batch that only looked like a leak has usually ended its forecast by then."""


def find_deadline(incident: Incident, fix: Fix, relapsed_at: datetime | None) -> datetime | None:
    """Return when an outage must page. ``relapsed_at`` is when pods began to fail after an applied fix."""
    status, opened, snooze = incident.status, opened_at(incident), incident.current_snooze
    is_forecast = incident.spec.is_forecast_only or status.cause == Cause.EXHAUSTION_PREDICTED
    is_unpaged = status.phase is Phase.AWAITING_APPROVAL and status.plan is not None and status.plan.is_only_reported
    lacks_fix = status.phase.awaits_fix or is_unpaged or (status.phase is Phase.VERIFYING and fix is Fix.PENDING)
    if fix is Fix.APPLIED:
        alerts = list_critical_since(incident, status.verification.started_at if status.verification else None)
        relapse = relapsed_at and _find_relapse_deadline(incident.spec.alerts, relapsed_at)
        due = min(filter(None, (relapse, *(alert.starts_at + PAGE_DEADLINE for alert in alerts))), default=None)
    elif opened is None or is_forecast or may_be_harmless(incident) or not lacks_fix:
        due = None
    elif fix is Fix.HARMFUL:
        due = max((entry.at for entry in status.timeline if entry.phase), default=opened) + _QUICK_UNDO_TIME
    else:
        due = _find_fix_deadline(incident, opened) + _ROOT_LEAD * bool(status.cascade or status.root_uid)
    return max(due, snooze.until) if due and snooze else due


def find_prevention_deadline(incident: Incident, forecast: Forecast | None, now: datetime) -> datetime | None:
    """Return when a request to act on the current ``forecast`` pages. Once it has paged, it stays due."""
    entry, opened, attention = find_page_entry(incident), opened_at(incident), incident.status.attention
    if entry is None or opened is None or not is_prevention_request(incident, entry):
        return None
    if attention and (attention.reason, attention.serial) == (AttentionReason.FAILURE_NEAR, entry.serial):
        return now
    if forecast is None or forecast.exhaustion_seconds is None:
        return None
    due = max(now + timedelta(seconds=forecast.exhaustion_seconds) - NEAR_FAILURE, opened + MIN_FORECAST_AGE)
    return max(due, incident.current_snooze.until) if incident.current_snooze else due


def list_critical_since(incident: Incident, fixed_at: datetime | None) -> list[Alert]:
    """Return the firing Critical alerts that began after a fix, which was therefore not made for them."""
    later = (alert for alert in list_firing(incident) if fixed_at is not None and alert.starts_at > fixed_at)
    return [alert for alert in later if get_severity(alert.labels) is Severity.CRITICAL]


def _find_fix_deadline(incident: Incident, opened: datetime) -> datetime:
    """Count from the first alert, and allow more time whenever the operator starts on a fix again."""
    starts = (alert.starts_at - _DETECTION_DELAY * is_detected(alert) for alert in incident.spec.alerts)
    due = max(min([opened, *starts]) + PAGE_DEADLINE, opened + MIN_WORKING_TIME)
    handled_in: Phase | None = None
    for entry in incident.status.timeline:
        if entry.phase is not None and not entry.phase.awaits_fix:
            handled_in = entry.phase
        elif entry.reason == Reason.AWAITING_START:
            due = max(due, entry.at + _START_WAIT_TIME)
        elif entry.reason == Reason.FAILURE_CHANGED or (entry.phase and handled_in):
            # A user who approved or merged a fix expects it to be applied, and is paged again if it is not.
            was_paged = handled_in is not Phase.VERIFYING and entry.reason != Reason.FAILURE_CHANGED
            due, handled_in = max(due, entry.at + (PAGE_DEADLINE if was_paged else MIN_WORKING_TIME)), None
    return due


def _find_relapse_deadline(alerts: Sequence[Alert], onset: datetime) -> datetime | None:
    """Once the relapse has an alert of its own, count the time in which any alert fired, even the first fault's."""
    starts = [alert.starts_at for alert in alerts if alert.status is AlertStatus.FIRING and alert.starts_at > onset]
    if not starts:
        return None
    earlier = (alert for alert in alerts if alert.starts_at <= onset)
    ends = (min(starts) if alert.status is AlertStatus.FIRING else alert.ends_at or onset for alert in earlier)
    return onset + max(min(starts) - max([onset, *ends]), timedelta()) + PAGE_DEADLINE
