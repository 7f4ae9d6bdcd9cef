"""Read the failures of all namespaces from their Incidents, for ``phases/common_cause.py``."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime

from pydantic import ValidationError

from incident_commander.api import kinds
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import AlertStatus, Incident, Phase
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.onset import FailureMode
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import CitationKind, Hypothesis, Severity
from incident_commander.coordinator.unready_workloads import read_unready_workloads
from incident_commander.evidence import fields
from incident_commander.evidence.addresses import parse_hosts
from incident_commander.planning.onset import is_edit_revert
from incident_commander.ports import Clock, Cluster
from incident_commander.ports.cache import LoadingCache
from incident_commander.ports.cluster import iter_pages

_CACHE_SECONDS = 5.0

Audience = Callable[[Incident], frozenset[str]]
"""Returns the names of the NotificationPolicies that route an Incident."""


@dataclass(frozen=True, slots=True)
class Failure:
    """A workload that ran healthily and then failed, without a cause in its own namespace."""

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
    """Whether the Incident was escalated for a shared cause."""
    recovered_at: datetime | None = None
    silenced: bool = False


@dataclass(frozen=True, slots=True)
class Correlation:
    """An Incident's failure, the failures of other workloads, and the number of Incidents still to be diagnosed."""

    own: Failure
    others: Sequence[Failure]
    undiagnosed: int


def get_planning_reason(incident: Incident) -> str:
    """Return the reason of the Planned condition, or the empty string."""
    planned = find_condition(incident.status.conditions, ConditionType.PLANNED)
    return planned.reason if planned is not None else ""


def is_waiting(incident: Incident) -> bool:
    """Return True if planning is suspended because of a possible shared cause."""
    reasons = (Reason.CORRELATING, Reason.SHARED_CAUSE_GROUPED)
    return incident.status.phase is Phase.PLANNING and get_planning_reason(incident) in reasons


class FailureIndex:
    """Lists the Incidents of the cluster on demand. Concurrent Incidents share one list."""

    def __init__(self, cluster: Cluster, clock: Clock, audience: Audience) -> None:
        self._cluster = cluster
        self._clock = clock
        self._audience = audience
        self._cache: LoadingCache[None, tuple[list[Failure], set[str], set[str]]] = LoadingCache(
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
        if own.mode == FailureMode.UNREADY and is_waiting(incident) and deadline and self._clock.now() >= deadline:
            # Alert rules differ in their delays, so peers may have no diagnosed Incident yet.
            others += [
                Failure("", workload, began, own.mode, frozenset(), Severity.INFO, frozenset())
                async for workload, began in read_unready_workloads(
                    self._cluster, incident.metadata.namespace, {own.workload, *diagnosed}
                )
            ]
        return Correlation(own, others, len(undiagnosed - {incident.key}))

    async def _list_failures(self) -> tuple[list[Failure], set[str], set[str]]:
        """Return the failures that may share a cause, the undiagnosed Incidents and the diagnosed targets."""
        failures: list[Failure] = []
        undiagnosed: set[str] = set()
        diagnosed: set[str] = set()
        async for page in iter_pages(self._cluster, kinds.INCIDENT, NOT_ARCHIVED):
            for obj in page:
                status = fields.mapping(obj, "status")
                if fields.text(status, "phase") in ("", Phase.PENDING, Phase.DIAGNOSING):
                    if "cascade" not in status:
                        undiagnosed.add(f"{fields.namespace(obj)}/{fields.name(obj)}")
                    continue
                if fields.text(status, "phase") not in (Phase.RESOLVED, Phase.CLOSED):
                    target = fields.strings(obj, "spec", "targetRef")
                    diagnosed.add(f"{target.get('kind')}/{fields.namespace(obj)}/{target.get('name')}")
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
        return Failure(
            incident=incident.key,
            workload=str(top.object or incident.spec.target_ref),
            started_at=began,
            mode=top.facts.get("failureMode", ""),
            endpoints=frozenset(address.host for address in addresses),
            severity=incident.spec.severity,
            audience=self._audience(incident),
            waiting_since=planned.last_transition_time if planned is not None and is_waiting(incident) else None,
            escalated=get_planning_reason(incident) == Reason.SHARED_CAUSE,
            recovered_at=_find_recovery_time(incident),
            silenced=incident.status.problem is not None and incident.status.problem.silenced_since is not None,
        )


def _has_own_cause(incident: Incident) -> bool:
    """Return True if a local fix was verified, or an invalid edit is being reverted."""
    plan = incident.status.plan
    invalid_edit = plan is not None and is_edit_revert(plan) and plan.approval_reason is None
    return invalid_edit or incident.status.phase is Phase.RESOLVED


def _find_recovery_time(incident: Incident) -> datetime | None:
    """Return when the Incident's failure ended, or None if it is ongoing."""
    alerts, status = incident.spec.alerts, incident.status
    if status.problem is not None and status.problem.recovered_at is not None:
        return status.problem.recovered_at
    if any(alert.status is AlertStatus.FIRING for alert in alerts):
        return status.finished_at if status.phase is Phase.CLOSED else None
    return max((alert.ends_at or alert.starts_at for alert in alerts), default=status.finished_at)
