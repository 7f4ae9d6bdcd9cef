"""Request and response bodies of the REST API, other than the shared views."""

from typing import Annotated, Literal

from pydantic import ConfigDict, Field

from incident_commander._processes.console.rest.limits import MAX_PAGE_SIZE, ApiLimits
from incident_commander._processes.user_requests.rules import MAX_SNOOZE, Action
from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.detail import IncidentDetail
from incident_commander._reporting.views.installation import InstallationStatus
from incident_commander._reporting.views.summary import IncidentSummary
from incident_commander.api.incident import Outcome, Phase, TimelineEntry
from incident_commander.api.meta import ShortText, Text, Timestamp
from incident_commander.api.names import DNS_LABEL
from incident_commander.api.outcomes import Tone
from incident_commander.api.statement import Severity

NAMESPACE_PATTERN = f"^{DNS_LABEL}$"
NAME_PATTERN = r"^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$"
Namespace = Annotated[str, Field(pattern=NAMESPACE_PATTERN)]
AuthMode = Literal["kubeconfig", "token", "impersonation", "demo"]
ReportFormat = Literal["html", "markdown", "pdf", "json"]


class Input(View):
    """Client input. Unknown fields are rejected, so that a misspelt one is not silently ignored."""

    model_config = ConfigDict(extra="forbid", defer_build=False)  # FastAPI warns about deferred request bodies


class ProblemDetails(View):
    """An error response (RFC 9457)."""

    type: str = "about:blank"
    title: str
    status: int
    detail: str
    reason: str
    """A CamelCase code, such as StaleRequest."""
    advice: str = ""
    """The next step."""


class IncidentQuery(Input):
    """Filters and pagination of the Incident list."""

    namespace: Namespace | None = None
    state: Literal["all", "open", "attention", "finished"] = "all"
    """`open` is in progress or needs attention; `attention` awaits approval or manual action."""
    severity: Severity | None = None
    phase: Phase | None = None
    outcome: Outcome | None = None
    root: ShortText | None = None
    """Namespace/name of an Incident whose effects to list."""
    q: ShortText = ""
    """Words that must all occur in the name, target, alert, cause, fix, headline or claimant. Ignores case."""
    limit: Annotated[int, Field(ge=1, le=MAX_PAGE_SIZE)] = 50
    cursor: Annotated[str, Field(pattern=r"^([0-9]{1,16}_[-.a-z0-9_]{1,320})?$")] = ""
    """The previous page's `nextCursor`."""


class IncidentCounts(View):
    """Counts of all Incidents that the caller may list, regardless of filters."""

    total: int
    open: int
    attention: int
    awaiting_approval: int
    namespaces: dict[str, int]
    severities: dict[str, int]
    phases: dict[str, int]


class IncidentList(View):
    """One page of Incidents, newest first."""

    items: list[IncidentSummary]
    total: int
    """The number of Incidents that match the filters."""
    next_cursor: str | None
    counts: IncidentCounts


class AvailableDecision(View):
    """Whether the caller can make a decision now."""

    action: Action
    enabled: bool
    applicable: bool = True
    """Whether the decision is of use in the Incident's state, regardless of the caller's permissions."""
    disabled_reason: str = ""
    effect: str = ""
    """The decision's consequence."""
    warnings: list[str] = []
    """Consequences to show before the user confirms."""
    plan_digest: str = ""
    """The digest to send with an approval, rejection or undo."""
    take_over_from: str = ""
    """The user whose claim would be replaced; send it with the claim."""
    command: str = ""
    """The command that makes the decision instead of this API, because it writes with the user's own credentials."""


class IncidentResponse(IncidentDetail):
    """An Incident, and the decisions available to the caller."""

    decisions: list[AvailableDecision]
    now: Timestamp
    """The server's time, for countdowns."""


class TimelineResponse(View):
    """An Incident's events, oldest first."""

    items: list[TimelineEntry]
    gaps: list[str]


class DecisionBody(Input):
    """A decision about an Incident."""

    uid: Annotated[ShortText, Field(min_length=1)]
    """UID of the Incident that the user saw."""


class PlanDecisionBody(DecisionBody):
    """An approval, rejection or undo."""

    plan_digest: Annotated[str, Field(pattern="^sha256:[0-9a-f]{64}$")]
    """Digest of the plan that the user saw."""
    reason: Text = ""


class ClaimBody(DecisionBody):
    """A claim."""

    take_over_from: ShortText = ""
    """The user whose claim may be replaced."""


class SnoozeBody(DecisionBody):
    """A snooze."""

    seconds: Annotated[float, Field(ge=0, le=int(MAX_SNOOZE.total_seconds()), strict=True)] = 3600
    """Zero ends the snooze."""


class CloseBody(DecisionBody):
    """A closure."""

    reason: Text = ""


class NoteBody(DecisionBody):
    """A note."""

    text: Text


class DecisionResult(View):
    """A recorded decision."""

    message: str
    warnings: list[str]


class TriggerBody(Input):
    """A request to open an Incident without an alert."""

    kind: Literal[
        "Deployment",
        "StatefulSet",
        "DaemonSet",
        "Pod",
        "Job",
        "CronJob",
        "Node",
        "Service",
        "PersistentVolumeClaim",
        "HorizontalPodAutoscaler",
    ]
    namespace: Namespace
    """Ignored for a Node, whose Incident is created in the operator's namespace."""
    name: Annotated[str, Field(pattern=NAME_PATTERN)]
    severity: Severity = Severity.WARNING
    reason: Text = ""


class StatisticsQuery(Input):
    """The period and scope of statistics."""

    month: Annotated[str, Field(pattern="^2[0-9]{3}-(0[1-9]|1[0-2])$")] | None = None
    """Defaults to the current month."""
    namespace: Namespace | None = None
    team: ShortText | None = None


class MonthReportQuery(StatisticsQuery):
    """The period, scope and format of a monthly report."""

    format: ReportFormat = "html"


class Me(View):
    """The caller, as the API server authenticates them."""

    name: str
    groups: list[str]
    ignored_groups: list[str] = []
    """Up to ten groups from the identity provider that are not listed for impersonation."""
    mode: AuthMode
    expires_at: Timestamp | None
    simulated: bool
    """Whether all data comes from the simulator."""
    version: str
    now: Timestamp
    supports_pdf: bool = False
    """Whether reports can be downloaded as PDF, which needs the `pdf` extra."""


class HealthSummary(View):
    """A one-line summary of the Incidents that the caller may list."""

    headline: str
    tone: Tone
    counts: IncidentCounts
    now: Timestamp
    scope: Literal["cluster", "namespaces", "none"] = "cluster"
    """Where the caller may list Incidents. Only namespaces that have Incidents are checked."""


class StatusResponse(InstallationStatus):
    """The state of the operator, and the limits of this API."""

    limits: ApiLimits
