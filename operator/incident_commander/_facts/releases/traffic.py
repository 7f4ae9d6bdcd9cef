"""Arrange the request series of a workload, its dependencies and its callers in equal intervals. Pure."""

import math
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise

import numpy as np

from incident_commander._facts.changes.edits import Interval
from incident_commander._facts.metrics.requests.catalogue import Shape
from incident_commander._facts.metrics.service.history import RequestSeries
from incident_commander._facts.releases.release import BASELINE, Release
from incident_commander._facts.releases.statistics import Table

MIN_STEP_SECONDS = 15
_MAX_PROBE_TARGETS = 3


@dataclass(frozen=True, slots=True)
class Traffic:
    """One source's counts in equal intervals from ``start``, by pod. A proxy's are under the empty name."""

    source: str
    start: float
    step: int
    pods: Mapping[str, Table]
    has_errors: bool = True
    is_smoothed: bool = False
    """Whether latency is a moving average, which stays high long after a warm-up."""
    is_probe: bool = False
    client_errors: Sequence[float] = ()
    """The 4xx responses of all pods in each interval. Empty if there are none."""
    lag: int = MIN_STEP_SECONDS
    """How long before an interval's end its scrapes can have happened."""

    def locate(self, at: float) -> int:
        """Return the index of the interval that contains a Unix time."""
        return math.floor((at - self.start) / self.step + 1e-6)

    def add_up(self, prefix: str = "", *, matching: bool = True) -> Table:
        """Sum the pods whose names start with ``prefix``, or all the others."""
        total = np.zeros_like(next(iter(self.pods.values())))
        for pod, table in self.pods.items():
            if pod.startswith(prefix) == matching:
                total += table
        total[:, 4] = total[:, 4] > 0
        return total


@dataclass(frozen=True, slots=True)
class Dependency:
    """A workload that the released one calls. ``outage`` is a period in which it had no ready pod."""

    name: str
    traffic: Sequence[Traffic] = ()
    outage: Interval | None = None


@dataclass(frozen=True, slots=True)
class Caller:
    """A workload whose requests pass through the released one. ``dependencies`` are its other callees."""

    name: str
    traffic: Sequence[Traffic]
    dependencies: Sequence[Dependency] = ()
    changed_at: float = math.inf
    """When it or another of its callees changed too. From then on, its requests do not judge the release."""


def split_probes(series: RequestSeries) -> list[RequestSeries]:
    """Return a series for each of a probe's targets, the worst first, so that the others do not dilute it."""
    if series.source.shape is not Shape.PROBE:
        return [series]
    targets = defaultdict(list)
    for interval in series.intervals:
        targets[interval.pod].append(replace(interval, pod=""))
    ranked = sorted(targets.values(), key=lambda intervals: -sum(i.failures + i.client_errors for i in intervals[-3:]))
    return [RequestSeries(series.source, intervals) for intervals in ranked[:_MAX_PROBE_TARGETS]]


def tabulate(series: RequestSeries, release: Release, end: float) -> Traffic:
    """Arrange counts in steps that contain a scrape of every pod, and end with the first scrape of the release."""
    source, intervals = series.source, series.intervals
    scrapes = sorted((interval.pod, interval.end) for interval in intervals)
    gaps = [later - earlier for (pod, earlier), (other, later) in pairwise(scrapes) if pod == other]
    step = round(np.quantile(gaps or [MIN_STEP_SECONDS], 0.8, method="higher"))
    later = [interval for interval in intervals if interval.end > release.at.timestamp()]
    new = [interval for interval in later if interval.pod.startswith(release.new_pod_prefix)] or later
    phase = new[0].end % step if new else 0
    start = ((release.at - BASELINE).timestamp() - phase) // step * step + phase
    client_errors = [0.0] * math.ceil((end - start) / step)
    tables: dict[str, Table] = defaultdict(lambda: np.zeros((len(client_errors), 5)))
    for interval in intervals:
        index = math.ceil((interval.end - start) / step) - 1
        tables[interval.pod][index] += (
            interval.failures,
            interval.requests,
            interval.latency_seconds,
            interval.timed,
            1,
        )
        client_errors[index] += interval.client_errors
    opening = (interval for interval in new if interval.end <= new[0].end + step)
    return Traffic(
        source.name,
        start,
        step,
        dict(tables),
        has_errors=series.shows_failures and not source.flaw,
        is_smoothed=source.shape is Shape.MOVING_AVERAGE,
        is_probe=source.shape is Shape.PROBE,
        client_errors=client_errors if any(client_errors) else (),
        lag=MIN_STEP_SECONDS + round(max(((phase - interval.end) % step for interval in opening), default=0)),
    )
