"""Divide the series of a workload's pods into lifetimes, one for each run of a container."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import pairwise

import numpy as np

from incident_commander._facts.forecasting.history import Floats, clean_points
from incident_commander._facts.forecasting.usage import LabelledPoints, Usage
from incident_commander._facts.forecasting.workloads import identify_workload

LEVEL_TOLERANCE = 0.02
"""Levels that differ by less than this fraction of the limit are the same."""
_MIN_DROP = 0.05
_MIN_FATAL_RISE = 0.1
_MAX_SAFE_LEVEL = 0.95
"""Usage also stays level when a resource has run out."""
_MIN_HOLD_SECONDS, _MIN_HOLD_SHARE = 120.0, 0.25
_MIN_MISSED_RISE = 0.1
"""A final plateau also counts if the earlier growth would have added this fraction of the limit during it."""
_MAX_STEP_SECONDS = 300.0
"""A heap also stays level between two collections, so a level that it passed this soon was not a plateau."""
_SCRAPE_LAG_SECONDS = 150.0
"""How far a pod's exporters may disagree about time, and how long a dead container's last sample is repeated."""


@dataclass(frozen=True)
class Lifetime:
    """The usage of one container from its start, or the start of the history. ``limit`` is its last known limit."""

    pod: str
    points: Floats
    limit: float
    has_crashed: bool = False
    is_collected: bool = False
    has_ended: bool = False

    @property
    def start(self) -> float:
        """The time of the first sample."""
        return float(self.points[0, 0])

    @property
    def end(self) -> float:
        """The time of the last sample."""
        return float(self.points[-1, 0])

    @property
    def peak(self) -> float:
        """The highest usage."""
        return float(self.points[:, 1].max())

    @cached_property
    def settled_level(self) -> float | None:
        """The highest level that usage reached and then did not pass for a good part of the lifetime, if any.

        That covers a plateau, a sawtooth and a finished batch.
        """
        times, peaks = self.points[:, 0], np.maximum.accumulate(self.points[:, 1])
        passed = np.searchsorted(peaks, peaks + LEVEL_TOLERANCE * self.limit, side="right")
        held_seconds = times[passed - 1] - times
        is_held, is_final = held_seconds >= _MIN_HOLD_SHARE * (self.end - self.start), passed == len(times)
        if self.is_collected:
            is_held &= is_final | (held_seconds > _MAX_STEP_SECONDS)
        elif self.has_ended and not self.has_crashed:
            missed_rise = held_seconds * (peaks - peaks[0]) / np.maximum(times - self.start, 1)
            is_held |= is_final & (missed_rise >= _MIN_MISSED_RISE * self.limit)
        levels = peaks[passed - 1][is_held & (held_seconds >= _MIN_HOLD_SECONDS)]
        levels = levels[levels < _MAX_SAFE_LEVEL * self.limit]
        return float(levels.max()) if len(levels) else None

    @property
    def has_grown_to_death(self) -> bool:
        """Whether the container crashed at the top of a rise, unlike a crash at start-up or on a plateau."""
        floor = max(self.settled_level or 0, float(self.points[0, 1]))
        return (
            self.has_crashed
            and self.end - self.start >= _MIN_HOLD_SECONDS
            and self.points[-1, 1] >= max(floor + _MIN_FATAL_RISE * self.limit, self.peak - _MIN_DROP * self.limit)
        )


class WorkloadHistory:
    """The lifetimes of one resource. Series may be given at several resolutions, and in any order.

    ``restarts`` are the results of ``build_restarts_resource``. Samples after ``now`` are ignored.
    """

    def __init__(self, usages: Iterable[Usage], restarts: Iterable[LabelledPoints], now: float) -> None:
        self._now = now
        self._usages: dict[tuple[str, ...], dict[str, list[Usage]]] = defaultdict(lambda: defaultdict(list))
        for usage in usages:
            self._usages[identify_workload(usage.resource, usage.labels)][usage.labels.get("pod", "")].append(usage)
        self._counters: dict[tuple[str, ...], dict[str, list[Floats]]] = defaultdict(lambda: defaultdict(list))
        self._containers: dict[tuple[str, ...], set[str]] = defaultdict(set)
        for labels, points in restarts:
            self._counters[_identify_container(labels)][labels.get("uid", "")].append(clean_points(points))
            self._containers[_identify_container(labels)[:2]].add(labels.get("container", ""))
        self._lifetimes: dict[tuple[tuple[str, ...], float], list[Lifetime]] = {}

    def list_lifetimes(self, usage: Usage, limit: float) -> Sequence[Lifetime]:
        """Return the workload's lifetimes, ordered by start time. ``limit`` is the default for an unknown limit."""
        workload = identify_workload(usage.resource, usage.labels)
        if (workload, limit) not in self._lifetimes:
            lifetimes = (each for parts in self._usages[workload].values() for each in self._split(parts, limit))
            self._lifetimes[workload, limit] = sorted(lifetimes, key=lambda lifetime: lifetime.start)
        return self._lifetimes[workload, limit]

    def _split(self, parts: Sequence[Usage], default_limit: float) -> Iterator[Lifetime]:
        """Cut one pod's series where its usage fell at a restart or replacement."""
        rows = np.concatenate([np.column_stack([part.points, part.limits]) for part in parts])
        rows = rows[np.unique(rows[:, 0], return_index=True)[1]]
        rows = rows[rows[:, 0] <= self._now]
        limits = np.where(rows[:, 2] > 0, rows[:, 2], default_limit)
        times, drops = rows[1:, 0], -np.diff(rows[:, 1]) / limits[:-1]
        crashed_before = {len(rows): False}
        for after, until, is_crash in self._iter_starts(parts[0].labels):
            nearby = drops * ((times > after - _SCRAPE_LAG_SECONDS) & (rows[:-1, 0] < until + _SCRAPE_LAG_SECONDS))
            if nearby.max(initial=0) >= _MIN_DROP:
                crashed_before[int(nearby.argmax()) + 1] = is_crash
        for first, stop in pairwise([0, *sorted(crashed_before)] if len(rows) else ()):
            points = rows[first:stop, :2]
            has_ended = bool(stop < len(rows) or points[-1, 0] < self._now - _SCRAPE_LAG_SECONDS / 2)
            if has_ended:
                points = _trim_repeats(points)
            pod, limit = parts[0].labels.get("pod", ""), float(limits[stop - 1])
            yield Lifetime(pod, points, limit, crashed_before[stop], parts[0].resource.collected, has_ended)

    def _iter_starts(self, labels: Mapping[str, str]) -> Iterator[tuple[float, float, bool]]:
        """Yield the periods in which the container started, and whether that was a restart within the same pod.

        A series without a container label may belong to any of the pod's containers.
        """
        namespace, pod, container = _identify_container(labels)
        for name in [container] if container else sorted(self._containers[namespace, pod]):
            yield from self._iter_counter_starts(self._counters[namespace, pod, name])

    def _iter_counter_starts(self, by_uid: Mapping[str, Sequence[Floats]]) -> Iterator[tuple[float, float, bool]]:
        counters = (clean_points(np.concatenate(parts)) for parts in by_uid.values())
        pods = [counter for counter in (each[each[:, 0] <= self._now] for each in counters) if len(counter)]
        for old, new in pairwise(sorted(pods, key=lambda counter: counter[0, 0])):
            yield old[-1, 0], new[0, 0], False
        for counter in pods:
            for index in np.flatnonzero(np.diff(counter[:, 1]) > 0):
                yield counter[index, 0], counter[index + 1, 0], True


def _identify_container(labels: Mapping[str, str]) -> tuple[str, ...]:
    return tuple(labels.get(label, "") for label in ("namespace", "pod", "container"))


def _trim_repeats(points: Floats) -> Floats:
    """Remove the repetitions of a dead container's last sample, which would look like a plateau."""
    is_repeat = (points[:, 1] == points[-1, 1]) & (points[:, 0] >= points[-1, 0] - _SCRAPE_LAG_SECONDS)
    return points[: int(np.flatnonzero(~is_repeat).max(initial=-1)) + 2]
