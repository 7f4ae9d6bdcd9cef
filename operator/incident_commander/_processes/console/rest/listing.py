"""Filtering, counting and pagination of Incident summaries. Pure."""

from collections import Counter
from collections.abc import Sequence
from datetime import datetime
from heapq import nlargest

from incident_commander._processes.console.rest.models import HealthSummary, IncidentCounts, IncidentList, IncidentQuery
from incident_commander._reporting.views.summary import IncidentSummary
from incident_commander.api.incident import Phase
from incident_commander.api.outcomes import Tone


def build_page(summaries: Sequence[IncidentSummary], query: IncidentQuery) -> IncidentList:
    """Return one page. The cursor is an immutable sort key, so concurrent changes neither skip nor repeat rows."""
    matches = [summary for summary in summaries if matches_query(summary, query)]
    remaining = [summary for summary in matches if _get_cursor(summary) < query.cursor] if query.cursor else matches
    items = nlargest(query.limit, remaining, key=_get_cursor)
    next_cursor = _get_cursor(items[-1]) if len(remaining) > len(items) else None
    return IncidentList(items=items, total=len(matches), next_cursor=next_cursor, counts=count_incidents(summaries))


def matches_query(summary: IncidentSummary, query: IncidentQuery) -> bool:
    """Return True if the Incident passes all of the query's filters."""
    return (
        query.namespace in (None, summary.namespace)
        and query.severity in (None, summary.severity)
        and query.root in (None, summary.root_incident)
        and query.phase in (None, summary.phase)
        and query.outcome in (None, summary.outcome)
        and (
            query.state in ("all", "open" if summary.is_open else "finished")
            or (query.state == "attention" and summary.needs_attention)
        )
        and (not query.q or _matches_search(summary, query.q))
    )


def count_incidents(summaries: Sequence[IncidentSummary]) -> IncidentCounts:
    """Count Incidents by state, namespace, severity and phase."""
    phases = Counter[str](summary.phase for summary in summaries)
    return IncidentCounts(
        total=len(summaries),
        open=sum(summary.is_open for summary in summaries),
        attention=sum(summary.needs_attention for summary in summaries),
        awaiting_approval=phases[Phase.AWAITING_APPROVAL],
        namespaces=Counter(summary.namespace for summary in summaries),
        severities=Counter[str](summary.severity for summary in summaries),
        phases=phases,
    )


def summarize_health(
    summaries: Sequence[IncidentSummary], now: datetime, *, is_cluster_wide: bool = True
) -> HealthSummary:
    """Summarise the most urgent state among the Incidents. Seeing none is an all-clear only with full access."""
    counts = count_incidents(summaries)
    if not (is_cluster_wide or summaries):
        return HealthSummary(
            headline="You cannot see any Incidents", tone=Tone.PLAIN, counts=counts, now=now, scope="none"
        )
    headline, tone = "No open Incidents" + ("" if is_cluster_wide else " in your namespaces"), Tone.GOOD
    if counts.attention:
        subject = "Incident needs" if counts.attention == 1 else "Incidents need"
        headline, tone = f"{counts.attention:,} {subject} attention", Tone.BAD
    elif counts.open:
        headline, tone = f"{counts.open:,} {'Incident' if counts.open == 1 else 'Incidents'} in progress", Tone.PLAIN
    return HealthSummary(
        headline=headline, tone=tone, counts=counts, now=now, scope="cluster" if is_cluster_wide else "namespaces"
    )


def _matches_search(summary: IncidentSummary, search: str) -> bool:
    text = (
        f"{summary.namespace}/{summary.name} {summary.target} {summary.alert} {summary.cause} {summary.action} "
        f"{summary.verdict} {summary.headline} {summary.label} {summary.fix} {summary.claimed_by or ''}"
    ).casefold()
    return all(word in text for word in search.casefold().split())


def _get_cursor(summary: IncidentSummary) -> str:
    seconds = max(0, int(summary.opened_at.timestamp())) if summary.opened_at else 0
    return f"{seconds:012d}_{summary.namespace}_{summary.name}"
