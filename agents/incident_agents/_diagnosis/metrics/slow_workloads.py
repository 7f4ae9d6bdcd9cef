"""Decide from a workload's own metrics and alerts whether it is slow."""

from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement

_SLOW_FACTOR, _SLOW_INCREASE_MS = 3.0, 40.0
_SUSTAINED_FACTOR, _SUSTAINED_INCREASE_MS = 1.6, 60.0
"""Thresholds for a series with a change point. A smaller factor matters if it is sustained."""
_MIN_ALERT_FACTOR = 2.0
"""An alert about a smaller slowdown reflects a strict threshold rather than a fault."""
_MIN_THROTTLED_RATIO, _THROTTLING_RISE_FACTOR = 0.25, 2.5
_MIN_BASELINE_SECONDS = 300.0
"""Length of history before the slowdown that establishes a baseline."""


def find_slow_workloads(metric_changes: list[Movement]) -> dict[str, list[Movement]]:
    """Return the metrics of workloads with much higher latency or error rates. Measurements override alerts."""
    slow: dict[str, list[Movement]] = {}
    with_latency = {m.subject for m in metric_changes if m.measure is Measure.LATENCY and not m.alerted}
    has_alert = any(m.alerted for m in metric_changes)
    for m in metric_changes:
        if m.subject.startswith("Node/") or (m.passes and not has_alert):
            continue
        negligible = m.before is not None and m.rise_factor < _MIN_ALERT_FACTOR and m.increase < _SLOW_INCREASE_MS
        alerted = m.alerted and not negligible and not (m.before is None and m.subject in with_latency)
        severe = m.rise_factor >= _SLOW_FACTOR and m.increase >= _SLOW_INCREASE_MS
        sustained = m.change is not None and m.rise_factor >= _SUSTAINED_FACTOR and m.increase >= _SUSTAINED_INCREASE_MS
        is_slow = m.measure is Measure.LATENCY and (alerted or severe or sustained)
        is_failing = (m.measure is Measure.SUCCESS and (m.alerted or m.increase < -0.1)) or (
            m.measure is Measure.ERRORS and (m.alerted or (m.rise_factor >= _SLOW_FACTOR and m.increase > 0.1))
        )
        if is_slow or is_failing:
            slow.setdefault(m.subject, []).append(m)
    return slow


def find_observable(metrics: list[Movement]) -> frozenset[str]:
    """Return the workloads with latency metrics or, if there are none, all subjects with any metric.

    A constant latency of zero is ignored: it comes from non-HTTP services such as caches and databases.
    """
    with_latency = {m.subject for m in metrics if m.measure is Measure.LATENCY and not m.alerted and m.peak > 0}
    return frozenset(with_latency or {m.subject for m in metrics})


def find_slow_throttled_workloads(metric_changes: list[Movement]) -> frozenset[str]:
    """Return the slow workloads that were heavily throttled throughout their series, as new pods have no baseline.

    Workloads that were equally throttled while still fast are excluded.
    """
    slow, refs = find_slow_workloads(metric_changes), set[str]()
    for throttling in metric_changes:
        if (
            throttling.measure is Measure.THROTTLING
            and throttling.points
            and throttling.after >= _MIN_THROTTLED_RATIO
            and throttling.rise_factor < _THROTTLING_RISE_FACTOR
        ):
            latencies = [m for m in slow.get(throttling.subject, ()) if m.measure is Measure.LATENCY]
            if latencies and not any(
                m.change is not None and throttling.points[0][0] < m.change.at - _MIN_BASELINE_SECONDS
                for m in latencies
            ):
                refs.add(throttling.subject)
    return frozenset(refs)
