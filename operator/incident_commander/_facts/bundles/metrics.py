"""Replay of named Prometheus queries from a bundle's ``metrics/NAME.json``."""

import re
from collections.abc import Callable, Mapping
from datetime import datetime

from incident_commander._core.ports import Query, Series
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.promql.queries import pod_pattern
from incident_commander.errors import MetricsUnavailable

_NON_LABEL_PARAMS = frozenset({"window", "promql", "kind", "name"})
"""Query parameters that are not series labels."""

STALENESS_SECONDS = 300.0
"""Maximum sample age for instant queries (the Prometheus lookback delta)."""


class BundleMetrics:
    """``ports.Metrics``. Raises ``MetricsUnavailable`` for a query that was not recorded."""

    def __init__(self, bundle: Bundle) -> None:
        self._bundle = bundle

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """Return each series' last sample before ``at``."""
        newest = at.timestamp()
        matches = await self.query_range(query, datetime.fromtimestamp(newest - STALENESS_SECONDS, at.tzinfo), at, 1)
        return [Series(series.labels, series.points[-1:]) for series in matches]

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """Return the samples between ``start`` and ``end`` at their recorded resolution."""
        recorded = self._bundle.series().get(query.name)
        if recorded is None:
            raise MetricsUnavailable("not recorded in the bundle")
        is_selected = _build_series_filter(query.params)
        first, last = start.timestamp(), end.timestamp()
        matches = []
        for series in recorded:
            if is_selected(series.labels):
                points = tuple(point for point in series.points if first <= point[0] <= last)
                if points:
                    matches.append(Series(series.labels, points))
        return matches


def _build_series_filter(params: Mapping[str, str]) -> Callable[[Mapping[str, str]], bool]:
    """Build a predicate that applies query parameters to series recorded for a whole namespace."""
    labels = {key: text for key, text in params.items() if key not in _NON_LABEL_PARAMS}
    kind, name = params.get("kind", ""), params.get("name", "")
    name = "" if kind == "Namespace" else name
    pattern = re.compile(pod_pattern(kind, name)) if name else None

    def selects(series_labels: Mapping[str, str]) -> bool:
        if any(key in series_labels and series_labels[key] != text for key, text in labels.items()):
            return False
        if pattern is not None and "pod" in series_labels:
            return pattern.fullmatch(series_labels["pod"]) is not None
        kind_label = kind.lower()
        return not name or kind_label not in series_labels or series_labels[kind_label] == name

    return selects
