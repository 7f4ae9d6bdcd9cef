"""Types and arithmetic for recorded series: grouping by subject, summed rates and ratios."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import chain

import numpy as np

from incident_agents._diagnosis.case import group_by
from incident_agents._diagnosis.metrics.measures import Measure
from incident_commander._core.ports import Series
from incident_commander._facts.metrics.series import Points, compute_rates, to_arrays

Labels = Mapping[str, str]


@dataclass(frozen=True, slots=True)
class Reading:
    """One measure of one subject over time. ``source`` is an input series, recorded under ``name``."""

    measure: Measure
    subject: str
    points: Points
    unit: str
    name: str
    source: Series
    replaced: str = ""
    """The predecessor pod that supplied the earliest points, if any."""


@dataclass(frozen=True, slots=True)
class Recorded:
    """A recorded series, with the ``name`` it was saved under and its Prometheus ``metric`` name."""

    name: str
    metric: str
    series: Series
    subject: str

    @property
    def labels(self) -> Labels:
        """The series' labels."""
        return self.series.labels


def build_reading(series: Sequence[Recorded], measure: Measure, points: Points, unit: str) -> Reading:
    """Build a Reading from one subject's series, using the first as its source."""
    return Reading(measure, series[0].subject, points, unit, series[0].name, series[0].series)


def get_metric_name(name: str, series: Series) -> str:
    """Return a series' metric name from ``__name__``, or else from the name it was saved under."""
    return series.labels.get("__name__") or _parse_rate_name(name) or name


_RATE = re.compile(
    r"(?P<before>rate(?:\d{1,3}[smh])?_)?(?P<counter>[a-z]\w{0,200}?_(?:total|count|sum|bucket))"
    r"(?P<behind>_per_sec(?:ond)?|_rate(?:_?\d{1,3}[smh])?)?(?:_by_\w{1,200})?",
    re.IGNORECASE,
)


@lru_cache(maxsize=1000)
def _parse_rate_name(name: str) -> str:
    """Return the counter in a saved rate query's name, such as ``rate_x_total``; empty for other names."""
    match = _RATE.fullmatch(re.sub(r"[-:]", "_", name))
    return match["counter"] if match is not None and (match["before"] or match["behind"]) else ""


_MAX_MAGNITUDE = 1e18
"""Timestamps and values beyond this are corrupt and would break the arithmetic."""


def drop_corrupt_points(series: Series) -> Series:
    """Drop corrupt points and round timestamps to milliseconds. A clean series is returned without copying."""
    array = np.fromiter(chain.from_iterable(series.points), np.float64).reshape(-1, 2)
    times = array[:, 0]
    if bool((np.abs(array) < _MAX_MAGNITUDE).all() and (times == np.round(times, 3)).all()):
        return series
    valid = tuple(
        (_round_timestamp(at), value)
        for at, value in series.points
        if abs(at) < _MAX_MAGNITUDE and abs(value) < _MAX_MAGNITUDE
    )
    return Series(series.labels, valid)


@lru_cache(maxsize=1024, typed=True)
def _round_timestamp(at: float) -> float:
    """Round to milliseconds, which is slow. The series of one collection share their timestamps."""
    return round(at, 3)


_COUNTER = re.compile(r"_(?:total|count|sum|bucket)$")
_TIME_COUNTER = re.compile(r"second|_time|duration|_sum$|_ms_|cpu")
"""Counters of time, the only ones that can have fractional values."""
_MAX_RESET_RATIO = 0.1
"""Fraction of decreasing steps at which a series is not a counter, since counters only fall on restart."""


def as_counters(name: str, group: Sequence[Series]) -> Sequence[Series]:
    """Integrate rates that were saved under a counter's name, so that all counters can be treated alike.

    Users typically save the result of ``rate(x_total[5m])``, which has no ``__name__`` label.
    """
    if any("__name__" in series.labels for series in group):
        return group
    if _parse_rate_name(name):
        return [Series(series.labels, _integrate(series.points)) for series in group]
    if not _COUNTER.search(name):
        return group
    values = [np.asarray([value for _, value in series.points]) for series in group]
    steps = np.concatenate([np.diff(array) for array in values] or [np.empty(0)])
    fractional = not _TIME_COUNTER.search(name) and any((array != np.round(array)).any() for array in values)
    if not fractional and (not len(steps) or np.count_nonzero(steps < 0) < _MAX_RESET_RATIO * len(steps)):
        return group
    return [Series(series.labels, _integrate(series.points)) for series in group]


def _integrate(points: Points) -> tuple[tuple[float, float], ...]:
    """Convert per-second rates to a cumulative counter that starts at zero."""
    times, values = to_arrays(points)
    totals = np.cumsum(np.diff(times, prepend=times[:1]) * values)
    return tuple(zip(times.tolist(), totals.tolist(), strict=True))


_POD_LABELS = (
    "exported_pod", "pod", "k8s_pod_name", "pod_name", "kubernetes_pod_name", "container_label_io_kubernetes_pod_name",
)  # fmt: skip
"""Pod labels in order of precedence. If ``exported_pod`` is present, ``pod`` is the exporter."""


def get_pod_name(labels: Labels) -> str:
    """Return the pod name in a series' labels, or an empty string."""
    return next((labels[key] for key in _POD_LABELS if labels.get(key)), "")


Conversions = Iterator[tuple[Iterable[str], list[Reading]]]
"""Pairs of consumed metric names and the readings derived from them."""
ByMetric = Mapping[str, Sequence[Recorded]]


def group_by_subject(series: Iterable[Recorded]) -> dict[str, list[Recorded]]:
    """Group series by subject. If a mesh reports both sides of a call, use only the server side."""
    groups = group_by((entry for entry in series if entry.subject), lambda entry: entry.subject)
    return {subject: _prefer_server_side(group) for subject, group in groups.items()}


def _prefer_server_side(group: list[Recorded]) -> list[Recorded]:
    """Keep only the server-side Istio or Linkerd series, if there are any, so that no request is counted twice."""
    for label, side in (("reporter", ("destination", "waypoint")), ("direction", ("inbound",))):
        server_side = [s for s in group if s.labels.get(label) in side]
        group = server_side or group
    return group


def sum_rates(series: Iterable[Recorded]) -> list[tuple[float, float]]:
    """Return the sum of the counters' per-second rates."""
    totals: dict[float, float] = {}
    for entry in series:
        for at, rate in compute_rates(entry.series.points):
            totals[at] = totals.get(at, 0.0) + rate
    return sorted(totals.items())


def divide_series(part: Points, denominator: Points) -> list[tuple[float, float]]:
    """Divide two series point by point, skipping times without a positive denominator."""
    denominators = dict(denominator)
    return [(at, value / denominators[at]) for at, value in part if denominators.get(at, 0.0) > 0]
