"""Reads of an Incident and its context with one user's permissions."""

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._core.ports import Cluster, Metrics, Query, Recalled, Series
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._facts.promql import queries
from incident_commander._facts.promql.selectors import inject_label_matchers
from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.actions.restore.preview import check_commands
from incident_commander._fixes.guards.undone_changes import AttributedHistory
from incident_commander._fixes.planning.policy import split_policy_names, strictest_consensus
from incident_commander._processes.console.rest.models import StatisticsQuery
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._reporting.change_queries.client import VIEWER_ROLE, Timeline, read_timeline
from incident_commander._reporting.change_queries.preceding import get_change_scope, select_preceding_changes
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.recorded_memory import search_similar_incidents
from incident_commander._reporting.history.records import format_month, months_until, read_records
from incident_commander._reporting.reports.document import Document
from incident_commander._reporting.reports.month_data import Month, MonthData, read_month
from incident_commander._reporting.reports.surroundings import (
    ReportContext,
    read_report_context,
)
from incident_commander._reporting.views.change_advice import parse_incidents
from incident_commander._reporting.views.evidence import (
    ChangeList,
    EvidenceView,
    SimilarList,
    build_changes,
    build_evidence,
    build_namespace_changes,
    build_similar,
)
from incident_commander._reporting.views.incident_report import incident_report
from incident_commander._reporting.views.signatures import VoteAudit, build_vote_audit
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.policy import RemediationPolicy
from incident_commander.errors import ClusterError, Forbidden, IncidentCommanderError, MetricsUnavailable

VERIFIER_ROLE = "ClusterRole incident-verifier"


@contextmanager
def record_gap(gaps: list[str], subject: str, role: str = "") -> Iterator[None]:
    """Turn a failed read of optional data into an entry in ``gaps``. ``role`` grants access to the data."""
    try:
        yield
    except Forbidden:
        gaps.append(f"{subject}: permission denied{f'; you need {role}' if role else ''}")
    except IncidentCommanderError as error:
        gaps.append(redact(f"{subject}: {error}"))


@contextmanager
def require_role(role: str) -> Iterator[None]:
    """Add the name of the missing role to a 403."""
    try:
        yield
    except Forbidden as error:
        if error.status != Forbidden.status:
            raise
        raise ApiError(403, "Forbidden", str(error), f"ask a cluster administrator for {role}") from error


@dataclass(frozen=True, slots=True)
class Reader:
    """Builds redacted views from the cluster. Optional data that cannot be read is reported as a gap."""

    cluster: Cluster
    now: Callable[[], datetime]
    operator_namespace: str = OPERATOR_NAMESPACE
    metrics: Metrics | None = None

    async def read_incident(self, namespace: str, name: str) -> Incident:
        """Return the stored Incident, without redaction. Raises ``ClusterError`` or ``ApiError``."""
        try:
            return Incident.model_validate(await self.cluster.get(kinds.INCIDENT, namespace, name))
        except ValidationError as error:
            field = ".".join(map(str, error.errors()[0]["loc"]))
            detail = f"Incident {namespace}/{name} has an invalid {field}"
            raise ApiError(502, "InvalidObject", detail, "use the version that matches the installed CRDs") from None

    async def read_agents(self) -> list[Agent]:
        """Return all Agents. Raises ``ClusterError``."""
        return [Agent.model_validate(stored) for stored in await self.cluster.list(kinds.AGENT)]

    async def read_evidence(self, incident: Incident) -> EvidenceView:
        """Return the cited facts, and plots of the Incident's namespace."""
        return build_evidence(incident, await self._read_context(incident))

    async def read_votes(self, incident: Incident) -> VoteAudit:
        """Return the votes, checked against the Agents' keys and the policy."""
        gaps: list[str] = []
        agents = policy = None
        with record_gap(gaps, "public keys", VERIFIER_ROLE):
            agents = await self.read_agents()
        with record_gap(gaps, "the policy's quorum", VERIFIER_ROLE):
            policies = [
                RemediationPolicy.model_validate(await self.cluster.get(kinds.REMEDIATION_POLICY, None, name))
                for name in split_policy_names(incident.status.policy)
            ]
            policy = strictest_consensus(policies) if policies else None
        return build_vote_audit(incident, agents, policy, gaps)

    async def read_changes(self, incident: Incident) -> ChangeList:
        """Return the changes in the hour before the Incident."""
        gaps: list[str] = []
        edits: list[ObjectChange] = []
        with record_gap(gaps, "changes", f"ClusterRole {VIEWER_ROLE} or {self._describe_role('changes-reader')}"):
            if scope := get_change_scope(incident):
                versions, notes, _ = await self._read_timeline(*scope)
                edits = select_preceding_changes(versions, incident)
                gaps += notes
        return build_changes(incident, edits, gaps)

    async def read_namespace_changes(self, namespace: str, period: timedelta) -> ChangeList:
        """Return a namespace's timeline. Raises ``ClusterError`` or ``ApiError``."""
        since = self.now() - period
        with require_role(f"ClusterRole {VIEWER_ROLE} in namespace {namespace}"):
            versions, notes, _ = await self._read_timeline(namespace, since)
        gaps, incidents = list(notes), []
        with record_gap(gaps, "Incidents, which may know of a migration"):
            incidents = parse_incidents(await self.cluster.list(kinds.INCIDENT, namespace))
        return build_namespace_changes(check_commands(list_edits(versions, since)), gaps, incidents)

    async def _read_timeline(self, namespace: str | None, since: datetime) -> Timeline:
        journal = AttributedHistory(self.cluster, self.now, self.operator_namespace)
        return await read_timeline(journal, self.cluster, self.now, namespace, since, sleep=asyncio.sleep)

    async def read_similar(self, incident: Incident) -> SimilarList:
        """Return similar past Incidents of the same namespace."""
        gaps: list[str] = []
        results = None
        with record_gap(gaps, "past Incidents"):
            results = await search_similar_incidents(self.cluster, incident, self.now, self.operator_namespace)
        return build_similar(incident, results or Recalled([], gaps))

    async def read_report(self, incident: Incident) -> Document:
        """Return the post-incident report."""
        records: list[Record] = []
        with suppress(ClusterError):  # Records only add comparisons with past Incidents.
            records, _ = await read_records(
                self.cluster, self.operator_namespace, months_until(format_month(self.now()))
            )
        return incident_report(incident, await self._read_context(incident), self.now(), records)

    async def read_month(self, query: StatisticsQuery) -> MonthData:
        """Return a month's report and records. Raises ``ClusterError`` or ``ApiError``."""
        scope = Month(query.month or format_month(self.now()), query.namespace, query.team, self.operator_namespace)
        with require_role(self._describe_role("records-reader")):
            return await read_month(self.cluster, scope, self.now())

    async def _read_context(self, incident: Incident) -> ReportContext:
        metrics = _NamespaceMetrics(self.metrics, incident) if self.metrics is not None else None
        journal = AttributedHistory(self.cluster, self.now, self.operator_namespace)
        return await read_report_context(
            incident, now=self.now(), metrics=metrics, history=journal, cluster=self.cluster
        )

    def _describe_role(self, suffix: str) -> str:
        return f"Role incident-commander-{suffix} in namespace {self.operator_namespace}"


@dataclass(frozen=True, slots=True)
class _NamespaceMetrics:
    """A ``Metrics`` confined to an Incident's namespace, because Prometheus does not know the caller.

    Built-in queries already select the target's namespace. Expressions from citations are narrowed to it.
    """

    metrics: Metrics
    incident: Incident

    async def query(self, query: Query, at: datetime) -> list[Series]:
        return await self.metrics.query(self._confine(query), at)

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        return await self.metrics.query_range(self._confine(query), start, end, step_seconds)

    def _confine(self, query: Query) -> Query:
        namespace, target = self.incident.metadata.namespace or "", self.incident.spec.target_ref
        if "promql" in query.params:
            return queries.expression("", inject_label_matchers(query.promql, {"namespace": namespace}))
        if target is None or target.namespace != namespace:
            raise MetricsUnavailable("the target is outside the Incident's namespace")
        return query
