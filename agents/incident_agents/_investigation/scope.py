"""The namespace, time range and data sources to which an investigation is confined."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._investigation.scrubber import Scrubber
from incident_commander._core.ports import Clock, Cluster, LogRef, Metrics, Object, Traces, Version
from incident_commander._core.ports.change_history import ObjectNames
from incident_commander._core.ports.log_store import LogStore
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import ON_DEMAND_LIMITS
from incident_commander._facts.redaction.tenancy import confine_to_namespaces
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.workloads.dependents import CLUSTER_DNS
from incident_commander._fixes.journal.store import get_key
from incident_commander._reporting.change_queries.client import UserHistory
from incident_commander._reporting.formatting.story import began_at
from incident_commander.api import kinds
from incident_commander.api.duration import parse_duration
from incident_commander.api.incident import Alert, Incident
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import ClusterError, Forbidden, InvalidPayload

LOOKBACK = timedelta(hours=24)
CLUSTER_KINDS = (kinds.NODE, kinds.STORAGE_CLASS, kinds.PRIORITY_CLASS, kinds.INGRESS_CLASS)
"""Cluster-scoped kinds that describe shared infrastructure and no other tenant."""


@dataclass(frozen=True, slots=True)
class Sources:
    """Where the tools read. ``cluster`` has the asker's permissions; the other sources do not know the asker."""

    cluster: Cluster
    metrics: Metrics | None = None
    log_store: LogStore | None = None
    operator_namespace: str = OPERATOR_NAMESPACE
    traces: Traces | None = None
    has_asker: bool = False
    """Whether ``cluster`` is limited to a user's permissions, so that RBAC and shared objects may be read."""
    shows_configuration: bool = False
    """Whether settings are shown unless they may be credentials, instead of only if they are on the allow-list."""
    caveat: str = ""
    """A gap that applies to every result."""
    reads_shared: bool = False
    """Whether an automatic investigation may read the recorded changes of shared objects, in confidence."""


@dataclass(frozen=True, slots=True)
class Line:
    """A redacted log line. ``source`` is ``pod/container``."""

    at: datetime | None
    source: str
    text: str
    is_time_inherited: bool = False
    """Whether the line has no timestamp, so that ``at`` is that of an earlier line."""
    part_of: str | None = field(default=None, compare=False)
    """The kind of multi-line message that the line continues."""

    def format_time(self) -> str:
        """Format the time, or its lower bound; empty if it is unknown."""
        return f"{'after ' if self.at and self.is_time_inherited else ''}{format_moment(self.at)}"


@dataclass(frozen=True, slots=True)
class Scope:
    """One namespace from ``start`` to ``end``, with the engine's diagnosis of it."""

    namespace: str
    start: datetime
    end: datetime
    sources: Sources
    workup: Workup
    scrubber: Scrubber
    incident: Incident | None = None
    log_cache: dict[LogRef, tuple[Sequence[Line], bool]] = field(default_factory=dict)
    dns_versions: Sequence[Version] = ()
    """The versions of the cluster's DNS objects as the asker may see them. The evidence never has their content."""
    clock: Clock | None = None
    """Set if the evidence is from a live cluster, and can be collected again."""

    @property
    def case(self) -> Case:
        """The engine's view of the evidence, which includes parts of other namespaces."""
        return self.workup.case

    def includes(self, ref: str) -> bool:
        """Return True if ``Kind/namespace/name`` or ``Kind/name`` is in the namespace or shared infrastructure."""
        parts = ref.split("/")
        return parts[1] == self.namespace if len(parts) > 2 else any(k.kind == parts[0] for k in CLUSTER_KINDS)

    def clamp(self, since: str | None, until: str | None) -> tuple[datetime, datetime]:
        """Return the part of a time range that is in scope. Raises ``Forbidden`` or ``InvalidPayload``."""
        start = self._parse_moment("since", since) if since else self.start
        end = self._parse_moment("until", until) if until else self.end
        if end < self.start or start > self.end:
            raise Forbidden(f"only {format_moment(self.start)} to {format_moment(self.end)} can be read")
        if start > end:
            raise InvalidPayload("since", "must be before until")
        return max(start, self.start), min(end, self.end)

    def _parse_moment(self, argument: str, text: str) -> datetime:
        with suppress(ValueError):
            return self.end - parse_duration(text.removeprefix("-"))
        try:
            at = datetime.fromisoformat(text)
        except ValueError:
            raise InvalidPayload(argument, f"write a time like {format_moment(self.end)} or an age like 10m") from None
        return at if at.tzinfo else at.replace(tzinfo=UTC)


def format_moment(at: datetime | None) -> str:
    """Format a time in UTC to the second; empty if it is unknown."""
    return f"{at.astimezone(UTC):%Y-%m-%dT%H:%M:%SZ}" if at else ""


async def open_live_scope(
    sources: Sources, clock: Clock, namespace: str, incident: Incident | None = None, alerts: Sequence[Alert] = ()
) -> Scope:
    """Collect and diagnose a live namespace. Raises ``ClusterError``.

    The asker must be allowed to list its pods, which is also what admits them to its metrics and traces.
    """
    await sources.cluster.list(kinds.POD, namespace, fields="metadata.name=access-check")
    target = incident.spec.target_ref if incident else None
    history = UserHistory(sources.cluster, clock, sources.operator_namespace, namespace)
    evidence = await gather(
        target if target and target.namespace in (None, namespace) else None,
        cluster=sources.cluster,
        metrics=sources.metrics,
        traces=sources.traces,
        log_store=sources.log_store,
        clock=clock,
        namespace=namespace,
        limits=ON_DEMAND_LIMITS,
        alerts=incident.spec.alerts if incident else alerts,
        history=history,
    )
    scope = replace(await build_scope(sources, evidence, namespace, incident), clock=clock)
    dns = {(v.kind.resource, v.namespace, v.name) for v in evidence.versions if get_key(v) in CLUSTER_DNS}
    if dns and (sources.has_asker or sources.reads_shared):
        with suppress(ClusterError):
            return replace(scope, dns_versions=await history.read_matching(scope.start, ObjectNames(dns)))
    return scope


async def build_scope(sources: Sources, evidence: Evidence, namespace: str, incident: Incident | None = None) -> Scope:
    """Diagnose collected evidence and confine it to a namespace."""
    end = evidence.captured_at
    workup = await asyncio.to_thread(run_diagnosis, evidence, incident, end)
    workup = replace(workup, diagnosis=confine_to_namespaces(workup.diagnosis, {namespace}))
    config_maps: list[Object] = []
    with suppress(ClusterError):  # The evidence has only digests of their values.
        config_maps = await sources.cluster.list(kinds.CONFIG_MAP, namespace)
    start = min(end, (began_at(incident) if incident else None) or end) - LOOKBACK
    return Scope(namespace, start, end, sources, workup, Scrubber(evidence, namespace, config_maps), incident)
