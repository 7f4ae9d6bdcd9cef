"""Collectors for the scanner and for the results of its predictions."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import asdict

from prometheus_client import CollectorRegistry

from incident_commander._adapters.telemetry.instruments import predictions
from incident_commander._facts.forecasting.result import Exhaustion, Status


class ScannerMetrics:
    """The scanner's metrics."""

    def __init__(self, registry: CollectorRegistry) -> None:
        self._series = predictions.SCANNER_SERIES.make(registry)
        self._queries = predictions.SCANNER_QUERIES.make(registry)
        self._errors = predictions.SCANNER_ERRORS.make(registry)
        self._runway = predictions.SCANNER_RUNWAY.make(registry)

    def record_runways(self, soonest: Mapping[str, Exhaustion], now: float) -> None:
        """Replace the time left for each resource."""
        self._runway.clear()
        for resource, exhaustion in soonest.items():
            for estimate, time in asdict(exhaustion).items():
                self._runway.labels(resource, estimate).set(max(0, time - now))

    def record(self, statuses: Counter[Status], queries: int, errors: int) -> None:
        """Record one scan."""
        self._queries.inc(queries)
        self._errors.set(errors)
        for status in Status:
            self._series.labels(status.value).set(statuses[status])


class PredictionGauge:
    """The coordinator's count of predictions by result."""

    def __init__(self, registry: CollectorRegistry) -> None:
        self._gauge = predictions.PREDICTIONS.make(registry)

    def record(self, counts: Counter[str]) -> None:
        """Replace the counts."""
        for result in predictions.PREDICTIONS.labels["result"]:
            self._gauge.labels(result).set(counts[result])
