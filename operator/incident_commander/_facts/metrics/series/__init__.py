"""Time series analysis: change points, growth and text plots. Missing data yields no result. Pure."""

from incident_commander._facts.metrics.series.changes import (
    Change,
    Shape,
    detect_change,
    detect_change_in_arrays,
    order_by_onset,
)
from incident_commander._facts.metrics.series.growth import Growth, measure_growth
from incident_commander._facts.metrics.series.plotting import inline, plot, render_sparkline
from incident_commander._facts.metrics.series.samples import (
    Points,
    Window,
    compute_rates,
    get_recent_median,
    merge_restarts,
    to_arrays,
)
from incident_commander._facts.text.sparklines import without_plot

__all__ = [
    "Change",
    "Growth",
    "Points",
    "Shape",
    "Window",
    "compute_rates",
    "detect_change",
    "detect_change_in_arrays",
    "get_recent_median",
    "inline",
    "measure_growth",
    "merge_restarts",
    "order_by_onset",
    "plot",
    "render_sparkline",
    "to_arrays",
    "without_plot",
]
