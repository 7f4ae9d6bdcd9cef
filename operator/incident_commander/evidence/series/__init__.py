"""Time series analysis: change points, growth and text plots. Missing data yields no result. Pure."""

from incident_commander.evidence.series.changes import Change, Shape, change_in, changes, order_by_onset
from incident_commander.evidence.series.growth import Growth, growths
from incident_commander.evidence.series.plotting import inline, plot, sparkline, without_plot
from incident_commander.evidence.series.samples import Points, Window, latest, merge_restarts, rates, samples

__all__ = [
    "Change",
    "Growth",
    "Points",
    "Shape",
    "Window",
    "change_in",
    "changes",
    "growths",
    "inline",
    "latest",
    "merge_restarts",
    "order_by_onset",
    "plot",
    "rates",
    "samples",
    "sparkline",
    "without_plot",
]
