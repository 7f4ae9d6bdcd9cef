"""Merge a queue's scrapes into the intervals at which its values really change. Pure.

An exporter may repeat a cached result, and a consumer may commit its offsets rarely. The scrapes between two updates
show no consumption, but are no stall until the next update is overdue.
"""

import math
from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from statistics import median_high

from incident_commander._facts.metrics.queues.counts import MIN_MESSAGES, QueueInterval

_PACE_UPDATES, _MIN_PACE_UPDATES = 5, 3
"""The pace is the median gap of the last updates. Two long gaps may be outages, but three are a rhythm."""
_MAX_PACE_SECONDS, _MAX_IDLE_PACE_SECONDS = 600, 120
_OVERDUE_RATIO = 1.5
_COMPLETE = 0.9

_Run = Sequence[QueueInterval]


def merge_updates(intervals: Sequence[QueueInterval]) -> list[QueueInterval]:
    """Return intervals that each end with an update or lack an overdue one. The time since the last one is left out."""
    return _merge(_merge(intervals, lambda interval: float(not interval.is_repeated)), _measure_commits)


def _measure_commits(interval: QueueInterval) -> float:
    """Return the fraction of the consumers that reported their progress. A sum over a period is always complete."""
    if interval.committed_ratio is not None:
        return interval.committed_ratio
    return float(bool(interval.consumed or interval.period_seconds))


def _merge(intervals: Sequence[QueueInterval], measure: Callable[[QueueInterval], float]) -> list[QueueInterval]:
    """Merge the intervals of each update. ``measure`` returns how much of an update an interval contains."""
    runs = list(_split(intervals, measure))
    complete = [index for index, (_, is_complete) in enumerate(runs) if is_complete and index]  # The first was cut.
    is_periodic = any(interval.period_seconds or interval.committed_ratio is not None for interval in intervals)
    if not is_periodic and sum(len(runs[index][0]) > 1 for index in complete) < _MIN_PACE_UPDATES:
        return list(intervals)  # The source changes with every scrape, so a missing update is overdue at once.
    gaps, merged = [_measure_gap(runs[index][0]) for index in complete], []
    for index, (run, is_complete) in enumerate(runs):
        recent = gaps[max(0, bisect_left(complete, index) - _PACE_UPDATES) :][:_PACE_UPDATES]
        pace = min(median_high(recent), _MAX_PACE_SECONDS) if len(recent) >= _MIN_PACE_UPDATES else 0.0
        if run[-1].consumed is None:
            merged.append(run[-1])
        else:
            merged += map(_combine, _divide(run, max(pace, run[-1].period_seconds), is_complete=is_complete))
    return merged


def _split(
    intervals: Iterable[QueueInterval], measure: Callable[[QueueInterval], float]
) -> Iterator[tuple[_Run, bool]]:
    """Yield the runs of counted intervals up to each update, and whether it came. Other intervals stay alone."""
    run: list[QueueInterval] = []
    progress = 0.0
    for interval in intervals:
        if interval.consumed is None:
            yield from [(run, False)] if run else []
            yield [interval], False
            run, progress = [], 0.0
            continue
        run.append(interval)
        progress += measure(interval)
        if progress >= _COMPLETE:
            yield run, True
            run, progress = [], 0.0
    if run:
        yield run, False


def _measure_gap(run: _Run) -> float:
    """Return the time up to an update, or zero for a long pause that only shows that no message arrived."""
    has_waited = any((interval.backlog or 0) > MIN_MESSAGES for interval in run[:-1])
    seconds = _add_seconds(run)
    return seconds if has_waited or run[-1].period_seconds or seconds <= _MAX_IDLE_PACE_SECONDS else 0.0


def _divide(run: _Run, pace: float, *, is_complete: bool) -> list[_Run]:
    """Return a punctual update whole, and cut the wait for an overdue one into parts of the usual length."""
    waiting = run[:-1] if is_complete else run
    if len(waiting) < 2 or _add_seconds(waiting) <= _OVERDUE_RATIO * pace:
        return [run] if is_complete else []
    parts: list[list[QueueInterval]] = [[]]
    for interval in run:
        if parts[-1] and _add_seconds(parts[-1]) >= pace:
            parts.append([])
        parts[-1].append(interval)
    if _add_seconds(parts[-1]) < pace:
        rest = parts.pop()
        parts[-1] += rest if is_complete else []
    return [*parts]


def _combine(run: _Run) -> QueueInterval:
    """Add up the counts. If they are estimates, the newest describes the whole time, and the others repeat an older."""
    last, seconds = run[-1], _add_seconds(run)
    if len(run) == 1:
        return last

    def add(counts: Sequence[float | None]) -> float | None:
        if counts[-1] is None:
            return None
        return counts[-1] * seconds / last.seconds if last.period_seconds else math.fsum(filter(None, counts))

    return replace(
        last,
        consumed=add([interval.consumed for interval in run]),
        produced=add([interval.produced for interval in run]),
        dead_lettered=add([interval.dead_lettered for interval in run]),
        committed_ratio=add([interval.committed_ratio for interval in run]),
        seconds=seconds,
        unreported_seconds=0.0 if last.period_seconds else last.seconds,
    )


def _add_seconds(run: _Run) -> float:
    return sum(interval.seconds for interval in run)
