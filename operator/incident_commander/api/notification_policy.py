"""The NotificationPolicy resource: routing, timing and escalation of notifications.

It is separate from RemediationPolicy because all matching policies apply, not only the strictest, and because different
teams often own them.
"""

import enum
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.incident import Outcome
from incident_commander.api.markers import Key, Rule
from incident_commander.api.meta import Condition, Generation, Model, ObjectMeta, ShortText
from incident_commander.api.names import API_VERSION
from incident_commander.api.statement import Severity

DurationText = Annotated[
    str, Field(min_length=2, max_length=16, pattern=r"^([0-9]{1,4}h)?([0-9]{1,4}m)?([0-9]{1,4}s)?$")
]
"""A duration such as 5m or 1h30m."""
TimeOfDay = Annotated[str, Field(max_length=5, pattern=r"^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$")]
"""A time of day such as 22:00."""
DestinationName = Annotated[str, Field(min_length=1, max_length=63)]


class NotificationEvent(enum.StrEnum):
    """An event that can trigger a notification."""

    OPENED = "Opened"
    ACTING = "Acting"
    APPROVAL_REQUIRED = "ApprovalRequired"
    ESCALATED = "Escalated"
    RECOMMENDED = "Recommended"
    UNDONE = "Undone"
    CLAIMED = "Claimed"
    ENDED = "Ended"


ACTIONABLE_EVENTS = (NotificationEvent.APPROVAL_REQUIRED, NotificationEvent.ESCALATED, NotificationEvent.RECOMMENDED)
"""Events that require manual action."""


class NotificationMatch(Model):
    """Selects the Incidents that the policy applies to. Empty matches all."""

    namespaces: Annotated[list[ShortText], Field(max_length=64)] = []
    """Shell globs for the Incident's namespace. Incidents about nodes are in the operator's namespace."""
    labels: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """Labels that must all be present on one of the Incident's alerts."""
    severities: Annotated[list[Severity], Field(max_length=3)] = []
    """Severities of the Incident."""
    kinds: Annotated[list[ShortText], Field(max_length=16)] = []
    """Kinds of the target."""
    outcomes: Annotated[list[Outcome], Field(max_length=16)] = []
    """Outcomes of the Incident. Does not filter notifications sent while the Incident is open."""
    predicted: bool | None = None
    """If true, the policy selects only predictions without alerts. Otherwise it never selects them."""


@Rule(
    "!has(self.remindEvery) || duration(self.remindEvery) >= duration('1m')",
    "remindEvery must be at least 1m",
)
class Notify(Model):
    """A destination and the events that it receives."""

    destination: DestinationName
    """A name from the chart's notifications.destinations."""
    events: Annotated[list[NotificationEvent], Field(max_length=8)] = list(ACTIONABLE_EVENTS)
    """Events to send. Opened: an Incident was created.

    Acting: a change is about to be made. ApprovalRequired: a plan awaits approval. Escalated: manual action is
    required. Recommended: a plan was proposed but not executed. Undone: a change was reverted. Claimed: a user claimed
    the Incident. Ended: the Incident finished.
    """
    follow_up: bool = True
    """Acknowledge and resolve its pages, and report the end of every Incident that it was notified of."""
    insights: bool | None = None
    """Follow up with model output and similar incidents. By default only Slack apps and email receive them."""
    report: bool = True
    """Attach the report when an Incident finishes, if the destination supports files (Slack apps and email)."""
    remind_every: DurationText | None = None
    """Reminder interval for unanswered approval requests and escalations. Reminders stop after a day."""


class Day(enum.StrEnum):
    """A day of the week."""

    MONDAY = "Monday"
    TUESDAY = "Tuesday"
    WEDNESDAY = "Wednesday"
    THURSDAY = "Thursday"
    FRIDAY = "Friday"
    SATURDAY = "Saturday"
    SUNDAY = "Sunday"


@Rule("self.from != self.to", "from and to are the same; for a whole day write 00:00 and 24:00")
class QuietHours(Model):
    """A period during which notifications are deferred."""

    timezone: ShortText = "UTC"
    """IANA name of the time zone, such as Europe/Vienna."""
    days: Annotated[list[Day], Field(max_length=7)] = []
    """Days on which the period starts. Empty means every day."""
    from_: Annotated[TimeOfDay, Field(alias="from")]
    """Start time, as HH:MM."""
    to: TimeOfDay
    """End time, as HH:MM. Falls on the next day unless it is later than the start time."""
    severities: Annotated[list[Severity], Field(max_length=3)] = [Severity.CRITICAL]
    """Severities that are still notified during quiet hours."""


class Unless(enum.StrEnum):
    """The condition that skips an escalation step."""

    ANSWERED = "Answered"
    ENDED = "Ended"


class EscalationStep(Model):
    """A step in the escalation chain."""

    after: DurationText
    """Delay after the first notification that requested manual action."""
    unless: Unless = Unless.ANSWERED
    """Answered skips the step once a user has decided on the plan or claimed the Incident.

    Ended skips it once the Incident is over.
    """
    destinations: Annotated[list[DestinationName], Field(min_length=1, max_length=16)]
    """Destinations to notify."""


@Rule(
    "!has(self.within) || (duration(self.within) >= duration('10s') && duration(self.within) <= duration('1h'))",
    "within must be from 10s to 1h",
)
class Digest(Model):
    """Combines bursts of notifications into a single message."""

    more_than: Annotated[int, Field(ge=1, le=1000)] = 10
    """Number of messages sent individually before the rest are combined."""
    within: DurationText = "1m"
    """Window in which messages are counted, and the longest that a message is delayed."""


@Rule(
    "has(self.notify) && size(self.notify) > 0 || has(self.escalation) && size(self.escalation) > 0",
    "spec.notify is empty: name at least one destination, for example [{destination: on-call}]",
)
class NotificationPolicySpec(Model):
    """Routing, timing and escalation of notifications.

    All matching policies apply. If none matches, every destination receives the events that require manual action.
    """

    match: NotificationMatch = NotificationMatch()
    notify: Annotated[list[Notify], Field(max_length=16), Key("destination")] = []
    """Destinations to notify immediately."""
    quiet_hours: Annotated[list[QuietHours], Field(max_length=8)] = []
    """Periods during which notifications are deferred."""
    escalation: Annotated[list[EscalationStep], Field(max_length=8)] = []
    """Further destinations to notify while an approval request or escalation is unanswered."""
    digest: Digest | None = None


class NotificationPolicyStatus(Model):
    """Validity and delivery status of the policy."""

    observed_generation: Generation = 0
    """The metadata.generation that this status reflects."""
    conditions: Annotated[list[Condition], Field(max_length=8), Key("type")] = []
    """Accepted and Delivering."""


class NotificationPolicy(Model):
    """Routes notifications about Incidents to destinations, with quiet hours, digests and escalation."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["NotificationPolicy"] = "NotificationPolicy"
    metadata: ObjectMeta = ObjectMeta()
    spec: NotificationPolicySpec
    status: NotificationPolicyStatus = NotificationPolicyStatus()


def list_destinations(policy: NotificationPolicy) -> list[str]:
    """Return the policy's destination names in the order in which they are notified."""
    immediate = [notify.destination for notify in policy.spec.notify]
    return list(dict.fromkeys(immediate + [name for step in policy.spec.escalation for name in step.destinations]))
