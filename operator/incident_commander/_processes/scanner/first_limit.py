"""Choose the limit that a container reaches first, so that one leak does not open several Incidents. Pure."""

import math
from collections import defaultdict
from collections.abc import Iterable

from incident_commander._facts.forecasting.result import Status
from incident_commander._facts.forecasting.workloads import are_rival_limits, identify_pod_owner
from incident_commander._processes.scanner.sampling import TrackedSeries

_MAX_TIME_SHARE = 0.75
"""A limit displaces the one that was reported if it leaves less than this fraction of its time."""


def select_first_limits(tracked: Iterable[TrackedSeries], now: float) -> list[TrackedSeries]:
    """Return the series with a warning, except those whose container reaches another limit earlier."""
    workloads: dict[tuple[str, str], list[TrackedSeries]] = defaultdict(list)
    for series in tracked:
        if series.status is Status.WARNING:
            workloads[identify_pod_owner(series.labels)].append(series)
    selected = []
    for warnings in workloads.values():
        first: dict[tuple[str, str], TrackedSeries] = {}
        for series in sorted(warnings, key=lambda series: _rank(series, now)):
            if not any(are_rival_limits(series.resource, series.labels, s.resource, s.labels) for s in first.values()):
                first.setdefault((series.resource.name, series.labels.get("container", "")), series)
                selected.append(series)
    return selected


def _rank(series: TrackedSeries, now: float) -> float:
    """Return the seconds left, discounted so that close forecasts do not take turns.

    If a restart may be automatic, the time until its threshold counts, so that a limit whose restart needs approval
    does not displace a restart that would have come in time.
    """
    seconds = max(0.0, series.exhaustion.expected - now) if series.exhaustion else math.inf
    rule, headroom = series.resource.restart, series.limit - series.current
    if rule and rule.automatic and headroom > 0:
        seconds *= max(0.0, rule.usage_ratio * series.limit - series.current) / headroom
    return seconds * _MAX_TIME_SHARE if series.was_first else seconds
