"""Choose the series to forecast next, and build queries that return only those. Pure."""

import json
import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from incident_commander._core.ports import Query
from incident_commander._core.ports.metrics import MAX_QUERY_LENGTH
from incident_commander._facts.forecasting.catalogue import Resource
from incident_commander._facts.forecasting.result import Exhaustion, Status
from incident_commander._facts.forecasting.workloads import build_pattern

SCAN_SECONDS = 60
_MAX_INTERVAL_SECONDS = 3600
_REPORTED_INTERVAL_SECONDS = 300
_FORECASTS_PER_RUNWAY = 20
_BATCH_SIZE = 20


@dataclass(slots=True)
class TrackedSeries:
    """A series' latest sample and forecast. ``baseline`` is its value at ``checked_at``."""

    resource: Resource
    labels: Mapping[str, str]
    current: float
    limit: float
    baseline: float
    checked_at: float
    status: Status | None = None
    exhaustion: Exhaustion | None = None
    is_reported: bool = False
    was_first: bool = False
    """True if the last scan chose this series among its container's limits."""

    def compute_urgency(self, now: float) -> float:
        """Return the forecast's age divided by its refresh interval. At 1 or more, a new forecast is due.

        The interval shrinks as usage nears the limit, and is fixed once the series is reported or full. A series
        without a forecast is always due.
        """
        elapsed, headroom = now - self.checked_at, self.limit - self.current
        growth = self.current - self.baseline
        earliest = self.exhaustion.earliest if self.exhaustion else math.inf
        runway = min(earliest - now, headroom * elapsed / growth if growth > 0 else math.inf)
        interval = max(SCAN_SECONDS, min(runway / _FORECASTS_PER_RUNWAY, _MAX_INTERVAL_SECONDS * headroom / self.limit))
        if self.is_reported or headroom <= 0:
            interval = _REPORTED_INTERVAL_SECONDS
        interval = min(interval, _MAX_INTERVAL_SECONDS)
        return 1 + (elapsed + SCAN_SECONDS) / interval if self.status is None else elapsed / interval


def select_batches(tracked: Iterable[TrackedSeries], now: float, max_batches: int) -> list[list[TrackedSeries]]:
    """Group the due series by resource, most urgent first. Urgency grows with age, so none starves."""
    batches: list[list[TrackedSeries]] = []
    filling: dict[str, list[TrackedSeries]] = {}
    due = (series for series in tracked if series.compute_urgency(now) >= 1)
    for series in sorted(due, key=lambda series: -series.compute_urgency(now)):
        batch = filling.get(series.resource.name)
        if batch is not None and len(batch) < _BATCH_SIZE and _fits_one_query([*batch, series]):
            batch.append(series)
        elif len(batches) < max_batches:
            batches.append([series])
            filling[series.resource.name] = batches[-1]
    return batches


def _fits_one_query(batch: Sequence[TrackedSeries]) -> bool:
    return len(build_batch_query(batch).promql) <= MAX_QUERY_LENGTH


def build_batch_query(batch: Sequence[TrackedSeries]) -> Query:
    """Build a usage query for the batch. It may also return other series with the same names."""
    resource = batch[0].resource
    label = resource.labels[0]
    names, namespaces = (sorted({series.labels.get(key, "") for series in batch}) for key in (label, "namespace"))
    if "$scope" in resource.usage:
        scope = f'namespace=~"{build_pattern(namespaces)}",{label}=~"{build_pattern(names)}"'
        return resource.narrow(scope).build_usage_query(None)
    literals = (json.dumps(name.replace("$", "$$"), ensure_ascii=False) for name in names)
    wanted = " or ".join(f'label_replace(vector(1), "{label}", {literal}, "", "")' for literal in literals)
    query = resource.build_usage_query(None)
    return replace(query, promql=f"{query.promql} and on ({label}) ({wanted})")
