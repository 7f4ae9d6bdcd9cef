"""The context of a report: metrics, preceding changes and the current target.

A source that cannot be read is listed as a gap and never fails the report.
"""

from collections.abc import AsyncIterator, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import partial

from incident_commander._core.ports import ChangeHistory, Cluster, Metrics, Object, Query, Series
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.collect.query_selection import select_queries
from incident_commander._facts.metrics import namespace_queries
from incident_commander._facts.metrics.requests.discovery import read_objects, restore_source
from incident_commander._facts.metrics.requests.expressions import format_signal
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.metrics.symptoms.tenancy import Tenant
from incident_commander._facts.promql import queries
from incident_commander._facts.promql.alert_expression import ALERT_SERIES, is_confined
from incident_commander._reporting.change_queries.preceding import (
    CHANGED_BEFORE,
    get_change_scope,
    select_preceding_changes,
)
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.history.impact_reader import read_impact_so_far
from incident_commander._reporting.history.service_signals import query_unsmoothed
from incident_commander._reporting.reports.causal_series import find_causal_resource
from incident_commander.api import kinds
from incident_commander.api.detection import REQUEST_SIGNAL_LABEL, REQUEST_SOURCE_LABEL, is_regression
from incident_commander.api.impact import Impact
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import find_kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.api.stored_text import parse_series_ref
from incident_commander.errors import ClusterError, MetricsUnavailable

_PLOT_LEAD, _PLOT_TRAIL = timedelta(minutes=30), timedelta(minutes=10)
_POINTS = 240
"""Samples per series, matched to the width of a plot."""
_MAX_CITED_QUERIES = 4
_MAX_QUERY_LENGTH = 1024
"""Citations truncate queries at this length, and a truncated query cannot be run again."""


@dataclass(frozen=True, slots=True)
class Measured:
    """The result of one query. ``is_evidence`` is True if the diagnosis uses it as evidence."""

    query: Query
    series: Sequence[Series]
    is_evidence: bool = False
    limits: Sequence[Series] = ()


@dataclass(frozen=True, slots=True)
class ReportContext:
    """A report's context: ``changes`` before the Incident, newest first, and the current ``target`` if it was read."""

    start: datetime
    end: datetime
    measured: Sequence[Measured] = ()
    changes: Sequence[ObjectChange] = ()
    target: Object | None = None
    gaps: Sequence[str] = ()
    impact_so_far: Impact | None = None


def get_time_range(incident: Incident, now: datetime) -> tuple[datetime, datetime]:
    """Return the time range that the report covers."""
    began, end = began_at(incident) or now, incident.status.finished_at or now
    return began - _PLOT_LEAD, min(now, max(end, began) + _PLOT_TRAIL)


async def read_report_context(
    incident: Incident,
    *,
    now: datetime,
    metrics: Metrics | None = None,
    history: ChangeHistory | None = None,
    cluster: Cluster | None = None,
) -> ReportContext:
    """Read the metrics, changes and target for a report."""
    start, end = get_time_range(incident, now)
    gaps: list[str] = []
    measured: list[Measured] = []
    target = await _read_target(cluster, incident)
    impact = None
    if metrics is None:
        gaps.append("metrics: Prometheus was not queried")
    else:
        step = max(15, int((end - start).total_seconds() / _POINTS))
        regression = (
            await _read_regression_query(cluster, metrics, incident, target, end) if cluster and target else None
        )
        try:
            async for result in _query_plots(incident, metrics, start, end, step, regression=regression):
                measured += [result]  # Earlier results are still plotted if a later query fails.
            impact = await read_impact_so_far(cluster, metrics, incident, now) if cluster is not None else None
        except ClusterError as error:
            gaps.append(f"impact: {error}")
        except MetricsUnavailable as error:
            gaps.append(f"metrics: {error}")
        if measured and not any(result.series for result in measured):
            gaps.append("metrics: Prometheus has no data for this period")
    changes: Sequence[ObjectChange] = ()
    if history is None:
        gaps.append("changes: the cluster was not queried")
    else:
        try:
            changes = await read_preceding_changes(history, incident)
            gaps += [f"changes: {finding}" for finding in await history.findings(start - CHANGED_BEFORE)]
        except ClusterError as error:
            gaps.append(f"changes: {error}")
    return ReportContext(start, end, measured, changes, target, gaps, impact)


async def _query_plots(
    incident: Incident, metrics: Metrics, start: datetime, end: datetime, step: int, *, regression: Query | None
) -> AsyncIterator[Measured]:
    """Yield the exhausted resource or regressed signal, then the other series. Raises ``MetricsUnavailable``."""
    fetch = partial(query_unsmoothed, metrics, start=start, end=end, step=step)
    namespace, replaced = incident.metadata.namespace, None
    if (causal := find_causal_resource(incident)) is not None:
        usage, limit = causal.resource.build_usage_query(namespace), causal.resource.build_limit_query(namespace)
        if series := causal.select(await fetch(usage)):
            limits, replaced = causal.select(await fetch(limit)) if limit else [], causal.replaced_query
            yield Measured(replace(usage, name=causal.name), series, is_evidence=True, limits=limits)
    elif regression and (series := await fetch(regression)):
        replaced = regression.name
        yield Measured(regression, series, is_evidence=True)
    for query, is_cited in select_plot_queries(incident):
        is_duplicate = replaced is not None and (
            query.name == replaced or (is_cited and (incident.spec.prediction or regression))
        )
        if not is_duplicate:
            yield Measured(query, await fetch(query), is_cited)


async def _read_regression_query(
    cluster: Cluster, metrics: Metrics, incident: Incident, target: Object, at: datetime
) -> Query | None:
    """Derive the query for the signal that regressed. It is often too long to be cited in full."""
    if (alert := next(filter(is_regression, reversed(incident.spec.alerts)), None)) is None:
        return None
    namespace = target["metadata"].get("namespace", "")
    try:
        name, objects = alert.labels.get(REQUEST_SOURCE_LABEL, ""), await read_objects(cluster, namespace)
        source = await restore_source(metrics, name, target, objects, at)
        if source and not any("namespace" in matcher.label for matcher in source.scope):
            await cluster.list(kinds.NAMESPACE)  # Without this permission, a proxy's name may be another tenant's.
    except ClusterError, MetricsUnavailable:
        return None
    if source is None:
        return None
    if alert.labels.get(REQUEST_SIGNAL_LABEL) == RequestSignal.LATENCY and source.latency:
        milliseconds = f"1000 * ({format_signal(source, RequestSignal.LATENCY)})"
        return replace(namespace_queries.request_latency(namespace), promql=milliseconds)
    return replace(namespace_queries.request_errors(namespace), promql=format_signal(source, RequestSignal.ERRORS))


def select_plot_queries(incident: Incident) -> Iterator[tuple[Query, bool]]:
    """Yield the queries to plot and whether each is cited: cited ones first, then errors, latency and readiness."""
    ref = incident.spec.target_ref
    namespace = ref.namespace if ref is not None else None
    known: dict[str, Query] = {}
    if namespace is not None:
        ranges, _ = select_queries(ref, namespace, None, claims=True, alert_labels=())
        known = {
            query.promql: query
            for query in (*ranges.values(), *namespace_queries.build_namespace_queries(namespace, ()))
        }
    # Some citations refer to a series as name{labels}, where the name is that of a built-in query.
    by_name = {query.name: promql for promql, query in known.items()}
    cited = dict.fromkeys(
        by_name.get(parse_series_ref(citation.ref)[0], citation.ref)
        for citation in _iter_metric_citations(incident)
        if len(citation.ref) < _MAX_QUERY_LENGTH
    )
    yield from ((known.get(ref) or queries.expression("", ref), True) for ref in list(cited)[:_MAX_CITED_QUERIES])
    if ref is None or namespace is None:
        return
    for query in (namespace_queries.request_errors(namespace), namespace_queries.request_latency(namespace)):
        if query.promql not in cited:
            yield query, False
    if ref.kind in queries.KINDS_WITH_PODS:
        yield queries.unready_pods(ref), False


def _iter_metric_citations(incident: Incident) -> Iterator[Citation]:
    status = incident.status
    citations = [citation for hypothesis in status.hypotheses[:1] for citation in hypothesis.evidence]
    citations += status.forecast.evidence if status.forecast is not None else []
    namespace = incident.metadata.namespace or ""
    visible = (namespace, "") if namespace == OPERATOR_NAMESPACE else (namespace,)
    tenant = Tenant(namespace, frozenset(ref.name for ref in [incident.spec.target_ref] if ref))
    for citation in citations:
        # Redaction can alter an alert's expression after it was confined.
        is_safe = citation.path != ALERT_SERIES or any(is_confined(citation.ref, scope) for scope in visible)
        is_safe &= citation.path != SYMPTOM_QUERY or tenant.owns_all(citation.ref)
        if citation.kind is CitationKind.METRIC and is_safe:
            yield citation


async def read_preceding_changes(history: ChangeHistory, incident: Incident) -> list[ObjectChange]:
    """Return journaled edits from the hour before the first alert. Raises ``ClusterError``."""
    scope = get_change_scope(incident)
    return select_preceding_changes(await history.since(*scope), incident) if scope else []


async def _read_target(cluster: Cluster | None, incident: Incident) -> Object | None:
    ref: TargetRef | None = incident.spec.target_ref
    kind = find_kind(ref.api_version, ref.kind) if ref is not None else None
    if cluster is None or ref is None or kind is None:
        return None
    try:
        return await cluster.get(kind, ref.namespace, ref.name)
    except ClusterError:
        return None  # Deleted or forbidden: the report omits the action items for the target.
