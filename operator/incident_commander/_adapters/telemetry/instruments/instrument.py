"""Metric declarations, from which both the collectors and docs/reference/metrics.md are generated.

Metrics use base units. Object names are never label values, except those of Agents (at most 64).
"""

import enum
import itertools
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.role import Role
from incident_commander.api.statement import Severity

PREFIX = "incident_commander_"
FAST = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0)
"""Buckets in seconds for requests and reconciles."""
SLOW = (1.0, 2.0, 5.0, 10.0, 15.0, 30.0, 60.0, 120.0, 300.0, 600.0, 1800.0, 3600.0)
"""Buckets in seconds for Incident phases."""

PHASES = tuple(p.value for p in Phase)
OPEN_PHASES = tuple(p.value for p in Phase if not p.terminal)
OUTCOMES = tuple(o.value for o in Outcome)
SEVERITIES = tuple(s.value for s in Severity)
CAUSES = tuple(c.value for c in Cause)
ROLES = tuple(r.value for r in Role)

Values = tuple[str, ...] | str
"""A label's possible values, or a description if they are defined elsewhere."""


class Source(enum.StrEnum):
    """The processes that expose a metric."""

    COORDINATOR = "coordinator"
    EXECUTOR = "executor"
    GATEWAY = "gateway"
    SCANNER = "scanner"
    DETECTOR = "detector"
    AGENTS = "agents"
    DECIDING = "coordinator and executor"
    ALL = "all"


@dataclass(frozen=True, slots=True)
class Instrument[Metric: (Counter, Gauge, Histogram)]:
    """A metric declaration, independent of a registry.

    ``name`` excludes histogram suffixes such as ``_bucket``. ``buckets`` are upper bounds.
    """

    metric_type: type[Metric]
    name: str
    source: Source
    text: str
    labels: Mapping[str, Values]
    buckets: tuple[float, ...] = ()

    @property
    def type(self) -> str:
        """The Prometheus metric type."""
        return self.metric_type.__name__.lower()

    @property
    def series(self) -> tuple[str, ...]:
        """The names that a scrape shows."""
        return tuple(f"{self.name}{end}" for end in (("_bucket", "_sum", "_count") if self.buckets else ("",)))

    def make(self, registry: CollectorRegistry) -> Metric:
        """Create and register the collector."""
        more: dict[str, Any] = {"buckets": self.buckets} if self.buckets else {}
        return self.metric_type(self.name, self.text, tuple(self.labels), registry=registry, **more)

    def begin(self, metric: Metric) -> None:
        """Initialise every series to 0 so that increase() sees the first event.

        Does nothing unless all label values are known in advance.
        """
        listed = [values for values in self.labels.values() if not isinstance(values, str)]
        if self.labels and len(listed) == len(self.labels):
            for values in itertools.product(*listed):
                metric.labels(*values)


def counter(name: str, source: Source, text: str, **labels: Values) -> Instrument[Counter]:
    """Declare a counter."""
    return Instrument(Counter, PREFIX + name, source, text, labels)


def gauge(name: str, source: Source, text: str, **labels: Values) -> Instrument[Gauge]:
    """Declare a gauge."""
    return Instrument(Gauge, PREFIX + name, source, text, labels)


def histogram(
    name: str, source: Source, text: str, *, buckets: tuple[float, ...] = FAST, **labels: Values
) -> Instrument[Histogram]:
    """Declare a histogram."""
    return Instrument(Histogram, PREFIX + name, source, text, labels, buckets)
