"""What agents say: the payload of a signed envelope. One class per thing that can be said."""

from __future__ import annotations

import enum
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.causes import Cause
from incident_commander.api.meta import LongText, Message, Model, Percent, ShortText, TargetRef, Text, Timestamp
from incident_commander.api.plan import Plan


class CitationKind(enum.StrEnum):
    """Where a cited fact was read."""

    OBJECT = "Object"
    EVENT = "Event"
    METRIC = "Metric"
    LOG = "Log"
    ALERT = "Alert"
    NOTE = "Note"


class Citation(Model):
    """One fact that can be looked up again.

    Object: ``ref`` is ``Kind/namespace/name``, ``path`` a field path such as
    ``status.containerStatuses[0].state.waiting.reason``, ``value`` what stood there at ``resource_version``.
    Event: ``ref`` is the involved object, ``path`` the event's reason, ``value`` its message.
    Metric: ``ref`` is the query, ``value`` the number with its unit. Log: ``ref`` is
    ``Pod/namespace/name/container`` (``:previous`` appended for the last container), ``path`` is
    ``line 4711`` where the number is known, ``value`` the line.
    Note: output of another tool; ``ref`` is its name in the bundle, ``value`` a line of it.
    """

    kind: CitationKind
    """Where the fact was read."""
    ref: Text
    """Kind/namespace/name of an object or of an event's object, the PromQL query, Pod/namespace/name/container of a
    log, or the alert's name.
    """
    path: Text = ""
    """Field path inside of the object, the event's reason, or which line of the log."""
    value: Text = ""
    """What stood there: the field's value, the number with its unit, the log line."""
    resource_version: ShortText | None = None
    """resourceVersion at which the object was read."""


MIN_CONFIDENCE = 60
"""Percent. On less nobody acts: the coordinator waits for a better diagnosis, and then asks people."""


MAX_FACTS = 32
"""Of a hypothesis."""


class Hypothesis(Model):
    """A possible cause."""

    cause: Cause
    """Category; runbooks match on it."""
    object: TargetRef | None = None
    """The object that is the cause, when that is not the target itself."""
    confidence: Percent
    """0-100."""
    summary: Text
    """For people, one sentence."""
    evidence: Annotated[list[Citation], Field(max_length=12)] = []
    """The facts that it rests on."""
    facts: Annotated[dict[str, ShortText], Field(max_length=MAX_FACTS)] = {}
    """Parameters that runbooks may refer to as ${facts.NAME}."""
    analyser: ShortText | None = None
    """The question of the diagnosis whose rules found it."""


class AlertState(enum.StrEnum):
    """Whether the symptom is there. Unknown when neither alert state nor health could be read."""

    FIRING = "Firing"
    FLAPPING = "Flapping"
    GONE = "Gone"
    UNKNOWN = "Unknown"


class Severity(enum.StrEnum):
    """Severity of an Incident."""

    CRITICAL = "Critical"
    WARNING = "Warning"
    INFO = "Info"


class Assessment(Model):
    """Detection's statement."""

    type: Literal["Assessment"] = "Assessment"
    state: AlertState
    """Whether the symptom is there. Unknown when it could not be read."""
    severity: Severity
    """Severity as detection sees it."""
    storm: bool = False
    """Part of an alert storm."""
    target: TargetRef | None = None
    """The workload as detection sees it."""
    message: Message = ""
    evidence: Annotated[list[Citation], Field(max_length=12)] = []
    """The facts that it rests on."""


class Diagnosis(Model):
    """Diagnosis' statement: hypotheses, best first, and what could not be read."""

    type: Literal["Diagnosis"] = "Diagnosis"
    hypotheses: Annotated[list[Hypothesis], Field(max_length=8)]
    gaps: Annotated[list[Text], Field(max_length=16)] = []
    healthy: bool | None = None
    """True where all that was asked about is as it should be, and no alert says otherwise. Left out else."""
    explained: bool | None = None
    """True where each alert that fires has a harmless reason that lasts: nobody needs to be called. Left out else."""
    after: ShortText | None = None
    """The attempt after which this was seen, where it answers whether the cause that was acted on is gone."""


class Forecast(Model):
    """Prediction's statement. Times are seconds from ``issuedAt``."""

    type: Literal["Forecast"] = "Forecast"
    abstained: bool
    """True when there were too few points; message says how many."""
    series: Text = ""
    """The series that drives the forecast."""
    current: ShortText = ""
    """Its value now, with the unit."""
    limit: ShortText = ""
    """The value at which it is exhausted, with the unit."""
    slope_per_hour: ShortText = ""
    """Robust trend, in the series' unit per hour."""
    exhaustion_seconds: int | None = None
    """Best estimate of the time to exhaustion, in seconds from the statement; left out when there is none ahead."""
    exhaustion_low_seconds: int | None = None
    """Lower end of the interval, in seconds."""
    exhaustion_high_seconds: int | None = None
    """Upper end of the interval, in seconds."""
    message: Message = ""
    evidence: Annotated[list[Citation], Field(max_length=12)] = []
    """The facts that it rests on."""


class Hold(Model):
    """A guard refuses the best plan now, and will not for ever: it is put to the vote when that has passed.

    ``guard``, ``reason`` and ``message`` are the guard's; ``until`` is when it is worth asking again.
    """

    guard: ShortText
    reason: ShortText
    message: Text
    until: Timestamp


MAX_REJECTED_PLANS = 8


class RejectedPlan(Model):
    """A Runbook that matched the cause but was not proposed."""

    runbook: ShortText
    """Name of the Runbook."""
    reason: ShortText
    """CamelCase reason of the guard or precondition that rejected it."""
    message: Text = ""
    """Human-readable explanation."""


class Proposal(Model):
    """Resolution's statement: candidate plans, best first. Empty: ``message`` says why nothing fits."""

    type: Literal["Proposal"] = "Proposal"
    serial: Annotated[int, Field(ge=1)]
    """Equals ``status.planningSerial``: an older proposal does not count."""
    plans: Annotated[list[Plan], Field(max_length=4)]
    message: Text = ""
    rejected: Annotated[list[RejectedPlan], Field(max_length=MAX_REJECTED_PLANS)] | None = None
    hold: Hold | None = None
    """What stands in the way of the first plan now."""


class Account(Model):
    """Communication's statement: the story for people, who must know, and what stands in the way now."""

    type: Literal["Account"] = "Account"
    story: LongText
    audience: Annotated[list[ShortText], Field(max_length=8)] = []
    approval_required: bool = False
    hold: Text = ""


class Measurement(Model):
    """How success will be measured, and whether that is possible now. Verification says it in its vote; earlier
    versions made a statement of it.
    """

    type: Literal["Measurement"] = "Measurement"
    measurable: bool
    message: Text = ""


class Decision(enum.StrEnum):
    """A vote."""

    APPROVE = "Approve"
    REJECT = "Reject"
    ABSTAIN = "Abstain"


class Vote(Model):
    """A vote on one plan in one round. Replayed, expired or foreign votes do not count."""

    type: Literal["Vote"] = "Vote"
    round: Annotated[int, Field(ge=1, le=16)]
    plan_digest: ShortText
    decision: Decision
    reason: ShortText
    message: Text = ""
    evidence: Annotated[list[Citation], Field(max_length=6)] = []


Body = Annotated[
    Assessment | Diagnosis | Forecast | Proposal | Account | Measurement | Vote, Field(discriminator="type")
]


class Statement(Model):
    """The signed payload: who says what about which Incident, and until when it counts."""

    incident_uid: ShortText
    incident: ShortText
    """``namespace/name``, for people; ``incident_uid`` is what binds."""
    agent: ShortText
    role: ShortText
    issued_at: Timestamp
    expires_at: Timestamp
    generation: int = 0
    """``metadata.generation`` of the Incident that the statement is about."""
    target: Text | None = None
    """What the Incident was about (``IncidentSpec.about``); None in statements of versions that did not say it."""
    body: Body
