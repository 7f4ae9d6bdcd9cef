"""What a report tells beside the Incident itself, read from where it is: the series that drove it, and changes.

What cannot be read is a gap that the report names; it never keeps a report from being written.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander.api.incident import Incident
from incident_commander.api.kinds import kind_of
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.errors import ClusterError, MetricsUnavailable
from incident_commander.evidence import namespace_queries, queries
from incident_commander.evidence.edited import Edited, edits
from incident_commander.evidence.query_selection import worth_asking
from incident_commander.history.audience import select_visible_edits
from incident_commander.history.words.story import began_at, opened_at
from incident_commander.ports import ChangeHistory, Cluster, Metrics, Object, Query, Series

CHANGED_BEFORE = timedelta(hours=1)
_SEEN_BEFORE, _SEEN_AFTER = timedelta(minutes=30), timedelta(minutes=10)
_POINTS = 240
"""Of each series: as many as a page is wide enough for."""
_CITED = 4
_WHOLE = 1024
"""A citation holds no more of a query: a longer one is cut, and cannot be asked again."""


@dataclass(frozen=True, slots=True)
class Measured:
    """The answer to one query. ``cited``: the diagnosis rests on it."""

    query: Query
    series: Sequence[Series]
    cited: bool = False


@dataclass(frozen=True, slots=True)
class Surroundings:
    """``changes``: before it opened, the newest first. ``target``: as it is now; None where it was not read."""

    start: datetime
    end: datetime
    measured: Sequence[Measured] = ()
    changes: Sequence[Edited] = ()
    target: Object | None = None
    gaps: Sequence[str] = ()


def span(incident: Incident, now: datetime) -> tuple[datetime, datetime]:
    """The time that is looked at."""
    began, end = began_at(incident) or now, incident.status.finished_at or now
    return began - _SEEN_BEFORE, min(now, max(end, began) + _SEEN_AFTER)


async def surroundings(
    incident: Incident,
    *,
    now: datetime,
    metrics: Metrics | None = None,
    history: ChangeHistory | None = None,
    cluster: Cluster | None = None,
) -> Surroundings:
    """Read all of it."""
    start, end = span(incident, now)
    gaps: list[str] = []
    measured: list[Measured] = []
    if metrics is None:
        gaps.append("series: no Prometheus was asked")
    else:
        step = max(15, int((end - start).total_seconds() / _POINTS))
        try:
            for query, cited in worth_plotting(incident):
                measured.append(Measured(query, await metrics.query_range(query, start, end, step), cited))
        except MetricsUnavailable as error:
            gaps.append(f"series: {error}")
        if measured and not any(one.series for one in measured):
            gaps.append("series: Prometheus has none of that time")
    changes: Sequence[Edited] = ()
    if history is None:
        gaps.append("changes: no cluster was asked")
    else:
        try:
            changes = await changed_before(history, incident)
            gaps += [f"changes: {one}" for one in await history.findings(start - CHANGED_BEFORE)]
        except ClusterError as error:
            gaps.append(f"changes: {error}")
    return Surroundings(start, end, measured, changes, await _target(cluster, incident), gaps)


def worth_plotting(incident: Incident) -> Iterator[tuple[Query, bool]]:
    """What the diagnosis cites, then how requests to the target fared, and how many of its pods were not ready."""
    ref = incident.spec.target_ref
    namespace = ref.namespace if ref is not None else None
    known: dict[str, Query] = {}
    if namespace is not None:
        ranges, _ = worth_asking(ref, namespace, None, claims=True, alert_labels=())
        known = {query.promql: query for query in (*ranges.values(), *namespace_queries.around(namespace, ()))}
    cited = dict.fromkeys(one.ref for one in _metrics(incident) if len(one.ref) < _WHOLE)
    yield from ((known.get(ref) or queries.expression("", ref), True) for ref in list(cited)[:_CITED])
    if ref is None or namespace is None:
        return
    for query in (namespace_queries.request_errors(namespace), namespace_queries.request_latency(namespace)):
        if query.promql not in cited:
            yield query, False
    if ref.kind in queries.KINDS_WITH_PODS:
        yield queries.unready_pods(ref), False


def _metrics(incident: Incident) -> Iterator[Citation]:
    status = incident.status
    facts = [one for hypothesis in status.hypotheses[:1] for one in hypothesis.evidence]
    facts += status.forecast.evidence if status.forecast is not None else []
    yield from (one for one in facts if one.kind is CitationKind.METRIC)


async def changed_before(history: ChangeHistory, incident: Incident) -> list[Edited]:
    """What is remembered of the hour before the first alert, of the target first. Raises ``ClusterError``."""
    began, opened = began_at(incident), opened_at(incident)
    if began is None or opened is None:
        return []
    ref = incident.spec.target_ref
    since = began - CHANGED_BEFORE
    found = await history.since(ref.namespace if ref is not None else incident.metadata.namespace, since)
    before = [edit for edit in edits(found, since) if edit.version.at <= opened]
    return sorted(select_visible_edits(before, incident), key=lambda edit: edit.ref != str(ref))


async def _target(cluster: Cluster | None, incident: Incident) -> Object | None:
    ref: TargetRef | None = incident.spec.target_ref
    kind = kind_of(ref.api_version, ref.kind) if ref is not None else None
    if cluster is None or ref is None or kind is None:
        return None
    try:
        return await cluster.get(kind, ref.namespace, ref.name)
    except ClusterError:
        return None  # it may be gone, or not for this reader's eyes: what it would teach is left out
