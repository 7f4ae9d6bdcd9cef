"""Selection and labelling of the series that a report plots. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime

import numpy as np

from incident_commander.evidence.series import to_arrays
from incident_commander.history.reports.document import Marker, Plot
from incident_commander.history.reports.surroundings import Measured, ReportContext
from incident_commander.history.words.text import split_camel_case
from incident_commander.ports import Series

_MAX_PLOTS, _MAX_SERIES = 4, 6


def build_plots(context: ReportContext, markers: Sequence[Marker]) -> list[Plot]:
    """Return plots of the series that are not constant, starting with those that the diagnosis cites."""
    varying = [(result, series) for result in context.measured if (series := _select_varying(result.series))]
    varying.sort(key=lambda pair: not pair[0].is_evidence)
    return [
        Plot(
            _format_title(result),
            result.query.unit,
            _label_series(series),
            _get_start(context, series),
            context.end,
            markers,
        )
        for result, series in varying[:_MAX_PLOTS]
    ]


def _get_start(context: ReportContext, series: Sequence[Series]) -> datetime:
    """Return the plot's start time, skipping any initial period without data."""
    return max(context.start, datetime.fromtimestamp(min(line.points[0][0] for line in series), UTC))


def _select_varying(series: Sequence[Series]) -> list[Series]:
    """Return the series with the largest range of values."""
    ranges = [(float(np.ptp(values)), line) for line in series if len(values := to_arrays(line.points)[1]) > 1]
    ranges.sort(key=lambda pair: -pair[0])
    return [line for spread, line in ranges[:_MAX_SERIES] if spread > 0]


def _format_title(measured: Measured) -> str:
    return split_camel_case(measured.query.name.replace("_", " ").capitalize()) or measured.query.promql


def _label_series(series: Sequence[Series]) -> list[tuple[str, Series]]:
    """Name each series by the labels that distinguish it from the others."""
    shared = set.intersection(*(set(line.labels.items()) for line in series)) if len(series) > 1 else set()
    labelled = []
    for line in series:
        values = [
            text for key, text in sorted(line.labels.items()) if (key, text) not in shared and key not in _HIDDEN_LABELS
        ]
        labelled.append(("/".join(values) or "all", line))
    return labelled


_HIDDEN_LABELS = frozenset({"__name__", "id", "image", "job", "instance", "metrics_path", "node", "uid", "endpoint"})
"""Labels omitted from legends because they are internal or redundant."""
