"""Describe the series behind an alert: its value, its trend and its largest contributor."""

import math
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from incident_commander._core.ports import Series
from incident_commander._facts.forecasting.history import MIN_SAMPLES
from incident_commander._facts.metrics.series import measure_growth
from incident_commander._facts.promql.alert_expression import get_gauge_selector
from incident_commander._facts.snapshot import citing
from incident_commander.api.incident import Alert
from incident_commander.api.statement import Citation

_MIN_MONOTONICITY = 0.8
_IGNORED_LABELS = frozenset(("__name__", "le", "quantile", "instance", "uid", "id"))


def matches_alert(series: Series, alert: Alert) -> bool:
    """Return True if the series and the alert agree on every label that both have."""
    return all(alert.labels.get(name, value) == value for name, value in series.labels.items())


def describe_trend(series: Series) -> str:
    """Describe the latest and earliest value, and the trend if there are enough samples for one."""
    (start, first), (end, last) = series.points[0], series.points[-1]
    values = f"{last:g}" + (f" ({(end - start) / 60:.0f} min earlier it was {first:g})" if end - start >= 60 else "")
    if len(series.points) < MIN_SAMPLES:
        return f"{values}, with too few samples for a forecast ({len(series.points)} of {MIN_SAMPLES})"
    for run in measure_growth(series.points)[-1:]:
        if abs(run.monotonicity) >= _MIN_MONOTONICITY and run.per_hour * (last - first) > 0:
            return f"{values}, {'rising' if run.per_hour > 0 else 'falling'} by {abs(run.per_hour):.3g} per hour"
    return f"{values}, with no steady trend"


def describe_contributors(metric: str, group: Sequence[Series]) -> str:
    """Name up to two label values that contribute twice as much as the next one, or return an empty string."""
    latest = [(s.labels, s.points[-1][1]) for s in group if s.points and 0 <= s.points[-1][1] < math.inf]
    total, leaders = sum(value for _, value in latest), []
    for label in sorted({label for labels, _ in latest for label in labels} - _IGNORED_LABELS):
        sums: dict[str, float] = {}
        for labels, value in latest:
            sums[labels.get(label, "")] = sums.get(labels.get(label, ""), 0) + value
        (name, amount), *others = Counter(sums).most_common()
        if name and others and amount and amount >= 2 * others[0][1]:
            leaders.append(
                (-amount * sum(map(bool, sums.values())), f'{label}="{name[:63]}" has {amount:g} of {total:g}')
            )
    return f"in {metric}, {' and '.join(text for _, text in sorted(leaders)[:2])}" if leaders else ""


def cite_recorded_gauge(alert: Alert, recorded: Mapping[str, Sequence[Series]]) -> Iterator[Citation]:
    """Cite the largest recorded series of the first metric in the alert's expression, if that is a gauge."""
    if (selector := get_gauge_selector(alert)) and (metric := selector.metric):
        group = [
            series
            for name, members in recorded.items()
            for series in members
            if series.points and matches_alert(series, alert)
            if all(
                ({"__name__": name, **series.labels}.get(m.label, "") == m.value) == (m.operator == "=")
                for m in selector.matchers
            )
        ]
        if top := max(group, key=lambda series: series.points[-1], default=None):
            current = [series for series in group if series.points[-1][0] == top.points[-1][0]]
            notes = (describe_trend(top), describe_contributors(metric, current))
            yield citing.cite_series(metric, top, citing.redact_and_truncate("; ".join(filter(None, notes))))
