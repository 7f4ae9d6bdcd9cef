"""Deprecated metric declarations."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Protocol

from prometheus_client import Counter, Gauge, Histogram

from incident_commander._adapters.telemetry.instruments.instrument import FAST, Instrument, Source, Values


class QueueTelemetry(Protocol):
    """The metrics that a work queue records."""

    def reconciled(self, component: str, result: str, seconds: float) -> None:
        """Record a finished reconcile."""
        ...

    def waited(self, component: str, seconds: float) -> None:
        """Record the time that a key spent in the queue."""
        ...


class CounterOf(Instrument[Counter]):
    """The declaration of a counter."""

    def __init__(self, name: str, source: Source, text: str, labels: Mapping[str, Values]) -> None:
        super().__init__(Counter, name, source, text, labels)


class GaugeOf(Instrument[Gauge]):
    """The declaration of a gauge."""

    def __init__(self, name: str, source: Source, text: str, labels: Mapping[str, Values]) -> None:
        super().__init__(Gauge, name, source, text, labels)


class HistogramOf(Instrument[Histogram]):
    """The declaration of a histogram."""

    def __init__(
        self, name: str, source: Source, text: str, labels: Mapping[str, Values], buckets: tuple[float, ...] = FAST
    ) -> None:
        super().__init__(Histogram, name, source, text, labels, buckets)


def begin(metric: Counter | Gauge | Histogram, instrument: Instrument[Any]) -> None:
    """Initialise every known label combination to zero."""
    instrument.begin(metric)
