"""Agent statements: the payloads of signed envelopes, with one class per statement type."""

import enum
import re
from typing import Annotated, Literal, NamedTuple

from pydantic import Field

from incident_commander.api.causes import Cause
from incident_commander.api.cited_fields import CitedField
from incident_commander.api.hypothesis_check import HypothesisCheck
from incident_commander.api.meta import LongText, Message, Model, Percent, ShortText, TargetRef, Text, Timestamp
from incident_commander.api.plan import Plan
from incident_commander.api.revision_curves import RevisionComparison
from incident_commander.api.suspect_path import MAX_PATH_NODES, PathNode

LOCALISER = "localiser"
"""The analyser of a hypothesis that names where a problem begins but not its cause."""


class CitationKind(enum.StrEnum):
    """Where a cited fact was read."""

    OBJECT = "Object"
    EVENT = "Event"
    METRIC = "Metric"
    LOG = "Log"
    ALERT = "Alert"
    NOTE = "Note"


class CitedSource(NamedTuple):
    """The object or container log that a citation refers to. A part that does not apply is empty."""

    kind: str = ""
    namespace: str = ""
    name: str = ""
    container: str = ""
    is_previous: bool = False

    @property
    def object_ref(self) -> str:
        """The object's ``Kind/namespace/name``, or ``Kind/name`` if it is cluster-scoped."""
        return "/".join(filter(None, (self.kind, self.namespace, self.name)))


class Citation(Model):
    """One fact that can be looked up again.

    Object: ``ref`` is ``Kind/namespace/name``, ``path`` a field path such as
    ``status.containerStatuses[0].state.waiting.reason``, ``value`` its value at ``resource_version``.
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
    """Field path in the object, the Event's reason, or the log line number."""
    value: Text = ""
    """The observed field value, measurement with unit, or log line."""
    resource_version: ShortText | None = None
    """resourceVersion at which the object was read."""

    @property
    def source(self) -> CitedSource:
        """The parts of ``ref``. A metric, an alert or a note has none."""
        if self.kind not in (CitationKind.OBJECT, CitationKind.EVENT, CitationKind.LOG):
            return CitedSource()
        kind, *parts = self.ref.split("/")
        namespace, name, log, *_ = ("", *parts, "") if len(parts) == 1 else (*parts, "", "", "")
        return CitedSource(kind, namespace, name, log.removesuffix(":previous"), log.endswith(":previous"))

    @property
    def data_key(self) -> str:
        """The key of a cited ``data`` entry, or an empty string."""
        parent, _, key = self.path.partition(".")
        return key if self.kind is CitationKind.OBJECT and parent == "data" else ""

    def has_field(self, field: CitedField) -> bool:
        """Return True if the citation is of an object's field of this class."""
        return self.kind is CitationKind.OBJECT and re.search(field.value, self.path) is not None


MIN_CONFIDENCE = 60
"""Minimum confidence to act, in percent. Below it, the coordinator waits for a better diagnosis, then escalates."""


MAX_FACTS = 64
"""Maximum number of facts per hypothesis."""

MAX_BRIEF_ITEMS = 10


class Brief(Model):
    """The parts of a hypothesis from which an escalation is built. They are only displayed."""

    symptom: ShortText = ""
    """The measured symptom."""
    cause: Text = ""
    """The summary without the symptom, if they differ. For the cause Unknown, the leads."""
    suspect: TargetRef | None = None
    """The object to inspect first, if the cause is Unknown or may have damaged another object."""
    advice: ShortText = ""
    """For the cause Unknown, the advice on a quoted error."""
    command: Text | None = None
    """The command in the fact remedy."""
    sentences: Annotated[list[Text], Field(max_length=MAX_BRIEF_ITEMS)] | None = None
    """The cause or the leads as the sentences of a page, the main one first. Without it, they are shown whole."""
    commands: Annotated[list[ShortText], Field(max_length=MAX_BRIEF_ITEMS)] | None = None
    """The further commands in the advice."""
    placeholders: Annotated[list[ShortText], Field(max_length=MAX_BRIEF_ITEMS)] | None = None
    """The words in those commands that a user must replace."""


class Certainty(enum.StrEnum):
    """How well a hypothesis explains the failure. A Remark is a finding that does not explain it."""

    CONFIRMED = "Confirmed"
    SUSPECTED = "Suspected"
    NOT_IDENTIFIED = "NotIdentified"
    REMARK = "Remark"
    REFUTED = "Refuted"


class Explanation(Model):
    """The result of comparing a hypothesis with the failure."""

    certainty: Certainty
    reason: ShortText = ""
    """The row of the cause table that decided the certainty."""
    error: Citation | None = None
    """The error that belongs to the failure. Omitted if none does."""
    link: ShortText = ""
    """Why the cause explains the failure, or why it does not."""
    scope: ShortText = ""
    """What the failing requests or pods have in common: a route, a revision, a node or a zone."""
    command: ShortText = ""
    """A read-only command whose output would confirm a suspected cause, or narrow down a confirmed one."""
    reading: ShortText = ""
    """How to read the command's output."""
    specifics: ShortText = ""
    """The Secret, key, revision or dependency that the advice does not name."""
    path: Annotated[list[PathNode], Field(max_length=MAX_PATH_NODES)] | None = None
    """The objects from the target to the suspect, as they were when diagnosed. It is only displayed."""


class Hypothesis(Model):
    """A possible cause."""

    cause: Cause
    """Category; runbooks match on it."""
    object: TargetRef | None = None
    """The object that is the cause, when that is not the target itself."""
    confidence: Percent
    """Confidence in percent."""
    summary: Text
    """One-sentence summary of the cause."""
    evidence: Annotated[list[Citation], Field(max_length=12)] = []
    """Supporting evidence."""
    facts: Annotated[dict[str, ShortText], Field(max_length=MAX_FACTS)] = {}
    """Parameters that runbooks may refer to as ${facts.NAME}."""
    analyser: ShortText | None = None
    """Name of the analyser that produced the hypothesis."""
    checks: Annotated[list[HypothesisCheck], Field(max_length=4)] | None = None
    """Checks that passed or failed. A check that the evidence cannot decide is omitted."""
    brief: Brief | None = None
    explanation: Explanation | None = None


class AlertState(enum.StrEnum):
    """Whether the symptom is present. Unknown when neither alert state nor health could be read."""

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
    """The detection agent's statement."""

    type: Literal["Assessment"] = "Assessment"
    state: AlertState
    """Whether the symptom is present. Unknown when it could not be read."""
    severity: Severity
    """Severity as assessed by the detection agent."""
    storm: bool = False
    """Part of an alert storm."""
    target: TargetRef | None = None
    """The workload identified by the detection agent."""
    message: Message = ""
    evidence: Annotated[list[Citation], Field(max_length=12)] = []
    """Supporting evidence."""


MAX_RULE_MATCHES = 4


class RuleMatch(Model):
    """A DiagnosisRule that matched. All fields are untrusted plain text."""

    rule: ShortText = Field(description="Name of the DiagnosisRule.")
    meaning: ShortText = Field(default="", description="The message's meaning, according to the rule.")
    remedy: ShortText = Field(default="", description="The rule's advice.")
    link: ShortText = Field(default="", description="URL of further instructions.")
    noise: bool = Field(default=False, description="True if the rule marks the message as known noise.")
    object: ShortText = Field(description="Kind/namespace/name of the object that the message is about.")
    quote: ShortText = Field(description="The matched message, redacted.")


class Diagnosis(Model):
    """The diagnosis agent's statement: hypotheses, most likely first, and gaps in the evidence."""

    type: Literal["Diagnosis"] = "Diagnosis"
    hypotheses: Annotated[list[Hypothesis], Field(max_length=8)]
    gaps: Annotated[list[Text], Field(max_length=16)] = []
    healthy: bool | None = None
    """True if everything in scope is healthy and no alert contradicts that. Otherwise omitted."""
    explained: bool | None = None
    """True if every firing alert has a lasting, harmless explanation and needs no page. Otherwise omitted."""
    settled: bool | None = None
    """True if no cause is likely, and waiting would neither reveal one nor show the failure to be brief."""
    after: ShortText | None = None
    """ID of the attempt whose effect, or of the new symptoms whose cause, this follow-up diagnosis checks."""
    logs_unread: bool | None = None
    """True if a follow-up diagnosis could not search the workload's logs for errors. Otherwise omitted."""
    migration: Text | None = None
    """Evidence of a follow-up diagnosis that a patched image migrated data, or why that cannot be ruled out."""
    rule_matches: Annotated[list[RuleMatch], Field(max_length=MAX_RULE_MATCHES)] | None = None
    """Advice from the namespace's DiagnosisRules. It is only displayed."""


class Forecast(Model):
    """The prediction agent's statement. Times are in seconds from ``issuedAt``."""

    type: Literal["Forecast"] = "Forecast"
    abstained: bool
    """True if there were too few samples for a forecast; message gives the count."""
    series: Text = ""
    """The series that drives the forecast."""
    current: ShortText = ""
    """Current value of the series, with its unit."""
    limit: ShortText = ""
    """The value at which the resource is exhausted, with its unit."""
    slope_per_hour: ShortText = ""
    """Robust trend, in the series' unit per hour."""
    exhaustion_seconds: int | None = None
    """Estimated seconds from the statement until exhaustion. Omitted if no exhaustion is forecast."""
    exhaustion_low_seconds: int | None = None
    """Lower end of the interval, in seconds."""
    exhaustion_high_seconds: int | None = None
    """Upper end of the interval, in seconds."""
    headroom: ShortText | None = None
    """Limit minus usage as a plain number. Verification compares against it."""
    slope_per_second: ShortText | None = None
    """The growth as a plain number. Verification of a revert compares against it."""
    restart_gain_seconds: int | None = None
    """Estimated seconds until restarted containers are back at the current value."""
    revisions: RevisionComparison | None = None
    """Usage by container age. Set for a rising series of a workload's container."""
    at: Timestamp | None = None
    """Time from which the seconds are counted. Set for the series in spec.prediction."""
    message: Message = ""
    evidence: Annotated[list[Citation], Field(max_length=12)] = []
    """Supporting evidence."""


class Hold(Model):
    """A temporary guard refusal that defers the vote on the best plan.

    ``guard``, ``reason`` and ``message`` come from the guard; ``until`` is the time to retry.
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
    missing_actions: Annotated[list[ShortText], Field(max_length=32)] | None = None
    """The actions that the policy lacks, if the Runbook fits otherwise."""


class Proposal(Model):
    """The proposer's statement: candidate plans, best first. If there are none, ``message`` explains why."""

    type: Literal["Proposal"] = "Proposal"
    serial: Annotated[int, Field(ge=1)]
    """Must equal ``status.planningSerial``; older proposals are ignored."""
    plans: Annotated[list[Plan], Field(max_length=4)]
    message: Text = ""
    rejected: Annotated[list[RejectedPlan], Field(max_length=MAX_REJECTED_PLANS)] | None = None
    hold: Hold | None = None
    """The guard refusal that currently defers the first plan."""
    provisional: bool | None = None
    """True if the proposal only reports that there is no plan yet. A confident diagnosis gets another proposal."""


class Account(Model):
    """The communication agent's statement: a summary, its audience and any current blocker."""

    type: Literal["Account"] = "Account"
    story: LongText
    audience: Annotated[list[ShortText], Field(max_length=8)] = []
    approval_required: bool = False
    hold: Text = ""


class Measurement(Model):
    """Whether and how a fix can be verified.

    A legacy statement: the verification agent now reports this in its vote.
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
    """A vote on one plan in one round. Replayed, expired or foreign votes are ignored."""

    type: Literal["Vote"] = "Vote"
    round: Annotated[int, Field(ge=1, le=16)]
    plan_digest: ShortText
    decision: Decision
    reason: ShortText
    message: Text = ""
    evidence: Annotated[list[Citation], Field(max_length=6)] = []
    read_logs: bool | None = None
    """Whether the agent read the logs that could confirm or refute the cause. None in votes from older versions."""


Body = Annotated[
    Assessment | Diagnosis | Forecast | Proposal | Account | Measurement | Vote, Field(discriminator="type")
]


class Statement(Model):
    """The signed payload: an agent's statement about an Incident, with its validity period."""

    incident_uid: ShortText
    incident: ShortText
    """``namespace/name``, for display. Only ``incident_uid`` is authoritative."""
    agent: ShortText
    role: ShortText
    issued_at: Timestamp
    expires_at: Timestamp
    generation: int = 0
    """``metadata.generation`` of the Incident that the statement is about."""
    target: Text | None = None
    """The Incident's target (``IncidentSpec.about``). None in statements from older versions."""
    body: Body
