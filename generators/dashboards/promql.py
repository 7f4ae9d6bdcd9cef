"""PromQL builders for the dashboards."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from prometheus_client import Histogram

from incident_commander.adapters.telemetry.instruments import process
from incident_commander.adapters.telemetry.instruments.instrument import Instrument

WHERE = 'namespace=~"$namespace", job=~"$release"'
"""Selects the installations that the viewer chose."""


def select(metric: Instrument[Any] | str, matchers: str = "", end: str = "") -> str:
    """Build a selector for the chosen installations. ``end`` is a histogram suffix: _bucket, _sum or _count."""
    name = metric if isinstance(metric, str) else metric.name
    return f"{name}{end}{{{', '.join(part for part in (WHERE, matchers) if part)}}}"


def grown(metric: Instrument[Any] | str, by: Sequence[str] = (), matchers: str = "", *, end: str = "") -> str:
    """Build a query for a counter's increase over the dashboard's time range.

    A series that started within the range contributes its full value, because increase() would miss its first event.
    """
    series = select(metric, matchers, end)
    return f"{_sum(by)}(({series} unless {series} offset $__range) or increase({series}[$__range]))"


def rate(metric: Instrument[Any] | str, by: Sequence[str] = (), matchers: str = "", *, end: str = "") -> str:
    """Build a query for a counter's per-second rate."""
    return f"{_sum(by)}(rate({select(metric, matchers, end)}[$__rate_interval]))"


def recent(metric: Instrument[Any] | str, by: Sequence[str] = (), matchers: str = "", *, end: str = "") -> str:
    """Build a query for a counter's increase per graph interval."""
    return f"{_sum(by)}(increase({select(metric, matchers, end)}[$__interval]))"


def quantile(
    q: float,
    metric: Instrument[Histogram],
    by: Sequence[str] = (),
    matchers: str = "",
    window: str = "$__rate_interval",
) -> str:
    """Build a histogram quantile query, which has no value without observations."""
    return f"histogram_quantile({q}, {_sum(('le', *by))}(rate({select(metric, matchers, '_bucket')}[{window}])))"


def most(metric: Instrument[Any] | str, by: Sequence[str] = (), matchers: str = "") -> str:
    """Build a query for the maximum across processes that report the same value."""
    return f"max {_by(by)}({select(metric, matchers)})"


def or_zero(expr: str) -> str:
    """Default an empty result to 0 while any component is being scraped. Use only for counts."""
    return f"{expr} or on () 0 * max({select(process.BUILD_INFO)})"


def _sum(by: Sequence[str]) -> str:
    return f"sum {_by(by)}"


def _by(by: Sequence[str]) -> str:
    return f"by ({', '.join(by)}) " if by else ""
