"""An in-memory time series database with Prometheus' staleness handling."""

import bisect
import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from incident_commander._facts.promql.syntax import Matcher
from incident_rehearsal._simulator.prometheus.labels import Labels, LabelSet

Scraped = tuple[str, Mapping[str, str], float]
"""An exported sample: metric name, labels and value."""
LOOKBACK_SECONDS = 300.0


def label_set(name: str, labels: Mapping[str, str]) -> Labels:
    """Return the sorted labels that identify a series, omitting empty ones."""
    return tuple(sorted([("__name__", name), *((k, v) for k, v in labels.items() if v)]))


@dataclass(slots=True)
class Points:
    """One series."""

    labels: LabelSet
    times: list[float] = field(default_factory=list)
    values: list[float] = field(default_factory=list)
    stale_at: dict[int, float] = field(default_factory=dict)
    """The times of the staleness markers, by the index of the preceding sample."""

    def at(self, moment: float) -> tuple[float, float] | None:
        """Return the latest sample within the lookback window, or None if there is none or it is stale."""
        index = bisect.bisect_right(self.times, moment) - 1
        if index < 0 or self.times[index] <= moment - LOOKBACK_SECONDS:
            return None
        if index in self.stale_at and self.stale_at[index] <= moment:
            return None
        return self.times[index], self.values[index]

    def between(self, after: float, until: float) -> tuple[list[float], list[float]]:
        """Return the times and the values of the samples in ``(after, until]``."""
        low, high = bisect.bisect_right(self.times, after), bisect.bisect_right(self.times, until)
        return self.times[low:high], self.values[low:high]


class Tsdb:
    """All series by metric name."""

    def __init__(self) -> None:
        self._series: dict[str, dict[Labels, Points]] = {}
        self._active_series: dict[str, dict[int, Points]] = {}
        """The series of each job's last scrape, by ``id``."""
        self._series_cache: dict[tuple[str, Labels], Points] = {}
        """Series by metric name and unsorted labels, which avoids sorting on every scrape."""
        self._scraped: dict[str, dict[int, tuple[Scraped, Points]]] = {}
        """The samples of each job's last scrape, by ``id``. Exporters reuse the objects of unchanged samples."""
        self._selected: dict[tuple[Matcher, ...], list[Points]] = {}
        """Cached results of ``select``, cleared when a series is added."""
        self.generation = 0
        """Increases when a series is added or samples are backfilled."""
        self.backfills = 0
        self.last_scrape_at = -math.inf
        """Results for earlier times are final until the next backfill."""

    def append(self, job: str, moment: float, samples: Iterable[Scraped]) -> None:
        """Store one scrape of ``job``. Series of its last scrape that are missing now become stale."""
        if moment < self.last_scrape_at:
            self.generation += 1
            self.backfills += 1
        self.last_scrape_at = moment
        seen: dict[int, Points] = {}
        previous, current = self._scraped.get(job, {}), {}
        for sample in samples:
            key = id(sample)
            entry = current[key] = previous.get(key) or (sample, self._look_up_series(sample))
            points = entry[1]
            if (key := id(points)) not in seen:
                seen[key] = points
                points.times.append(moment)
                points.values.append(sample[2])
        self._scraped[job] = current
        active = self._active_series.get(job, {})
        for key in active.keys() - seen.keys():
            active[key].stale_at[len(active[key].times) - 1] = moment
        self._active_series[job] = seen

    def select(self, matchers: tuple[Matcher, ...]) -> Sequence[Points]:
        """Return the series that satisfy all matchers, in a stable order."""
        series = self._selected.get(matchers)
        if series is None:
            series = self._selected[matchers] = self._search(matchers)
        return series

    def select_between(self, matchers: tuple[Matcher, ...], after: float, until: float) -> list[Points]:
        """Return the matching series that overlap ``(after, until]``. In a long run, most belong to deleted pods."""
        return [points for points in self.select(matchers) if points.times[-1] > after and points.times[0] <= until]

    def _search(self, matchers: tuple[Matcher, ...]) -> list[Points]:
        name = next((m.value for m in matchers if m.label == "__name__" and m.operator == "="), None)
        names = [name] if name is not None else sorted(self._series)
        for matcher in (m for m in matchers if m.label == "__name__"):
            names = [metric for metric in names if matcher.matches({"__name__": metric})]
        rest = [m for m in matchers if m.label != "__name__"]
        candidates = (self._series[metric][key] for metric in names for key in sorted(self._series.get(metric, {})))
        return [points for points in candidates if all(matcher.matches(points.labels) for matcher in rest)]

    def _look_up_series(self, sample: Scraped) -> Points:
        name, labels, _ = sample
        scraped = name, tuple(labels.items())
        points = self._series_cache.get(scraped)
        if points is None:
            points = self._series_cache[scraped] = self._get_or_create_series(label_set(name, labels))
        return points

    def _get_or_create_series(self, key: Labels) -> Points:
        labels = LabelSet(key)
        series = self._series.setdefault(labels["__name__"], {})
        points = series.get(key)
        if points is None:
            points = series[key] = Points(labels)
            self._selected.clear()
            self.generation += 1
        return points
