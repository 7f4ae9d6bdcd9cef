"""The port for Prometheus queries."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Protocol, runtime_checkable

MAX_QUERY_LENGTH = 14500
"""VictoriaMetrics accepts 16 KiB by default, including the cluster labels that are added to every selector."""


@dataclass(frozen=True, slots=True)
class Query:
    """A named Prometheus query.

    The simulator responds from ``name`` and ``params``; Prometheus evaluates ``promql``. ``unit`` is the values' base
    unit, such as "bytes", "cores" or "ratio".
    """

    name: str
    promql: str
    params: Mapping[str, str] = field(default_factory=dict)
    unit: str = ""


@dataclass(frozen=True, slots=True)
class Series:
    """One time series: labels and (unix seconds, value) points in time order."""

    labels: Mapping[str, str]
    points: Sequence[tuple[float, float]]


class Metrics(Protocol):
    """A Prometheus client. Methods may raise MetricsUnavailable; an empty result means no data."""

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """Run an instant query. Each series has one point."""
        ...

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """Run a range query."""
        ...


@dataclass(frozen=True, slots=True)
class Rule:
    """An alerting or recording rule. ``labels`` are the ones that it adds to its results."""

    name: str
    expression: str
    is_alert: bool
    labels: Mapping[str, str] = field(default_factory=dict)


@runtime_checkable
class RuleSource(Protocol):
    """A ``Metrics`` client that also serves the rules API."""

    async def list_rules(self) -> Sequence[Rule]:
        """Return the loaded rules. May raise MetricsUnavailable."""
        ...
