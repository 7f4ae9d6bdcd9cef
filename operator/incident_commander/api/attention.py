"""The page decision stored in an Incident's status."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Text, Timestamp


class AttentionState(enum.StrEnum):
    """Whether a person is needed. NotYet opens no page, and leaves an open one as it is."""

    NOT_YET = "NotYet"
    NEEDED = "Needed"
    ACKNOWLEDGED = "Acknowledged"
    ENDED = "Ended"


class AttentionReason(enum.StrEnum):
    """The rows of the page table."""

    FINISHED = "Finished"
    RECOVERED = "Recovered"
    SILENCED = "Silenced"
    DECLINED = "Declined"
    CLAIMED = "Claimed"
    APPROVAL_REQUIRED = "ApprovalRequired"
    MILD_HARM = "MildHarm"
    FAILURE_NEAR = "FailureNear"
    FORECAST_ONLY = "ForecastOnly"
    RECOMMENDED = "Recommended"
    ESCALATED = "Escalated"
    FIX_BLOCKED = "FixBlocked"
    NEW_FAILURE = "NewFailure"
    HARMFUL_FIX = "HarmfulFix"
    OUTAGE_AFTER_FIX = "OutageAfterFix"
    FIX_OVERDUE = "FixOverdue"
    WORKING = "Working"
    VERIFYING = "Verifying"
    COVERED = "Covered"
    NO_OUTAGE = "NoOutage"


class PageDetail(Model):
    """The parts of a page that no change of phase announces."""

    outage: Text
    """The measured impact, or the failure that paged."""
    wait: Text = ""
    """Why no fix is in effect. Empty if the page is about an applied fix."""
    diagnosis: Text = ""
    """The summary of the suspected cause, if there is one."""


class Attention(Model):
    """Whether a person is needed, why, and by when. Notifications follow it."""

    state: AttentionState
    reason: ShortText
    """The row of the page table that decided, in CamelCase."""
    due_at: Timestamp | None = None
    """In state NotYet, the time from which an outage without a fix pages."""
    serial: Annotated[int, Field(ge=1)] | None = None
    """Serial number of the timeline entry that pages and reminders refer to."""
    observed_serial: Annotated[int, Field(ge=0)] = 0
    """Serial number of the last timeline entry that changed the phase before this decision."""
    detail: PageDetail | None = None
    """Set while `serial` refers to a FixOverdue entry."""


class FinalCheckResult(enum.StrEnum):
    """Ready: the pods are ready, but an alert still fires. Healthy: nothing fails, so the target may have recovered."""

    READY = "Ready"
    HEALTHY = "Healthy"


class FinalCheck(Model):
    """A check just before an escalation that found the unchanged target better than its diagnosis suggests."""

    result: FinalCheckResult
    pods: Text
    """The state of the pods."""
    alerts: Text
    """The state of the alerts."""
