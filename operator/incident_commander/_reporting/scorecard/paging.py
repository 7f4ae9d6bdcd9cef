"""Whether an outage paged, and whether it would have under the preset ``auto``. Pure."""

import enum
from itertools import takewhile

from incident_commander._reporting.history.timeline import last_serial
from incident_commander._reporting.reports.verdicts import is_manual
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.incident import Incident, Outcome, Phase, TimelineEntry
from incident_commander.api.reasons import Reason

_PAGING_REASONS = (Reason.PAUSE_NEEDS_ATTENTION, Reason.CLAIM_BLOCKS_FIX, Reason.FIX_OVERDUE)


class Paging(enum.StrEnum):
    """An Incident's need for a page. Avoidable: it paged only for a fix that the preset would have applied."""

    NO_OUTAGE = "NoOutage"
    NOT_PAGED = "NotPaged"
    AVOIDABLE = "Avoidable"
    PAGED = "Paged"


def classify_paging(incident: Incident, *, if_declared: bool = False) -> Paging | None:
    """Classify a finished Incident, whether or not a destination received its page. Return None if that is unknown.

    What follows a user's rejection or undo is left out, so that it cannot hide the fix which the user overruled.
    ``if_declared`` assumes that the owner had declared the deployment safe to roll back.
    """
    if is_manual(incident) or incident.spec.is_forecast_only:
        return Paging.NO_OUTAGE
    timeline, plan = incident.status.timeline, incident.status.plan
    entries = list(takewhile(lambda entry: entry.reason not in (Reason.REJECTED, Reason.UNDO_REQUESTED), timeline))
    requests = [entry for entry in entries if _is_request(entry)]
    if any(map(_is_other_page, entries)):
        return Paging.PAGED
    if not timeline or last_serial(timeline) > len(timeline):
        return None  # A dropped entry may have paged.
    if not requests:
        return Paging.NOT_PAGED
    if plan is None or plan.autonomy is None or len(requests) > 1:
        return None  # Only the last plan is stored.
    if plan.autonomy.decision is AutonomyDecision.REPORT:
        return Paging.NO_OUTAGE  # The harm was mild, so its request was an ordinary notification.
    is_applied = plan.autonomy.under_auto is AutonomyDecision.APPLY or (if_declared and plan.lacks_only_declaration)
    if not is_applied or plan.proposal_only or plan.delivery:
        return Paging.PAGED
    return Paging.AVOIDABLE


def _is_request(entry: TimelineEntry) -> bool:
    return entry.phase is Phase.AWAITING_APPROVAL or entry.outcome is Outcome.RECOMMENDED


def _is_other_page(entry: TimelineEntry) -> bool:
    """Return True for a page that is neither a request for a decision nor that request's expiry."""
    is_escalation = entry.phase is Phase.ESCALATED and entry.outcome not in (Outcome.EXPIRED, Outcome.RECOMMENDED)
    return is_escalation or entry.phase is Phase.AWAITING_MERGE or entry.reason in _PAGING_REASONS
