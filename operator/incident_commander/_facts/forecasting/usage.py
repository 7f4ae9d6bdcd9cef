"""Pair usage series with their limits, and forecast them according to their resource."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import astuple, dataclass, replace

import numpy as np

from incident_commander._facts.forecasting.catalogue import Resource
from incident_commander._facts.forecasting.forecaster import forecast_deadline, forecast_usage
from incident_commander._facts.forecasting.history import Floats, Points, clean_points
from incident_commander._facts.forecasting.result import Exhaustion, Prediction, Reason, Status

LabelledPoints = tuple[Mapping[str, str], Points]
_MAX_DEADLINE_AGE_SECONDS = 1800
_FULL_HEAP_RATIO = 0.98
"""A heap that stops growing this close to its limit is full: its last few bytes are never used."""


@dataclass(frozen=True, slots=True)
class Usage:
    """One non-empty series of a resource. ``limits`` holds the limit at each point, or NaN if there is none."""

    resource: Resource
    labels: Mapping[str, str]
    points: Floats
    limits: Floats
    distinguishing: tuple[str, ...] = ()
    """The labels that tell this series from others with the same ``id``."""

    @property
    def name(self) -> str:
        """The values of the resource's labels, else the ``id`` label, else the series in PromQL notation."""
        if self.resource.labels:
            labels = (label for label in self.resource.labels if label != "namespace")
            return "/".join(self.labels.get(key, "") for key in labels if key != "container" or key in self.labels)
        if self.distinguishing:
            pairs = ",".join(f'{key}="{self.labels.get(key, "")}"' for key in self.distinguishing)
            return f"{self.labels['id']}{{{pairs}}}"
        pairs = ",".join(f'{key}="{value}"' for key, value in sorted(self.labels.items()) if key != "__name__")
        return self.labels.get("id") or f"{self.labels.get('__name__', '')}{{{pairs}}}"

    @property
    def current(self) -> float:
        """The latest value."""
        return float(self.points[-1, 1])

    @property
    def limit(self) -> float | None:
        """The latest limit. Exporters report zero for unlimited."""
        return float(self.limits[-1]) if self.limits[-1] > 0 else None


def _identify_series(labels: Mapping[str, str]) -> frozenset[tuple[str, str]]:
    """Return the labels on which series match: all except the metric name, as in PromQL."""
    return frozenset(pair for pair in labels.items() if pair[0] != "__name__")


def join_limits(resource: Resource, usages: Iterable[LabelledPoints], limits: Iterable[LabelledPoints]) -> list[Usage]:
    """Give each usage series its limit. A limit series without labels applies to all of them."""
    limits_by_labels = {_identify_series(labels): clean_points(points) for labels, points in limits}
    constant = resource.limit if isinstance(resource.limit, int | float) else np.nan
    joined = []
    for labels, raw_points in usages:
        points = clean_points(raw_points)
        limit = limits_by_labels.get(_identify_series(labels), limits_by_labels.get(frozenset()))
        if limit is None or not len(limit):
            limit = np.array([[0.0, constant]])
        in_force = np.maximum(np.searchsorted(limit[:, 0], points[:, 0], side="right") - 1, 0)
        if len(points):
            joined.append(Usage(resource, labels, points, limit[in_force, 1]))
    return _distinguish(joined)


def _distinguish(usages: Sequence[Usage]) -> list[Usage]:
    """Record the labels that differ between series with the same ``id``."""
    groups: dict[str, list[set[tuple[str, str]]]] = {}
    for usage in usages:
        if name := usage.labels.get("id"):
            groups.setdefault(name, []).append(set(usage.labels.items()))
    differing = {
        name: tuple(sorted({key for key, _ in set.union(*group) - group[0].intersection(*group)}))
        for name, group in groups.items()
    }
    return [replace(usage, distinguishing=differing.get(usage.labels.get("id", ""), ())) for usage in usages]


def apply_limit(usage: Usage, limit: float) -> Usage:
    """Return the series with the same limit at every point."""
    return replace(usage, limits=np.full(len(usage.points), limit))


def convert_remainder(remainder: Usage, capacity: float | Floats) -> Usage:
    """Return how much of ``capacity`` is used, given a series of what is left."""
    times, values = remainder.points.T
    # A series that was never above zero has run out.
    limits = np.where(np.broadcast_to(capacity, len(times)) > 0, capacity, 1.0)
    return replace(remainder, points=np.column_stack([times, limits - values]), limits=limits)


def forecast_resource(usage: Usage, *, now: float, horizon_seconds: float, recent: Usage | None = None) -> Prediction:
    """Forecast one series. ``recent`` is its last part at a finer step, which reveals new pods and fast leaks.

    A short window mistakes every morning for a leak, so it overrides the long one only at a record high.
    """
    horizon = max(horizon_seconds, usage.resource.min_horizon_seconds)
    if usage.resource.deadline:
        if now - usage.points[-1, 0] > _MAX_DEADLINE_AGE_SECONDS:
            return Prediction(Status.NO_FORECAST, Reason.STALE)
        return forecast_deadline(usage.current, now=now, horizon_seconds=horizon)
    if usage.resource.runs_out_at_zero:
        capacity = max(float(part.points[:, 1].max()) for part in (usage, recent or usage))
        usage, recent = convert_remainder(usage, capacity), recent and convert_remainder(recent, capacity)
    long_term = _forecast_window(usage, now, horizon)
    if recent is None:
        return long_term
    short_term = _forecast_window(recent, now, horizon)
    if long_term.reason in (Reason.TOO_FEW_SAMPLES, Reason.RECENT_RESET) or short_term.reason is Reason.STALE:
        return short_term
    earlier_peak = usage.points[usage.points[:, 0] < recent.points[0, 0], 1].max(initial=-np.inf)
    return short_term if short_term.status is Status.WARNING and recent.current > earlier_peak else long_term


def _forecast_window(usage: Usage, now: float, horizon_seconds: float) -> Prediction:
    """Forecast from one range query's samples, allowing for the lag of the resource's query."""
    prediction = forecast_usage(usage.points, usage.limit, now=now, horizon_seconds=horizon_seconds)
    if prediction.exhaustion is None:
        is_full = usage.resource.collected and usage.limit and usage.current >= _FULL_HEAP_RATIO * usage.limit
        if is_full and prediction.reason is not Reason.STALE:
            return Prediction(Status.EXHAUSTED, Reason.AT_LIMIT, Exhaustion(now, now, now))
        return prediction
    times = (max(now, at - usage.resource.lag_seconds) for at in astuple(prediction.exhaustion))
    return replace(prediction, exhaustion=Exhaustion(*times))
