"""PromQL builders for the dashboards."""

from collections.abc import Sequence
from typing import Any

from prometheus_client import Histogram

from incident_commander._adapters.telemetry.instruments import process
from incident_commander._adapters.telemetry.instruments.instrument import Instrument

WHERE = 'namespace=~"$namespace", job=~"$release"'
"""Selects the installations that the viewer chose."""
_LOOKBACK = "1d"
"""How long scrapes may fail before a series is treated as new."""


def select(metric: Instrument[Any] | str, matchers: str = "", end: str = "") -> str:
    """Build a selector for the chosen installations. ``end`` is a histogram suffix: _bucket, _sum or _count."""
    name = metric if isinstance(metric, str) else metric.name
    return f"{name}{end}{{{', '.join(part for part in (WHERE, matchers) if part)}}}"


def grown(metric: Instrument[Any] | str, by: Sequence[str] = (), matchers: str = "", *, end: str = "") -> str:
    """Build a query for a counter's increase over the dashboard's time range."""
    return f"{_sum(by)}({_build_increase(select(metric, matchers, end), '$__range')})"


def rate(metric: Instrument[Any] | str, by: Sequence[str] = (), matchers: str = "", *, end: str = "") -> str:
    """Build a query for a counter's per-second rate."""
    return f"{_sum(by)}(rate({select(metric, matchers, end)}[$__rate_interval]))"


def recent(metric: Instrument[Any] | str, by: Sequence[str] = (), matchers: str = "", *, end: str = "") -> str:
    """Build a query for a counter's increase per graph interval."""
    return f"{_sum(by)}({_build_increase(select(metric, matchers, end), '$__interval')})"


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


def _build_increase(series: str, window: str) -> str:
    """Build an expression for the number of events in a window.

    increase() alone misses a new series' first events and those between two windows, and scales up the rest. So it is
    used only if the counter was reset within the window. Otherwise, the result is the last value minus the one before
    the window, or the whole last value if the series is new or was reset in between.
    """
    before = f"last_over_time({series}[{_LOOKBACK}] offset {window})"
    increase, lowest, last, resets = (
        f"{function}({series}[{window}])" for function in ("increase", "min_over_time", "last_over_time", "resets")
    )
    across_reset = f"({increase} + ({lowest} unless {before}) or {increase}) and {resets} > 0"
    return f"({across_reset}) or {last} - ({before} <= {lowest}) or {last}"


def _sum(by: Sequence[str]) -> str:
    return f"sum {_by(by)}"


def _by(by: Sequence[str]) -> str:
    return f"by ({', '.join(by)}) " if by else ""
