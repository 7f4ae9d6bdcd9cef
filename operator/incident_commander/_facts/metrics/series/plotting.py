"""Render time series as text sparklines."""

from collections.abc import Sequence
from datetime import UTC, datetime

import numpy as np
from numpy.typing import NDArray

from incident_commander._facts.metrics.series.samples import Array, Points, to_arrays
from incident_commander._facts.text.sparklines import BLOCKS

PLAIN = "_.-~=+*#"
"""ASCII equivalents of ``BLOCKS``, for terminals without Unicode."""
_GAP = " "


def render_sparkline(points: Points, *, width: int = 60, ascii_only: bool = False) -> str:
    """Render the maximum of each of ``width`` time buckets as one character.

    A bucket without samples is blank. An empty series gives an empty string.
    """
    times, values = to_arrays(points)
    if not len(values):
        return ""
    marks = PLAIN if ascii_only else BLOCKS
    columns = _columns(times, float(times[0]), float(times[-1]), width)
    low, high = float(np.min(values)), float(np.max(values))
    tops = np.full(width, -np.inf)
    np.maximum.at(tops, columns, values)
    middle = len(marks) // 2
    # Halve first, since high - low can overflow.
    span = high / 2 - low / 2
    heights = (tops / 2 - low / 2) / span if span > 0 else np.where(np.isfinite(tops), middle / len(marks), -np.inf)
    return "".join(
        marks[min(len(marks) - 1, int(height * len(marks)))] if np.isfinite(height) else _GAP for height in heights
    )


def inline(points: Points, *, at: float | None = None, width: int = 24) -> str:
    """Render a bracketed sparkline for use in a sentence, with ``|`` marking the time ``at``."""
    times, _ = to_arrays(points)
    line = render_sparkline(points, width=width).rstrip()
    if not line or at is None or not times[0] <= at <= times[-1]:
        return f"[{line}]" if line else ""
    column = int(_columns(np.array([at]), float(times[0]), float(times[-1]), width)[0])
    return f"[{line[:column]}|{line[column:]}]"


def plot(
    points: Points,
    *,
    unit: str = "",
    at: float | None = None,
    changed: Sequence[float] = (),
    width: int = 80,
    ascii_only: bool = False,
) -> tuple[str, ...]:
    """Render a sparkline with its minimum and maximum, above a time axis with ``^`` at ``at``.

    A third line marks any ``changed`` times in range with ``=``. Lines are at most ``width`` characters. An empty
    series gives no lines.
    """
    times, values = to_arrays(points)
    if not len(values):
        return ()
    lowest, highest = f"{float(np.min(values)):.3g}", f"{float(np.max(values)):.3g} {unit}".rstrip()
    plot_width = max(20, min(width - len(lowest) - len(highest) - 2, _steps(times)))
    line = render_sparkline(points, width=plot_width, ascii_only=ascii_only)
    start, end = (datetime.fromtimestamp(float(moment), UTC).strftime("%H:%M:%SZ") for moment in (times[0], times[-1]))
    axis = [" "] * plot_width
    axis[: len(start)] = start
    axis[plot_width - len(end) :] = end
    if at is not None and times[0] <= at <= times[-1]:
        axis[int(_columns(np.array([at]), float(times[0]), float(times[-1]), plot_width)[0])] = "^"
    rows = [f"{lowest} {line} {highest}", " " * (len(lowest) + 1) + "".join(axis)]
    within = np.array([moment for moment in changed if times[0] <= moment <= times[-1]])
    if len(within):
        columns = set(_columns(within, float(times[0]), float(times[-1]), plot_width).tolist())
        marks = "".join("=" if column in columns else " " for column in range(plot_width))
        rows.append(" " * (len(lowest) + 1) + marks.rstrip() + "  changed")
    return tuple(row[:width].rstrip() for row in rows)


def _steps(times: Array) -> int:
    """Return the number of samples expected at the median interval. More columns would look like missing data."""
    interval = float(np.median(np.diff(times))) if len(times) > 1 else 0.0
    return min(1000, int((times[-1] - times[0]) / interval + 1.5)) if interval > 0 else 1


def _columns(times: Array, start: float, end: float, width: int) -> NDArray[np.int64]:
    """Map each timestamp to a column of a plot that is ``width`` characters wide."""
    span = end - start
    if span <= 0:
        return np.zeros(len(times), dtype=np.int64)
    return np.minimum(width - 1, ((times - start) / span * width).astype(np.int64))
