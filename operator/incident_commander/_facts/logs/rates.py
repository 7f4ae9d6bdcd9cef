"""Decide whether a log message became more frequent, with an exact test on its counts.

At a constant rate, each occurrence falls after a given time with a probability equal to the fraction of the observed
time that lies after it. The number of such occurrences is therefore binomial, however rare the message is.
"""

import enum
import math
import re
from bisect import bisect_left, bisect_right
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import cached_property
from itertools import pairwise

from incident_commander._facts.logs.errors import parse_http_status
from incident_commander._facts.logs.times import has_time_zone
from incident_commander._facts.logs.transcript import IndexedLog, LineGroup

MIN_RISE_FACTOR = 2.0
MAX_RATE_FACTOR = 3
"""Retries and sampling make an error up to this much more or less frequent than the requests that it fails."""
_MAX_LOAD_FACTOR = 5
"""A pod's chronic errors follow its load, which a peak or a scale-down multiplies by up to this much."""
_MAX_P_VALUE = 0.01
_MIN_BASELINE_SECONDS = 30
_SPLITS = (0.0, 0.5, 0.75, 0.9)
"""The times at which a rise is tested, as fractions of the period since the earliest possible onset."""
_MAX_MISSED_INTERVALS = 5
_MAX_BLANK_LINES = 10
_RECENT_SECONDS, _MIN_EARLIER_SECONDS, _MIN_RATE_SECONDS = 1800, 900, 10
_WESTERN_OFFSETS = frozenset(timedelta(hours=hours) for hours in range(-10, -2))
_VARIABLE = re.compile(r"\b[0-9a-f-]{32,36}\b|\b[^\W\d]*+\d\w*")


class Trend(enum.Enum):
    """How a message's rate after an onset compares with its rate before."""

    UNKNOWN = enum.auto()
    """No log covers the time before the onset."""
    RISEN = enum.auto()
    SPORADIC = enum.auto()
    """It has not risen beyond chance, but is not seen to recur on both sides of the onset."""
    CHRONIC = enum.auto()


@dataclass(frozen=True, slots=True)
class Occurrences:
    """The ascending Unix ``times`` of a message, and the (start, end) ``windows`` in which it could have been seen."""

    times: Sequence[float]
    windows: Sequence[tuple[float, float]]

    def measure_exposure(self, until: float = math.inf) -> float:
        """Return the seconds observed before a time, summed over the logs."""
        return sum(max(0.0, min(end, until) - start) for start, end in self.windows)

    def measure_rate(self, since: float) -> float:
        """Return the occurrences per second in an average log, from a time onwards."""
        exposure = self.measure_exposure() - self.measure_exposure(since)
        return (len(self.times) - bisect_left(self.times, since)) / max(exposure, 1.0)

    def is_flat(self) -> bool:
        """Return True if the rate has never risen by more than load explains. A log's start may precede its traffic."""
        start = min(start for start, _ in self.windows) + _MIN_BASELINE_SECONDS
        windows = [(max(start, first), max(start, last)) for first, last in self.windows]
        later = Occurrences([at for at in self.times if at >= start], windows)
        return later.assess_trend(start + _MIN_BASELINE_SECONDS, _MAX_LOAD_FACTOR) is not Trend.RISEN

    def has_risen(self, at: float, min_factor: float = MIN_RISE_FACTOR) -> bool:
        """Return True if the rate from ``at`` is at least ``min_factor`` times the earlier rate, beyond chance."""
        exposure, total = self.measure_exposure(at), self.measure_exposure()
        before = bisect_left(self.times, at)
        after = len(self.times) - before
        if not after or not exposure or after * exposure < min_factor * before * (total - exposure):
            return False
        # Lines in one second, such as retries, are not independent. Count in bursts of the usual size.
        sample = self.times[:before] or self.times
        bursts = len(set(map(int, sample))) / len(sample)
        late = max(1, round(after * bursts))
        return _compute_binomial_cdf(round(before * bursts), late, exposure / total) < _MAX_P_VALUE

    def assess_trend(self, onset: float, min_factor: float = MIN_RISE_FACTOR) -> Trend:
        """Return the trend, given the earliest time at which the symptom may have begun."""
        if not self.times or not _has_baseline(self.windows, onset):
            return Trend.UNKNOWN
        first, last, end = self.times[0], self.times[-1], max(end for _, end in self.windows)
        splits = [onset + split * (end - onset) for split in _SPLITS]
        if first >= onset or self._follows_long_silence():
            splits.append(first)
        if any(self.has_risen(at, min_factor) for at in splits):
            return Trend.RISEN
        interval = (last - first) / len(set(map(int, self.times)))
        is_recurring = last - first >= _MIN_BASELINE_SECONDS and last + _MAX_MISSED_INTERVALS * interval >= onset
        return Trend.CHRONIC if first < onset and is_recurring else Trend.SPORADIC

    def _follows_long_silence(self) -> bool:
        """Return True if the time before the first occurrence is far longer than any later pause between bursts."""
        longest = max((later - earlier for earlier, later in pairwise(self.times)), default=0.0)
        return self.times[0] - min(start for start, _ in self.windows) > MIN_RISE_FACTOR * longest


def exceeds_ratio(hits: int, total: int, ratio: float) -> bool:
    """Return True if the hits exceed the ratio beyond chance. A busy log's tail holds only a few requests."""
    return hits > ratio * total and (
        hits == total or _compute_binomial_cdf(total - hits, hits, 1 - ratio) < _MAX_P_VALUE
    )


def _has_baseline(windows: Sequence[tuple[float, float]], onset: float) -> bool:
    return any(start <= onset - _MIN_BASELINE_SECONDS for start, _ in windows)


def _compute_binomial_cdf(hits: int, misses: int, probability: float) -> float:
    """Return the probability of at most ``hits`` hits in ``hits + misses`` trials."""
    if probability >= 1:
        return 0.0
    trials, log_odds = hits + misses, math.log(probability) - math.log1p(-probability)
    log_term, total = trials * math.log1p(-probability), 0.0
    for k in range(hits + 1):
        total += math.exp(log_term)
        log_term += math.log((trials - k) / (k + 1)) + log_odds
    return total


class MessageHistory:
    """The messages of one container over time, pooled over the ``current`` logs of its replicas and ``past`` logs."""

    def __init__(self, current: Sequence[IndexedLog], past: Sequence[IndexedLog], now: datetime) -> None:
        self._sources: list[tuple[IndexedLog, float, float, float]] = []
        """Each log with its UTC offset and the period that it contributes."""
        covered_from: dict[str, float] = {}
        for log in (*current, *past):
            index, last = find_contiguous_start(log), log.get_timestamp(len(log.log.lines) - 1)
            first = log.get_timestamp(index) if index else log.started_at
            if first is not None and last is not None:
                offset = estimate_zone_offset(log, last - now).total_seconds()
                start, end = first.timestamp() - offset, now.timestamp() if log in current else last.timestamp()
                self._sources.append((log, offset, start, min(end + 1, covered_from.get(log.log.pod, math.inf))))
                covered_from.setdefault(log.log.pod, start)
        self._windows = [(start, end) for _, _, start, end in self._sources if start < end]

    @cached_property
    def messages(self) -> dict[str, dict[IndexedLog, list[LineGroup]]]:
        """The lines of each message in each log, keyed by ``mask_variables``."""
        messages: dict[str, dict[IndexedLog, list[LineGroup]]] = {}
        for log, *_ in self._sources:
            for group in log.remarks:
                messages.setdefault(mask_variables(group.line), {}).setdefault(log, []).append(group)
        return messages

    def count(self, *keys: str) -> Occurrences:
        """Return the occurrences of the messages with these keys."""
        by_log = (pair for key in keys for pair in self.messages.get(key, {}).items())
        return self.count_lines([(log, group) for log, groups in by_log for group in groups])

    def count_lines(self, lines: Collection[tuple[IndexedLog, LineGroup]]) -> Occurrences:
        """Return the occurrences of these line groups."""
        times: list[float] = []
        windows = []
        for log, offset, start, end in self._sources:
            if start >= end or not _would_show(log, (group for _, group in lines)):
                continue
            windows.append((start, end))
            indexes = (n for source, group in lines if source is log for n in group.indexes)
            stamps = (at.timestamp() - offset for at in map(log.get_timestamp, indexes) if at)
            times += (at for at in stamps if start <= at < end)
        return Occurrences(sorted(times), windows)


def _would_show(log: IndexedLog, groups: Iterable[LineGroup]) -> bool:
    """Return False if the log is the result of a search for other messages."""
    phrases = log.log.phrases
    return not phrases or all(any(phrase in group.line for phrase in phrases) for group in groups)


class RecentHistory(MessageHistory):
    """Compares the last 30 minutes of logs with the time before, for callers that know no onset."""

    def __init__(self, logs: Iterable[IndexedLog]) -> None:
        ends = {log: at for log in logs if log.log.lines and (at := log.get_timestamp(len(log.log.lines) - 1))}
        end = max(ends.values(), default=datetime.fromtimestamp(0, UTC))
        super().__init__([log for log in ends if not log.log.previous], [log for log in ends if log.log.previous], end)
        self._split = end.timestamp() - _RECENT_SECONDS
        self._is_long = any(start <= self._split - _MIN_EARLIER_SECONDS for start, _ in self._windows)

    def assess_trend(self, lines: Collection[tuple[IndexedLog, LineGroup]]) -> Trend:
        """Return the trend of these line groups, which is unknown unless a log covers 45 minutes."""
        return self.count_lines(lines).assess_trend(self._split) if self._is_long else Trend.UNKNOWN

    def measure_rates(self, lines: Collection[tuple[IndexedLog, LineGroup]]) -> tuple[float, float]:
        """Return the earlier and the recent occurrences per hour. In shorter or undated logs, all lines are recent."""
        seen = self.count_lines(lines)
        earlier, total = seen.measure_exposure(self._split), seen.measure_exposure()
        recent = max(total - earlier, _MIN_RATE_SECONDS)
        if not self._is_long:
            return 0.0, 3600 * (len(seen.times) if total else sum(group.count for _, group in lines)) / recent
        before = bisect_right(seen.times, self._split)
        return 3600 * before / earlier, 3600 * (len(seen.times) - before) / recent


def mask_variables(line: str) -> str:
    """Return a line without its times, numbers and identifiers, but with its HTTP status."""
    return " ".join((*_VARIABLE.sub("", line).split(), parse_http_status(line)))


def find_contiguous_start(log: IndexedLog) -> int:
    """Return the index from which no line is missing. The earlier part of a long log is only a selection."""
    numbers, count = log.log.numbers, len(log.log.lines)
    indexed = log.ignored.union(*(group.indexes for group in log.remarks))
    for n in range(count - 1, 0, -1):
        if n - 1 not in indexed or (n < len(numbers) and abs(numbers[n] - numbers[n - 1]) > _MAX_BLANK_LINES):
            return n
    return 0


def estimate_zone_offset(log: IndexedLog, lead: timedelta) -> timedelta:
    """Return the UTC offset of a log in local time, given how far its last timestamp is ahead of now."""
    if lead > timedelta():
        return lead
    hours = timedelta(hours=round(lead / timedelta(hours=1)))
    if log.log.times or hours not in _WESTERN_OFFSETS or abs(lead - hours) >= timedelta(minutes=1):
        return timedelta()
    return timedelta() if any(has_time_zone(group.line.encode(errors="replace")) for group in log.remarks) else hours
