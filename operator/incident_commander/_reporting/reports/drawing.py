"""Plot layout as strokes and labels, shared by the HTML and PDF renderers. Pure."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

import numpy as np

from incident_commander._facts.metrics.series import to_arrays
from incident_commander._facts.metrics.series.samples import Array
from incident_commander._reporting.reports.document import Marker, Plot
from incident_commander.api.outcomes import Tone
from incident_commander.api.quantity import humanize_bytes

COLOURS = ("#0072b2", "#d55e00", "#009e73", "#cc79a7", "#b8860b", "#56b4e9")
"""Series colours from the colour-blind-safe Okabe-Ito palette, legible on light and dark backgrounds."""
_LEFT, _RIGHT, _BOTTOM, _ROW = 58.0, 10.0, 18.0, 13.0
_CHARACTER_WIDTH = 6.2
"""Width of a character of a label."""
_TICKS = (15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600, 43200, 86400)
_MAX_GAP_INTERVALS = 3.5
"""A line is broken where samples are further apart than this multiple of the median interval."""


@dataclass(frozen=True, slots=True)
class Stroke:
    """A polyline. ``role`` is "grid" or a marker's tone; if it is empty, ``series`` selects the colour."""

    points: Sequence[tuple[float, float]]
    role: str = ""
    series: int = 0


@dataclass(frozen=True, slots=True)
class Label:
    """Text at a point; ``anchor`` is start, middle or end."""

    x: float
    y: float
    text: str
    anchor: str = "middle"
    role: str = "axis"


def lay_out_plot(plot: Plot, width: float, height: float) -> Iterator[Stroke | Label]:
    """Lay out a plot. The origin is the top left corner, as in SVG."""
    lines = [to_arrays(series.points) for _, series in plot.series]
    low, high, ticks = _compute_y_axis(np.concatenate([values for _, values in lines]), plot.unit)
    marked, rows = _assign_marker_rows(plot, width)
    top, bottom = 6 + _ROW * rows, height - _BOTTOM

    def x(at: float) -> float:
        """Convert a Unix time to an x coordinate."""
        start, end = plot.start.timestamp(), plot.end.timestamp()
        return _LEFT + (at - start) / max(end - start, 1) * (width - _LEFT - _RIGHT)

    def y(value: float) -> float:
        """Convert a sample value to a y coordinate."""
        return bottom - (value - low) / (high - low) * (bottom - top)

    for tick in ticks:
        yield Stroke([(_LEFT, y(tick)), (width - _RIGHT, y(tick))], "grid")
        yield Label(_LEFT - 6, y(tick) + 4, format_axis_value(tick, plot.unit), "end")
    for at in _compute_time_ticks(plot, width):
        if x(at) < _LEFT + 2 * _CHARACTER_WIDTH:
            continue  # It would overlap the lowest y-axis label.
        yield Label(x(at), height - 4, datetime.fromtimestamp(at, UTC).strftime("%H:%M"))
    for number, (times, values) in enumerate(lines):
        for part in _split_at_gaps(times, values):
            yield Stroke([(x(at), y(value)) for at, value in part], series=number)
    for marker, row in marked:
        at = x(marker.at.timestamp())
        yield Stroke([(at, 6 + _ROW * (row + 1)), (at, bottom)], marker.tone)
        near = at > width - _RIGHT - len(marker.name) * _CHARACTER_WIDTH
        yield Label(
            at + (-3 if near else 3), 3 + _ROW * (row + 1), marker.name, "end" if near else "start", marker.tone
        )


def format_axis_value(value: float, unit: str) -> str:
    """Format a value compactly with its unit."""
    if unit == "bytes":
        return humanize_bytes(value)
    if unit == "ratio":
        return f"{value * 100:.3g}%"
    return f"{value:.3g}" + (f" {unit}" if unit in ("ms", "s") else "")


_MIN_RANGE = 1e-300
"""Smaller ranges would underflow when divided into ticks."""


def _compute_y_axis(values: Array, unit: str) -> tuple[float, float, list[float]]:
    """Return the y-axis bounds and ticks. The axis starts at zero unless that would flatten the plot."""
    low, high = float(np.min(values)), float(np.max(values))
    low = min(low, 0.0) if low < 0 or low < high / 2 else low
    if high - low < _MIN_RANGE:
        high = low + (abs(low) if abs(low) >= _MIN_RANGE else 1.0)
    if unit == "bytes":
        step = 2.0 ** math.ceil(math.log2((high - low) / 4))
    else:
        step = 10.0 ** math.floor(math.log10((high - low) / 3))
        step *= next(factor for factor in (1, 2, 5, 10) if (high - low) / (step * factor) <= 4)
    step = max(step, 1.0) if unit == "pods" else step
    first = math.ceil(low / step)
    return low, high, [step * number for number in range(first, first + 6) if step * number <= high * (1 + 1e-9)]


def _compute_time_ticks(plot: Plot, width: float) -> list[float]:
    start, end = plot.start.timestamp(), plot.end.timestamp()
    step = next((tick for tick in _TICKS if (end - start) / tick <= width / 80), _TICKS[-1])
    return [float(at) for at in range(math.ceil(start / step) * step, int(end) + 1, step)][:20]


def _assign_marker_rows(plot: Plot, width: float) -> tuple[list[tuple[Marker, int]], int]:
    """Assign each marker a label row without overlaps, and return the assignments and the row count."""
    start, end = plot.start.timestamp(), plot.end.timestamp()
    scale = (width - _LEFT - _RIGHT) / max(end - start, 1)
    ends: list[float] = []
    assigned = []
    for marker in plot.markers:
        at = marker.at.timestamp()
        if not start <= at <= end:
            continue
        offset = (at - start) * scale
        row = next((row for row, row_end in enumerate(ends) if row_end < offset), len(ends))
        ends[row : row + 1] = [offset + len(marker.name) * _CHARACTER_WIDTH + 8]
        assigned.append((marker, row))
    return assigned, len(ends)


def _split_at_gaps(times: Array, values: Array) -> Iterator[list[tuple[float, float]]]:
    interval = float(np.median(np.diff(times))) if len(times) > 1 else 0.0
    breaks = np.flatnonzero(np.diff(times) > interval * _MAX_GAP_INTERVALS) + 1
    for part in np.split(np.column_stack([times, values]), breaks):
        yield [(float(at), float(value)) for at, value in part]


TONES = {Tone.GOOD: "#1a7f37", Tone.BAD: "#cf222e", Tone.PLAIN: "#6e7781"}
"""Marker colours."""
