"""Tools that read metrics."""

import math
import re
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from statistics import median, quantiles
from typing import Annotated, NamedTuple

from pydantic import Field

from incident_agents._diagnosis.localise.shifts import MIN_BEFORE
from incident_agents._diagnosis.metrics.measures import Measure, measure_of
from incident_agents._diagnosis.metrics.subjects import NAMESPACE_LABELS
from incident_agents._investigation.scope import Scope, format_moment
from incident_agents._investigation.tools.tool import Moment, Rows, Search, list_source_gaps
from incident_commander._core.ports import Series
from incident_commander._facts.metrics.series.changes import detect_change
from incident_commander._facts.metrics.series.samples import Points, compute_rates
from incident_commander._facts.promql import queries
from incident_commander._facts.promql.selectors import METRIC_NAME, inject_label_matchers, parse_selectors
from incident_commander._facts.redaction.outbound import hide_by_name
from incident_commander.api.duration import parse_duration
from incident_commander.api.meta import Model
from incident_commander.errors import Forbidden, MetricsUnavailable, QueryRefused

_MAX_SERIES = 1000
_SHOWN_POINTS = 10
_MAX_RANGE_SECONDS = 3600
_MIN_CHANGE = 0.25
"""A level has changed if it moved by this fraction, and out of the middle 90 % of its earlier samples."""
_SIGNIFICANT_FACTOR = 2
_NOISE = frozenset({METRIC_NAME, "namespace", "endpoint", "id", "uid", "image", "metrics_path"})
_INTERNAL_QUERIES = frozenset({"request_sources", "request_counts", "request_measures", "sample_age", "sources_up"})
"""Queries that discover or check other series."""
_FIRST_PAGE_ROWS = 12
_MAX_SEARCHED_METRICS, _SEARCHED_RANGE = 5, timedelta(hours=1)
_NAME_PART = re.compile(r"[A-Za-z0-9_:]+")
_LITERALS = re.compile(r""""(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|#[^\r\n]*""")
_ESCAPES_SCOPE = re.compile(r"@|(?<![a-z_:])offset(?![a-z_:])|\blabel_\w+\s*\(", re.IGNORECASE)
"""Modifiers that read other times, and functions that could cut a secret label into unrecognisable pieces."""
_RANGE = re.compile(r"([0-9]{1,4}[smh])(?::(?:[1-9][0-9]s|[1-9][0-9]?m)?)?")


class SeriesRow(Model):
    """A time series. ``values`` are evenly spaced from ``first`` to ``last``."""

    series: str
    first: str
    last: str
    values: str
    peak: str
    change: str
    changed_at: str | None = None
    significant: bool | None = None


async def list_metrics(scope: Scope, contains: Search = "") -> Rows[SeriesRow]:
    """List the series that the diagnosis collected, those that changed first. Counters are shown as rates.

    They cover requests, errors, latency, CPU, memory, queues, databases and nodes. `contains` matches names and labels,
    and also finds any other metric of the namespace by its name.
    """
    evidence = scope.case.evidence
    collected = {**{name: result.series for name, result in evidence.metrics.items()}, **evidence.series}
    names, candidates = set(), []
    for saved_name, group in collected.items():
        for series in () if saved_name in _INTERNAL_QUERIES else group:
            if is_in_namespace(series, scope.namespace):
                name = series.labels.get(METRIC_NAME, saved_name)
                names.add(name)
                candidates.append(_build_candidate(scope, name, series, ("_total", "_count", "_sum", "_bucket")))
    titles = scope.scrubber.scrub([title for title, _ in candidates])
    matches = [entry for entry, title in zip(candidates, titles, strict=True) if contains.lower() in title.lower()]
    note = f"metrics: {', '.join(sorted(names))}" if names and not (contains and matches) else ""
    gaps = [] if names else list_source_gaps(scope, "metrics", "query ")
    if not contains:
        return replace(_summarise(scope, matches, note, gaps), first_page_rows=_FIRST_PAGE_ROWS)
    others, unread = await _search_uncollected(scope, contains, {title.partition("{")[0] for title, _ in matches})
    return _summarise(scope, [*matches, *others], "" if others else note, [*gaps, *unread])


async def _search_uncollected(scope: Scope, text: str, shown: set[str]) -> tuple[list[tuple[str, Points]], list[str]]:
    """Return the series of the namespace's other metrics whose name contains the text, and any gaps."""
    metrics, matcher = scope.sources.metrics, f'namespace="{scope.namespace}"'
    if metrics is None or not _NAME_PART.fullmatch(text):
        return [], []
    try:
        promql = f'count by ({METRIC_NAME}) ({{{METRIC_NAME}=~"(?i).*{text}.*", {matcher}}})'
        counts = await metrics.query(queries.expression("investigation", promql), scope.end)
        names = {series.labels.get(METRIC_NAME, "") for series in counts} - {""}
        wanted = sorted((n for n in names if shown.isdisjoint((n, f"rate of {n}"))), key=lambda n: (len(n), n))
        read, unread = wanted[:_MAX_SEARCHED_METRICS], wanted[_MAX_SEARCHED_METRICS:]
        selector = queries.expression("investigation", f'{{{METRIC_NAME}=~"{"|".join(read)}", {matcher}}}')
        results = await metrics.query_range(selector, scope.end - _SEARCHED_RANGE, scope.end, 60) if read else []
    except MetricsUnavailable as error:
        return [], [f"only the collected series were searched: {error}"]
    gaps = [f"query_metrics reads the other matching metrics: {', '.join(unread)}"] if unread else []
    # Exporters also give the suffixes _count and _sum to gauges.
    return [_build_candidate(scope, s.labels.get(METRIC_NAME, ""), s, ("_total", "_bucket")) for s in results], gaps


def _build_candidate(scope: Scope, name: str, series: Series, counters: tuple[str, ...]) -> tuple[str, Points]:
    """Return a series' title and points. A metric with one of the suffixes in ``counters`` becomes a rate."""
    title, points = _format_series(name, series), [p for p in series.points if p[0] >= scope.start.timestamp()]
    is_counter = METRIC_NAME in series.labels and name.endswith(counters)
    return (f"rate of {title}", compute_rates(points)) if is_counter else (title, points)


async def query_metrics(
    scope: Scope, promql: Annotated[str, Field(max_length=1000)], since: Moment = None, until: Moment = None
) -> Rows[SeriesRow]:
    """Run a PromQL range query, by default over the last hour. Every selector is restricted to the namespace.

    Ranges may add up to 1h; offset, @ and label_ functions are refused. A bundle has only the series of list_metrics.
    """
    if scope.sources.metrics is None:
        raise MetricsUnavailable("no metrics are available: there is no Prometheus, or the bundle has none")
    if not parse_selectors(promql):
        raise QueryRefused("the query selects no series")
    start, end = scope.clamp(since, until)
    start = max(start if since else end - timedelta(hours=1), scope.start + _measure_lookback(promql))
    if start > end:
        raise Forbidden(f"the query would read samples from before {format_moment(scope.start)}")
    query = queries.expression("investigation", inject_label_matchers(promql, {"namespace": scope.namespace}))
    step = max(15, math.ceil((end - start).total_seconds() / 240))
    results = await scope.sources.metrics.query_range(query, start, end, step)
    return _summarise(scope, [(_format_series(s.labels.get(METRIC_NAME, ""), s), s.points) for s in results], "", [])


def is_in_namespace(series: Series, namespace: str) -> bool:
    """Return True unless the series' labels assign it to another namespace."""
    return next((series.labels[label] for label in NAMESPACE_LABELS if label in series.labels), namespace) == namespace


def _measure_lookback(promql: str) -> timedelta:
    """Return an upper bound on how far back the expression reads. Raises ``Forbidden``."""
    code = _LITERALS.sub(" ", promql)
    if _ESCAPES_SCOPE.search(code):
        raise Forbidden("offset, @ and label_ functions are not allowed; select the time with since and until")
    ranges = [_RANGE.fullmatch(text.strip()) for text in re.findall(r"\[([^\]]*)", code)]
    seconds = sum(parse_duration(match[1]).total_seconds() if match else math.inf for match in ranges)
    if seconds > _MAX_RANGE_SECONDS or sum(":" in match[0] for match in ranges if match) > 1:
        raise Forbidden(
            "write ranges like [5m], with at most one subquery like [10m:1m]; together they may cover at most 1h"
        )
    return timedelta(seconds=seconds)


def _format_series(name: str, series: Series) -> str:
    labels = (f"{key}={hide_by_name(key, text)}" for key, text in sorted(series.labels.items()) if key not in _NOISE)
    return f"{name}{{{', '.join(labels)}}}"


def _summarise(scope: Scope, series: Sequence[tuple[str, Points]], note: str, gaps: list[str]) -> Rows[SeriesRow]:
    ranked = []
    for title, raw in series[:_MAX_SERIES]:
        if not (points := [point for point in raw if math.isfinite(point[1])]):
            continue
        values = [value for _, value in points]
        indexes = sorted({round(n * (len(values) - 1) / (_SHOWN_POINTS - 1)) for n in range(_SHOWN_POINTS)})
        spread = (max(values) - min(values)) / (max(map(abs, values)) or 1)
        change = _find_change(points, scope.case.alerted_at) if spread else LevelChange()
        row = SeriesRow(
            series=title,
            first=_format_epoch(points[0][0]),
            last=_format_epoch(points[-1][0]),
            values=" ".join(_format_value(values[index]) for index in (indexes if spread else [0])),
            peak=_format_value(max(values)),
            change=change.text,
            changed_at=change.at,
            significant=change.is_significant(measure_of(title.partition("{")[0])) if change.text else None,
        )
        ranked.append((spread * change.weight, row))
    if len(series) > _MAX_SERIES:
        gaps = [*gaps, f"only {_MAX_SERIES} of {len(series)} series were analysed"]
    return Rows([row for _, row in sorted(ranked, key=lambda entry: -entry[0])], note, gaps)


class LevelChange(NamedTuple):
    """A change in a series, with its ranking weight. ``at`` is None if the levels are split at the alert."""

    weight: int = 1
    text: str = ""
    at: str | None = None
    before: float = 0
    after: float = 0

    def is_significant(self, measure: Measure | None) -> bool:
        """Return True if the level doubled or halved. Less usage or latency is what a bystander of an outage shows."""
        before, after = abs(self.before), abs(self.after)
        has_fallen = measure in (None, Measure.SUCCESS) and before >= _SIGNIFICANT_FACTOR * after
        return before != after and (has_fallen or after >= _SIGNIFICANT_FACTOR * before)


def _find_change(points: Points, alerted_at: datetime | None) -> LevelChange:
    """Prefer a change point, which needs more samples than a young alert has."""
    change, shift = detect_change(points), compare_at_alert(points, alerted_at)
    if change is None:
        return shift
    at = _format_epoch(change.at)
    text = f"from {_format_value(change.before)} to {_format_value(change.after)} at {at}"
    return LevelChange(max(3, shift.weight), text, at, change.before, change.after)


def compare_at_alert(points: Points, alerted_at: datetime | None) -> LevelChange:
    """Compare the medians before and since the alert."""
    cut = sum(at < alerted_at.timestamp() for at, _ in points) if alerted_at else 0
    if MIN_BEFORE <= cut < len(points):
        values = [value for _, value in points]
        before, after = median(values[:cut]), median(values[cut:])
        low, *_, high = quantiles(values[:cut], n=20, method="inclusive")
        if not low <= after <= high and abs(after - before) > _MIN_CHANGE * abs(before):
            text = f"median {_format_value(before)} before the alert, {_format_value(after)} since"
            return LevelChange(9, text, None, before, after)
    return LevelChange()


def _format_value(value: float) -> str:
    return f"{value:.0f}" if 100 <= abs(value) < 1e15 else f"{value:.3g}"


def _format_epoch(seconds: float) -> str:
    return format_moment(datetime.fromtimestamp(seconds, UTC))
