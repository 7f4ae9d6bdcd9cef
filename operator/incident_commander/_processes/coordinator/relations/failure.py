"""Summarise an Incident for comparison with others, and decide whether one's page covers another. Pure."""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from itertools import pairwise

from incident_commander._facts.intake.correlate import AFTERMATH, MAX_ALERT_SPREAD
from incident_commander._facts.intake.revision import ANNOTATION_TARGET_REVISION
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import parse_hosts
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander._facts.workloads.calls import parse_service_host
from incident_commander._fixes.planning.change_steps import CHANGE_FIT, FAILURE_LINK, MEASURED_HARM
from incident_commander._fixes.planning.failed_reverts import is_refuted
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.history.attempts import is_overtaken
from incident_commander._reporting.history.attention import find_page_entry, find_waiting_page, list_revert_commands
from incident_commander.api.attention import AttentionReason
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.forwarding import REMOTE_SERVICE_FACT
from incident_commander.api.incident import AlertStatus, Incident, Outcome, Phase, TimelineEntry
from incident_commander.api.onset import SHAREABLE_CAUSES, FailureMode
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE, Certainty, CitationKind, Hypothesis, Severity

RECOVERY_GRACE = timedelta(minutes=10)
"""How long a workload may lag behind the escalated one in recovering: twice the longest restart backoff."""
NO_SPECIFIC_CAUSE = frozenset({Cause.UNKNOWN, Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_SLOW})
"""Diagnoses that only say that the cause is elsewhere."""
_DISTINCT_ERRORS = frozenset(
    {
        Cause.DATABASE_CONNECTIONS_EXHAUSTED,
        Cause.DATABASE_CREDENTIALS_INVALID,
        Cause.DATABASE_READ_ONLY,
        Cause.DEPENDENCY_ADDRESS_WRONG,
        Cause.TLS_CERTIFICATE_INVALID,
    }
)
_OWN_SETTINGS = frozenset(
    {Cause.DATABASE_CREDENTIALS_INVALID, Cause.DEPENDENCY_ADDRESS_WRONG, Cause.PROBE_MISCONFIGURED}
)
"""A shared outage can resemble these causes, but a confirmed one lies in the workload's own settings."""
_SEVERITIES = (Severity.INFO, Severity.WARNING, Severity.CRITICAL)
_DIGIT, _TERM = re.compile(r"\d"), re.compile(r"[a-z]{4,}")
_ACCESS_LOG = re.compile(r"\b(?:GET|POST|PUT|PATCH|DELETE) /(?!.*: \S)")
"""A request line that no explanation follows shows that the request failed, and not why."""

_MAX_DETECTION_GAP = timedelta(seconds=90)
"""How much later than the Incident that paged another one may notice the same release."""
_UNPAGED_REQUESTS = (AttentionReason.MILD_HARM, AttentionReason.FORECAST_ONLY)

Audience = Callable[[Incident], frozenset[str]]
"""Returns the names of the NotificationPolicies that route an Incident."""


@dataclass(frozen=True, slots=True)
class Failure:
    """When and how an Incident's workload failed, and how far its fix or page has come."""

    incident: str
    workload: str
    started_at: datetime
    mode: str
    endpoints: frozenset[str]
    """Hosts in the log lines that the diagnosis cites."""
    severity: Severity
    audience: frozenset[str]
    waiting_since: datetime | None = None
    """When the Incident began to wait for peers or joined a group."""
    escalated: bool = False
    """Whether the Incident has paged. For a peer, only a page that conveys the other failure applies."""
    recovered_at: datetime | None = None
    silenced: bool = False
    fixing: bool = False
    """Whether a fix is being prepared, applied or verified. False for an unrelated peer."""
    has_shared_cause: bool = False
    """Whether the Incident's page or offer reports a shared cause."""
    is_dependency: bool = False
    """Whether the workload that it is compared with calls this one."""
    diagnosis: str = ""
    """Identifies a diagnosis that a page about an unreachable dependency would not convey; otherwise empty."""
    incident_uid: str = ""
    fixed_at: datetime | None = None
    """When the fix that is being verified was applied."""
    is_overdue: bool = False
    """Whether the Incident has paged while it still works on a fix."""
    follows_change: bool = False
    """Whether a change of its own coincides with it, and may explain it."""
    revert_commands: tuple[str, ...] = ()
    """The commands that its page would give for a suspected change."""
    errors: frozenset[str] = frozenset()
    """The log lines that the diagnosis cites, without the words that contain digits."""
    is_offering: bool = False
    """Whether the agents are voting on a fix that a user will be asked about."""
    paged_at: datetime | None = None
    """When the Incident last asked for a user."""
    alerted_at: datetime | None = None
    """When its first alert started."""
    changed_at: datetime | None = None
    """When this failure replaced the one that the Incident began with."""
    is_new_outage: bool = False
    """Whether that failure has an origin of its own, such as a release, and is no later stage of the first."""
    has_own_cause: bool = False
    """Whether its cause is confirmed, and cannot affect another namespace."""
    has_own_suspect: bool = False
    """Whether it began with a change in its own namespace that fits it."""
    phrases: frozenset[tuple[str, str]] = frozenset()
    """The pairs of consecutive terms in its errors. Applications format and wrap the same error differently."""

    @property
    def namespace(self) -> str:
        """The workload's namespace."""
        return self.workload.partition("/")[2].partition("/")[0]

    @property
    def names_remote_host(self) -> bool:
        """Whether its errors name a host that workloads in other namespaces could use too."""
        return any("." in host and parse_service_host(host, "")[0] != self.namespace for host in self.endpoints)


def list_shared_hosts(own: Failure, other: Failure) -> list[str]:
    """Return the hosts in the failure's errors that the other workload uses too. A short name is per namespace."""
    return sorted(host for host in own.endpoints & other.endpoints if "." in host or own.namespace == other.namespace)


def shares_error(own: Failure, other: Failure) -> bool:
    """Return True for a common host, or for the same error if it names no host."""
    if own.endpoints and other.endpoints and other.incident:
        return bool(list_shared_hosts(own, other))
    is_same = (own.errors and own.errors == other.errors) or (own.diagnosis and own.diagnosis == other.diagnosis)
    return bool(is_same or list_shared_hosts(own, other))


def get_onset(incident: Incident) -> datetime | None:
    """Return when the failure began according to the diagnosis, or else when its first alert did."""
    diagnosed = (fields.parse_moment(top.facts.get("failingSince", "")) for top in incident.status.hypotheses[:1])
    return next(diagnosed, None) or began_at(incident)


def find_specific_cause(incident: Incident) -> Hypothesis | None:
    """Return the best likely hypothesis that names a cause."""
    likely = (h for h in incident.status.hypotheses if h.confidence >= MIN_CONFIDENCE and not is_refuted(h))
    return next((hypothesis for hypothesis in likely if hypothesis.cause not in NO_SPECIFIC_CAUSE), None)


def is_confirmed_local(top: Hypothesis) -> bool:
    """Return True for a confirmed cause that a workload in another namespace cannot share."""
    is_confirmed = top.explanation is not None and top.explanation.certainty is Certainty.CONFIRMED
    is_shareable = top.cause in SHAREABLE_CAUSES - _OWN_SETTINGS or top.cause.record.inferred
    return is_confirmed and not is_shareable and top.object is not None and bool(top.object.namespace)


def has_own_suspect(hypotheses: Sequence[Hypothesis]) -> bool:
    """Return True if a change in the namespace is the likely cause, on more than the time of an alert."""
    return any(
        hypothesis.cause is Cause.HARMFUL_CHANGE
        and hypothesis.confidence >= MIN_CONFIDENCE
        and not is_refuted(hypothesis)
        and REMOTE_SERVICE_FACT not in hypothesis.facts
        and not hypothesis.facts.keys().isdisjoint((MEASURED_HARM, CHANGE_FIT, FAILURE_LINK))
        for hypothesis in hypotheses
    )


def find_current_entry(incident: Incident, reason: Reason) -> TimelineEntry | None:
    """Return the last timeline entry with this reason, unless the failure has changed or recurred since.

    A pause between two crashes restarts the diagnosis without an outcome, so the entries before it still apply.
    """
    started_at = incident.status.started_at
    for entry in reversed(incident.status.timeline):
        if entry.reason == Reason.FAILURE_CHANGED or (entry.outcome and started_at and entry.at < started_at):
            break
        if entry.reason == reason:
            return entry
    return None


def is_automatic(mode: str | None, plan: Plan | None) -> bool:
    """Return True if the plan would change the cluster without approval."""
    return mode == Mode.AUTO and plan is not None and not (plan.only_asks or plan.proposal_only or plan.needs_approval)


def get_planning_reason(incident: Incident) -> str:
    """Return the reason of the Planned condition, or the empty string."""
    planned = find_condition(incident.status.conditions, ConditionType.PLANNED)
    return planned.reason if planned is not None else ""


def is_waiting(incident: Incident) -> bool:
    """Return True if planning is suspended because of a possible shared cause."""
    reasons = (Reason.CORRELATING, Reason.SHARED_CAUSE_GROUPED)
    return incident.status.phase is Phase.PLANNING and get_planning_reason(incident) in reasons


def summarise_failure(incident: Incident, audience: Audience) -> Failure:
    """Summarise the state of an Incident's fix and page."""
    status, reason = incident.status, get_planning_reason(incident)
    is_asking = status.phase in (Phase.ESCALATED, Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE)
    is_unpaged = status.attention is not None and status.attention.reason in _UNPAGED_REQUESTS
    paged = (is_asking or status.outcome in (Outcome.RECOMMENDED, Outcome.REJECTED)) and not is_unpaged
    grouped = is_waiting(incident) and reason == Reason.SHARED_CAUSE_GROUPED
    consensus = find_condition(status.conditions, ConditionType.CONSENSUS_REACHED)
    blocked = (
        status.phase is Phase.PLANNING
        and consensus is not None
        and consensus.reason in (Reason.HELD_UP, Reason.FREEZE_WINDOW)
    )
    held = status.phase is Phase.PENDING and status.cascade is not None
    escalated = paged or grouped or incident.spec.claim is not None
    is_fixed = status.phase is Phase.VERIFYING and not is_overtaken(incident)
    page = find_page_entry(incident) if escalated else find_waiting_page(incident)
    changed_at = status.failure.changed_at if status.failure else None
    return Failure(
        incident=incident.key,
        workload=str(incident.spec.target_ref),
        started_at=status.started_at or datetime.min.replace(tzinfo=UTC),
        mode="",
        endpoints=frozenset(),
        severity=incident.severity,
        audience=audience(incident),
        escalated=escalated and not held,
        recovered_at=find_outage_end(incident),
        silenced=status.problem is not None and status.problem.silenced_since is not None,
        fixing=not (status.phase.terminal or escalated or blocked or held),
        incident_uid=incident.metadata.uid,
        fixed_at=status.verification.started_at if status.verification and is_fixed else None,
        is_overdue=find_waiting_page(incident) is not None or _is_acting_on_request(incident),
        has_shared_cause=_reports_shared_cause(incident),
        is_offering=status.phase is Phase.VOTING and not is_automatic(status.mode, status.plan),
        paged_at=page.at if page else None,
        alerted_at=began_at(incident),
        changed_at=changed_at,
        is_new_outage=bool(changed_at and status.failure and status.failure.outage_changed_at == changed_at),
    )


def has_paged_request(incident: Incident) -> bool:
    """Return True from the page for an approval until its plan is applied."""
    status = incident.status
    is_asking = status.phase is Phase.AWAITING_APPROVAL and status.plan is not None and not status.plan.is_only_reported
    return is_asking or _is_acting_on_request(incident)


def _is_acting_on_request(incident: Incident) -> bool:
    """Return True if a plan for which a user was paged is being voted on again or applied."""
    status, acting = incident.status, (Phase.VOTING, Phase.EXECUTING)
    earlier = (entry.phase for entry in reversed(status.timeline) if entry.phase and entry.phase not in acting)
    was_paged = status.plan is not None and not status.plan.is_only_reported
    return status.phase in acting and was_paged and next(earlier, None) is Phase.AWAITING_APPROVAL


def summarise_shareable_failure(incident: Incident, audience: Audience) -> Failure | None:
    """Add when and how the workload failed. Return None unless the cause may lie outside its namespace."""
    top, onset = next(iter(incident.status.hypotheses), None), get_onset(incident)
    if top is None or onset is None or "failingSince" not in top.facts:
        return None
    planned = find_condition(incident.status.conditions, ConditionType.PLANNED)
    lines = [cited.value for cited in top.evidence if cited.kind is CitationKind.LOG]
    errors = [line for line in lines if not _ACCESS_LOG.search(line)]
    follows_change = top.cause is Cause.HARMFUL_CHANGE
    is_setting = follows_change and top.object is not None and top.object.kind not in MEASURED_KINDS
    return replace(
        summarise_failure(incident, audience),
        workload=str(incident.spec.target_ref if is_setting else top.object or incident.spec.target_ref),
        follows_change=follows_change,
        has_own_cause=is_confirmed_local(top),
        has_own_suspect=has_own_suspect(incident.status.hypotheses),
        revert_commands=tuple(list_revert_commands(incident)),
        started_at=onset,
        mode=top.facts.get("failureMode", ""),
        diagnosis=_identify_diagnosis(top),
        endpoints=frozenset(address.host for line in lines for address in parse_hosts(line)),
        errors=frozenset(" ".join(word for word in line.split() if not _DIGIT.search(word)) for line in errors) - {""},
        phrases=frozenset(pair for line in errors for pair in pairwise(_TERM.findall(extract_message(line).lower()))),
        waiting_since=planned.last_transition_time if planned is not None and is_waiting(incident) else None,
    )


def has_later_release_failed(incident: Incident, failure: Failure) -> bool:
    """Return True if requests fail with a release made during the outage, which no peer's page mentions."""
    current, first = incident.status.failure, incident.metadata.annotations.get(ANNOTATION_TARGET_REVISION)
    if current is None or current.changed_at is None or failure.mode != FailureMode.ALERT_ONLY:
        return False
    return first not in (None, current.identity.revision)


def can_wait_for(peer: Failure, failure: Failure, now: datetime) -> bool:
    """Return True if the peer is being fixed, or pages the failure's audience at the same severity or higher."""
    is_urgent_enough = peer.severity is not Severity.INFO or failure.severity is Severity.INFO
    return (peer.fixing and is_urgent_enough) or notifies_for(peer, failure, now)


def notifies_for(peer: Failure, failure: Failure, now: datetime) -> bool:
    """Return True if the peer's page was for this failure, and reaches every destination that its own would."""
    if not failure.audience <= peer.audience or _SEVERITIES.index(peer.severity) < _SEVERITIES.index(failure.severity):
        return False
    if (peer.silenced and not failure.silenced) or _began_after_page(failure, peer):
        return False
    return peer.escalated and (peer.recovered_at is None or now - peer.recovered_at < RECOVERY_GRACE)


def _began_after_page(failure: Failure, peer: Failure) -> bool:
    """Return True if the failure is too recent to be the one that the peer paged for."""
    if peer.paged_at is None or failure.alerted_at is None:
        return False
    if failure.changed_at is not None:
        return failure.changed_at - peer.paged_at > (_MAX_DETECTION_GAP if failure.is_new_outage else AFTERMATH)
    return failure.alerted_at - peer.paged_at > MAX_ALERT_SPREAD


def _reports_shared_cause(incident: Incident) -> bool:
    """Return True if the current page or offer does. A reopened Incident may restore its outcome without an entry."""
    resolved = find_condition(incident.status.conditions, ConditionType.RESOLVED)
    is_outcome = resolved is not None and resolved.reason == Reason.SHARED_CAUSE
    return is_outcome or find_current_entry(incident, Reason.SHARED_CAUSE) is not None


def _identify_diagnosis(top: Hypothesis) -> str:
    """Return a key that is equal for workloads with the same specific error. Known errors are keyed by their remedy."""
    if top.confidence < MIN_CONFIDENCE:
        return ""
    if top.cause is Cause.APPLICATION_ERROR:
        return top.facts.get("remedy") or top.summary
    if top.cause is Cause.CRASH_LOOP:
        return top.facts.get("remedy", "")
    return top.cause.value if top.cause in _DISTINCT_ERRORS else ""


def find_lasting_recovery(incident: Incident, now: datetime) -> datetime | None:
    """Return when the service recovered after the last fix, if that lasted long enough for on-call to turn away."""
    ended = now
    for entry in reversed(incident.status.timeline):
        if entry.reason == Reason.RECOVERED:
            return entry.at if ended - entry.at > AFTERMATH else None
        if entry.phase is Phase.EXECUTING:
            break
        if entry.reason in (Reason.RELAPSED, Reason.CHANGED_SINCE, Reason.VERIFICATION_FAILED, Reason.FAILURE_CHANGED):
            ended = entry.at
    return None


def find_outage_end(incident: Incident) -> datetime | None:
    """Return when the Incident's failure ended, or None if it is ongoing."""
    alerts, status = incident.spec.alerts, incident.status
    if status.problem is not None and status.problem.recovered_at is not None:
        return status.problem.recovered_at
    if any(alert.status is AlertStatus.FIRING for alert in alerts):
        is_unfixed = status.outcome in (Outcome.RECOMMENDED, Outcome.REJECTED)
        return status.finished_at if status.phase is Phase.CLOSED and not is_unfixed else None
    return max((alert.ends_at or alert.starts_at for alert in alerts), default=status.finished_at)
