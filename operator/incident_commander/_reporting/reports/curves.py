"""Selection and labelling of the series that a report plots. Pure."""

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime
from math import isfinite

from incident_commander._core.ports import Series
from incident_commander._reporting.reports.document import Marker, Plot
from incident_commander._reporting.reports.surroundings import Measured, ReportContext
lazy from incident_commander._facts.metrics.series import to_arrays

_MAX_PLOTS, _MAX_SERIES, _MAX_TITLE_LENGTH = 4, 6, 100
_MIN_VARIATION = 0.05
"""A series that the diagnosis does not cite is plotted only if it varies by this fraction of its first value."""
_POD_SUFFIX = re.compile(r"(-[bcdfghjklmnpqrstvwxz2456789]{6,10})?-[bcdfghjklmnpqrstvwxz2456789]{5}$")
_TITLES = {"cpu_usage": "CPU usage", "request_latency_milliseconds": "Request latency"}


def build_plots(context: ReportContext, markers: Sequence[Marker]) -> list[Plot]:
    """Return plots of the series that vary or have a limit, starting with those that the diagnosis cites."""
    plots = []
    for result in sorted(_merge_duplicates(context.measured), key=lambda result: not result.is_evidence):
        merged = _merge_pods(result.series, is_additive=result.query.name == "request_rate")
        limits = _label_series(_merge_pods(result.limits)[:_MAX_SERIES])
        if (
            series := merged[:_MAX_SERIES]
            if limits
            else _select_varying(merged, 0 if result.is_evidence else _MIN_VARIATION)
        ):
            lines = _label_series(series) + [(f"{n} limit" if len(series) > 1 else "limit", s) for n, s in limits]
            start = _get_start(context, series)
            plots.append(
                Plot(_format_title(result), result.query.unit, lines, start, context.end, markers, len(limits))
            )
    return plots[:_MAX_PLOTS]


def _merge_duplicates(results: Sequence[Measured]) -> list[Measured]:
    """Replace a cited raw query by the named query that returned the same data, which has a title and a unit."""
    remaining, merged = list(results), []
    while remaining:
        result = remaining.pop(0)
        if not _get_name(result) and (points := _list_plotted_points(result)):
            twin = next(
                (other for other in remaining if _get_name(other) and _list_plotted_points(other) == points), None
            )
            if twin is not None:
                remaining.remove(twin)
                result = replace(result, query=twin.query)
        merged.append(result)
    return merged


def _list_plotted_points(result: Measured) -> list[Sequence[tuple[float, float]]]:
    return [line.points for line in _select_varying(_merge_pods(result.series), 0)]


def _merge_pods(series: Sequence[Series], *, is_additive: bool = False) -> list[Series]:
    """Merge a workload's pods into their maximum or sum, so that the line continues when a fix replaces them."""
    groups: dict[tuple[tuple[str, str], ...], dict[float, list[float]]] = defaultdict(lambda: defaultdict(list))
    for line in series:
        labels = dict(line.labels)
        if "pod" in labels:
            labels = {key: value for key, value in labels.items() if key not in _HIDDEN_LABELS}
            labels["pod"] = _POD_SUFFIX.sub(" (all pods)" if is_additive else " (highest pod)", labels["pod"])
        key = tuple(sorted(labels.items()))
        for at, value in line.points:
            if isfinite(value):
                groups[key][at].append(value)
    return [
        Series(dict(key), [(at, sum(values) if is_additive else max(values)) for at, values in sorted(samples.items())])
        for key, samples in groups.items()
    ]


def _get_start(context: ReportContext, series: Sequence[Series]) -> datetime:
    """Return the plot's start time, skipping any initial period without data."""
    return max(context.start, datetime.fromtimestamp(min(line.points[0][0] for line in series), UTC))


def _select_varying(series: Sequence[Series], min_variation: float) -> list[Series]:
    """Return the series with the largest range of values."""
    if not series:
        return []
    ranges = [
        (float(values.max() - values.min()), line) for line in series if len(values := to_arrays(line.points)[1]) > 1
    ]
    ranges.sort(key=lambda pair: -pair[0])
    return [line for spread, line in ranges[:_MAX_SERIES] if spread > min_variation * abs(line.points[0][1])]


def _get_name(measured: Measured) -> str:
    return measured.query.name.removeprefix("expression:")


def _format_title(measured: Measured) -> str:
    name = _get_name(measured)
    return _TITLES.get(name) or name.replace("_", " ").capitalize() or measured.query.promql[:_MAX_TITLE_LENGTH]


def _label_series(series: Sequence[Series]) -> list[tuple[str, Series]]:
    """Name each series by the labels that distinguish it from the others."""
    shared = set.intersection(*(set(line.labels.items()) for line in series)) if series else set()
    if len(series) == 1:
        shared = {(key, text) for key, text in shared if key in ("namespace", "container")}
    labelled = []
    for line in series:
        values = [
            text for key, text in sorted(line.labels.items()) if (key, text) not in shared and key not in _HIDDEN_LABELS
        ]
        labelled.append(("/".join(values) or "all", line))
    return labelled


_HIDDEN_LABELS = frozenset({"__name__", "id", "image", "job", "instance", "metrics_path", "node", "uid", "endpoint"})
"""Labels omitted from legends because they are internal or redundant."""
