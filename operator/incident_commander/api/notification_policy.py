"""NotificationPolicy: who is told of which Incidents, when, and how loud.

It is a resource of its own, not a part of RemediationPolicy: of several of those the strictest rules, while here each
has people who want to know, and often others write them.
"""

from __future__ import annotations

import enum
import re
from datetime import timedelta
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
"""Such as 5m or 1h30m."""
TimeOfDay = Annotated[str, Field(max_length=5, pattern=r"^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$")]
"""Such as 22:00."""
DestinationName = Annotated[str, Field(min_length=1, max_length=63)]


def duration_of(text: str) -> timedelta:
    """What a ``DurationText`` says."""
    parts = {unit: int(number) for number, unit in re.findall(r"([0-9]+)([hms])", text)}
    return timedelta(hours=parts.get("h", 0), minutes=parts.get("m", 0), seconds=parts.get("s", 0))


class NotificationEvent(enum.StrEnum):
    """What people can be told of."""

    OPENED = "Opened"
    ACTING = "Acting"
    APPROVAL_REQUIRED = "ApprovalRequired"
    ESCALATED = "Escalated"
    RECOMMENDED = "Recommended"
    UNDONE = "Undone"
    CLAIMED = "Claimed"
    ENDED = "Ended"


FOR_PEOPLE = (NotificationEvent.APPROVAL_REQUIRED, NotificationEvent.ESCALATED, NotificationEvent.RECOMMENDED)
"""Those that leave something to do."""


class NotificationMatch(Model):
    """Which Incidents the policy is about. Empty matches everything."""

    namespaces: Annotated[list[ShortText], Field(max_length=64)] = []
    """Shell globs over the Incident's namespace. Those about nodes are in the operator's own."""
    labels: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """Every pair must be among the labels of one of its alerts."""
    severities: Annotated[list[Severity], Field(max_length=3)] = []
    """Severities of the Incident."""
    kinds: Annotated[list[ShortText], Field(max_length=16)] = []
    """Kinds of the target."""
    outcomes: Annotated[list[Outcome], Field(max_length=16)] = []
    """How it ended. What is told before an end is told all the same."""


@Rule(
    "!has(self.remindEvery) || duration(self.remindEvery) >= duration('1m')",
    "remindEvery must be at least 1m, or nobody reads it any more",
)
class Notify(Model):
    """A destination, and what it is told."""

    destination: DestinationName
    """Name of a destination in the chart's notifications.destinations; that of notifications.urlSecret is webhook."""
    events: Annotated[list[NotificationEvent], Field(max_length=8)] = list(FOR_PEOPLE)
    """What it is told of. Opened: an Incident began. Acting: something is about to be changed. ApprovalRequired: a
    plan waits for a person. Escalated: the Incident is for people. Recommended: nobody carried the plan out. Undone:
    what was done was taken back. Claimed: a person took it over. Ended: it is over.
    """
    follow_up: bool = True
    """Acknowledge and resolve its pages, and report the end of every Incident that it was notified of."""
    report: bool = True
    """Attach the report about an Incident once it is over, where that destination takes files: Slack by an app, and
    e-mail.
    """
    remind_every: DurationText | None = None
    """Tell it again that often, for a day at most, while nobody answers an approval or an escalation."""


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
    """A time at which messages wait until it is over."""

    timezone: ShortText = "UTC"
    """IANA name of the time zone, such as Europe/Vienna."""
    days: Annotated[list[Day], Field(max_length=7)] = []
    """Days on which it begins; empty: every day."""
    from_: Annotated[TimeOfDay, Field(alias="from")]
    """When it begins."""
    to: TimeOfDay
    """When it ends; on the next day where that is not later than its beginning."""
    severities: Annotated[list[Severity], Field(max_length=3)] = [Severity.CRITICAL]
    """Incidents of these severities are told of all the same."""


class Unless(enum.StrEnum):
    """What keeps a step from being taken."""

    ANSWERED = "Answered"
    ENDED = "Ended"


class EscalationStep(Model):
    """Who is told next."""

    after: DurationText
    """How long after people were first told that they are wanted."""
    unless: Unless = Unless.ANSWERED
    """Answered: not when somebody has decided about the plan, or claimed the Incident. Ended: not when it is over."""
    destinations: Annotated[list[DestinationName], Field(min_length=1, max_length=16)]
    """Who is told."""


@Rule(
    "!has(self.within) || (duration(self.within) >= duration('10s') && duration(self.within) <= duration('1h'))",
    "within must be from 10s to 1h: nothing waits longer than that",
)
class Digest(Model):
    """More messages than that within a time become one."""

    more_than: Annotated[int, Field(ge=1, le=1000)] = 10
    """So many are sent one by one."""
    within: DurationText = "1m"
    """The time in which they are counted. No message waits longer than that for the others."""


@Rule(
    "has(self.notify) && size(self.notify) > 0 || has(self.escalation) && size(self.escalation) > 0",
    "spec.notify is empty: name at least one destination, for example [{destination: on-call}]",
)
class NotificationPolicySpec(Model):
    """Who is told of which Incidents, when, and how loud. All policies that match count. Where none does, every
    destination is told of what is for people.
    """

    match: NotificationMatch = NotificationMatch()
    notify: Annotated[list[Notify], Field(max_length=16), Key("destination")] = []
    """Who is told as soon as it happens."""
    quiet_hours: Annotated[list[QuietHours], Field(max_length=8)] = []
    """Times at which messages wait."""
    escalation: Annotated[list[EscalationStep], Field(max_length=8)] = []
    """Who is told while nobody answers an approval or an escalation."""
    digest: Digest | None = None


class NotificationPolicyStatus(Model):
    """Whether the policy is understood, and its messages arrive."""

    observed_generation: Generation = 0
    """metadata.generation that status is about."""
    conditions: Annotated[list[Condition], Field(max_length=8), Key("type")] = []
    """Accepted and Delivering."""


class NotificationPolicy(Model):
    """Who is told of which Incidents, when, and how loud."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["NotificationPolicy"] = "NotificationPolicy"
    metadata: ObjectMeta = ObjectMeta()
    spec: NotificationPolicySpec
    status: NotificationPolicyStatus = NotificationPolicyStatus()


def named(policy: NotificationPolicy) -> list[str]:
    """Its destinations, those first that are told first."""
    found = [notify.destination for notify in policy.spec.notify]
    return list(dict.fromkeys(found + [name for step in policy.spec.escalation for name in step.destinations]))
