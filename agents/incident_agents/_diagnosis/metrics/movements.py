"""Compare workload and node metrics with their own history, independently of exporter naming.

The baseline is the period before a series' change point or, without one, before the first alert. An alert is itself
treated as a change, with values only if its annotations include them.
"""

import math
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

import numpy as np

from incident_agents._diagnosis.case import Case, cached_per_case, filter_problem_alerts
from incident_agents._diagnosis.metrics.exporters import (
    Reading,
    as_counters,
    drop_corrupt_points,
    get_metric_name,
    get_readings,
    join_replaced_pods,
)
from incident_agents._diagnosis.metrics.measures import Measure, get_millisecond_factor, is_ratio, measure_of
from incident_agents._diagnosis.metrics.subjects import Subjects, get_subject_resolver
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Series
from incident_commander._facts.intake.severity import get_severity
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.series import (
    Change,
    Points,
    Window,
    compute_rates,
    detect_change_in_arrays,
    inline,
    to_arrays,
)
from incident_commander._facts.metrics.series.changes import MIN_AFTER
from incident_commander._facts.metrics.series.samples import Array, median, quantiles
from incident_commander._facts.snapshot import citing
from incident_commander.api.incident import Alert
from incident_commander.api.statement import Citation, Severity

DETAIL_SEPARATOR = ", 90th percentile"
"""Starts the part of a metric citation that short reports omit."""
_COUNTERS = ("_total", "_count", "_sum")
"""Suffixes of counters, which are analysed as per-second rates."""
_MIN_BEFORE = 3
_MIN_VARIATION = 1.2
_MAX_SPIKE_AGE_SECONDS = 600.0
"""A spike that ended longer ago is ignored."""


@dataclass(frozen=True, slots=True)
class Movement:
    """One measure of a workload or node (``subject``), before and after the symptom started.

    If ``alerted``, the source is an alert and the values come from its annotations ("0.1 -> 7"). ``before`` is None if
    they contain none.
    """

    measure: Measure
    name: str
    subject: str
    before: float | None
    after: float
    peak: float
    cite: Callable[[], Citation]
    """Builds the citation lazily, since most movements are never reported."""
    alerted: bool = False
    change: Change | None = None
    """The detected change point; None if there is none or the source is an alert."""
    since: float | None = None
    """The boundary between before and after, in Unix seconds."""
    points: Points = ()
    """Points for display. Like ``unit``, ``description`` and ``change``, they use the series' original unit."""
    unit: str = ""
    description: str = ""
    """A description of the change."""
    labels: Mapping[str, str] = field(default_factory=dict)
    """The labels of the source series."""

    @property
    def citation(self) -> Citation:
        """A citation of the series or alert, with its values."""
        return self.cite()

    @property
    def rise_factor(self) -> float:
        """The ratio of ``after`` to ``before``; 1 for an alert without values."""
        if self.before is None:
            return 1.0
        floor = _FLOORS.get(self.measure, 1e-9)
        if self.measure is Measure.RETRANSMISSIONS and self.unit == "ratio":
            floor = _NORMAL_RETRANSMIT_RATIO
        return self.after / max(self.before, floor)

    @property
    def increase(self) -> float:
        """The absolute increase."""
        return self.after - (self.before or 0.0)

    @property
    def passes(self) -> bool:
        """Whether the value is still falling and over halfway back to its baseline.

        Windowed averages lag, so the underlying spike has probably ended.
        """
        values = [value for _, value in self.points[-_RECOVERY_POINTS:]]
        if self.change is None or len(values) < _RECOVERY_POINTS or sorted(values, reverse=True) != values:
            return False
        peak = max(value for _, value in self.points)
        return values[-1] - self.change.before < (peak - self.change.before) / 2


_RECOVERY_POINTS = 5
"""Consecutive falling values that indicate recovery."""
_NORMAL_RETRANSMIT_RATIO = 0.0005
"""The TCP retransmission ratio of a healthy network."""
_FLOORS = {
    Measure.CPU: 0.005,
    Measure.THROTTLING: 0.01,
    Measure.LATENCY: 1.0,
    Measure.RETRANSMISSIONS: 0.1,
    Measure.COLLECTING: 0.01,
}


@cached_per_case
def list_metric_changes(case: Case) -> list[Movement]:
    """Return a Movement for every workload and node series and alert, including unchanged series."""
    subjects = get_subject_resolver(case)
    onset = _first_alert_time(case)
    results = [m for reading in list_readings(case) if (m := _measure_movement(reading, onset)) is not None]
    highest: dict[tuple[str, Measure], float] = {}
    for m in results:
        highest[m.subject, m.measure] = max(m.rise_factor, highest.get((m.subject, m.measure), 0.0))
    # Skip alerts whose metric is unchanged: they have probably been firing for weeks.
    return [
        *results,
        *(
            m
            for m in _convert_alerts(case, subjects)
            if highest.get((m.subject, m.measure), _MIN_VARIATION) >= _MIN_VARIATION
        ),
    ]


@cached_per_case
def list_readings(case: Case) -> list[Reading]:
    """Return every series of a workload or node as a known measure in its standard unit."""
    subjects = get_subject_resolver(case)
    units = {name: measured.query.unit for name, measured in case.evidence.metrics.items()}
    recorded = get_counters(case)
    derived, used = get_readings(recorded, subjects.resolve)
    others = [
        _classify_series(name, series, subjects, units.get(name, ""))
        for name, group in recorded.items()
        for series in group
        if get_metric_name(name, series) not in used
    ]
    return list(join_replaced_pods([*derived, *(reading for reading in others if reading is not None)]))


def find_error_ratios(case: Case) -> list[Movement]:
    """Return the movements of request error ratios (0 to 1)."""
    errors = (m for m in list_metric_changes(case) if m.measure is Measure.ERRORS and not m.alerted)
    return [m for m in errors if m.unit == "ratio" or "ratio" in m.name]


@cached_per_case
def get_counters(case: Case) -> Mapping[str, Sequence[Series]]:
    """Return all series by name, with corrupt points dropped and saved rates converted back to counters."""
    series = case.evidence.series
    return {name: as_counters(name, [drop_corrupt_points(s) for s in group]) for name, group in series.items()}


def _first_alert_time(case: Case) -> float | None:
    incident_alerts = case.incident.spec.alerts if case.incident is not None else []
    starts = [a.starts_at for a in (*case.evidence.alerts, *incident_alerts)]
    return min(starts).timestamp() if starts else None


def _classify_series(name: str, series: Series, subjects: Subjects, unit: str) -> Reading | None:
    """Build a Reading by classifying the metric's name. Return None if the measure or subject is unknown."""
    metric = get_metric_name(name, series)
    measure = measure_of(metric)
    subject = subjects.resolve(series.labels) if measure is not None else ""
    if measure is None or not subject or (measure is Measure.LATENCY and metric.endswith(_COUNTERS)):
        return None  # the rate of a duration counter is not a latency
    points = compute_rates(series.points) if metric.endswith(_COUNTERS) else series.points
    unit = unit or ("ratio" if metric.endswith("_ratio") else "")
    factor = get_millisecond_factor(metric) if measure is Measure.LATENCY else None
    if factor is not None:
        points, unit = [(t, v * factor) for t, v in points], "ms"
    if measure is Measure.CPU and subject.startswith("Node/") and is_ratio(metric, points):
        points, unit = [(t, 100 * v) for t, v in points], "percent"
    return Reading(measure, subject, points, unit, name, series)


def _measure_movement(reading: Reading, onset: float | None) -> Movement | None:
    """Compare a series' level before and after it changed. Return None if it has too few points.

    The boundary is the detected change point, else ``onset`` (the first alert's start). The midpoint is used if there
    is neither, or if one side would have too few points.
    """
    points = reading.points
    times, values = to_arrays(points)
    if len(values) < 2 * _MIN_BEFORE:
        return None
    change = (
        detect_change_in_arrays(times, values) or _find_recent_spike(times, values) if _has_variation(values) else None
    )
    cut = change.at if change is not None else onset
    if cut is None or not _MIN_BEFORE <= int(np.searchsorted(times, cut)) <= len(times) - _MIN_BEFORE:
        cut = float(times[len(times) // 2])
    since = values[times >= cut]
    low, high = (change.before, change.after) if change is not None else (median(values[times < cut]), median(since))
    peak = float(np.sort(since)[math.floor(0.9 * (len(since) - 1))])
    factor, unit = _display_unit(reading.name, reading.unit)
    description = f"{low / factor:.4g} before, {high / factor:.4g} {unit}".rstrip() + " since"
    if change is not None:
        change = replace(change, before=change.before / factor, after=change.after / factor)
        description = change.describe(unit)

    def cite() -> Citation:
        before = f"; earlier samples are from replaced pod {reading.replaced}" if reading.replaced else ""
        shown = f"{description}{DETAIL_SEPARATOR} since {peak / factor:.4g} {inline(points, at=cut)}{before}"
        return citing.cite_series(reading.name, reading.source, shown)

    return Movement(
        reading.measure,
        reading.name,
        reading.subject,
        low,
        high,
        peak,
        cite,
        labels=reading.source.labels,
        change=change,
        since=cut,
        points=points if factor == 1.0 else [(t, v / factor) for t, v in points],
        unit=unit,
        description=description,
    )


def _display_unit(name: str, unit: str) -> tuple[float, str]:
    """Return the divisor and unit that convert normalised milliseconds back to the series' original unit."""
    factor = get_millisecond_factor(name) if unit == "ms" else None
    return (factor, _UNITS[factor]) if factor is not None else (1.0, unit)


_UNITS = {1e3: "s", 1.0: "ms", 1e-3: "µs", 1e-6: "ns"}


def _find_recent_spike(times: Array, values: Array) -> Change | None:
    """Detect a spike that subsided within the last ten minutes."""
    middle = sum(quantiles(values, 0.05, 0.95)) / 2
    last = int(np.flatnonzero(values >= middle)[-1])
    if len(values) - 1 - last < _MIN_BEFORE or times[-1] - times[last] > _MAX_SPIKE_AGE_SECONDS:
        return None  # still ongoing, or too old
    return detect_change_in_arrays(times, values, Window(float(times[0]), float(times[last])))


def _has_variation(values: Array) -> bool:
    """Return True if the series varies enough to matter to any analyser."""
    low, high = quantiles(values, 0.05, 0.95)
    # In a long series, a recent surge lies entirely above the upper quantile.
    return max(high, float(values[-MIN_AFTER:].min())) > _MIN_VARIATION * low or low < 0


def _convert_alerts(case: Case, subjects: Subjects) -> Iterator[Movement]:
    """Treat each alert about a known measure of a workload or node as a change in that measure."""
    for alert in filter_problem_alerts(case.evidence.alerts):
        measure, subject = measure_of(_alert_keywords(alert)), subjects.resolve(alert.labels)
        # Info alerts do not indicate a fault: most containers are throttled occasionally.
        if measure is not None and subject and get_severity(alert.labels) is not Severity.INFO:
            before, after = _parse_alert_values(alert)
            yield Movement(
                measure, alert.name, subject, before, after, after, partial(citing.cite_alert, alert), alerted=True
            )


_ARROW = re.compile(
    r"(?P<before>\d{1,12}(?:\.\d{1,6})?)[^\d\n>]{0,16}(?:->|→)[^\d\n]{0,16}(?P<after>\d{1,12}(?:\.\d{1,6})?)"
)


def _parse_alert_values(alert: Alert) -> tuple[float | None, float]:
    """Parse the first "before -> after" pair in an alert's annotations."""
    for text in alert.annotations.values():
        if (match := _ARROW.search(text[:500])) is not None:
            return float(match["before"]), float(match["after"])
    return None, 0.0


def _alert_keywords(alert: Alert) -> str:
    """Return the alert's name and descriptive label values, for classification."""
    more = [v for k, v in alert.labels.items() if k in ("signal", "type", "metric", "reason", "resource", "category")]
    return " ".join([alert.name, *more])


def is_new(workload: Workload, movement: Movement) -> bool:
    """Return True if all pods started around or after the series' start, so rising traffic is normal ramp-up."""
    first = movement.points[0][0] if movement.points else 0.0
    starts = [fields.moment(pod, "status", "startTime") for pod in workload.active_pods]
    return bool(starts) and all(at is not None and at.timestamp() > first - _RATE_WINDOW_SECONDS for at in starts)


_RATE_WINDOW_SECONDS = 300.0
"""The window of rate queries."""
