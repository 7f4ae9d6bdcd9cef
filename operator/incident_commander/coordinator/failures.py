"""Read the failures of all namespaces from their Incidents, for ``phases/common_cause.py``."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from functools import partial

from pydantic import ValidationError

from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import AlertStatus, Incident, Outcome, Phase
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.onset import FailureMode
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE, CitationKind, Hypothesis, Severity
from incident_commander.coordinator._paging.peers import DegradedPeer, PeerMeasurement, PeerSearch, read_degraded_peers
from incident_commander.coordinator.peer_calls import PeerCalls
from incident_commander.coordinator.unready_workloads import read_failed_workloads
from incident_commander.evidence._service.pods import MEASURED_KINDS
from incident_commander.evidence._workloads.calls import parse_service_host
from incident_commander.evidence.addresses import parse_hosts
from incident_commander.evidence.kube import fields
from incident_commander.history.attention import find_waiting_page, list_revert_commands
from incident_commander.ports import Clock, Cluster, Metrics
from incident_commander.ports.cache import LoadingCache
from incident_commander.ports.cluster import iter_pages

MAX_ONSET_DIFFERENCE = timedelta(seconds=90)
_CACHE_SECONDS = 5.0
_SEARCH_SECONDS, _MAX_SEARCHES = 30.0, 256
_SPECIFIC_CAUSES = frozenset(
    {
        Cause.DATABASE_CONNECTIONS_EXHAUSTED,
        Cause.DATABASE_CREDENTIALS_INVALID,
        Cause.DATABASE_READ_ONLY,
        Cause.DEPENDENCY_ADDRESS_WRONG,
        Cause.TLS_CERTIFICATE_INVALID,
    }
)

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
    escalated: bool = False
    """Whether the Incident has paged. For an unrelated peer, only a page about the shared cause applies."""
    recovered_at: datetime | None = None
    silenced: bool = False
    fixing: bool = False
    """Whether a fix is being prepared, applied or verified. False for an unrelated peer."""
    has_shared_cause: bool = False
    """Whether the Incident was escalated for a shared cause."""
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

    @property
    def namespace(self) -> str:
        """The workload's namespace."""
        return self.workload.partition("/")[2].partition("/")[0]


@dataclass(frozen=True, slots=True)
class Correlation:
    """An Incident's failure, the failures of other workloads, and the number of Incidents still to be diagnosed."""

    own: Failure
    others: Sequence[Failure]
    undiagnosed: int
    has_unmeasured: bool = False
    """Whether a likely peer has no known request metrics, so that only its own Incident can show its failure."""
    has_unmeasured_alert: bool = False
    """Whether such a peer has an Incident that is still being diagnosed."""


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
    paged = status.phase in (Phase.ESCALATED, Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE) or status.outcome in (
        Outcome.RECOMMENDED,
        Outcome.REJECTED,
    )
    grouped = is_waiting(incident) and reason == Reason.SHARED_CAUSE_GROUPED
    consensus = find_condition(status.conditions, ConditionType.CONSENSUS_REACHED)
    blocked = (
        status.phase is Phase.PLANNING
        and consensus is not None
        and consensus.reason in (Reason.HELD_UP, Reason.FREEZE_WINDOW)
    )
    held = status.phase is Phase.PENDING and status.cascade is not None
    escalated = paged or grouped or incident.spec.claim is not None
    return Failure(
        incident=incident.key,
        workload=str(incident.spec.target_ref),
        started_at=status.started_at or datetime.min.replace(tzinfo=UTC),
        mode="",
        endpoints=frozenset(),
        severity=incident.spec.severity,
        audience=audience(incident),
        escalated=escalated and not held,
        recovered_at=_find_recovery_time(incident),
        silenced=status.problem is not None and status.problem.silenced_since is not None,
        fixing=not (status.phase.terminal or escalated or blocked or held),
        incident_uid=incident.metadata.uid,
        fixed_at=status.verification.started_at if status.verification and status.phase is Phase.VERIFYING else None,
        is_overdue=find_waiting_page(incident) is not None,
        has_shared_cause=reason == Reason.SHARED_CAUSE,
    )


class FailureIndex:
    """Lists the Incidents of the cluster on demand. Concurrent Incidents share one list."""

    def __init__(self, cluster: Cluster, clock: Clock, audience: Audience, metrics: Metrics | None = None) -> None:
        self._metrics = metrics
        self._measured: LoadingCache[tuple[str, ...], PeerMeasurement] = LoadingCache(
            clock, _MAX_SEARCHES, lambda _: _SEARCH_SECONDS
        )
        self._cluster = cluster
        self._clock = clock
        self._audience = audience
        self._calls = PeerCalls(cluster, clock)
        self._cache: LoadingCache[None, tuple[list[Failure], dict[str, str], set[str]]] = LoadingCache(
            clock, 1, lambda _: _CACHE_SECONDS
        )

    async def correlate(self, incident: Incident, hypotheses: Sequence[Hypothesis]) -> Correlation | None:
        """Collect the failures of other Incidents, to detect a cause that several workloads share.

        Returns None, without a request, if the top hypothesis rules out a shared cause. Raises ``ClusterError``.
        """
        own = self._build_failure(incident, hypotheses[0]) if hypotheses else None
        if own is None:
            return None
        failures, undiagnosed, diagnosed = await self._cache.get(None, self._list_failures)
        others = [other for other in failures if other.workload != own.workload and other.incident != own.incident]
        deadline = incident.status.deadline
        is_due = is_waiting(incident) and deadline is not None and self._clock.now() >= deadline
        measured = PeerMeasurement()
        if is_due or (own.follows_change and deadline is not None):
            measured = await self._measure_peers(own, undiagnosed, diagnosed)
        known = {other.workload for other in others if abs(other.started_at - own.started_at) <= MAX_ONSET_DIFFERENCE}
        others += [_build_peer(found, own.started_at) for found in measured.degraded if found.workload not in known]
        if own.mode != FailureMode.ALERT_ONLY and is_due:
            # Alert rules differ in their delays, so peers may have no diagnosed Incident yet.
            others += [
                Failure("", workload, began, mode, frozenset(), Severity.INFO, frozenset())
                async for workload, mode, began in read_failed_workloads(
                    self._cluster, incident.metadata.namespace, {own.workload, *diagnosed}
                )
            ]
        others = [other for other in others if abs(other.started_at - own.started_at) <= MAX_ONSET_DIFFERENCE]
        callers, dependencies = await self._calls.classify(own.workload, {other.workload for other in others})
        peers = [
            # A dependency that itself waits may be waiting, through other peers, for this Incident.
            replace(other, is_dependency=True, escalated=other.escalated and other.waiting_since is None)
            if other.workload in dependencies
            else replace(other, fixing=False, escalated=other.has_shared_cause)
            for other in others
            if other.workload not in callers and _may_share_cause(own, other, other.workload in dependencies)
        ]
        return Correlation(
            own,
            peers,
            len(undiagnosed.keys() - {incident.key}),
            has_unmeasured=bool(measured.unmeasured),
            has_unmeasured_alert=not measured.unmeasured.isdisjoint(undiagnosed.values()),
        )

    async def _measure_peers(
        self, own: Failure, undiagnosed: Mapping[str, str], diagnosed: Collection[str]
    ) -> PeerMeasurement:
        """Return the workloads of other namespaces whose requests got worse together with this one's."""
        if self._metrics is None:
            return PeerMeasurement()
        hosts = own.endpoints | await self._calls.list_hosts(own.workload)
        remote = frozenset(host for host in hosts if parse_service_host(host, own.namespace)[0] != own.namespace)
        alerting = {workload for key, workload in undiagnosed.items() if not key.startswith(f"{own.namespace}/")}
        search = PeerSearch(own.namespace, own.started_at, remote, alerting, diagnosed)
        read = partial(read_degraded_peers, self._cluster, self._metrics, search, self._clock.now())
        return await self._measured.get((own.incident, *sorted(alerting)), read)

    async def _list_failures(self) -> tuple[list[Failure], dict[str, str], set[str]]:
        """Return the failures that may share a cause, each undiagnosed Incident's target, and the other targets."""
        failures: list[Failure] = []
        undiagnosed: dict[str, str] = {}
        diagnosed: set[str] = set()
        async for page in iter_pages(self._cluster, kinds.INCIDENT, NOT_ARCHIVED):
            for obj in page:
                status, target = fields.mapping(obj, "status"), fields.strings(obj, "spec", "targetRef")
                workload = f"{target.get('kind')}/{fields.namespace(obj)}/{target.get('name')}"
                if fields.text(status, "phase") in ("", Phase.PENDING, Phase.DIAGNOSING):
                    if "cascade" not in status and not (status.get("phase") == Phase.PENDING and "deadline" in status):
                        undiagnosed[f"{fields.namespace(obj)}/{fields.name(obj)}"] = workload
                    continue
                if fields.text(status, "phase") not in (Phase.RESOLVED, Phase.CLOSED):
                    diagnosed.add(workload)
                if fields.text(status, "hypotheses", 0, "facts", "failingSince"):
                    try:
                        incident = Incident.model_validate(obj)
                    except ValidationError:
                        continue
                    failure = self._build_failure(incident, incident.status.hypotheses[0])
                    if failure is not None and not _has_own_cause(incident):
                        failures.append(failure)
        return failures, undiagnosed, diagnosed

    def _build_failure(self, incident: Incident, top: Hypothesis) -> Failure | None:
        """Summarise when and how a workload failed, for comparison with others; None if the start is unknown."""
        began = fields.parse_moment(top.facts.get("failingSince", ""))
        if began is None:
            return None
        planned = find_condition(incident.status.conditions, ConditionType.PLANNED)
        addresses = (
            address for cited in top.evidence if cited.kind is CitationKind.LOG for address in parse_hosts(cited.value)
        )
        follows_change = top.cause is Cause.HARMFUL_CHANGE
        is_setting = follows_change and top.object is not None and top.object.kind not in MEASURED_KINDS
        return replace(
            summarise_failure(incident, self._audience),
            workload=str(incident.spec.target_ref if is_setting else top.object or incident.spec.target_ref),
            follows_change=follows_change,
            revert_commands=tuple(list_revert_commands(incident)),
            started_at=began,
            mode=top.facts.get("failureMode", ""),
            diagnosis=_identify_diagnosis(top),
            endpoints=frozenset(address.host for address in addresses),
            waiting_since=planned.last_transition_time if planned is not None and is_waiting(incident) else None,
        )


def _build_peer(found: DegradedPeer, started_at: datetime) -> Failure:
    peer = Failure("", found.workload, started_at, FailureMode.ALERT_ONLY, found.hosts, Severity.INFO, frozenset())
    return replace(peer, follows_change=found.was_released)


def _may_share_cause(own: Failure, other: Failure, is_dependency: bool) -> bool:
    """Return False for a caller that names the workload's namespace, and for a workload with a suspect of its own."""
    if other.namespace == own.namespace:
        return not (own.follows_change or other.follows_change)  # The diagnosis has compared these.
    if is_dependency or any("." in host for host in own.endpoints & other.endpoints):
        return True
    is_caller = any(parse_service_host(host, other.namespace)[0] == own.namespace for host in other.endpoints)
    return not (is_caller or (other.follows_change and not other.has_shared_cause))


def _identify_diagnosis(top: Hypothesis) -> str:
    """Return a key that is equal for workloads with the same specific error. Known errors are keyed by their remedy."""
    if top.confidence < MIN_CONFIDENCE:
        return ""
    if top.cause is Cause.APPLICATION_ERROR:
        return top.facts.get("remedy") or top.summary
    if top.cause is Cause.CRASH_LOOP:
        return top.facts.get("remedy", "")
    return top.cause.value if top.cause in _SPECIFIC_CAUSES else ""


def _has_own_cause(incident: Incident) -> bool:
    """Return True if a local fix was verified, or an invalid edit is being reverted."""
    plan = incident.status.plan
    invalid_edit = plan is not None and bool(plan.reverts_invalid_edit)
    return (invalid_edit and incident.status.cause != Cause.HARMFUL_CHANGE) or incident.status.phase is Phase.RESOLVED


def _find_recovery_time(incident: Incident) -> datetime | None:
    """Return when the Incident's failure ended, or None if it is ongoing."""
    alerts, status = incident.spec.alerts, incident.status
    if status.problem is not None and status.problem.recovered_at is not None:
        return status.problem.recovered_at
    if any(alert.status is AlertStatus.FIRING for alert in alerts):
        is_unfixed = status.outcome in (Outcome.RECOMMENDED, Outcome.REJECTED)
        return status.finished_at if status.phase is Phase.CLOSED and not is_unfixed else None
    return max((alert.ends_at or alert.starts_at for alert in alerts), default=status.finished_at)
