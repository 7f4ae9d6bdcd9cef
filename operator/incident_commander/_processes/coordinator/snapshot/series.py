"""A Prometheus client for one reconcile, which fetches only what is new since the previous poll."""

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from functools import partial
from typing import NamedTuple

from incident_commander._core.ports import Metrics, Query, Series
from incident_commander._core.ports.cache import TTLCache
from incident_commander._core.ports.metrics import Rule, RuleSource
from incident_commander._processes.coordinator.snapshot.responses import Responses

LATE_SAMPLE_OVERLAP = timedelta(minutes=2)
"""The end of a stored result is fetched again, because samples arrive late through remote write or a slow scrape."""
MAX_STORED_QUERIES, _RETENTION = 256, timedelta(minutes=2)


class StoredResult(NamedTuple):
    """The response to a range query that ended at ``end``."""

    end: datetime
    series: Sequence[Series]


SeriesStore = TTLCache[tuple[str, datetime, int], StoredResult]
"""Results by PromQL, start and step."""


class MetricsSnapshot:
    """Sends each query once and stores the results of ranges. With ``may_reuse``, stored ones get only a new tail."""

    def __init__(self, metrics: Metrics, store: SeriesStore, *, may_reuse: bool) -> None:
        self._metrics, self._store, self._may_reuse, self._responses = metrics, store, may_reuse, Responses()
        self.has_reused = False
        """Whether any response had samples from an earlier reconcile."""

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """See ``ports.Metrics``."""
        return [*await self._responses.read((query.promql, at), partial(self._metrics.query, query, at))]

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """See ``ports.Metrics``."""
        request = partial(self._read_range, query, start, end, step_seconds)
        return [*await self._responses.read((query.promql, start, end, step_seconds), request)]

    async def list_rules(self) -> Sequence[Rule]:
        """See ``ports.metrics.RuleSource``."""
        return await self._metrics.list_rules() if isinstance(self._metrics, RuleSource) else ()

    async def _read_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        # An unaligned start moves with every poll, and the values of ``@ start()`` and ``@ end()`` with the range.
        if start.timestamp() % step_seconds or "@" in query.promql:
            return await self._metrics.query_range(query, start, end, step_seconds)
        key, step = (query.promql, start, step_seconds), timedelta(seconds=step_seconds)
        stored, tail_start = self._store.get(key) if self._may_reuse else None, start
        if stored is not None:
            tail_start += max(0, (min(stored.end, end) - LATE_SAMPLE_OVERLAP - start) // step) * step
        series = await self._metrics.query_range(query, tail_start, end, step_seconds)
        if stored is not None and tail_start > start:
            series, self.has_reused = _replace_tails(stored.series, series, tail_start.timestamp()), True
        self._store.put(key, StoredResult(end, series), end + _RETENTION)
        return series


def _replace_tails(stored: Iterable[Series], tails: Iterable[Series], tail_start: float) -> list[Series]:
    """Join each series' stored points before ``tail_start`` with its new ones. Either part may be missing."""
    heads = (Series(series.labels, [point for point in series.points if point[0] < tail_start]) for series in stored)
    joined = {frozenset(head.labels.items()): head for head in heads if head.points}
    for tail in tails:
        head = joined.get(key := frozenset(tail.labels.items()))
        joined[key] = Series(tail.labels, [*head.points, *tail.points]) if head else tail
    return list(joined.values())
